import type { SpaceField } from '../records/model/space.js';
import type { RowFilter } from '../records/query/filter.js';
import { maxResponseBytes } from '../records/store/operation.js';
import { isPortableDecimal, maxPortableDigits } from '../records/values/exact-number.js';
import type { BucketSet } from '../shards/bucket-set.js';
import { Extension, isExtension } from '../tarantool/extensions.js';
import { decodeScalar, nil, type Tuple } from '../tarantool/msgpack.js';
import type { Select } from '../tarantool/plain-requests.js';
import { bucketIn } from './buckets.js';
import { searchesTexts, unindexedFieldsOf } from './choices.js';
import { addRole, isAtLeast, type NodeInfo, Refusal, type Session, TooLarge } from './session.js';
import { createIndex, type Table } from './table.js';

/** As for the role (read/query.lua): the rows and bytes of one reply, and the rows of one linearizable list. */
const maxBatchRows = 500;
const batchBytes = 2 ** 20;
const maxExamined = 10_000;
/** In memtx, if no further index would help. */
const maxExaminedWithIndexes = 100_000;
/** Until the size of the rows is known: Tarantool's default allows 1 MiB for each. */
const firstBatchRows = 4;

/** The number of rows that fit a batch, going by the last one. */
const batchRows = new WeakMap<Table, number>();

/** An older Tarantool must not get such a key: version 2 does not check it. */
const isLongDecimal = (part: Buffer = nil): boolean => {
  const value = isExtension(part, 'decimal') ? decodeScalar(part) : null;
  return value instanceof Extension && !isPortableDecimal(value.text);
};

export type Search = Omit<Select, 'space' | 'limit'>;

export interface Batch {
  readonly tuples: readonly Tuple[];
  /** True if no more rows follow. */
  readonly isLast: boolean;
}

/** One read of a table, with limits on its rows and bytes. Methods reject like the session. */
export class TableReader {
  readonly table: Table;
  readonly node: NodeInfo;
  /** The buckets whose rows count. Null for all rows. */
  readonly buckets: BucketSet | null;
  readonly #session: Session;
  #examined = 0;
  #bytes = 0;
  #maxExamined = maxExamined;
  /** The fields of an index that would spare rows. */
  #missingIndex: readonly SpaceField[] = [];

  constructor(
    table: Table,
    { session, node, buckets }: { session: Session; node: NodeInfo; buckets: BucketSet | null },
  ) {
    this.table = table;
    this.node = node;
    this.buckets = buckets;
    this.#session = session;
  }

  get batchRows(): number {
    return batchRows.get(this.table) ?? firstBatchRows;
  }

  /** As in a reply of the role. */
  get work() {
    const fields = this.#missingIndex.map(({ name }) => name);
    const index = { space: this.table.space.name, fields, is_order: fields.length > 1 };
    return {
      examined: this.#examined,
      ...(fields.length > 0 && this.#examined > maxBatchRows && { missing_index: index }),
    };
  }

  /** False for a row of another bucket, such as one that is being moved. */
  covers(tuple: Tuple): boolean {
    const { bucketField } = this.table.space;
    return (
      this.buckets === null || bucketField === null || this.buckets.has(bucketIn(tuple, bucketField.index))
    );
  }

  /** Sets the limit for a list. Only a small space is read without the indexes of its filter, and that of an `order`. */
  limitFor(filter: RowFilter, order: readonly SpaceField[] = []): void {
    this.#missingIndex = order.length > 0 ? order : unindexedFieldsOf(this.table, filter).slice(0, 1);
    const isServed = this.#missingIndex.length === 0 && !searchesTexts(this.table.space, filter);
    this.#maxExamined =
      isServed && this.table.stored.engine === 'memtx' ? maxExaminedWithIndexes : maxExamined;
  }

  /** Runs an attempt that has a limit of its own. If it gives up, its rows do not count. */
  async attempt<T>(read: () => Promise<T | null>): Promise<T | null> {
    const before = this.#examined;
    const result = await read();
    if (result === null) this.#examined = before;
    return result;
  }

  /** A SELECT has no end, so its last rows can be beyond the range. These do not count: many ranges would spend the limit on them. */
  discard(rows: number): void {
    this.#examined -= rows;
  }

  /** Returns fewer rows than `wanted` if they are large. */
  async select(search: Search, wanted: number): Promise<Batch> {
    if (this.#examined > this.#maxExamined) throw this.#tooMany(this.#maxExamined);
    if (this.#bytes > maxResponseBytes) throw new TooLarge(maxResponseBytes);
    if ([...search.key, ...(search.after ?? [])].some(isLongDecimal) && !isAtLeast(this.node, '3.5')) {
      if (search.iterator.endsWith('EQ')) return { tuples: [], isLast: true };
      throw new Refusal(`A bound or cursor of more than ${maxPortableDigits} digits needs Tarantool 3.5`);
    }
    const limit = Math.min(wanted, this.batchRows);
    try {
      const { tuples, bytes } = await this.#session.select({ ...search, space: this.table.stored.id, limit });
      this.#examined += tuples.length;
      this.#bytes += bytes;
      const fitting = Math.max(firstBatchRows, Math.floor((batchBytes * tuples.length) / bytes));
      if (tuples.length > 0) batchRows.set(this.table, Math.min(fitting, maxBatchRows));
      return { tuples, isLast: tuples.length < limit };
    } catch (error) {
      if (!(error instanceof TooLarge) || limit === 1) throw error;
      return this.select(search, Math.min(firstBatchRows, limit >> 1));
    }
  }

  /** The number of rows at the start of a search for which `holds` is true. Bisects by offset, so few rows are sent. */
  async countWhile(search: Search, holds: (tuple: Tuple) => boolean): Promise<number> {
    const max = this.#maxOffset(search);
    let [low, high] = [0, Infinity];
    while (low < high) {
      if (low > max) throw this.#tooMany(max);
      const offset = high === Infinity ? Math.min(4 * low, max) : Math.floor((low + high) / 2);
      const { tuples } = await this.select({ ...search, offset }, 1);
      if (tuples.some(holds)) low = offset + 1;
      else high = offset;
    }
    return low;
  }

  /** A node visits each row before an offset, except in the memtx trees of Tarantool 3.3. Vinyl reads them from disk. */
  #maxOffset({ index }: Search): number {
    const { stored, indexes } = this.table;
    if (stored.engine !== 'memtx') return maxExamined;
    const isTree = indexes.some(({ id, kind }) => id === index && kind === 'tree');
    return isTree && isAtLeast(this.node, '3.3') ? 2 ** 31 : 10 * maxExamined;
  }

  #tooMany(max: number): Refusal {
    const { space } = this.table;
    const index =
      this.#missingIndex.length > 0
        ? `run ${createIndex(space, this.#missingIndex)}`
        : 'order by the filtered field';
    return new Refusal(
      `This read of ${space.name} examines more than ${max} rows: narrow the filter, ${index}, or ${addRole}`,
      this.work,
    );
  }
}
