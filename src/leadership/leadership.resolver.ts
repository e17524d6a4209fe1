import { Arg, Ctx, Extensions, Int, Mutation, Query, Resolver, Root, Subscription } from 'type-graphql';
import { BadInputError } from '../base/errors.js';
import type { Shard, Shards } from '../shards/shards.js';
import type { LeadershipFeed } from './feed.js';
import { costOfShards, LeadershipChange, TopologySnapshot } from './leadership.type.js';
import { Topology } from './topology.type.js';

export interface LeadershipContext {
  readonly deadlineAt: number;
  readonly leadership: LeadershipFeed;
  readonly shards: Shards;
}

interface Subscriber {
  readonly context: LeadershipContext;
  readonly args: { readonly shard?: string | null };
}

const ShardArg = () =>
  Arg('shard', () => String, {
    nullable: true,
    description: 'Name of a replica set. Default: the first in `config.yaml`.',
  });

@Resolver()
export class LeadershipResolver {
  @Query(() => Topology, { description: 'Nodes and replication, as last observed by this gateway.' })
  topology(@Ctx() { leadership }: LeadershipContext, @ShardArg() shard?: string | null): Topology {
    return leadership.of(shard).topology();
  }

  @Query(() => [Topology], {
    description: 'The topology of each shard, in the order of `config.yaml`. One entry without sharding.',
  })
  @Extensions({ cost: costOfShards })
  topologies(@Ctx() { leadership }: LeadershipContext): readonly Topology[] {
    return leadership.topologies();
  }

  @Query(() => [LeadershipChange], {
    description: 'Recent leadership changes that this gateway has observed since it started, oldest first.',
  })
  leadershipHistory(
    @Arg('last', () => Int, {
      nullable: true,
      defaultValue: 20,
      description: 'Number of changes, 1 to 1000.',
    })
    last: number | null,
    @Ctx() { leadership }: LeadershipContext,
    @ShardArg() shard?: string | null,
  ): readonly LeadershipChange[] {
    return leadership.of(shard).history(last ?? 20);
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
    const { name, replicaSet } = shardOfTarget(to, shards);
    const feed = leadership.of(name);
    await replicaSet.transferLeadership(to, { deadlineAt });
    return feed.topology();
  }

  @Subscription(() => LeadershipChange, {
    description:
      'Sends the current leader, then an event whenever a leader is lost or elected, or a detour to it begins or ends, in order. ' +
      'A slow subscriber gets only the newest event.',
    subscribe: ({ context, args }: Subscriber) => context.leadership.of(args.shard).leadershipChanges(),
  })
  leadershipChanged(@Root() change: LeadershipChange, @ShardArg() _shard?: string | null): LeadershipChange {
    return change;
  }

  @Subscription(() => Topology, {
    description:
      'Sends the current topology, and sends it again whenever it changes. Changes of only `lsn`, lag or other times ' +
      'cause no event. A slow subscriber gets only the newest state.',
    subscribe: ({ context, args }: Subscriber) => context.leadership.of(args.shard).topologyChanges(),
  })
  topologyChanged(@Root() topology: Topology, @ShardArg() _shard?: string | null): Topology {
    return topology;
  }

  @Subscription(() => TopologySnapshot, {
    description:
      'For dashboards: sends a snapshot now, after each change, and every second. Each one replaces the last, ' +
      'also after a reconnect to another gateway.',
    subscribe: ({ context }: Subscriber) => context.leadership.snapshots(),
  })
  topologySnapshots(@Root() snapshot: TopologySnapshot): TopologySnapshot {
    return snapshot;
  }
}

/** @throws BadInputError */
function shardOfTarget(to: string, { all }: Shards): Shard {
  const shard = all.find((each) => nodeNamesOf(each).includes(to));
  if (shard !== undefined) return shard;
  throw new BadInputError('to', `must be one of ${all.flatMap(nodeNamesOf).join(', ')}`);
}

const nodeNamesOf = ({ replicaSet }: Shard): readonly string[] =>
  replicaSet.view.nodes.map(({ name }) => name);
