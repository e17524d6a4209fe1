import { replaceBigInt } from '../../base/json.js';
import type { TaskKind } from '../../extensions/tasks/task-kind.js';
import { Row } from '../../records/model/row.js';
import type { Space } from '../../records/model/space.js';
import { digestReadResult } from '../../records/protocol/repeated-reads.js';
import type { RowFilter } from '../../records/query/filter.js';
import { leaderMode } from '../../records/query/read-mode.js';
import { createFirstRowsRead, type Read, type SeenRead } from '../../records/query/read.js';
import { getNewRowValues, maxSequenceSteps, type WriteStep } from '../../records/query/write.js';
import { findBucketForRead, findBucketForStep } from '../../records/store/sharded/row-buckets.js';
import type { BucketRouter } from '../../shards/bucket-router.js';
import type { TaskWork } from '../task-call.js';
import type { TimedWork } from '../task-turn.js';
import { createFilterCheck, type FilterCheck } from './filter-checks.js';
import { createReadOfRow } from './row-call.js';
import type { KeyedRow, RowSource } from './row-source.js';
import { WrittenRows } from './written-rows.js';

/** What the function has asked for, for one row. */
export interface RowWork extends KeyedRow, TimedWork {}

/** A quarter of what the rows of one write may have. */
export const maxBatchBytes = 512 * 1024;

const countParts = ({ steps, reads, enqueued }: TaskWork): number =>
  steps.length + reads.length + enqueued.length;

const listValues = (step: WriteStep) =>
  step.kind === 'update' ? Object.values(step.changes) : (getNewRowValues(step) ?? []);

/** Only strings and filters can be large. */
function estimateBytes({ steps, enqueued, filterChecks = [] }: TaskWork): number {
  let bytes = 0;
  for (const step of steps) {
    for (const value of listValues(step)) bytes += typeof value === 'string' ? value.length : 0;
  }
  for (const { argsJson } of enqueued) bytes += argsJson.length;
  for (const { read } of filterChecks) bytes += JSON.stringify(read.filter, replaceBigInt).length;
  return bytes;
}

/** The rows whose writes wait for a shared commit. */
export class Batch {
  readonly rows: RowWork[] = [];
  readonly #written: WrittenRows;
  #parts = 0;
  #bytes = 0;
  #hasFixedTime = false;

  constructor(spaces: readonly Space[]) {
    this.#written = new WrittenRows(spaces);
  }

  hasRoomFor(work: TaskWork): boolean {
    // A transaction has one time, and code that has read its own writes has seen a time of its own.
    if (this.#hasFixedTime && work.transaction?.nowMs !== undefined) return false;
    return this.#parts + countParts(work) <= maxSequenceSteps && this.#bytes < maxBatchBytes;
  }

  add(row: RowWork): void {
    const { work } = row;
    this.rows.push(row);
    this.#written.add(work.steps);
    this.#parts += countParts(work);
    this.#bytes += estimateBytes(work);
    this.#hasFixedTime ||= work.transaction?.nowMs !== undefined;
  }

  canAffect(read: Read): boolean {
    return this.#written.canAffect(read);
  }
}

interface BatchOrigin {
  readonly kind: TaskKind;
  readonly source: RowSource;
  readonly spaces: readonly Space[];
}

/** Returns one filter by which a commit can find all rows. Null if there is no such filter. */
function createFilterOfRows(rows: readonly RowWork[], space: Space): RowFilter | null {
  // A read is verified in one bucket.
  if (space.key.length > 1 || space.shardingKey !== null) return null;
  const [field] = space.key;
  return { [field.name]: { in: rows.map(({ row }) => Row.idPart(row, field)) } };
}

/** Returns one read that verifies all rows, in place of the first read of each (row-call.ts). Null if there is no such read. */
function joinReadsOfRows(rows: readonly RowWork[], { kind, source }: BatchOrigin): SeenRead | null {
  if (kind.isolation !== 'serializable') return null;
  const { space } = source;
  const filter = createFilterOfRows(rows, space);
  if (filter === null) return null;

  const read = source.completeRead(createFirstRowsRead({ space, filter, mode: leaderMode }, rows.length));
  return { read, stepCount: 0, result: rows.map(({ row }) => digestReadResult(row)).join('') };
}

/** One check serves all rows, unless the steps of a row can decide whether a later row matches. */
function joinFilterChecks(rows: readonly RowWork[], { source, spaces }: BatchOrigin): readonly FilterCheck[] {
  const { space, plannedCheck } = source;
  if (plannedCheck === null) return [];

  const checks: FilterCheck[] = [];
  const written = new WrittenRows(spaces);
  let stepCount = 0;
  for (const { work } of rows) {
    for (const check of work.filterChecks ?? []) checks.push({ ...check, stepCount });
    written.add(work.steps);
    stepCount += work.steps.length;
  }
  const keys = createFilterOfRows(rows, space);
  if (keys === null || written.canChangeRelatedRows(plannedCheck)) return checks;
  return [createFilterCheck(plannedCheck, keys, rows.length)];
}

/** Joins the work of rows into one transaction, in which the reads of each row follow the steps of the rows before it. */
export function joinWork(rows: readonly RowWork[], origin: BatchOrigin): TaskWork {
  const [first] = rows;
  if (first === undefined) throw new RangeError('A batch without rows');
  if (rows.length === 1) return first.work;

  const steps: WriteStep[] = [];
  const readOfRows = joinReadsOfRows(rows, origin);
  const reads: SeenRead[] = readOfRows === null ? [] : [readOfRows];
  const idIssuers = new Map<number, string>();
  let nowMs: number | undefined;
  for (const { work } of rows) {
    const offset = steps.length;
    const otherReads = work.reads.slice(readOfRows === null ? 0 : 1);
    for (const read of otherReads) reads.push({ ...read, stepCount: offset + read.stepCount });
    for (const [index, issuer] of work.transaction?.idIssuers ?? []) idIssuers.set(offset + index, issuer);
    nowMs ??= work.transaction?.nowMs;
    steps.push(...work.steps);
  }
  const enqueued = rows.flatMap(({ work }) => work.enqueued);
  const filterChecks = joinFilterChecks(rows, origin);
  return {
    spaces: first.work.spaces,
    steps,
    reads,
    filterChecks,
    enqueued,
    transaction: { nowMs, idIssuers },
  };
}

/** Groups the rows of a space by the shard that they probably write. After a wrong guess, the leader refuses the group. */
export function groupByShard(
  rows: readonly RowWork[],
  space: Space,
  router: BucketRouter,
): readonly (readonly RowWork[])[] {
  const { bucketCount, map } = router;
  const groups = new Map<unknown, RowWork[]>();
  for (const entry of rows) {
    const stepBuckets = entry.work.steps.map((step) => findBucketForStep(step, bucketCount));
    const bucket =
      stepBuckets.find((known) => known !== null) ??
      findBucketForRead(createReadOfRow(space, entry.row), bucketCount);
    const shard = bucket === null ? null : map.findOwner(bucket);
    groups.getOrInsertComputed(shard, () => []).push(entry);
  }
  return [...groups.values()];
}
