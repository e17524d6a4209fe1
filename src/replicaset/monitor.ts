/**
 * Polls the status of the nodes. Each result is reported as an observation, from which the tracker computes its view of the
 * replica set: which nodes are reachable, and which node leads.
 */
import type { Clock } from '../base/clock.js';
import { getErrorMessage } from '../base/errors.js';
import { explainOpenFileLimit } from '../base/open-files.js';
import { NodeError } from '../tarantool/errors.js';
import { parseNodeStatus, type NodeStatus } from '../tarantool/node-status.js';
import type { NodePhase, TarantoolNode } from '../tarantool/node.js';
import { sendRequest } from '../tarantool/operations.js';
import type { Observation } from './observation.js';
import type { ReplicaSetTracker } from './tracker.js';

/** A connection that only polls use, so that no poll queues behind a large result. */
export type PollConnection = Pick<TarantoolNode, 'name' | 'start' | 'stop' | 'call'>;

export interface MonitoredNode {
  /** Creates a connection without starting it. */
  readonly connect: (onPhase: (phase: NodePhase) => void) => PollConnection;
  /** Called at the start of each poll. */
  readonly onPoll?: () => void;
  readonly onObservation: (observation: Observation) => void;
}

/** Controls the polls over one connection. */
export interface Polling {
  /** Starts to connect and returns. */
  start(): void;
  /** Polls immediately, or right after the poll in flight. */
  wake(): void;
  /** Closes the connection permanently. */
  stop(): void;
}

interface MonitorOptions {
  readonly clock: Clock;
  readonly tracker: Pick<ReplicaSetTracker, 'revision' | 'view'>;
  /** Returns the time between two polls of a node while there is a leader. Called before each poll. */
  readonly intervalMs: () => number;
  /** A connected node that is silent for this long is unreachable. */
  readonly timeoutMs: number;
  readonly pollFields?: PollFields | undefined;
}

/**
 * Builds the fields of a poll, which tell the node which spaces this gateway has declared. They normally hold only a hash of
 * the declaration. `needsOutline` is true if the node does not know that hash, and has asked for a summary of the declaration.
 */
export type PollFields = (node: { readonly needsOutline: boolean }) => object;

/**
 * Polls all nodes, each over its own connection, so that a frozen node does not delay the status of others. The polls of all nodes
 * start at the same times, so that the process wakes up once for all.
 *
 * Without a leader, one poll follows the other. A node holds each for `minIntervalMs`, but answers as soon as it is writable.
 */
export class Monitor {
  readonly #loops = new Set<PollLoop>();
  readonly #commonLoopOptions: Omit<PollLoopOptions, keyof MonitoredNode>;

  constructor({ clock, tracker, intervalMs, timeoutMs, pollFields = () => ({}) }: MonitorOptions) {
    this.#commonLoopOptions = {
      clock,
      timeoutMs,
      pollFields,
      revision: () => tracker.revision,
      hasLeader: () => tracker.view.leader !== null,
      intervalMs,
      epoch: clock.now(),
    };
  }

  /** Adds a connection without starting it. A node can have several connections: direct, and relayed by other nodes. */
  add(node: MonitoredNode): Polling {
    const loop = new PollLoop({ ...this.#commonLoopOptions, ...node });
    this.#loops.add(loop);
    return {
      start: () => loop.start(),
      wake: () => loop.wake(),
      stop: () => {
        this.#loops.delete(loop);
        loop.stop();
      },
    };
  }

  /** Polls one node immediately, because a call to it failed. */
  wake(name: string): void {
    for (const loop of this.#loops) if (loop.name === name) loop.wake();
  }

  /** Polls every node immediately, because leadership has changed. */
  wakeAll(): void {
    for (const loop of this.#loops) loop.wake();
  }
}

/** The shortest time between two polls of a node. A poll takes about 0.2 ms of the node's time. */
const minIntervalMs = 10;
/**
 * Regular polls start at ticks, which are one interval apart. The next tick is skipped if it is less than this fraction of an interval
 * away. Otherwise a timer that fires slightly before its tick would cause a second poll for the same tick.
 */
const timerTolerance = 0.25;

interface PollLoopOptions extends MonitoredNode, Pick<MonitorOptions, 'clock' | 'intervalMs' | 'timeoutMs'> {
  readonly pollFields: PollFields;
  readonly hasLeader: () => boolean;
  /** Returns the number of updates of the view so far. An observation carries it as `asOf`, so that the tracker can drop stale results. */
  readonly revision: () => number;
  /** A monotonic time that all loops share. Regular polls start at ticks: whole intervals after this time. */
  readonly epoch: number;
}

/**
 * | state | meaning | ends |
 * | --- | --- | --- |
 * | `disconnected` | there is no connection | when the connection opens, which starts a poll |
 * | `polling` | a poll is in flight; `pollsAgain` if something has changed since it started | when it settles |
 * | `idle` | the last poll has settled | when the timer fires, or on `wake()` |
 * | `stopped` | `stop()` was called | never |
 */
type PollLoopState =
  | { readonly state: 'disconnected' }
  | { readonly state: 'polling'; pollsAgain: boolean }
  | { readonly state: 'idle'; readonly timer: NodeJS.Timeout }
  | { readonly state: 'stopped' };

/** Polls one node. Polls never overlap: the next poll is scheduled when the previous poll has settled. */
class PollLoop {
  readonly #options: PollLoopOptions;
  readonly #connection: PollConnection;
  #state: PollLoopState = { state: 'disconnected' };
  #lastPollStartedAt = -Infinity;

  constructor(options: PollLoopOptions) {
    this.#options = options;
    this.#connection = options.connect((phase) => this.#onPhase(phase));
  }

  get name(): string {
    return this.#connection.name;
  }

  start(): void {
    this.#connection.start();
  }

  /** Polls immediately, or right after the poll in flight. */
  wake(): void {
    const current = this.#state;
    if (current.state === 'polling') {
      current.pollsAgain = true;
    } else if (current.state === 'idle') {
      clearTimeout(current.timer);
      this.#schedule(0);
    }
  }

  stop(): void {
    if (this.#state.state === 'idle') clearTimeout(this.#state.timer);
    this.#state = { state: 'stopped' };
    this.#connection.stop();
  }

  #onPhase(phase: NodePhase): void {
    if (this.#state.state === 'stopped') return;
    if (phase.phase === 'ready') void this.#pollAndReschedule();
    // `waiting` means that the connection has failed, and waits to reconnect.
    if (phase.phase === 'waiting') this.#onDisconnect(phase.reason);
  }

  /** Reports the node as unreachable after a refused or broken connection. The result of a poll in flight is ignored. */
  #onDisconnect(reason: NodeError): void {
    const wasPolling = this.#state.state === 'polling';
    if (this.#state.state === 'idle') clearTimeout(this.#state.timer);
    this.#state = { state: 'disconnected' };

    const { clock, onObservation, revision } = this.#options;
    onObservation({
      kind: 'unreachable',
      node: this.#connection.name,
      asOf: revision(),
      problem: explainOpenFileLimit(reason) ?? reason.message,
      ...(wasPolling && { waitedMs: clock.now() - this.#lastPollStartedAt }),
      ...(reason.code === 'ACCESS_DENIED' ? { refusesPassword: true } : { isDisconnected: true }),
    });
  }

  /** Polls once, reports the result, and schedules the next poll. Rejects only if a listener throws. */
  async #pollAndReschedule(): Promise<void> {
    const { clock, onPoll, onObservation, revision } = this.#options;
    const polling = { state: 'polling', pollsAgain: false } as const satisfies PollLoopState;
    this.#state = polling;
    this.#lastPollStartedAt = clock.now();
    onPoll?.();

    const observation = await this.#poll(revision());
    // The connection may have broken, or the loop may have been stopped, during the poll.
    if (this.#state !== polling) return;

    onObservation({ ...observation, waitedMs: clock.now() - this.#lastPollStartedAt });
    // The listener can have stopped this loop.
    if (this.#state !== polling) return;
    this.#schedule(polling.pollsAgain ? 0 : this.#msUntilNextPoll());
  }

  #msUntilNextPoll(): number {
    const { clock, epoch, hasLeader } = this.#options;
    if (!hasLeader()) return 0;
    const intervalMs = this.#options.intervalMs();
    const msSinceEpoch = clock.now() - epoch;
    const nextTick = Math.ceil(msSinceEpoch / intervalMs + timerTolerance);
    return Math.ceil(nextTick * intervalMs - msSinceEpoch);
  }

  #schedule(delayMs: number): void {
    const minDelayMs = this.#lastPollStartedAt + minIntervalMs - this.#options.clock.now();
    const timer = setTimeout(() => void this.#pollAndReschedule(), Math.max(delayMs, minDelayMs));
    this.#state = { state: 'idle', timer };
  }

  /** Requests the status. A node that replies with anything but its own status counts as unreachable. */
  async #poll(asOf: number): Promise<Observation> {
    const node = this.#connection.name;
    try {
      let status = await this.#requestStatus({ needsOutline: false });
      if (status.declaration?.needsOutline) status = await this.#requestStatus({ needsOutline: true });

      if (status.name === node) return { kind: 'answered', node, asOf, status };
      return {
        kind: 'unreachable',
        node,
        asOf,
        problem: `${node}: the node at this address is named ${status.name}`,
      };
    } catch (error) {
      return { kind: 'unreachable', node, asOf, problem: explainFailedPoll(error) };
    }
  }

  async #requestStatus({ needsOutline }: { needsOutline: boolean }): Promise<NodeStatus> {
    const { clock, timeoutMs, pollFields, hasLeader } = this.#options;
    const hold = hasLeader() || needsOutline ? {} : { hold_seconds: minIntervalMs / 1_000 };
    const request = { op: 'status', ...pollFields({ needsOutline }), ...hold } as const;
    const reply = await sendRequest(this.#connection, request, clock.now() + timeoutMs);
    return parseNodeStatus(reply);
  }
}

/** Until a new node has its functions and grants, its errors read like a mistake in the configuration. */
function explainFailedPoll(error: unknown): string {
  const message = getErrorMessage(error);
  const isNotReady = error instanceof NodeError && error.code === 'NOT_READY';
  return isNotReady ? `${message}. That is usual while a node starts. If it lasts, run check` : message;
}
