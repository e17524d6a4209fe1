import type { TaskKind } from '../extensions/tasks/task-kind.js';
import { AttemptTally } from '../observability/attempt-tally.js';
import type { ClaimedTask, Forwarding, QueueReply, TaskFailure } from '../records/protocol/task-calls.js';
import type { ReadLog } from '../records/query/read.js';
import {
  LeaseLostError,
  TaskForwardedError,
  TaskQueueFullError,
  type RowCounts,
} from '../records/query/tasks.js';
import { callForRow } from './each/row-call.js';
import { RowSource } from './each/row-source.js';
import type { RowFailure } from './each/settlement.js';
import { traverse } from './each/traversal.js';
import { decideRetryTime, decideRowRetryTime, describeFailure } from './failures.js';
import { finishForwarded, noteForwarding, resolveForwarding } from './forwarded.js';
import { type AttemptContext, type AttemptScope, callTask, commitTask, type TaskWork } from './task-call.js';
import {
  buildTaskInput,
  createOtherDeclarationError,
  parseStoredArguments,
  withStoredCaller,
} from './task-input.js';
import { commitInTurn, type FinishedCall } from './task-turn.js';

/** A third of the time for which a node gives a task to a gateway: records/tasks/leases.lua. */
export const renewalIntervalMs = 3_000;
/** For this long after a claim or a renewal, a node gives the task to no other gateway. */
export const safeLeaseMs = 3 * renewalIntervalMs;

export type AttemptResult =
  | { readonly outcome: 'succeeded' }
  /** The attempt has lost its task, or cannot reach the nodes. If the task still exists, it runs again when the lease has ended. */
  | { readonly outcome: 'abandoned'; readonly error: unknown; readonly isCanceled?: boolean }
  /** With `retried`, the task runs again later. With `failed`, it waits for an operator. */
  | { readonly outcome: 'retried' | 'failed'; readonly error: unknown; readonly failure: TaskFailure };

/** One attempt at a claimed task: calls the function of the project, and commits its writes together with the completion. */
export class Attempt {
  /** The rows that a task with `each` has set aside in this attempt. */
  readonly failedRows: RowFailure[] = [];
  readonly tally = new AttemptTally();
  readonly #task: ClaimedTask;
  #context: AttemptContext;
  readonly #aborted = new AbortController();
  #hasRead = false;
  #renewedAt: number;

  constructor(task: ClaimedTask, kind: TaskKind, scope: AttemptScope) {
    this.#task = task;
    this.#renewedAt = scope.clock.now();
    this.#context = { ...scope, task, kind, signal: this.#aborted.signal, tally: this.tally };
  }

  /** Never rejects. */
  async run(): Promise<AttemptResult> {
    const renewals = setInterval(() => void this.#renewLease(), renewalIntervalMs);
    try {
      return await this.#runOrFail();
    } catch (error) {
      return await this.#abandon(error);
    } finally {
      clearInterval(renewals);
    }
  }

  /** Gives up the function if it still runs. A commit that has begun goes on. */
  abort(reason: Error): void {
    this.#aborted.abort(reason);
  }

  async #runOrFail(): Promise<AttemptResult> {
    const { forwarded, each } = this.#task;
    // The traversal resolves a forwarded batch by itself.
    const hasForwardedEnd = forwarded != null && forwarded.batch === undefined;
    if (hasForwardedEnd && (await this.#finishIfApplied(forwarded))) return { outcome: 'succeeded' };

    let call: FinishedCall | undefined;
    try {
      if (this.#task.obstacle === 'canceled') return await this.#skipRow();
      this.#context = withStoredCaller(this.#context);
      if (each !== undefined && each.row === undefined) {
        const counts = await this.#traverse();
        if (counts === null) return { outcome: 'succeeded' };
        call = await this.#finishCall(() => this.#callOnDone(counts));
      } else {
        call = await this.#finishCall(() => this.#callFunction());
      }
      if (call === undefined) return await this.#skipRow();
      await commitInTurn(this.#context, call, { bucket: this.#task.bucket, isForwarded: false });
      return { outcome: 'succeeded' };
    } catch (error) {
      if (call !== undefined && error instanceof TaskForwardedError)
        return this.#commitElsewhere(call, error.bucket);
      // If the outcome of the commit is unknown, the node decides: a task that is complete can no longer fail.
      return this.#fail(error);
    }
  }

  /** Resolves to undefined if the row of the task is gone. */
  async #finishCall(call: () => Promise<TaskWork | undefined>): Promise<FinishedCall | undefined> {
    const { clock } = this.#context;
    const calledAt = clock.now();
    const work = await call();
    return work && { work, durationMs: clock.now() - calledAt, repeat: () => this.#finishCall(call) };
  }

  /** Completes the task of a row that is gone, or whose tracked task is canceled. */
  async #skipRow(): Promise<AttemptResult> {
    const { bucket, is_tracked: isSkipped = false } = this.#task;
    const noWork = { spaces: [], steps: [], reads: [], enqueued: [] };
    await commitTask(this.#context, noWork, { bucket, isForwarded: false, isSkipped });
    return { outcome: 'succeeded' };
  }

  #traverse(): Promise<RowCounts | null> {
    const onFailure = (failure: RowFailure) => void this.failedRows.push(failure);
    return traverse({ context: this.#context, source: this.#openRowSource(), onFailure });
  }

  #callOnDone({ done, failed, retried }: RowCounts): Promise<TaskWork> {
    const { task, kind } = this.#context;
    const args = parseStoredArguments(task.each?.args ?? '', kind);
    return callTask(this.#context, {
      code: kind.onDone ?? (() => undefined),
      buildInput: () => ({ args, done, failed, retried }),
      run: { id: task.id, attempt: task.attempt - (task.each?.earlier_attempts ?? 0) },
      log: this.#createReadLog(),
    });
  }

  #createReadLog(): ReadLog {
    const noteRead = (): undefined => {
      this.#hasRead = true;
    };
    return { reads: [], before: noteRead };
  }

  #openRowSource(): RowSource {
    const { task, kind } = this.#context;
    if (task.each === undefined || kind.each === undefined) throw createOtherDeclarationError(kind);
    return new RowSource(this.#context, kind.each, parseStoredArguments(task.each.args, kind));
  }

  /** Resolves to the writes of the function, or to undefined if its row is gone. Rejects with its error, or with the reason of an abort. */
  async #callFunction(): Promise<TaskWork | undefined> {
    const { task } = this.#context;
    const { id, attempt, change, each } = task;
    if (each?.row !== undefined) {
      const source = this.#openRowSource();
      const entry = await source.readRow(each.row.key);
      if (entry === null) return undefined;
      return callForRow(this.#context, { source, row: entry.row, run: { id, attempt } });
    }

    const author = change && { subject: change.subject ?? null, operation: change.operation ?? null };
    return callTask(this.#context, {
      buildInput: () => buildTaskInput(this.#context),
      run: { id, attempt, ...author },
      log: this.#createReadLog(),
    });
  }

  async #commitElsewhere(call: FinishedCall, bucket: number): Promise<AttemptResult> {
    const { queue } = this.#context;
    const forwarded = { attempt: this.#task.attempt, bucket, is_applied: false };
    await noteForwarding(queue, this.#task, forwarded);
    try {
      await commitInTurn(this.#context, call, { bucket, isForwarded: true });
    } catch (error) {
      return (await this.#finishIfApplied(forwarded)) ? { outcome: 'succeeded' } : this.#fail(error);
    }
    await finishForwarded(queue, this.#task, forwarded);
    return { outcome: 'succeeded' };
  }

  async #finishIfApplied(forwarded: Forwarding): Promise<boolean> {
    const { queue } = this.#context;
    const isApplied = await resolveForwarding(queue, this.#task, forwarded);
    if (isApplied) await finishForwarded(queue, this.#task, forwarded);
    return isApplied;
  }

  async #fail(error: unknown): Promise<AttemptResult> {
    if (error instanceof LeaseLostError) return this.#abandon(error);

    const { id, attempt, bucket } = this.#task;
    const failure = describeFailure(error);
    const { kind } = this.#context;
    const isRow = this.#task.each?.row !== undefined;
    const retryForMs = isRow
      ? decideRowRetryTime(error, kind)
      : decideRetryTime(error, kind.retryForMs, { hasRead: this.#hasRead });
    const awaited = error instanceof TaskQueueFullError ? { awaited: error.awaited } : {};
    const request = { id, attempt, failure, retry_for_ms: retryForMs, ...awaited };
    const reply = await this.#context.queue.callBucket({ bucket }, 'fail', request);
    if (!reply.has_lease) return { outcome: 'abandoned', error };
    return { outcome: reply.has_given_up ? 'failed' : 'retried', error, failure };
  }

  async #abandon(error: unknown): Promise<AttemptResult> {
    const isCanceled = error instanceof LeaseLostError && (await this.#wasCanceled());
    return { outcome: 'abandoned', error, isCanceled };
  }

  /** A canceled task is removed. So is a task that another gateway has completed, but only after this lease has expired. */
  async #wasCanceled(): Promise<boolean> {
    const canHaveExpired = this.#context.clock.now() - this.#renewedAt >= safeLeaseMs;
    if (canHaveExpired) return false;
    const reply = await this.#requestRenewal();
    return reply?.is_removed === true;
  }

  /** Resolves to null after a failed call. The lease can then still be valid, and the next renewal tells. */
  #requestRenewal(): Promise<QueueReply<'renew'> | null> {
    const { id, attempt, bucket } = this.#task;
    return this.#context.queue.callBucket({ bucket }, 'renew', { id, attempt }).catch(() => null);
  }

  async #renewLease(): Promise<void> {
    const sentAt = this.#context.clock.now();
    const reply = await this.#requestRenewal();
    if (reply?.has_lease === true) this.#renewedAt = Math.max(this.#renewedAt, sentAt);
    if (reply?.has_lease === false) this.abort(new LeaseLostError());
  }
}
