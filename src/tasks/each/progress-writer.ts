import { OperationError } from '../../extensions/api.js';
import { type AdvanceRequest, encodeQueueLimits } from '../../records/protocol/task-calls.js';
import {
  LeaseLostError,
  TaskForwardedError,
  type TaskCompletion,
  type TaskProgress,
} from '../../records/query/tasks.js';
import { isInterruption } from '../failures.js';
import { noteForwarding } from '../forwarded.js';
import { type AttemptContext, commitTask, type TaskWork } from '../task-call.js';

type NextProgress = Omit<TaskProgress, 'version'>;
/** Says why nothing was applied. */
export type Refusal = { readonly error: unknown };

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
    else if (await this.#isApplied(batch)) await this.#confirm(batch);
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

  /** Resolves to null if the work and the progress are committed. */
  async commit(work: TaskWork, next: NextProgress): Promise<Refusal | null> {
    const { attempt, bucket } = this.#context.task;
    this.#batchCount += 1;
    const part = { batch: this.#batchCount, progress: { ...next, version: this.#nextVersion } };

    const refusal = await this.#send(work, { ...part, bucket, isForwarded: false });
    if (refusal?.error instanceof TaskForwardedError)
      return this.#commitElsewhere(work, { ...part, attempt, bucket: refusal.error.bucket });
    if (refusal === null) this.#stored = part.progress;
    return refusal;
  }

  get #nextVersion(): number {
    return (this.#stored?.version ?? 0) + 1;
  }

  async #send(
    work: TaskWork,
    completion: Omit<TaskCompletion, 'id' | 'attempt' | 'depth'>,
  ): Promise<Refusal | null> {
    try {
      await commitTask(this.#context, work, completion);
      return null;
    } catch (error) {
      if (isInterruption(error)) throw error;
      return { error };
    }
  }

  /** records/tasks/forwarding.lua explains the steps. */
  async #commitElsewhere(work: TaskWork, forwarded: ForwardedBatch): Promise<Refusal | null> {
    const { queue, task } = this.#context;
    const { batch, bucket } = forwarded;
    // `is_applied` stays false, because a gateway of version 0.6.0 would take the whole task for complete.
    await noteForwarding(queue, task, { ...forwarded, is_applied: false });
    const refusal = await this.#send(work, { batch, bucket, isForwarded: true });
    if (refusal !== null && !(await this.#isApplied(forwarded))) return refusal;
    await this.#confirm(forwarded);
    return null;
  }

  async #isApplied({ attempt, batch, bucket }: ForwardedBatch): Promise<boolean> {
    const { queue, task } = this.#context;
    const reply = await queue.callBucket({ bucket }, 'resolve', { id: task.id, attempt, batch, bucket });
    return reply.is_applied;
  }

  async #confirm(forwarded: ForwardedBatch): Promise<void> {
    await this.advance(forwarded.progress);
    await this.#forget(forwarded);
  }

  async #forget({ attempt, batch, bucket }: ForwardedBatch): Promise<void> {
    const { queue, task } = this.#context;
    await queue.callBucket({ bucket }, 'forget', { id: task.id, attempt, batch, bucket });
  }
}
