import type { Clock } from '../../base/clock.js';
import { setTimeoutAfterIo } from '../../tarantool/deadline-set.js';
import type { NodePhase, TarantoolNode, TarantoolNodeOptions } from '../../tarantool/node.js';
import type { Monitor, PollConnection, Polling } from '../monitor.js';
import type { Observation } from '../observation.js';

export type NodeConnection = PollConnection & Pick<TarantoolNode, 'wake' | 'renew'>;

export interface RouteOptions {
  /** The name of the relay; undefined for the direct route. */
  readonly via: string | undefined;
  readonly clock: Clock;
  readonly monitor: Monitor;
  /** Creates a connection without starting it. */
  readonly connect: (options: Pick<TarantoolNodeOptions, 'backoff' | 'onPhase'>) => NodeConnection;
  /** Called with the result of each status poll, and when the poll connection fails. */
  readonly onObservation: (route: Route, observation: Observation) => void;
  /** Called when the node has owed an answer for `overdueAfterMs`. */
  readonly onOverdue: () => void;
}

/**
 * How long an answer may be missing before the gateway looks for another route. One TCP retransmission (200 ms) takes less time, and so
 * does the election after a leader was killed.
 */
const overdueAfterMs = 250;
/** The delays between reconnects of a poll connection. They are short, so that a restarted node is connected before it can be elected. */
const pollBackoff = { minMs: 10, maxMs: 100 };
/** The delays between reconnects through a relay, where each attempt costs two logins. */
const relayedPollBackoff = { minMs: 10, maxMs: 500 };

/**
 * One network path to a node: direct, or through another node (the relay). A route has one connection for requests and one for status
 * polls. When one connection opens or breaks, the other reacts immediately.
 *
 * The polls measure the quality of the route. It is overdue while an answer has been missing for `overdueAfterMs`, and prompt while
 * every poll is answered in time. All times are monotonic.
 */
export class Route {
  readonly requestConnection: NodeConnection;
  readonly #options: RouteOptions;
  readonly #polling: Polling;
  #pollConnection: NodeConnection | null = null;
  #acceptsRequests = false;
  #lastPollStartedAt = -Infinity;
  /** When the last answered poll started; null if a poll or the connection has failed since. */
  #answeredPollStartedAt: number | null = null;
  #cancelOverdueTimer: (() => void) | null = null;
  #overdueSince: number | null = null;
  /** The start of the current series of polls that were answered in time; null after a late or failed poll. */
  #promptSince: number | null = null;
  #problem: string | null = null;

  /** Does not connect. */
  constructor(options: RouteOptions) {
    this.#options = options;
    this.requestConnection = options.connect({ onPhase: (phase) => this.#onRequestPhase(phase) });
    this.#polling = options.monitor.add({
      connect: (notifyMonitor) => this.#connectForPolls(notifyMonitor),
      onPoll: () => {
        this.#lastPollStartedAt = options.clock.now();
        this.#startOverdueTimer();
      },
      onObservation: (observation) => this.#recordPollResult(observation),
    });
  }

  get via(): string | undefined {
    return this.#options.via;
  }

  /** The time at which the route became overdue, because the node is silent or refuses connections; null if it is not overdue. */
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
    return this.#answeredPollStartedAt !== null && this.#answeredPollStartedAt >= time;
  }

  /** True if requests can be sent, and no poll was overdue or has failed for this long. */
  isPromptFor(durationMs: number): boolean {
    if (!this.#acceptsRequests || this.#promptSince === null) return false;
    const promptMs = this.#lastPollStartedAt - this.#promptSince;
    const isLastPollAnswered = this.#answeredPollStartedAt === this.#lastPollStartedAt;
    return promptMs >= durationMs && isLastPollAnswered;
  }

  /** Starts to connect and returns. */
  start(): void {
    this.#startOverdueTimer();
    this.requestConnection.start();
    this.#polling.start();
  }

  /** Polls immediately, or reconnects without waiting for the backoff. */
  wake(): void {
    this.#pollConnection?.wake();
    this.#polling.wake();
  }

  /** Ends the polls, and leaves the connection for requests open. */
  stopPolling(): void {
    this.#cancelOverdueTimer?.();
    this.#polling.stop();
  }

  /** Closes both connections. Calls in flight reject with an unknown outcome. Idempotent. */
  stop(): void {
    this.stopPolling();
    this.requestConnection.stop();
  }

  #connectForPolls(notifyMonitor: (phase: NodePhase) => void): NodeConnection {
    this.#pollConnection = this.#options.connect({
      backoff: this.via === undefined ? pollBackoff : relayedPollBackoff,
      onPhase: (phase) => {
        if (phase.phase === 'ready') this.requestConnection.wake();
        notifyMonitor(phase);
      },
    });
    return this.#pollConnection;
  }

  #onRequestPhase({ phase }: NodePhase): void {
    this.#acceptsRequests = phase === 'ready';
    // `waiting` means that the connection has failed. A poll finds out whether the node is down.
    if (phase === 'waiting') this.#polling.wake();
  }

  #recordPollResult(observation: Observation): void {
    if (observation.kind === 'unreachable') {
      this.#problem = observation.problem;
      this.#answeredPollStartedAt = null;
      this.#promptSince = null;
      // A node that refuses the password would refuse it on every route, so this route does not count as overdue.
      if (observation.refusesPassword) this.#clearOverdue();
      else this.#startOverdueTimer();
    } else {
      this.#problem = null;
      this.#answeredPollStartedAt = this.#lastPollStartedAt;
      if (this.#overdueSince === null) this.#promptSince ??= this.#lastPollStartedAt;
      this.#clearOverdue();
    }
    this.#options.onObservation(this, observation);
  }

  /** Does nothing if the timer is running or has fired, so the delay counts from the first missing answer. */
  #startOverdueTimer(): void {
    if (this.#cancelOverdueTimer !== null) return;
    this.#cancelOverdueTimer = setTimeoutAfterIo(overdueAfterMs, () => {
      this.#overdueSince = this.#options.clock.now();
      this.#promptSince = null;
      this.#options.onOverdue();
    });
  }

  #clearOverdue(): void {
    this.#cancelOverdueTimer?.();
    this.#cancelOverdueTimer = null;
    this.#overdueSince = null;
  }
}
