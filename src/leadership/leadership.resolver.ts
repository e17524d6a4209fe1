import { Arg, Ctx, Int, Mutation, Query, Resolver, Root, Subscription } from 'type-graphql';
import { BadInputError } from '../errors.js';
import type { ReplicaSetAdmin } from '../replicaset/replica-set.js';
import type { LeadershipFeed } from './feed.js';
import { LeadershipChange, TopologySnapshot } from './leadership.type.js';
import { Topology } from './topology.type.js';

export interface LeadershipContext {
  readonly deadlineAt: number;
  readonly leadership: LeadershipFeed;
  readonly operator: ReplicaSetAdmin;
}

interface Subscriber {
  readonly context: LeadershipContext;
}

@Resolver()
export class LeadershipResolver {
  @Query(() => Topology, { description: 'Nodes and replication, as last observed by this gateway.' })
  topology(@Ctx() { leadership }: LeadershipContext): Topology {
    return leadership.topology();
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
  ): readonly LeadershipChange[] {
    return leadership.history(last ?? 20);
  }

  @Mutation(() => Topology, {
    nullable: true,
    description:
      'Makes a node the leader, and returns when it accepts writes. Other requests wait briefly, and do not fail. ' +
      'Fails with TRANSFER_REFUSED and a reason if the node cannot lead now.',
  })
  async transferLeadership(
    @Arg('to', () => String, { description: 'Name of the new leader.' }) to: string,
    @Ctx() { leadership, operator, deadlineAt }: LeadershipContext,
  ): Promise<Topology> {
    checkTransferTarget(to, leadership.topology());
    await operator.transferLeadership(to, { deadlineAt });
    return leadership.topology();
  }

  @Subscription(() => LeadershipChange, {
    description:
      'Sends the current leader, then an event whenever a leader is lost or elected, in order. ' +
      'A slow subscriber gets only the newest event.',
    subscribe: ({ context }: Subscriber) => context.leadership.leadershipChanges(),
  })
  leadershipChanged(@Root() change: LeadershipChange): LeadershipChange {
    return change;
  }

  @Subscription(() => Topology, {
    description:
      'Sends the current topology, and sends it again whenever it changes. Changes of only `lsn`, lag or other times ' +
      'cause no event. A slow subscriber gets only the newest state.',
    subscribe: ({ context }: Subscriber) => context.leadership.topologyChanges(),
  })
  topologyChanged(@Root() topology: Topology): Topology {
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
function checkTransferTarget(to: string, { nodes }: Topology): void {
  const names = nodes.map(({ name }) => name);
  if (!names.includes(to)) throw new BadInputError('to', `must be one of ${names.join(', ')}`);
}
