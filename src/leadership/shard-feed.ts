import { BadInputError } from '../base/errors.js';
import type { Clock } from '../base/clock.js';
import type { ReplicaSetObserver } from '../replicaset/replica-set.js';
import { maxHistory } from '../replicaset/tracker.js';
import type { LeadershipEvent } from '../replicaset/view.js';
import type { Shard, Shards } from '../shards/shards.js';
import { type BroadcasterOptions, createBroadcaster, type Subscribe } from './broadcaster.js';
import { conflate } from './conflate.js';
import { isElection } from './elections.js';
import { toReasonValue } from './health.js';
import type { LeadershipChange } from './leadership.type.js';
import { digestOf, nodeNamed, topologyOf } from './topology.js';
import type { Topology } from './topology.type.js';

// Five elections, with a loss each, within the second that it takes to notify 10,000 subscribers.
const maxPendingChanges = 10;

/** Leadership and topology of one replica set. Subscriptions end when it is removed from config.yaml. */
export interface ShardFeed {
  topology(): Topology;
  /**
   * Newest last.
   * @throws BadInputError
   */
  history(last: number): readonly LeadershipChange[];
  /** The current state, then every change in order. A slow subscriber gets only the newest one. */
  leadershipChanges(): AsyncGenerator<LeadershipChange>;
  /** The current topology, then each one with another digest. A slow subscriber gets only the newest one. */
  topologyChanges(): AsyncGenerator<Topology>;
  /** Notifies of both kinds of changes. Returns a function that removes the listener. */
  onChange(listener: () => void): () => void;
}

export function createShardFeed(own: Shard, { shards, clock }: { shards: Shards; clock: Clock }): ShardFeed {
  const observer = own.replicaSet;
  const shard = shards.bucketCount === null ? null : own.name;
  const topology = () => topologyOf(observer.view, shard);
  const onTopology = topologySource(observer, shard);
  const subscribeToTopology = createBroadcaster({ source: onTopology, maxPending: 1 });
  const subscribeToLeadership = createBroadcaster<LeadershipChange>({
    source: (publish) => observer.onLeadership((event) => publish(changeOf(event))),
    maxPending: maxPendingChanges,
  });

  function untilRemoved<T>(first: () => T, subscribe: Subscribe<T>): AsyncGenerator<T> {
    const values = conflate(first, (listener) => both(subscribe(listener), shards.onChange(endIfRemoved)));
    function endIfRemoved(): void {
      if (!shards.all.includes(own)) void values.return(undefined);
    }
    return values;
  }

  function changeOf(event: LeadershipEvent): LeadershipChange {
    const { view, history } = observer;
    return {
      ...event,
      shard,
      leader: nodeNamed(event.leader, view),
      previousLeader: nodeNamed(event.previousLeader, view),
      isElection: isElection(event, history),
      via: event.via ?? null,
      reason: toReasonValue(event.reason),
    };
  }

  function current(): LeadershipChange {
    const { view, history } = observer;
    const last = history.at(-1);
    const at = clock.date();
    const isKnownLoss = view.leader === null && last?.kind === 'LOST';
    const leader = nodeNamed(view.leader, view);
    const lastSuccession = history.findLast((event) => event.kind === 'LOST' || isElection(event, history));
    return {
      shard,
      sequence: last?.sequence ?? 0,
      kind: 'CURRENT',
      term: view.term,
      leader,
      previousLeader: nodeNamed(view.previousLeader, view),
      at,
      leaderlessMs: isKnownLoss ? Math.max(0, at.getTime() - last.at.getTime()) : null,
      isElection: false,
      via: leader?.via ?? null,
      reason: toReasonValue(lastSuccession?.reason),
    };
  }

  return {
    topology,
    history(last) {
      if (last < 1 || last > maxHistory) throw new BadInputError('last', `must be from 1 to ${maxHistory}`);
      return observer.history.slice(-last).map(changeOf);
    },
    leadershipChanges: () => untilRemoved(current, subscribeToLeadership),
    topologyChanges: () => untilRemoved(topology, subscribeToTopology),
    onChange: (listener) => both(onTopology(listener), observer.onLeadership(listener)),
  };
}

/** There is a new view after every poll. They are compared once for all subscribers, and only while there are any. */
function topologySource(
  observer: ReplicaSetObserver,
  shard: string | null,
): BroadcasterOptions<Topology>['source'] {
  return (publish) => {
    let digest = digestOf(topologyOf(observer.view, shard));
    return observer.onView((view) => {
      const topology = topologyOf(view, shard);
      const newDigest = digestOf(topology);
      if (newDigest === digest) return;
      digest = newDigest;
      publish(topology);
    });
  };
}

const both = (first: () => void, second: () => void) => (): void => {
  first();
  second();
};
