import { once } from 'node:events';
import type { Clock } from '../base/clock.js';
import { UnitOfWork } from '../extensions/database/database.js';
import { PlainRows } from '../extensions/database/plain-rows.js';
import type { TaskKind } from '../extensions/tasks/task-kind.js';
import type { Space } from '../records/model/space.js';
import type { ClaimedTask, Forwarding, TaskFailure } from '../records/protocol/task-calls.js';
import { createReadLog } from '../records/query/read.js';
import { LeaseLostError, TaskForwardedError } from '../records/query/tasks.js';
import type { Write } from '../records/query/write.js';
import type { Store } from '../records/store/store.js';
import { AttemptAbortedError, decideRetryTime, describeFailure } from './failures.js';
import { finishForwarded, noteForwarding, resolveForwarding } from './forwarded.js';
import type { TaskQueue } from './queue.js';
import { buildTaskInput } from './task-input.js';

/** A third of the time for which a node gives a task to a gateway: records/tasks/leases.lua. */
const renewalIntervalMs = 3_000;

export interface AttemptScope {
  readonly queue: TaskQueue;
  readonly spaces: readonly Space[];
  /** Opens a store without rules, whose calls end at this time. */
  readonly openStore: (deadlineAt: number) => Store;
  readonly clock: Clock;
  readonly requestTimeoutMs: number;
}

export type AttemptResult =
  | { readonly outcome: 'succeeded' }
  /** The attempt has lost its task, or cannot reach the nodes. If the task still exists, it runs again when the lease has ended. */
  | { readonly outcome: 'abandoned'; readonly error: unknown }
  /** With `retried`, the task runs again later. With `failed`, it waits for an operator. */
  | { readonly outcome: 'retried' | 'failed'; readonly error: unknown; readonly failure: TaskFailure };

/** One attempt at a claimed task: calls the function of the project, and commits its writes together with the completion. */
export class Attempt {
  readonly #task: ClaimedTask;
  readonly #kind: TaskKind;
  readonly #scope: AttemptScope;
  readonly #aborted = new AbortController();

  constructor(task: ClaimedTask, kind: TaskKind, scope: AttemptScope) {
    this.#task = task;
    this.#kind = kind;
    this.#scope = scope;
  }

  /** Never rejects. */
  async run(): Promise<AttemptResult> {
    const renewals = setInterval(() => void this.#renewLease(), renewalIntervalMs);
    try {
      return await this.#runOrFail();
    } catch (error) {
      return { outcome: 'abandoned', error };
    } finally {
      clearInterval(renewals);
    }
  }

  /** Gives up the function if it still runs. A commit that has begun goes on. */
  abort(reason: Error): void {
    this.#aborted.abort(reason);
  }

  async #runOrFail(): Promise<AttemptResult> {
    const { forwarded } = this.#task;
    if (forwarded != null && (await this.#finishIfApplied(forwarded))) return { outcome: 'succeeded' };

    let write: Write | undefined;
    try {
      write = await this.#callFunction();
      await this.#commit(write, { bucket: this.#task.bucket, isForwarded: false });
      return { outcome: 'succeeded' };
    } catch (error) {
      if (write !== undefined && error instanceof TaskForwardedError)
        return this.#commitElsewhere(write, error.bucket);
      // If the outcome of the commit is unknown, the node decides: a task that is complete can no longer fail.
      return this.#fail(error);
    }
  }

  /** Resolves to the writes of the function. Rejects with its error, or with the reason why the attempt was aborted. */
  async #callFunction(): Promise<Write> {
    const kind = this.#kind;
    const { name, timeoutMs } = kind;
    const { spaces, openStore, clock } = this.#scope;
    const { id, attempt, bucket } = this.#task;
    const { signal } = this.#aborted;
    signal.throwIfAborted();

    const store = openStore(clock.now() + timeoutMs);
    const commit = { log: createReadLog(), start: { bucket } };
    const input = buildTaskInput(this.#task, kind, { spaces, store });
    const work = new UnitOfWork(kind, input, { spaces, store, plainRows: new PlainRows(store), commit });

    const timeOut = () =>
      this.abort(new AttemptAbortedError('TIMEOUT', `${name} did not finish within ${timeoutMs} ms`));
    const timer = setTimeout(timeOut, timeoutMs);
    try {
      await Promise.race([
        once(signal, 'abort'),
        work.run((db) => kind.run(input, db, { id, attempt, signal })),
      ]);
    } finally {
      clearTimeout(timer);
    }
    signal.throwIfAborted();

    const origin = { kind: 'operation', name, args: {}, hasFailed: false } as const;
    return { origin, ...work.finish() };
  }

  async #commit(write: Write, target: { bucket: number; isForwarded: boolean }): Promise<void> {
    const { openStore, clock, requestTimeoutMs } = this.#scope;
    const { id, attempt, depth } = this.#task;
    // The key has spaces, which the keys of clients cannot have.
    const idempotencyKey = `task ${id} ${attempt}`;
    const completes = { id, attempt, depth, ...target };
    await openStore(clock.now() + requestTimeoutMs).write(
      { ...write, completes },
      idempotencyKey,
      this.#kind.name,
    );
  }

  async #commitElsewhere(write: Write, bucket: number): Promise<AttemptResult> {
    const { queue } = this.#scope;
    const forwarded = { attempt: this.#task.attempt, bucket, is_applied: false };
    await noteForwarding(queue, this.#task, forwarded);
    try {
      await this.#commit(write, { bucket, isForwarded: true });
    } catch (error) {
      return (await this.#finishIfApplied(forwarded)) ? { outcome: 'succeeded' } : this.#fail(error);
    }
    await finishForwarded(queue, this.#task, forwarded);
    return { outcome: 'succeeded' };
  }

  async #finishIfApplied(forwarded: Forwarding): Promise<boolean> {
    const { queue } = this.#scope;
    const isApplied = await resolveForwarding(queue, this.#task, forwarded);
    if (isApplied) await finishForwarded(queue, this.#task, forwarded);
    return isApplied;
  }

  async #fail(error: unknown): Promise<AttemptResult> {
    if (error instanceof LeaseLostError) return { outcome: 'abandoned', error };

    const { id, attempt, bucket } = this.#task;
    const failure = describeFailure(error);
    const request = { id, attempt, failure, retry_for_ms: decideRetryTime(error, this.#kind.retryForMs) };
    const reply = await this.#scope.queue.callBucket({ bucket }, 'fail', request);
    if (!reply.has_lease) return { outcome: 'abandoned', error };
    return { outcome: reply.has_given_up ? 'failed' : 'retried', error, failure };
  }

  async #renewLease(): Promise<void> {
    const { id, attempt, bucket } = this.#task;
    // After a failed call the lease can still be valid, and the next renewal tells.
    const reply = await this.#scope.queue.callBucket({ bucket }, 'renew', { id, attempt }).catch(() => null);
    if (reply?.has_lease === false) this.abort(new LeaseLostError());
  }
}
