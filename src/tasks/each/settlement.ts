import { RecordError } from '../../records/model/errors.js';
import { formatId } from '../../records/model/ids.js';
import { readRowId } from '../../records/model/row.js';
import { ReadsChangedError, type Read } from '../../records/query/read.js';
import { type BatchRow, TaskQueueFullError } from '../../records/query/tasks.js';
import { AttemptAbortedError, decideRowRetryTime, describeFailure } from '../failures.js';
import type { AttemptContext, TaskWork } from '../task-call.js';
import { type CommitOutcome, TaskTurn } from '../task-turn.js';
import { Batch, groupByShard, joinWork, maxBatchBytes, type RowWork } from './batch.js';
import type { Position } from './position.js';
import type { ProgressWriter } from './progress-writer.js';
import { deriveRowTaskId } from './row-call.js';
import type { KeyedRow, RowKey, RowSource } from './row-source.js';

/** A row that has become a task of its own, with this id. */
export interface RowFailure {
  readonly id: string;
  readonly outcome: 'retried' | 'failed';
  readonly error: unknown;
}

export interface TraversalScope {
  readonly context: AttemptContext;
  readonly source: RowSource;
  readonly position: Position;
  readonly writer: ProgressWriter;
  readonly onFailure: (failure: RowFailure) => void;
}

interface FailedRow extends KeyedRow {
  readonly error: unknown;
}

/** A row with more conflicts is set aside, so that the other rows go on. */
const maxConflicts = 10;

const isRefusedByRule = (error: unknown): boolean => /(^|_)FORBIDDEN$/.test(describeFailure(error).code);

const toBatchRow = ({ work }: RowWork): BatchRow => ({
  steps: work.steps.length,
  tasks: work.enqueued.length,
});

/** Commits the writes of rows in batches, and sets failed rows aside. traversal.ts explains the states of a row. */
export class Settlement {
  readonly #scope: TraversalScope;
  readonly #failed: FailedRow[] = [];
  readonly #failedCalls = new Map<RowKey, number>();
  /** The work of the open rows that have lost a conflict. */
  readonly #lostWork = new Map<RowKey, RowWork>();
  /** Set during `withTurn`. */
  #turn: TaskTurn | undefined;
  #batch: Batch;
  /** Each flush follows the last. So a rejection ends the attempt, even if the project's code has caught it. */
  #lastFlush = Promise.resolve();
  #isBroken = false;

  constructor(scope: TraversalScope) {
    this.#scope = scope;
    this.#batch = new Batch(scope.context.spaces);
  }

  /** True if a flush has rejected. */
  get isBroken(): boolean {
    return this.#isBroken;
  }

  /** The rows that wait for the next flush. */
  get batchedRows(): readonly RowWork[] {
    return this.#batch.rows;
  }

  countFailedCalls(key: RowKey): number {
    return this.#failedCalls.get(key) ?? 0;
  }

  hasLostConflict(key: RowKey): boolean {
    return this.#lostWork.has(key);
  }

  /**
   * Lets `settle` call the function for one row, and commit alone, while the leader holds what the row has lost. A batch asks for no turn,
   * because its rows run again only later. So the lost work is first sent once more, which asks for the turn.
   */
  async withTurn(key: RowKey, settle: () => Promise<void>): Promise<void> {
    await this.flush();
    const turn = new TaskTurn(this.#scope.context);
    this.#turn = turn;
    try {
      const lost = this.#lostWork.get(key);
      if (lost !== undefined) await this.addWork(lost);
      await this.flush();
      await settle();
    } finally {
      this.#turn = undefined;
      this.#lostWork.delete(key);
      await turn.release();
    }
  }

  /** Resolves when a read would see the writes of all earlier rows. */
  prepareRead(read: Read): Promise<void> {
    return this.#batch.canAffect(read) ? this.flush() : this.#lastFlush;
  }

  /** Rejects like `flush`. */
  async addWork(row: RowWork): Promise<void> {
    const { steps, enqueued, reads } = row.work;
    // A single read was true at its time, so without writes there is nothing to verify.
    const needsCommit = steps.length > 0 || enqueued.length > 0 || reads.length > 1;
    if (!needsCommit) return this.#scope.position.settle({ done: [row.key] });

    if (!this.#batch.hasRoomFor(row.work)) await this.flush();
    this.#batch.add(row);
  }

  /** For an error of the function. */
  addFailure(row: FailedRow): void {
    // The time can have passed in a failover, or in the commit of earlier rows.
    const isTimeout = row.error instanceof AttemptAbortedError;
    // A dry run lacks the writes of the batch, such as a referenced row.
    const canNeedBatch = row.error instanceof RecordError && this.#batch.rows.length > 0;
    this.#noteFailure(row, isTimeout || canNeedBatch ? 2 : 1);
  }

  /** Settles all rows that were added so far, except those that get another call. Rejects if the attempt must end. */
  flush(): Promise<void> {
    const { rows } = this.#batch;
    this.#batch = new Batch(this.#scope.context.spaces);
    this.#lastFlush = this.#lastFlush.then(() => this.#settle(rows));
    // The caller can await the result later.
    this.#lastFlush.catch(() => (this.#isBroken = true));
    return this.#lastFlush;
  }

  async #settle(rows: readonly RowWork[]): Promise<void> {
    const { context, source } = this.#scope;
    const { router } = context.queue;
    const groups = router === null ? [rows] : groupByShard(rows, source.space, router);
    for (const group of groups) await this.#commit(group);

    // The task of each row gets a copy of the arguments.
    const rowsPerCall = Math.ceil(maxBatchBytes / (context.task.each?.args.length ?? 1));
    while (this.#failed.length > 0) await this.#setAside(this.#failed.splice(0, rowsPerCall));
  }

  /**
   * Halves a refused batch until the refusal is that of one row, which needs no further call of the function. The size doubles again
   * only after a success, so a run of refused rows costs one commit each. A rule refuses no batch: the leader leaves out its rows.
   */
  async #commit(rows: readonly RowWork[]): Promise<void> {
    let remaining = rows;
    let size = rows.length;
    while (remaining[0] !== undefined) {
      const part = remaining.slice(0, size);
      const outcome = await this.#commitPart(part);
      if ('error' in outcome && part.length > 1) {
        size = Math.ceil(part.length / 2);
        continue;
      }
      if ('error' in outcome && outcome.error instanceof ReadsChangedError)
        this.#lostWork.set(remaining[0].key, remaining[0]);
      if ('error' in outcome) await this.#handleRefusal({ ...remaining[0], ...outcome });
      else size *= 2;
      remaining = remaining.slice(part.length);
    }
  }

  async #commitPart(rows: readonly RowWork[]): Promise<CommitOutcome> {
    const { context, source, position, writer } = this.#scope;
    const settled = { done: rows.map(({ key }) => key) };
    const work = joinWork(rows, { kind: context.kind, source, spaces: context.spaces });
    const isSeparable = context.caller !== undefined && rows.length > 1;
    const batchRows = isSeparable ? rows.map(toBatchRow) : undefined;
    const send = (sent: TaskWork) => writer.commit(sent, position.encodeWith(settled), batchRows);
    const durationMs = rows[0]?.durationMs ?? 0;
    const outcome = await (this.#turn?.commit({ work, durationMs }, send) ?? send(work));
    if ('refusedRows' in outcome) position.settle(settled, outcome.refusedRows);
    return outcome;
  }

  /** No operator can help with a row that the caller may not write, and any user could fill the queue with the tasks of such rows. */
  #isFinalRefusal(error: unknown): boolean {
    return this.#scope.context.caller !== undefined && isRefusedByRule(error);
  }

  async #handleRefusal(row: FailedRow): Promise<void> {
    const { source, position } = this.#scope;
    // The following rows would meet the same full queue, so the whole task waits.
    if (row.error instanceof TaskQueueFullError) throw row.error;

    const canBeGone = row.error instanceof RecordError && !isRefusedByRule(row.error);
    const isGone = canBeGone && (await source.readRow(row.key)) === null;
    if (isGone) position.open.delete(row.key);
    else this.#noteFailure(row);
  }

  #noteFailure(row: FailedRow, maxCalls = 1): void {
    const calls = this.countFailedCalls(row.key) + 1;
    const limit = row.error instanceof ReadsChangedError ? maxConflicts : maxCalls;
    if (calls < limit) this.#failedCalls.set(row.key, calls);
    // The next commit stores this count.
    else if (this.#isFinalRefusal(row.error)) this.#scope.position.settle({ failed: [row.key] });
    else this.#failed.push(row);
  }

  async #setAside(rows: readonly FailedRow[]): Promise<void> {
    const { context, source, position, writer, onFailure } = this.#scope;
    const settled: Record<RowFailure['outcome'], RowKey[]> = { failed: [], retried: [] };
    const tasks = [];
    for (const { key, row, error } of rows) {
      const id = deriveRowTaskId(context.task.id, key);
      const retryForMs = decideRowRetryTime(error, context.kind);
      const outcome = retryForMs === 0 ? 'failed' : 'retried';
      const rowId = formatId(readRowId(source.space, row));
      tasks.push({ id, row: { id: rowId, key }, failure: describeFailure(error), retry_for_ms: retryForMs });
      settled[outcome].push(key);
      onFailure({ id, outcome, error });
    }
    await writer.advance(position.encodeWith(settled), { set_aside: tasks });
    position.settle(settled);
  }
}
