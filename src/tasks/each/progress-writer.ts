import { OperationError } from '../../extensions/api.js';
import { type AdvanceRequest, encodeQueueLimits } from '../../records/protocol/task-calls.js';
import {
  type BatchRow,
  LeaseLostError,
  TaskBacklogError,
  TaskForwardedError,
  type TaskCompletion,
  type TaskProgress,
} from '../../records/query/tasks.js';
import { sendDespiteBacklog } from '../backlog-wait.js';
import { isInterruption } from '../failures.js';
import { noteForwarding } from '../forwarded.js';
import { type AttemptContext, commitTask, type TaskWork } from '../task-call.js';
import type { CommitOutcome } from '../task-turn.js';
import { countAsRefused } from './position.js';

type NextProgress = Omit<TaskProgress, 'version'>;
interface ForwardedBatch {
  readonly attempt: number;
  readonly batch: number;
  readonly bucket: number;
  readonly progress: TaskProgress;
}

/**
 * Stores the progress of a task with `each`, exactly if the writes of a batch are applied. Calls must not overlap. After a rejection,
 * the stored progress is unknown, so the attempt must end.
 */
export class ProgressWriter {
  readonly #context: AttemptContext;
  #stored: TaskProgress | undefined;
  #batchCount = 0;

  constructor(context: AttemptContext) {
    this.#context = context;
    this.#stored = context.task.each?.progress;
  }

  /** Resolves to the stored progress, including a batch that an earlier attempt has applied on another shard. */
  async recover(): Promise<TaskProgress | undefined> {
    const { forwarded } = this.#context.task;
    if (forwarded?.batch === undefined || forwarded.progress === undefined) return this.#stored;

    const batch = { ...forwarded, batch: forwarded.batch, progress: forwarded.progress };
    if (batch.progress.version < this.#nextVersion) await this.#forget(batch);
    else await this.#confirmIfApplied(batch);
    return this.#stored;
  }

  /** Stores progress without writes. */
  async advance(
    next: NextProgress,
    options: Partial<Pick<AdvanceRequest, 'set_aside' | 'next'>> = {},
  ): Promise<void> {
    const { queue, task, kind } = this.#context;
    const { id, attempt, bucket } = task;
    const progress = { ...next, version: this.#nextVersion };
    const request = { id, attempt, progress, set_aside: [], next: 'continue', ...options } as const;
    const reply = await queue.callBucket({ bucket }, 'advance', { ...request, ...encodeQueueLimits(kind) });
    if (!reply.has_lease) throw new LeaseLostError();

    this.#stored = progress;
    if (reply.is_full)
      throw new OperationError(
        'TOO_MANY_FAILED_ROWS',
        'The failed rows have reached the limit of failed tasks. Retry or cancel them, and retry this task to continue',
      );
  }

  /** Commits the work and the progress together. With `batchRows`, a rule refuses only single rows. */
  async commit(work: TaskWork, next: NextProgress, batchRows?: readonly BatchRow[]): Promise<CommitOutcome> {
    const { attempt, bucket } = this.#context.task;
    this.#batchCount += 1;
    const part = { batch: this.#batchCount, progress: { ...next, version: this.#nextVersion } };

    const outcome = await this.#send(work, { ...part, bucket, batchRows, isForwarded: false });
    if ('refusedRows' in outcome)
      this.#stored = { ...part.progress, counts: countAsRefused(next.counts, outcome.refusedRows) };
    else if (outcome.error instanceof TaskForwardedError)
      return this.#commitElsewhere(work, { ...part, attempt, bucket: outcome.error.bucket }, batchRows);
    return outcome;
  }

  get #nextVersion(): number {
    return (this.#stored?.version ?? 0) + 1;
  }

  async #send(
    work: TaskWork,
    completion: Omit<TaskCompletion, 'id' | 'attempt' | 'depth'>,
  ): Promise<CommitOutcome> {
    try {
      const commit = () => commitTask(this.#context, work, completion);
      return { refusedRows: await sendDespiteBacklog(commit, this.#context) };
    } catch (error) {
      if (isInterruption(error) || error instanceof TaskBacklogError) throw error;
      return { error };
    }
  }

  /** records/tasks/forwarding.lua explains the steps. */
  async #commitElsewhere(
    work: TaskWork,
    forwarded: ForwardedBatch,
    batchRows: readonly BatchRow[] | undefined,
  ): Promise<CommitOutcome> {
    const { queue, task } = this.#context;
    const { batch, bucket } = forwarded;
    // `is_applied` stays false, because it would mean that the whole task is complete.
    await noteForwarding(queue, task, { ...forwarded, is_applied: false });
    const outcome = await this.#send(work, { batch, bucket, batchRows, isForwarded: true });
    if ('error' in outcome) return (await this.#confirmIfApplied(forwarded)) ?? outcome;
    await this.#confirm(forwarded, outcome.refusedRows);
    return outcome;
  }

  /** Resolves to null if the batch is not applied. It then never will be. */
  async #confirmIfApplied(forwarded: ForwardedBatch): Promise<CommitOutcome | null> {
    const { queue, task } = this.#context;
    const { attempt, batch, bucket } = forwarded;
    const reply = await queue.callBucket({ bucket }, 'resolve', { id: task.id, attempt, batch, bucket });
    if (!reply.is_applied) return null;
    await this.#confirm(forwarded, reply.refused);
    return { refusedRows: reply.refused };
  }

  async #confirm(forwarded: ForwardedBatch, refusedRows: number): Promise<void> {
    const { position, counts } = forwarded.progress;
    await this.advance({ position, counts: countAsRefused(counts, refusedRows) });
    await this.#forget(forwarded);
  }

  async #forget({ attempt, batch, bucket }: ForwardedBatch): Promise<void> {
    const { queue, task } = this.#context;
    await queue.callBucket({ bucket }, 'forget', { id: task.id, attempt, batch, bucket });
  }
}
