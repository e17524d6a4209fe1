import { Arg, Ctx, Extensions, Int, Mutation, Query, Resolver, Root, Subscription } from 'type-graphql';
import { BadInputError } from '../base/errors.js';
import { listNodeNames, type Shard, type Shards } from '../shards/shards.js';
import type { LeadershipFeed } from './feed.js';
import { shardListCost, LeadershipChange, TopologySnapshot } from './leadership.type.js';
import { Topology } from './topology.type.js';

/** The part of the GraphQL context that the leadership resolvers use. */
export interface LeadershipContext {
  /** The monotonic time at which the operation expires. */
  readonly deadlineAt: number;
  readonly leadership: LeadershipFeed;
  readonly shards: Shards;
}

interface SubscribeParameters {
  readonly context: LeadershipContext;
  readonly args: { readonly shard?: string | null };
}

const defaultHistoryLength = 20;

/** Declares the argument `shard`. A subscription method declares it only for the schema: its `subscribe` function reads the value. */
const ShardArg = () =>
  Arg('shard', () => String, {
    nullable: true,
    description: 'Name of a replica set. Default: the first in `config.yaml`.',
  });

/** The GraphQL operations that show the nodes and leaders of the shards, and that transfer leadership. */
@Resolver()
export class LeadershipResolver {
  @Query(() => Topology, { description: 'Nodes and replication, as last observed by this gateway.' })
  topology(@Ctx() { leadership }: LeadershipContext, @ShardArg() shard?: string | null): Topology {
    return leadership.getShardFeed(shard).topology();
  }

  @Query(() => [Topology], {
    description: 'The topology of each shard, in the order of `config.yaml`. One entry without sharding.',
  })
  @Extensions({ cost: shardListCost })
  topologies(@Ctx() { leadership }: LeadershipContext): readonly Topology[] {
    return leadership.topologies();
  }

  @Query(() => [LeadershipChange], {
    description: 'Recent leadership changes that this gateway has observed since it started, oldest first.',
  })
  leadershipHistory(
    @Arg('last', () => Int, {
      nullable: true,
      defaultValue: defaultHistoryLength,
      description: 'Number of changes, 1 to 1000.',
    })
    last: number | null,
    @Ctx() { leadership }: LeadershipContext,
    @ShardArg() shard?: string | null,
  ): readonly LeadershipChange[] {
    return leadership.getShardFeed(shard).history(last ?? defaultHistoryLength);
  }

  @Mutation(() => Topology, {
    nullable: true,
    description:
      'Makes a node the leader of its replica set, and returns when it accepts writes. Other requests wait briefly, and do not fail. ' +
      'Fails with TRANSFER_REFUSED and a reason if the node cannot lead now.',
  })
  async transferLeadership(
    @Arg('to', () => String, { description: 'Name of the new leader.' }) to: string,
    @Ctx() { leadership, shards, deadlineAt }: LeadershipContext,
  ): Promise<Topology> {
    const { name, replicaSet } = getShardByNodeName(to, shards);
    const feed = leadership.getShardFeed(name);
    await replicaSet.transferLeadership(to, { deadlineAt });
    return feed.topology();
  }

  @Subscription(() => LeadershipChange, {
    description:
      'Sends the current leader, then an event whenever a leader is lost or elected, or `via` changes. Events arrive in order. ' +
      'A slow subscriber gets only the newest event.',
    subscribe: ({ context, args }: SubscribeParameters) =>
      context.leadership.getShardFeed(args.shard).leadershipChanges(),
  })
  leadershipChanged(@Root() change: LeadershipChange, @ShardArg() _shard?: string | null): LeadershipChange {
    return change;
  }

  @Subscription(() => Topology, {
    description:
      'Sends the current topology, and sends it again whenever it changes. A change in `lsn`, lag or other times alone ' +
      'sends no event. A slow subscriber gets only the newest state.',
    subscribe: ({ context, args }: SubscribeParameters) =>
      context.leadership.getShardFeed(args.shard).topologyChanges(),
  })
  topologyChanged(@Root() topology: Topology, @ShardArg() _shard?: string | null): Topology {
    return topology;
  }

  @Subscription(() => TopologySnapshot, {
    description:
      'For dashboards: sends a snapshot now, after each change, and every second. Each snapshot replaces the previous snapshot, ' +
      'even after a reconnect to another gateway.',
    subscribe: ({ context }: SubscribeParameters) => context.leadership.snapshots(),
  })
  topologySnapshots(@Root() snapshot: TopologySnapshot): TopologySnapshot {
    return snapshot;
  }
}

/** Returns the shard that has the node `to`. Throws BadInputError for an unknown node. */
function getShardByNodeName(to: string, shards: Shards): Shard {
  const match = shards.all.find((shard) => listNodeNames(shard).includes(to));
  if (match !== undefined) return match;

  const nodeNames = shards.all.flatMap(listNodeNames);
  throw new BadInputError('to', `must be one of ${nodeNames.join(', ')}`);
}
