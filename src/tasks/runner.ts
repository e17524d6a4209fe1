import { randomUUID } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import type { Clock } from '../base/clock.js';
import { getErrorMessage } from '../base/errors.js';
import type { Log } from '../observability/log.js';
import { ClusterUnavailableError } from '../replicaset/errors.js';
import { attachToShards, type Shard, type Shards } from '../shards/shards.js';
import { describeUnrecorded, findUnrecordedKinds, unrecordedAdvice } from './admin/unrecorded.js';
import { AttemptAbortedError } from './failures.js';
import { TaskQueue } from './queue.js';
import { type AttemptReport, RunningAttempts, type TaskObserver } from './running-attempts.js';
import { Scheduler } from './scheduler.js';
import { ServedTasks, type TaskProject } from './served-tasks.js';

export const failurePauseMs = 1_000;
/** The longest pause after claims that have found nothing, because other gateways were faster. */
export const maxIdlePauseMs = 50;
/** How often a gateway asks whether the spaces of `on` are recorded. A reload of the nodes can change that. */
const recordingCheckIntervalMs = 30_000;

export interface TaskRunnerOptions {
  readonly shards: Shards;
  readonly clock: Clock;
  readonly log: Log;
  readonly observers: readonly TaskObserver[];
  readonly requestTimeoutMs: number;
  /** How long a stopping gateway lets its tasks go on. */
  readonly stopTimeoutMs: number;
}

/** Takes due tasks from the leader of each shard, and runs them. Without declared tasks, it makes no call. */
export class TaskRunner {
  readonly #options: TaskRunnerOptions;
  readonly #attempts: RunningAttempts;
  readonly #loops = new Set<Promise<void>>();
  #queue: TaskQueue | undefined;
  #project: Pick<TaskProject, 'tasks' | 'spaces'> = { tasks: [], spaces: [] };
  #served: ServedTasks | undefined;
  #schedulers: readonly Scheduler[] = [];
  /** Ends the loops of the served project. Undefined unless the runner is started. */
  #endLoops: (() => void) | undefined;

  constructor(options: TaskRunnerOptions) {
    this.#options = options;
    this.#attempts = new RunningAttempts(options);
  }

  get queue(): TaskQueue {
    this.#queue ??= new TaskQueue(this.#options.shards, this.#options.clock);
    return this.#queue;
  }

  /** The project of the last call of `serve`. */
  get project(): Pick<TaskProject, 'tasks' | 'spaces'> {
    return this.#project;
  }

  /** Runs the tasks of this project from now on. Attempts that have begun end with their former functions. */
  serve(project: TaskProject): void {
    const { tasks } = project;
    this.#project = project;
    this.#served =
      tasks.length === 0 ? undefined : new ServedTasks(project, { ...this.#options, queue: this.queue });
    this.#schedulers = tasks.flatMap((kind) =>
      kind.times ? [new Scheduler(kind, kind.times, this.queue)] : [],
    );
    if (this.#endLoops !== undefined) this.start();
  }

  start(): void {
    this.#endLoops?.();
    const served = this.#served;
    this.#endLoops = served === undefined ? () => {} : this.#startLoops(served);
  }

  /** Takes no more tasks. Attempts that do not end within `stopTimeoutMs` are given back. */
  async stop(): Promise<void> {
    this.#endLoops?.();
    this.#endLoops = undefined;
    const reason = new AttemptAbortedError(
      'GATEWAY_STOPPED',
      'The gateway was stopped while it ran the task',
    );
    const timer = setTimeout(() => this.#attempts.abortAll(reason), this.#options.stopTimeoutMs);
    await Promise.all(this.#loops);
    await this.#attempts.waitForAll();
    clearTimeout(timer);
  }

  /** For a runner that is not started: runs all tasks that are due, including those that they cause. Rejects like a call to a node. */
  async runDue(): Promise<readonly AttemptReport[]> {
    const served = this.#served;
    if (served === undefined) return [];
    for (const scheduler of this.#schedulers) await scheduler.advance(null);

    const reports: AttemptReport[] = [];
    for (;;) {
      const claims = await Promise.all(
        this.#options.shards.all.map((shard) => this.#claim(shard, served, null)),
      );
      reports.push(...(await Promise.all(claims.flatMap(({ endings }) => endings))));
      if (!claims.some(({ hasProgressed }) => hasProgressed)) return reports;
    }
  }

  /** Starts a loop for each schedule and for each shard. Returns a function that ends them. */
  #startLoops(served: ServedTasks): () => void {
    const ended = new AbortController();
    setMaxListeners(0, ended.signal);
    for (const scheduler of this.#schedulers)
      this.#repeat(() => scheduler.advance(ended.signal), ended.signal);

    const detachShards = attachToShards(this.#options.shards, (shard) => {
      const detached = new AbortController();
      this.#repeat(this.#createPoll(shard, served, detached.signal), detached.signal);
      this.#repeat(this.#createRecordingCheck(shard, served, detached.signal), detached.signal);
      return () => detached.abort();
    });
    return () => {
      ended.abort();
      detachShards();
    };
  }

  /** Returns a function that waits for work on a shard, and claims it. That function resolves to the pause before its next call. */
  #createPoll(shard: Shard, served: ServedTasks, signal: AbortSignal): () => Promise<number> {
    let idleClaims = 0;
    return async () => {
      const hasWork = await this.#waitForWork(shard, served, signal);
      if (!hasWork || signal.aborted) return 0;

      const { hasProgressed } = await this.#claim(shard, served, signal);
      idleClaims = hasProgressed ? 0 : idleClaims + 1;
      return Math.min(2 ** idleClaims - 1, maxIdlePauseMs);
    };
  }

  /** Returns a function that logs each kind with `on` when a shard does not record its space, and resolves to the pause after that. */
  #createRecordingCheck(shard: Shard, served: ServedTasks, signal: AbortSignal): () => Promise<number> {
    const query = { kinds: served.kinds, hash: served.buildKindsRequest().hash, signal };
    let loggedNames = new Set<string>();
    return async () => {
      const unrecorded = await findUnrecordedKinds(this.queue, shard, query);
      for (const kind of unrecorded.filter(({ name }) => !loggedNames.has(name)))
        this.#options.log.error({ task: kind.name }, `Task ${describeUnrecorded(kind)}: ${unrecordedAdvice}`);
      loggedNames = new Set(unrecorded.map(({ name }) => name));
      return recordingCheckIntervalMs;
    };
  }

  /** Resolves to true if a claim would get something. Resolves at once when the signal aborts, so that a gateway stops without delay. */
  #waitForWork(shard: Shard, served: ServedTasks, signal: AbortSignal): Promise<boolean> {
    return new Promise((resolve, reject) => {
      const giveUp = () => resolve(false);
      signal.addEventListener('abort', giveUp);
      void this.queue
        .callShard({ shard, signal }, 'wait', served.buildKindsRequest())
        .then((reply) => resolve(reply.has_work), reject)
        .finally(() => signal.removeEventListener('abort', giveUp));
    });
  }

  async #claim(shard: Shard, served: ServedTasks, signal: AbortSignal | null) {
    const request = { ...served.buildKindsRequest(), claim_id: randomUUID() };
    const reply = await this.queue.callShard({ shard, signal }, 'claim', request);
    const endings = reply.tasks.map((task) => this.#attempts.start(task, served));
    return { endings, hasProgressed: endings.length > 0 || reply.has_read_changes };
  }

  /** Calls `step` until the signal aborts, with the pause to which it resolves. A failure that repeats is logged once. */
  #repeat(step: () => Promise<number>, signal: AbortSignal): void {
    let lastMessage: string | undefined;
    const pauseAfter = (error: unknown): number => {
      // The log of the replica set already says that there is no leader, and the call has waited for one.
      if (error instanceof ClusterUnavailableError || signal.aborted) return 0;
      const message = getErrorMessage(error);
      if (message !== lastMessage) this.#options.log.warn({}, `No tasks can be taken: ${message}`);
      lastMessage = message;
      return failurePauseMs;
    };

    const loop = (async () => {
      while (!signal.aborted) {
        const pauseMs = await step().catch(pauseAfter);
        // The delay rejects only at the signal.
        if (pauseMs > 0) await delay(pauseMs, undefined, { signal }).catch(() => {});
      }
    })();
    this.#loops.add(loop);
    void loop.then(() => this.#loops.delete(loop));
  }
}
