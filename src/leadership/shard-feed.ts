import { BadInputError } from '../base/errors.js';
import type { Clock } from '../base/clock.js';
import type { ReplicaSetObserver } from '../replicaset/replica-set.js';
import { maxHistory } from '../replicaset/tracker.js';
import type { LeadershipEvent } from '../replicaset/view.js';
import type { Shard, Shards } from '../shards/shards.js';
import { createBroadcaster, type SubscribeToBroadcast } from './broadcaster.js';
import { causeEnumValues, type CauseValue } from './cause.type.js';
import { conflate } from './conflate.js';
import { isElection } from './elections.js';
import { toReasonValue } from './health.js';
import type { LeadershipChange } from './leadership.type.js';
import { computeTopologyDigest, findClusterNode, toTopology } from './topology.js';
import type { Topology } from './topology.type.js';

/**
 * How many changes are kept for subscribers that were not notified yet. Notifying 10,000 subscribers takes a second, and this number
 * allows for five failovers in that time, each a loss and an election.
 */
const maxPendingChanges = 10;

/**
 * Serves the leadership and the topology (nodes, roles, replication) of one shard to GraphQL clients. Subscriptions end when the
 * shard is removed from config.yaml.
 */
export interface ShardFeed {
  topology(): Topology;
  /** Returns the `last` most recent changes, newest last. Throws BadInputError if `last` is out of range. */
  history(last: number): readonly LeadershipChange[];
  /** Yields the current state, then every change in order. A slow subscriber gets only the newest one. */
  leadershipChanges(): AsyncGenerator<LeadershipChange>;
  /** Yields the current topology, then each changed topology. A slow subscriber gets only the newest one. */
  topologyChanges(): AsyncGenerator<Topology>;
  /** Notifies of changes of leadership and of topology. Returns a function that removes the listener. */
  onChange(listener: () => void): () => void;
}

interface FeedSource {
  /** Provides the history of leadership, and the view: the state of the nodes after the last status poll. */
  readonly observer: ReplicaSetObserver;
  /** Null without sharding. */
  readonly shardName: string | null;
}

export function createShardFeed(
  shard: Shard,
  { shards, clock }: { shards: Shards; clock: Clock },
): ShardFeed {
  const observer = shard.replicaSet;
  const shardName = shards.bucketCount === null ? null : shard.name;
  const feedSource = { observer, shardName };

  const getTopology = () => toTopology(observer.view, shardName);
  const getLeadership = () => describeCurrentLeadership(feedSource, clock.date());

  const subscribeToTopology = createBroadcaster<Topology>({
    source: (publish) => watchTopology(feedSource, publish),
    maxPending: 1,
  });
  const subscribeToLeadership = createBroadcaster<LeadershipChange>({
    source: (publish) => observer.onLeadership((event) => publish(toLeadershipChange(event, feedSource))),
    maxPending: maxPendingChanges,
  });

  /** Yields the initial value and then the published values, until the shard is removed. */
  function streamUntilRemoved<T>(
    getInitialValue: () => T,
    subscribe: SubscribeToBroadcast<T>,
  ): AsyncGenerator<T> {
    const stream = conflate(getInitialValue, (listener) => {
      const unsubscribeFromValues = subscribe(listener);
      const unsubscribeFromShards = shards.onChange(endIfRemoved);
      return combineCleanups(unsubscribeFromValues, unsubscribeFromShards);
    });

    function endIfRemoved(): void {
      if (!shards.all.includes(shard)) void stream.return(undefined);
    }

    return stream;
  }

  return {
    topology: getTopology,
    history(last) {
      if (last < 1 || last > maxHistory) throw new BadInputError('last', `must be from 1 to ${maxHistory}`);
      return observer.history.slice(-last).map((event) => toLeadershipChange(event, feedSource));
    },
    leadershipChanges: () => streamUntilRemoved(getLeadership, subscribeToLeadership),
    topologyChanges: () => streamUntilRemoved(getTopology, subscribeToTopology),
    onChange(listener) {
      const unsubscribeFromTopology = watchTopology(feedSource, listener);
      const unsubscribeFromLeadership = observer.onLeadership(listener);
      return combineCleanups(unsubscribeFromTopology, unsubscribeFromLeadership);
    },
  };
}

/** Converts an event to its GraphQL value, in which the leaders have their current state. */
function toLeadershipChange(event: LeadershipEvent, { observer, shardName }: FeedSource): LeadershipChange {
  const { view, history } = observer;
  return {
    ...event,
    shard: shardName,
    leader: findClusterNode(event.leader, view),
    previousLeader: findClusterNode(event.previousLeader, view),
    unnoticedMs: event.unnoticedMs ?? null,
    isElection: isElection(event, history),
    via: event.via ?? null,
    cause: toCauseValue(event.cause),
    reason: toReasonValue(event.reason),
  };
}

/** Builds the CURRENT event, with which each subscription starts. */
function describeCurrentLeadership({ observer, shardName }: FeedSource, now: Date): LeadershipChange {
  const { view, history } = observer;
  const leader = findClusterNode(view.leader, view);

  const lastEvent = history.at(-1);
  const leaderlessMs =
    view.leader === null && lastEvent?.kind === 'LOST' ? measureLeaderlessMs(lastEvent, now) : null;

  // Only a loss or an election tells why the previous leader has stopped leading. A later reconnect to the same leader does not.
  const lastLossOrElection = history.findLast((event) => event.kind === 'LOST' || isElection(event, history));

  return {
    shard: shardName,
    sequence: lastEvent?.sequence ?? 0,
    kind: 'CURRENT',
    term: view.term,
    leader,
    previousLeader: findClusterNode(view.previousLeader, view),
    at: now,
    leaderlessMs,
    unnoticedMs: null,
    isElection: false,
    via: leader?.via ?? null,
    cause: toCauseValue(lastLossOrElection?.cause),
    reason: toReasonValue(lastLossOrElection?.reason),
  };
}

const measureLeaderlessMs = ({ at, unnoticedMs = 0 }: LeadershipEvent, now: Date): number =>
  unnoticedMs + Math.max(0, now.getTime() - at.getTime());

const toCauseValue = (cause: LeadershipEvent['cause']): CauseValue | null =>
  cause === undefined ? null : causeEnumValues[cause];

/**
 * Calls `onChange` with each changed topology, until the returned function is called. Every poll makes a new view, so topologies are
 * compared by a digest that omits values such as lag and uptime.
 */
function watchTopology(
  { observer, shardName }: FeedSource,
  onChange: (topology: Topology) => void,
): () => void {
  let lastDigest = computeTopologyDigest(toTopology(observer.view, shardName));
  return observer.onView((view) => {
    const topology = toTopology(view, shardName);
    const digest = computeTopologyDigest(topology);
    if (digest === lastDigest) return;

    lastDigest = digest;
    onChange(topology);
  });
}

function combineCleanups(first: () => void, second: () => void): () => void {
  return () => {
    first();
    second();
  };
}
