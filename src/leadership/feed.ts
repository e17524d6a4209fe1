import { BadInputError } from '../errors.js';
import type { Clock } from '../clock.js';
import type { ReplicaSetObserver } from '../replicaset/replica-set.js';
import { maxHistory } from '../replicaset/tracker.js';
import type { LeadershipEvent } from '../replicaset/view.js';
import { type BroadcasterOptions, createBroadcaster } from './broadcaster.js';
import { conflate } from './conflate.js';
import { type LeadershipChange, snapshotHistoryLength, type TopologySnapshot } from './leadership.type.js';
import { digestOf, nodeNamed, topologyOf } from './topology.js';
import type { Topology } from './topology.type.js';

// Five elections, with a loss each, within the second that it takes to notify 10,000 subscribers.
const maxPendingChanges = 10;
// An idle gateway polls the nodes once a second: lag and uptime change no faster.
const snapshotIntervalMs = 1_000;

/** Leadership and topology for clients. Never calls a node. */
export interface LeadershipFeed {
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
  /** A snapshot now, after each change, and every second. A slow subscriber gets only the newest one. */
  snapshots(): AsyncGenerator<TopologySnapshot>;
}

export function createLeadershipFeed(observer: ReplicaSetObserver, clock: Clock): LeadershipFeed {
  const subscribeToTopology = createBroadcaster({ source: topologySource(observer), maxPending: 1 });
  const subscribeToLeadership = createBroadcaster<LeadershipChange>({
    source: (publish) => observer.onLeadership((event) => publish(changeOf(event))),
    maxPending: maxPendingChanges,
  });
  const subscribeToSnapshots = createBroadcaster({
    source: snapshotSource(observer, snapshot),
    maxPending: 1,
  });

  function snapshot(): TopologySnapshot {
    const history = observer.history.slice(-snapshotHistoryLength).map(changeOf);
    const topology = topologyOf(observer.view);
    return { topology, topologies: [topology], history, at: clock.date() };
  }

  function changeOf({ leader, previousLeader, ...event }: LeadershipEvent): LeadershipChange {
    const { view } = observer;
    return { ...event, shard: null, leader: nodeNamed(leader, view), previousLeader: nodeNamed(previousLeader, view) };
  }

  function current(): LeadershipChange {
    const { view, history } = observer;
    const last = history.at(-1);
    const at = clock.date();
    const isKnownLoss = view.leader === null && last?.kind === 'LOST';
    return {
      shard: null,
      sequence: last?.sequence ?? 0,
      kind: 'CURRENT',
      term: view.term,
      leader: nodeNamed(view.leader, view),
      previousLeader: nodeNamed(view.previousLeader, view),
      at,
      leaderlessMs: isKnownLoss ? Math.max(0, at.getTime() - last.at.getTime()) : null,
    };
  }

  return {
    topology: () => topologyOf(observer.view),
    history(last) {
      if (last < 1 || last > maxHistory) throw new BadInputError('last', `must be from 1 to ${maxHistory}`);
      return observer.history.slice(-last).map(changeOf);
    },
    leadershipChanges: () => conflate(current, subscribeToLeadership),
    topologyChanges: () => conflate(() => topologyOf(observer.view), subscribeToTopology),
    snapshots: () => conflate(snapshot, subscribeToSnapshots),
  };
}

/** There is a new view after every poll. They are compared once for all subscribers, and only while there are any. */
function topologySource(observer: ReplicaSetObserver): BroadcasterOptions<Topology>['source'] {
  return (publish) => {
    let digest = digestOf(topologyOf(observer.view));
    return observer.onView((view) => {
      const topology = topologyOf(view);
      const newDigest = digestOf(topology);
      if (newDigest === digest) return;
      digest = newDigest;
      publish(topology);
    });
  };
}

function snapshotSource(
  observer: ReplicaSetObserver,
  snapshot: () => TopologySnapshot,
): BroadcasterOptions<TopologySnapshot>['source'] {
  return (publish) => {
    const send = () => publish(snapshot());
    const timer = setInterval(send, snapshotIntervalMs);
    const subscriptions = [topologySource(observer)(send), observer.onLeadership(send)];
    return () => {
      clearInterval(timer);
      for (const unsubscribe of subscriptions) unsubscribe();
    };
  };
}
