import type { Clock } from '../base/clock.js';
import type { Log } from '../observability/log.js';
import {
  changeMembers,
  initialState,
  reduceReplicaSet,
  type Moment,
  type Observation,
  type Reduction,
  type ReplicaSetState,
} from './reducer.js';
import type { ReplicaSetObserver } from './replica-set.js';
import { ReplicaSetLogger } from './replica-set-logger.js';
import { isCutOff, type LeadershipEvent, type Member, type NodeView, type ReplicaSetView } from './view.js';

/** A week with an election every ten minutes; about 200 kB. */
export const maxHistory = 1_000;

/**
 * Holds the current view and publishes its changes. An observation is processed in one synchronous block: it replaces the
 * state, adds the event to the history, is logged, and notifies the listeners of the view, then those of leadership. So the view
 * and the history always agree, and no listener sees events out of order.
 */
export class ReplicaSetTracker implements ReplicaSetObserver {
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #logger: ReplicaSetLogger;
  #state: ReplicaSetState;
  #history: readonly LeadershipEvent[] = [];
  #cutOffSince: number | null = null;
  readonly #viewListeners = new Set<(view: ReplicaSetView) => void>();
  readonly #leadershipListeners = new Set<(event: LeadershipEvent) => void>();

  constructor(options: { nodes: readonly Member[]; clock: Clock; log: Log }) {
    this.#clock = options.clock;
    this.#log = options.log;
    this.#logger = new ReplicaSetLogger(options.log);
    this.#state = initialState(options.nodes, options.clock.date());
  }

  get view(): ReplicaSetView {
    return this.#state.view;
  }

  get history(): readonly LeadershipEvent[] {
    return this.#history;
  }

  get cutOffSince(): number | null {
    return this.#cutOffSince;
  }

  /** The `asOf` of an observation is the revision when its question was sent. */
  get revision(): number {
    return this.#state.revision;
  }

  /** The node, if it was observed after this revision. */
  observedAfter(revision: number, name: string): NodeView | undefined {
    const { view, observedAt } = this.#state;
    return (observedAt.get(name) ?? 0) > revision ? view.nodes.find((node) => node.name === name) : undefined;
  }

  onView(listener: (view: ReplicaSetView) => void): () => void {
    return subscribe(this.#viewListeners, listener);
  }

  onLeadership(listener: (event: LeadershipEvent) => void): () => void {
    return subscribe(this.#leadershipListeners, listener);
  }

  /** Must not be called by a listener. */
  observe(observation: Observation): void {
    this.#replace(reduceReplicaSet(this.#state, observation, this.#moment()));
  }

  /** Must not be called by a listener. */
  changeMembers(members: readonly Member[]): void {
    this.#replace(changeMembers(this.#state, members, this.#moment()));
  }

  #moment(): Moment {
    return { now: this.#clock.now(), date: this.#clock.date() };
  }

  #replace({ state, event }: Reduction): void {
    const last = this.#state;
    if (state === last) return;

    this.#state = state;
    this.#cutOffSince = isCutOff(state.view) ? (this.#cutOffSince ?? this.#clock.now()) : null;
    if (event !== null) this.#history = [...this.#history, event].slice(-maxHistory);
    this.#logger.log({ before: last.view, after: state.view, event });
    this.#publish(this.#viewListeners, state.view);
    if (event !== null) this.#publish(this.#leadershipListeners, event);
  }

  /** A listener that throws must not affect the others or the poll loop. */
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

/** Each subscription has its own entry, even if a function subscribes twice. */
function subscribe<T>(listeners: Set<(value: T) => void>, listener: (value: T) => void): () => void {
  const entry = (value: T): void => listener(value);
  listeners.add(entry);
  return () => {
    listeners.delete(entry);
  };
}
