import type { Clock } from '../../base/clock.js';
import { timeoutAfterIo } from '../../tarantool/deadline-set.js';
import type { NodePhase, TarantoolNode, TarantoolNodeOptions } from '../../tarantool/node.js';
import type { Monitor, PollConnection, Polling } from '../monitor.js';
import type { Observation } from '../reducer.js';

export type NodeConnection = PollConnection & Pick<TarantoolNode, 'wake' | 'renew'>;

export interface RouteOptions {
  /** The name of the relay; undefined for the direct route. */
  readonly via: string | undefined;
  readonly clock: Clock;
  readonly monitor: Monitor;
  /** Creates a connection without starting it. */
  readonly connect: (options: Pick<TarantoolNodeOptions, 'backoff' | 'onPhase'>) => NodeConnection;
  readonly onObservation: (route: Route, observation: Observation) => void;
  readonly onOverdue: () => void;
}

/** Longer than one retransmission by TCP (200 ms), and than the election after a leader was killed. */
const overdueAfterMs = 250;
/** Short, so that a restarted node is connected before it can be elected. */
const pollBackoff = { minMs: 10, maxMs: 100 };
/** Through a relay, each attempt costs two logins. */
const relayedPollBackoff = { minMs: 10, maxMs: 500 };

/**
 * One way to one node, direct or through a relay: a connection for requests, one for polls, and how well the polls are answered.
 * When one connection opens or breaks, the other reacts immediately.
 */
export class Route {
  readonly requests: NodeConnection;
  readonly #options: RouteOptions;
  readonly #polling: Polling;
  #polls: NodeConnection | null = null;
  #acceptsRequests = false;
  #polledAt = -Infinity;
  /** The start of the last poll, if the node has answered it and the connection is still open. */
  #answeredPollAt: number | null = null;
  #cancelOverdueTimer: (() => void) | null = null;
  #overdueSince: number | null = null;
  #promptSince: number | null = null;
  #problem: string | null = null;

  /** Does not connect. */
  constructor(options: RouteOptions) {
    this.#options = options;
    this.requests = options.connect({ onPhase: (phase) => this.#onRequestPhase(phase) });
    this.#polling = options.monitor.add({
      connect: (notifyMonitor) => this.#connectForPolls(notifyMonitor),
      onPoll: () => {
        this.#polledAt = options.clock.now();
        this.#expectAnswer();
      },
      onObservation: (observation) => this.#observe(observation),
    });
  }

  get via(): string | undefined {
    return this.#options.via;
  }

  /** Monotonic: since when an answer has been missing for too long, whether the node is silent or refuses; else null. */
  get overdueSince(): number | null {
    return this.#overdueSince;
  }

  /** Why the last poll or connection has failed; null after an answer. */
  get problem(): string | null {
    return this.#problem;
  }

  /** True if requests can be sent, and the node has answered a poll that started at this monotonic time or later. */
  hasAnsweredSince(time: number): boolean {
    if (!this.#acceptsRequests || this.#overdueSince !== null) return false;
    return this.#answeredPollAt !== null && this.#answeredPollAt >= time;
  }

  /** True if requests can be sent, and no poll was overdue or has failed for this long. */
  isPromptFor(durationMs: number): boolean {
    if (!this.#acceptsRequests || this.#promptSince === null) return false;
    return this.#polledAt - this.#promptSince >= durationMs && this.#answeredPollAt === this.#polledAt;
  }

  /** Starts to connect and returns. */
  start(): void {
    this.#expectAnswer();
    this.requests.start();
    this.#polling.start();
  }

  /** Polls immediately, or reconnects without waiting for the backoff. */
  wake(): void {
    this.#polls?.wake();
    this.#polling.wake();
  }

  /** Ends the polls, and leaves the connection for requests open. */
  stopPolling(): void {
    this.#cancelOverdueTimer?.();
    this.#polling.stop();
  }

  /** Calls in flight reject with an unknown outcome. Idempotent. */
  stop(): void {
    this.stopPolling();
    this.requests.stop();
  }

  #connectForPolls(notifyMonitor: (phase: NodePhase) => void): NodeConnection {
    this.#polls = this.#options.connect({
      backoff: this.via === undefined ? pollBackoff : relayedPollBackoff,
      onPhase: (phase) => {
        if (phase.phase === 'ready') this.requests.wake();
        notifyMonitor(phase);
      },
    });
    return this.#polls;
  }

  #onRequestPhase({ phase }: NodePhase): void {
    this.#acceptsRequests = phase === 'ready';
    if (phase === 'waiting') this.#polling.wake();
  }

  #observe(observation: Observation): void {
    if (observation.kind === 'unreachable') {
      this.#problem = observation.problem;
      this.#answeredPollAt = null;
      this.#promptSince = null;
      // A node that refuses the password would refuse it on every route.
      if (observation.refusesPassword) this.#endWait();
      else this.#expectAnswer();
    } else {
      this.#problem = null;
      this.#answeredPollAt = this.#polledAt;
      if (this.#overdueSince === null) this.#promptSince ??= this.#polledAt;
      this.#endWait();
    }
    this.#options.onObservation(this, observation);
  }

  #expectAnswer(): void {
    this.#cancelOverdueTimer ??= timeoutAfterIo(overdueAfterMs, () => {
      this.#overdueSince = this.#options.clock.now();
      this.#promptSince = null;
      this.#options.onOverdue();
    });
  }

  #endWait(): void {
    this.#cancelOverdueTimer?.();
    this.#cancelOverdueTimer = null;
    this.#overdueSince = null;
  }
}
