import type { Clock } from '../base/clock.js';
import { messageOf } from '../base/errors.js';
import { explainOpenFileLimit } from '../base/open-files.js';
import type { NodeError } from '../tarantool/errors.js';
import { parseNodeStatus } from '../tarantool/node-status.js';
import type { NodePhase, TarantoolNode } from '../tarantool/node.js';
import type { Observation } from './reducer.js';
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

/** The polls over one connection. */
export interface Polling {
  /** Starts to connect and returns. */
  start(): void;
  /** Polls immediately, or right after the poll in flight. */
  wake(): void;
  /** Closes the connection, for good. */
  stop(): void;
}

interface MonitorOptions {
  readonly clock: Clock;
  readonly tracker: Pick<ReplicaSetTracker, 'revision' | 'view'>;
  /** Between two polls of a node while there is a leader. Read before each poll. */
  readonly intervalMs: () => number;
  /** A connected node that is silent for this long is unreachable. */
  readonly timeoutMs: number;
  /** They tell a node which declaration this gateway has. */
  readonly pollArguments?: PollArguments | undefined;
}

export type PollArguments = (node: { readonly needsOutline: boolean }) => readonly unknown[];

/**
 * Polls all nodes, each over its own connection, so that a frozen node does not delay the status of others. Without a leader
 * it polls at the highest rate. The polls of all nodes start at the same times, so that the process wakes up once for all.
 */
export class Monitor {
  readonly #loops = new Set<PollLoop>();
  readonly #shared: Omit<PollLoopOptions, keyof MonitoredNode>;

  constructor({ clock, tracker, intervalMs, timeoutMs, pollArguments = () => [] }: MonitorOptions) {
    this.#shared = {
      clock,
      timeoutMs,
      pollArguments,
      revision: () => tracker.revision,
      intervalMs: () => (tracker.view.leader === null ? minIntervalMs : intervalMs()),
      epoch: clock.now(),
    };
  }

  /** Adds a connection without starting it. A node has one for each route. */
  add(node: MonitoredNode): Polling {
    const loop = new PollLoop({ ...this.#shared, ...node });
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

/** A poll takes about 50 µs of a node's time. */
const minIntervalMs = 10;
/** As a share of the interval: timers can fire early by a fraction, and would then poll twice. */
const timerTolerance = 0.25;

interface PollLoopOptions extends MonitoredNode, Pick<MonitorOptions, 'clock' | 'intervalMs' | 'timeoutMs'> {
  readonly pollArguments: PollArguments;
  /** The revision of the view, to detect stale observations. */
  readonly revision: () => number;
  /** Monotonic: polls start whole intervals after it. */
  readonly epoch: number;
}

/**
 * | state | meaning | left |
 * | --- | --- | --- |
 * | `disconnected` | there is no connection | when it is open: polls immediately |
 * | `polling` | a poll is in flight; `again` if something has changed since it started | when it settles |
 * | `idle` | the last poll has settled | when the timer fires, or on `wake()` |
 * | `stopped` | | never |
 */
type State =
  | { readonly state: 'disconnected' }
  | { readonly state: 'polling'; again: boolean }
  | { readonly state: 'idle'; readonly timer: NodeJS.Timeout }
  | { readonly state: 'stopped' };

/** Polls one node. Polls never overlap: the next one is scheduled when the last has settled. */
class PollLoop {
  readonly #options: PollLoopOptions;
  readonly #connection: PollConnection;
  #state: State = { state: 'disconnected' };
  #polledAt = -Infinity;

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
    if (current.state === 'polling') current.again = true;
    if (current.state !== 'idle') return;
    clearTimeout(current.timer);
    this.#schedule(0);
  }

  stop(): void {
    if (this.#state.state === 'idle') clearTimeout(this.#state.timer);
    this.#state = { state: 'stopped' };
    this.#connection.stop();
  }

  #onPhase(phase: NodePhase): void {
    if (this.#state.state === 'stopped') return;
    if (phase.phase === 'ready') void this.#run();
    if (phase.phase === 'waiting') this.#onDisconnect(phase.reason);
  }

  /** A refused or broken connection is an observation. The result of a poll in flight is ignored. */
  #onDisconnect(reason: NodeError): void {
    if (this.#state.state === 'idle') clearTimeout(this.#state.timer);
    this.#state = { state: 'disconnected' };
    const { onObservation, revision } = this.#options;
    onObservation({
      kind: 'unreachable',
      node: this.#connection.name,
      asOf: revision(),
      problem: explainOpenFileLimit(reason) ?? reason.message,
      ...(reason.code === 'ACCESS_DENIED' && { refusesPassword: true }),
    });
  }

  /** Never rejects, unless the reducer throws. */
  async #run(): Promise<void> {
    const { clock, onPoll, onObservation, revision } = this.#options;
    const polling = { state: 'polling', again: false } as const satisfies State;
    this.#state = polling;
    this.#polledAt = clock.now();
    onPoll?.();
    const observation = await this.#poll(revision());
    if (this.#state !== polling) return;

    onObservation(observation);
    // The listener can have stopped this loop.
    if (this.#state !== polling) return;
    this.#schedule(polling.again ? 0 : this.#msUntilNextPoll());
  }

  #msUntilNextPoll(): number {
    const { clock, epoch } = this.#options;
    const intervalMs = this.#options.intervalMs();
    const sinceEpoch = clock.now() - epoch;
    const intervals = Math.ceil(sinceEpoch / intervalMs + timerTolerance);
    return Math.ceil(intervals * intervalMs - sinceEpoch);
  }

  #schedule(delayMs: number): void {
    const minDelayMs = this.#polledAt + minIntervalMs - this.#options.clock.now();
    const timer = setTimeout(() => void this.#run(), Math.max(delayMs, minDelayMs));
    this.#state = { state: 'idle', timer };
  }

  /** A node that replies with anything but its own status counts as unreachable. */
  async #poll(asOf: number): Promise<Observation> {
    const { name: node } = this.#connection;
    const { clock, timeoutMs, pollArguments } = this.#options;
    const ask = async (needsOutline: boolean) =>
      parseNodeStatus(
        await this.#connection.call(
          'replicaset.status',
          pollArguments({ needsOutline }),
          clock.now() + timeoutMs,
        ),
      );
    try {
      let status = await ask(false);
      if (status.declaration?.needsOutline) status = await ask(true);
      if (status.name === node) return { kind: 'answered', node, asOf, status };
      return { kind: 'unreachable', node, asOf, problem: `${node}: the node there is ${status.name}` };
    } catch (error) {
      const problem = messageOf(error);
      return { kind: 'unreachable', node, asOf, problem };
    }
  }
}
