import type { SpaceField } from '../records/model/space.js';
import type { RowFilter } from '../records/query/filter.js';
import { maxResponseBytes } from '../records/store/operation.js';
import { isPortableDecimal, maxPortableDigits } from '../records/values/exact-number.js';
import type { BucketSet } from '../shards/bucket-set.js';
import { MsgpackExtension, isExtension } from '../tarantool/msgpack-extensions.js';
import { decodeScalar, nil, type EncodedTuple } from '../tarantool/msgpack.js';
import type { SelectParameters } from '../tarantool/plain-requests.js';
import { readBucketId } from './buckets.js';
import { findUnindexedFields, searchesInsideStrings } from './index-choice.js';
import {
  addRoleAdvice,
  AvoidableRefusalError,
  CallRefusedError,
  hasVersionAtLeast,
  SelectTooLargeError,
  type NodeInfo,
  type SelectSession,
} from './session.js';
import { formatCreateIndex, type ReadableTable } from './table.js';

/** The size of one SELECT. Nodes that run the gateway's Lua role have the same limits for a reply (read/calls.lua). */
export const batchLimits = { rows: 500, bytes: 2 ** 20 };
/** The smallest batch, which is also used while the size of the rows is unknown. It is small, because a row can have 1 MiB by default. */
const minBatchRows = 4;
/** The number of rows that one read may examine. The Lua role has the same limit for a linearizable list. */
export const maxExaminedRows = 10_000;
/** The higher limit for a read that lacks no index, in a space of the in-memory engine, memtx. */
const maxExaminedIndexedRows = 100_000;
/** The rows that memtx may skip one by one for an offset. */
const maxMemtxOffset = 100_000;
/** Stands for no limit, and still fits the 32 bits that the offset of a SELECT has. */
const unlimitedOffset = 2 ** 31;
/** The factor by which `countWhile` raises the offset until it has passed the end. */
const probeGrowthFactor = 4;

/** The number of rows that fit a batch, estimated from the last batch of each table. */
const rowsPerBatchByTable = new WeakMap<ReadableTable, number>();

/** Where a SELECT starts in an index, and in which direction it goes. */
export type IndexSearch = Omit<SelectParameters, 'space' | 'limit'>;

export interface TupleBatch {
  readonly tuples: readonly EncodedTuple[];
  /** True if no more rows follow. */
  readonly isLast: boolean;
}

/** True if an encoded value is a decimal with more digits than Tarantool supports before 3.5. */
function isLongDecimal(encoded: Buffer = nil): boolean {
  if (!isExtension(encoded, 'decimal')) return false;
  const value = decodeScalar(encoded);
  return value instanceof MsgpackExtension && !isPortableDecimal(value.text);
}

/**
 * Sends the SELECT requests for one read of a table, and limits their total rows and bytes. Methods reject with CallRefusedError
 * beyond a limit, and with the errors of the session.
 */
export class TableReader {
  readonly table: ReadableTable;
  readonly node: NodeInfo;
  /** The buckets to which the read is restricted. Null for all rows. */
  readonly buckets: BucketSet | null;
  readonly #session: SelectSession;
  #examinedRows = 0;
  #receivedBytes = 0;
  #rowLimit = maxExaminedRows;
  /** The fields of an index that would make this read cheaper. Empty if no index is missing. */
  #missingIndexFields: readonly SpaceField[] = [];

  constructor(
    table: ReadableTable,
    { session, node, buckets }: { session: SelectSession; node: NodeInfo; buckets: BucketSet | null },
  ) {
    this.table = table;
    this.node = node;
    this.buckets = buckets;
    this.#session = session;
  }

  get rowsPerBatch(): number {
    return rowsPerBatchByTable.get(this.table) ?? minBatchRows;
  }

  /** Returns the keys of a reply that report the cost of the read. A missing index is reported only after more rows than one batch. */
  describeCost() {
    const examined = this.#examinedRows;
    const fields = this.#missingIndexFields.map(({ name }) => name);
    if (fields.length === 0 || examined <= batchLimits.rows) return { examined };

    // `is_order` says that the order needs the index. Several fields imply that, because only one field is ever suggested for a filter.
    const missingIndex = { space: this.table.space.name, fields, is_order: fields.length > 1 };
    return { examined, missing_index: missingIndex };
  }

  /** False for a row outside `buckets`, such as a row that is being moved between shards. */
  isInBuckets(tuple: EncodedTuple): boolean {
    const { bucketField } = this.table.space;
    if (this.buckets === null || bucketField === null) return true;
    return this.buckets.has(readBucketId(tuple, bucketField.index));
  }

  /**
   * Sets the limit on examined rows, which is low if the filter or the order lacks an index. If the order does, `unindexedOrder` has
   * the fields of the missing index.
   */
  setLimitFor(filter: RowFilter, unindexedOrder: readonly SpaceField[] = []): void {
    if (unindexedOrder.length > 0) this.#missingIndexFields = unindexedOrder;
    else this.#missingIndexFields = findUnindexedFields(this.table, filter).slice(0, 1);

    const isServedByIndexes =
      this.#missingIndexFields.length === 0 && !searchesInsideStrings(this.table.space, filter);
    const isInMemory = this.table.stored.engine === 'memtx';
    this.#rowLimit = isServedByIndexes && isInMemory ? maxExaminedIndexedRows : maxExaminedRows;
  }

  /** Runs a tentative read, which returns null to give up. The rows of a read that gives up do not count against the limit. */
  async attempt<T>(read: () => Promise<T | null>): Promise<T | null> {
    const examinedBefore = this.#examinedRows;
    const result = await read();
    if (result === null) this.#examinedRows = examinedBefore;
    return result;
  }

  /** Subtracts rows that a SELECT has returned beyond the end of a range. Otherwise a read of many ranges would spend its limit on them. */
  refundRows(count: number): void {
    this.#examinedRows -= count;
  }

  /** Selects one batch, which has fewer than `maxRows` rows if they are large. */
  async select(search: IndexSearch, maxRows: number): Promise<TupleBatch> {
    if (this.#examinedRows > this.#rowLimit) throw this.#createTooManyRowsError(this.#rowLimit);
    if (this.#receivedBytes > maxResponseBytes) throw new SelectTooLargeError(maxResponseBytes);

    if (this.#hasUnsupportedDecimal(search)) {
      // No stored value can equal such a decimal.
      if (search.iterator === 'EQ' || search.iterator === 'REQ') return { tuples: [], isLast: true };
      throw new AvoidableRefusalError(
        `A bound or cursor of more than ${maxPortableDigits} digits needs Tarantool 3.5`,
      );
    }

    const limit = Math.min(maxRows, this.rowsPerBatch);
    try {
      const { tuples, bytes } = await this.#session.select({ ...search, space: this.table.stored.id, limit });
      this.#recordBatch(tuples.length, bytes);
      return { tuples, isLast: tuples.length < limit };
    } catch (error) {
      const canRetrySmaller = error instanceof SelectTooLargeError && limit !== 1;
      if (!canRetrySmaller) throw error;
      return this.select(search, Math.min(minBatchRows, Math.floor(limit / 2)));
    }
  }

  /**
   * Counts the leading rows of a search for which `predicate` is true. Once `predicate` is false, it must be false for all later rows.
   * Probes single rows at growing offsets and then bisects, so few rows are sent.
   */
  async countWhile(search: IndexSearch, predicate: (tuple: EncodedTuple) => boolean): Promise<number> {
    const maxOffset = this.#getMaxOffset(search);
    // The count is always between `low` and `high`.
    let low = 0;
    let high = Infinity;
    while (low < high) {
      if (low > maxOffset) throw this.#createTooManyRowsError(maxOffset);
      const offset =
        high === Infinity ? Math.min(probeGrowthFactor * low, maxOffset) : Math.floor((low + high) / 2);
      const { tuples } = await this.select({ ...search, offset }, 1);
      if (tuples.some(predicate)) low = offset + 1;
      else high = offset;
    }
    return low;
  }

  /** True if the search has a decimal that is too long for the node. Such a key must not be sent: Tarantool 2 does not validate it. */
  #hasUnsupportedDecimal({ key, after }: IndexSearch): boolean {
    const values = [...key, ...(after ?? [])];
    return values.some(isLongDecimal) && !hasVersionAtLeast(this.node, '3.5');
  }

  /** Counts a batch against the limits, and adapts the size of later batches to the size of its rows. */
  #recordBatch(rowCount: number, bytes: number): void {
    this.#examinedRows += rowCount;
    this.#receivedBytes += bytes;
    if (rowCount === 0) return;

    const fittingRows = Math.floor((batchLimits.bytes * rowCount) / bytes);
    const rowsPerBatch = Math.min(Math.max(minBatchRows, fittingRows), batchLimits.rows);
    rowsPerBatchByTable.set(this.table, rowsPerBatch);
  }

  /** Returns the highest affordable offset. A node visits each skipped row, except in memtx trees since Tarantool 3.3. Vinyl reads them from disk. */
  #getMaxOffset({ index }: IndexSearch): number {
    const { stored, indexes } = this.table;
    if (stored.engine !== 'memtx') return maxExaminedRows;
    const isTree = indexes.some(({ id, kind }) => id === index && kind === 'tree');
    return isTree && hasVersionAtLeast(this.node, '3.3') ? unlimitedOffset : maxMemtxOffset;
  }

  #createTooManyRowsError(maxRows: number): CallRefusedError {
    const { space } = this.table;
    const problem = `This read of ${space.name} examines more than ${maxRows} rows`;
    const lacksIndex = this.#missingIndexFields.length > 0;
    const remedy = lacksIndex ? 'narrow the filter' : 'narrow the filter, or order by the filtered field';
    const advice = lacksIndex
      ? `run ${formatCreateIndex(space, this.#missingIndexFields)}, or ${addRoleAdvice}`
      : addRoleAdvice;
    return new AvoidableRefusalError(`${problem}: ${remedy}`, { advice, details: this.describeCost() });
  }
}
