import { setImmediate as nextIteration, setTimeout as delay } from 'node:timers/promises';
import { readRowId } from '../../records/model/row.js';
import { leaderMode } from '../../records/query/read-mode.js';
import { createRowRead, type Read } from '../../records/query/read.js';
import type { RowCounts } from '../../records/query/tasks.js';
import { ClusterUnavailableError } from '../../replicaset/errors.js';
import { createTimeoutError, isInterruption } from '../failures.js';
import type { TaskWork } from '../task-call.js';
import { Position } from './position.js';
import { ProgressWriter } from './progress-writer.js';
import { callForRow, deriveRowTaskId } from './row-call.js';
import type { KeyedRow, RowKey } from './row-source.js';
import { Settlement, type TraversalScope } from './settlement.js';
import { WrittenRows } from './written-rows.js';

/*
 * A task with `each` is one stored task that traverses a space by primary key. It calls its function for one row after the other,
 * except for the rows that came later (later-rows.ts).
 *
 *   state of a row   meaning                                            next
 *   ahead            it follows the position (position.ts)              open, when its function is called
 *   open             its writes are not committed                       done or set aside. After a conflict, it runs again in a turn
 *   done             its writes have committed with the new position
 *   set aside        it has failed, and is an ordinary task of its own  as in records/tasks/queue.lua
 *
 * The writes of many rows share a commit: a batch. If a read can depend on the batch, the batch commits first. So each row sees the
 * writes of the rows before it, with any isolation, and no row has seen writes that the leader later refuses.
 *
 * An attempt works for a slice of time, and then yields: the task waits again, and any gateway continues it. `onDone` has an
 * attempt of its own, which commits like that of an ordinary task.
 */

/** Limits how long a pause, a release or a stopping gateway waits, and how many outside effects a crash repeats. */
const sliceMs = 1_000;

/**
 * Makes one attempt at a task with `each`. Rejects if the attempt has failed, but not if single rows have. Resolves to the final counts if
 * this attempt must call `onDone` and complete the task, and otherwise to null.
 */
export async function traverse(
  scope: Omit<TraversalScope, 'position' | 'writer'>,
): Promise<RowCounts | null> {
  const { context, source } = scope;
  const writer = new ProgressWriter(context);
  const stored = await writer.recover();
  const position = stored === undefined ? await Position.findStart(source) : Position.parse(stored, source);
  const hasOnDone = context.kind.onDone !== undefined;
  if (hasOnDone && stored !== undefined && position.isAtEnd) return position.counts;
  if (stored === undefined) await writer.advance(position.encodeWith({}));

  await new Slice({ ...scope, position, writer }).run();
  const next = position.isAtEnd && !hasOnDone ? 'complete' : 'yield';
  await writer.advance(position.encodeWith({}), { next });
  if (position.isAtEnd) await source.laterRows.release();
  return null;
}

class Slice {
  readonly #scope: TraversalScope;
  readonly #settlement: Settlement;
  /** Set after the first read, so that a slow read does not use up the slice. */
  #endsAt: number | undefined;

  constructor(scope: TraversalScope) {
    this.#scope = scope;
    this.#settlement = new Settlement(scope);
  }

  async run(): Promise<void> {
    const { position, context } = this.#scope;
    while (!position.isAtEnd && !this.#isOver) {
      context.signal.throwIfAborted();
      const canGoOn =
        position.after !== position.last && position.open.size === this.#settlement.batchedRows.length;
      await (canGoOn ? this.#visitPage() : this.#settleOpenRows());
    }
    await this.#settleOpenRows();
  }

  get #isOver(): boolean {
    return this.#endsAt !== undefined && this.#scope.context.clock.now() >= this.#endsAt;
  }

  /** The leader commits the batch of the previous page while the function runs for this page. */
  async #visitPage(): Promise<void> {
    const { position, source, context } = this.#scope;
    const { after, last } = position;
    if (last === null) return;
    const page = await source.readPage({ after, last }).catch(async (error: unknown) => {
      await this.#settlement.flush();
      throw error;
    });
    this.#endsAt ??= context.clock.now() + sliceMs;

    const { space } = source;
    const writtenSinceRead = new WrittenRows(context.spaces);
    for (const { work } of this.#settlement.batchedRows) writtenSinceRead.add(work.steps);
    const flushing = this.#settlement.flush();
    // The write is sent within two iterations of the event loop, for which a simple function leaves no room.
    await nextIteration();
    await nextIteration();

    for (const entry of page.rows) {
      position.after = entry.key;
      position.open.add(entry.key);
      const isStale = writtenSinceRead.canAffect(
        source.completeRead(createRowRead(space, readRowId(space, entry.row), leaderMode)),
      );
      const work = await (isStale ? this.#readAndVisit(entry.key) : this.#visit(entry));
      writtenSinceRead.add(work?.steps ?? []);
      if (this.#isOver || this.#settlement.isBroken) return this.#settlement.flush();
    }
    position.after = page.end;
    await flushing;
  }

  async #settleOpenRows(): Promise<void> {
    await this.#settlement.flush();
    for (const key of this.#scope.position.open) {
      // The next attempt would not know what a row has lost, and could not ask for a turn before its call.
      if (!this.#isOver || this.#settlement.hasLostConflict(key))
        await this.#settlement.withTurn(key, () => this.#settleAlone(key));
    }
  }

  /** Commits right after the read, which leaves other writes the least time for a conflict. */
  async #settleAlone(key: RowKey): Promise<void> {
    const { position, context } = this.#scope;
    this.#endsAt ??= context.clock.now() + sliceMs;
    while (position.open.has(key)) {
      // The other write can still wait for its majority, and reads do not show it until then.
      const failedCalls = this.#settlement.countFailedCalls(key);
      if (failedCalls > 1) await delay(Math.random() * failedCalls);
      await this.#readAndVisit(key);
      await this.#settlement.flush();
    }
  }

  async #readAndVisit(key: RowKey): Promise<TaskWork | null> {
    const { source, position } = this.#scope;
    await this.#settlement.flush();
    const entry = await source.readRow(key);
    if (entry !== null) return this.#visit(entry);
    position.open.delete(key);
    return null;
  }

  /** Resolves to null if the function has failed. */
  async #visit(entry: KeyedRow): Promise<TaskWork | null> {
    const { clock } = this.#scope.context;
    const calledAt = clock.now();
    let work: TaskWork;
    try {
      work = await this.#call(entry);
    } catch (error) {
      if (isInterruption(error)) throw error;
      this.#settlement.addFailure({ ...entry, error });
      return null;
    }
    await this.#settlement.addWork({
      key: entry.key,
      row: entry.row,
      work,
      durationMs: clock.now() - calledAt,
    });
    return work;
  }

  async #call({ key, row }: KeyedRow): Promise<TaskWork> {
    const { context, source } = this.#scope;
    const run = { id: deriveRowTaskId(context.task.id, key), attempt: 1 };
    // A function can go on after its time limit, and must then start no commit.
    let isCurrent = true;
    const beforeRead = (read: Read) => (isCurrent ? this.#settlement.prepareRead(read) : undefined);
    const deadlineAt = context.clock.now() + context.kind.timeoutMs;
    try {
      return await callForRow(context, { source, row, run, beforeRead });
    } catch (error) {
      // A read can notice the time limit before the timer does. A slow row must not pass for an outage, which stops all rows.
      const isLate = error instanceof ClusterUnavailableError && context.clock.now() >= deadlineAt;
      throw isLate ? createTimeoutError(context.kind) : error;
    } finally {
      isCurrent = false;
    }
  }
}
