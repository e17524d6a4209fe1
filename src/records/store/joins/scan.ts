import { NotAvailableError } from '../../../replicaset/errors.js';
import { BytesExceededError, FilterTooExpensiveError } from '../../model/errors.js';
import type { Row } from '../../model/row.js';
import { keyOf, type Key } from '../../query/order.js';
import type { Read, Results, Selection } from '../../query/read.js';

export interface Batch {
  readonly rows: readonly Row[];
  /** True if no more rows follow. */
  readonly isLast: boolean;
}

export type ReadPage = (read: Read<'page'>) => Promise<Results['page']>;

/** Most pages fill from the first batch. The largest is about 200 kB. */
export const batchRows = { first: 100, max: 2_000 } as const;

/** True if the read has met a limit that one of fewer rows can stay within. */
export const isRefusal = (error: unknown): error is Error =>
  [FilterTooExpensiveError, NotAvailableError, BytesExceededError].some((kind) => error instanceof kind);

/** Reads a list in its order, in growing batches. */
export class Scan {
  /** The key of the last row that was passed. */
  after: Key | null;
  passed = 0;
  readonly #list: Read<'page'>;
  readonly #readPage: ReadPage;
  #size: number;
  #maxSize: number = batchRows.max;

  /** The limit of the list is the size of the first batch. */
  constructor(list: Read<'page'>, readPage: ReadPage) {
    [this.#list, this.#readPage] = [list, readPage];
    [this.after, this.#size] = [list.after, list.limit];
  }

  /** The next rows of a selection, which can differ from one batch to the next. Rejects like a read. */
  async peek({ filter, rule }: Pick<Selection, 'filter' | 'rule'>): Promise<Batch> {
    const limit = this.#size;
    try {
      const { rows } = await this.#readPage({ ...this.#list, filter, rule, after: this.after, limit });
      return { rows, isLast: rows.length < limit };
    } catch (error) {
      const minSize = error instanceof BytesExceededError ? 1 : batchRows.first;
      if (!isRefusal(error) || limit <= minSize) throw error;
      this.#size = this.#maxSize = Math.max(minSize, limit >> 3);
      return this.peek({ filter, rule });
    }
  }

  /** Continues after the rows of `peek`. */
  pass({ rows, isLast }: Batch): void {
    const last = rows.at(-1);
    if (last !== undefined && !isLast) this.after = keyOf(last, this.#list.order);
    this.passed += rows.length;
    this.#size = Math.min(4 * this.#size, this.#maxSize);
  }
}
