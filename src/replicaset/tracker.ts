import type { Clock } from '../base/clock.js';
import type { Log } from '../observability/log.js';
import type { Observation, ObservationTime } from './observation.js';
import {
  changeMembers,
  createReplicaSetState,
  reduceReplicaSet,
  type ReplicaSetReduction,
  type ReplicaSetState,
} from './reducer.js';
import type { ReplicaSetObserver } from './replica-set.js';
import { ReplicaSetLogger } from './replica-set-logger.js';
import {
  isCutOff,
  type LeadershipEvent,
  type ReplicaSetMember,
  type NodeView,
  type ReplicaSetView,
} from './view.js';

/** The number of leadership events that are kept: a week with an election every ten minutes, in about 200 kB. */
export const maxHistory = 1_000;

/**
 * Holds the view of a replica set (the status of each node, and which node leads) and publishes its changes.
 *
 * An observation, such as the result of a status poll, is processed in one synchronous block. So no listener sees events out
 * of order.
 */
export class ReplicaSetTracker implements ReplicaSetObserver {
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #changeLogger: ReplicaSetLogger;
  #state: ReplicaSetState;
  #history: readonly LeadershipEvent[] = [];
  #cutOffSince: number | null = null;
  readonly #viewListeners = new Set<(view: ReplicaSetView) => void>();
  readonly #leadershipListeners = new Set<(event: LeadershipEvent) => void>();

  constructor(options: { nodes: readonly ReplicaSetMember[]; clock: Clock; log: Log }) {
    this.#clock = options.clock;
    this.#log = options.log;
    this.#changeLogger = new ReplicaSetLogger(options.log);
    this.#state = createReplicaSetState(options.nodes, options.clock.date());
  }

  get view(): ReplicaSetView {
    return this.#state.view;
  }

  get history(): readonly LeadershipEvent[] {
    return this.#history;
  }

  /** The monotonic time since which the gateway has reached no node, or only followers of an unreachable leader; else null. */
  get cutOffSince(): number | null {
    return this.#cutOffSince;
  }

  /** The number of updates so far. A caller reads it before it calls a node, and passes it as `asOf` of the resulting observation. */
  get revision(): number {
    return this.#state.revision;
  }

  /** Returns the named node if it was observed after `revision`; else undefined. */
  findNodeObservedAfter(revision: number, name: string): NodeView | undefined {
    const observedRevision = this.#state.revisionByNode.get(name) ?? 0;
    if (observedRevision <= revision) return undefined;
    return this.view.nodes.find((node) => node.name === name);
  }

  onView(listener: (view: ReplicaSetView) => void): () => void {
    return subscribe(this.#viewListeners, listener);
  }

  onLeadership(listener: (event: LeadershipEvent) => void): () => void {
    return subscribe(this.#leadershipListeners, listener);
  }

  /** Applies an observation, unless it is stale. A listener must not call this method, which would reorder events. */
  observe(observation: Observation): void {
    this.#commit(reduceReplicaSet(this.#state, observation, this.#readClocks()));
  }

  /** Replaces the list of nodes. A listener must not call this method, which would reorder events. */
  changeMembers(members: readonly ReplicaSetMember[]): void {
    this.#commit(changeMembers(this.#state, members, this.#readClocks()));
  }

  #readClocks(): ObservationTime {
    return { now: this.#clock.now(), date: this.#clock.date() };
  }

  /** Stores the new state, logs the change, and notifies the listeners. */
  #commit({ state, events }: ReplicaSetReduction): void {
    const previous = this.#state;
    if (state === previous) return;

    this.#state = state;
    if (isCutOff(state.view)) this.#cutOffSince ??= this.#clock.now();
    else this.#cutOffSince = null;
    if (events.length > 0) this.#history = [...this.#history, ...events].slice(-maxHistory);

    this.#changeLogger.log({ before: previous.view, after: state.view, events });
    this.#publish(this.#viewListeners, state.view);
    for (const event of events) this.#publish(this.#leadershipListeners, event);
  }

  /** Calls each listener. A listener that throws must not affect the others or the poll loop. */
  #publish<T>(listeners: ReadonlySet<(value: T) => void>, value: T): void {
    for (const listener of listeners) {
      try {
        listener(value);
      } catch (error) {
        this.#log.error({ err: error }, 'Replica set listener threw');
      }
    }
  }
}

/** Adds a listener, and returns a function that removes it. */
function subscribe<T>(listeners: Set<(value: T) => void>, listener: (value: T) => void): () => void {
  // The wrapper gives each subscription its own entry, even if a function subscribes twice.
  const entry = (value: T): void => listener(value);
  listeners.add(entry);
  return () => {
    listeners.delete(entry);
  };
}
