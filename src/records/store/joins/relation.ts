import type { Row } from '../../model/row.js';
import { keyOfValue } from '../../model/values.js';
import { allOf } from '../../query/filter.js';
import { keyOf, keyOrderOf, ordersBy, type Key } from '../../query/order.js';
import type { ReadMode } from '../../query/read-mode.js';
import { firstRows, type Read, type Selection } from '../../query/read.js';
import { firstSpellings } from '../../values/collation.js';
import { maxListLength } from '../../values/filter-operators.js';
import type { StoredValue } from '../../values/stored-value.js';
import { linkOf } from '../row-tests.js';
import type { Link } from './reach.js';
import { isRefusal, type Batch } from './scan.js';
import { oneOf, slicesOf } from './substitution.js';

/** With more matching rows for each value, a read of one row for each is cheaper than a page for all. */
const maxRowsPerValue = 10;

/** Reads the other space, whose filter can have relations too. */
export interface FarSide {
  readonly mode: ReadMode;
  readonly page: (read: Read<'page'>) => Promise<readonly Row[]>;
  readonly batches: (selection: Selection) => AsyncIterator<Batch, void>;
}

/**
 * What one read knows about a relation: the values of `near` that have a matching row. It learns them from either side, by
 * `list` and by `probe`. Methods reject like a read.
 */
export class Relation {
  readonly link: Link;
  readonly #source: FarSide;
  readonly #matching = new Map<string | number, StoredValue>();
  readonly #probed = new Set<string | number>();
  readonly #firstSpellingOf = firstSpellings();
  #batches: AsyncIterator<Batch, void> | undefined;
  #listing: 'open' | 'complete' | 'refused';

  constructor(link: Link, source: FarSide) {
    [this.link, this.#source] = [link, source];
    // A list of values would be compared by the collation of the wrong field.
    this.#listing = link.near.collation === link.far.collation ? 'open' : 'refused';
  }

  get canList(): boolean {
    return this.#listing === 'open';
  }

  /** The number of all values that have a matching row. Infinity until they are listed. */
  get size(): number {
    return this.#listing === 'complete' ? this.#matching.size : Infinity;
  }

  /** Those that are known to have a matching row. */
  get values(): readonly StoredValue[] {
    return [...this.#matching.values()];
  }

  /** For a value that has been probed. */
  holdsFor(value: StoredValue): boolean {
    return value !== null && this.#matching.has(this.#keyOf(value));
  }

  /** Reads one more batch of all matching rows. If that is refused, probes can still be served. */
  async list(): Promise<void> {
    if (!this.canList) return;
    this.#batches ??= this.#source.batches({ ...this.link.other, mode: this.#source.mode });
    try {
      const { done, value: batch } = await this.#batches.next();
      if (done === true) return;
      this.#note(batch.rows);
      if (batch.isLast) this.#listing = 'complete';
    } catch (error) {
      this.#listing = 'refused';
      if (!isRefusal(error)) throw error;
    }
  }

  /** Looks for a matching row for each of these values. */
  async probe(values: readonly StoredValue[]): Promise<void> {
    if (this.#listing === 'complete') return;
    const open = new Map<string | number, StoredValue>();
    for (const value of values) {
      const key = value === null ? null : this.#keyOf(value);
      if (key !== null && !this.#matching.has(key) && !this.#probed.has(key)) open.set(key, value);
    }
    await Promise.all(slicesOf([...open.values()], maxListLength).map((some) => this.#probeSome(some)));
    for (const key of open.keys()) this.#probed.add(key);
  }

  /** One row is enough for a value, so each page omits the values that the earlier ones have found. */
  async #probeSome(values: readonly StoredValue[], after: Key | null = null): Promise<unknown> {
    const [{ far, other }, { mode, page }] = [this.link, this.#source];
    const order =
      ordersBy(other.space, far).find(({ fixed }) => fixed.length === 0) ?? keyOrderOf(other.space);
    const [filter, limit] = [
      allOf([oneOf(far, values), other.filter]),
      values.length > 1 ? 2 * values.length : 1,
    ];
    const rows = await page({ ...firstRows({ ...other, filter, mode }, limit), order, after });
    this.#note(rows);
    const [last, open] = [rows[limit - 1], values.filter((value) => !this.holdsFor(value))];
    if (last === undefined) return undefined;
    const hasManyRows = limit > maxRowsPerValue * (values.length - open.length);
    const next = slicesOf(open, hasManyRows ? 1 : maxListLength);
    return Promise.all(
      next.map((some) => this.#probeSome(some, some.length > 1 ? keyOf(last, order) : null)),
    );
  }

  #note(rows: readonly Row[]): void {
    for (const row of rows) {
      const value = linkOf(row, this.link.far);
      if (value !== null) this.#matching.set(this.#keyOf(value), value);
    }
  }

  #keyOf(value: StoredValue): string | number {
    const { far } = this.link;
    const key = typeof value === 'number' ? value : keyOfValue(value, far);
    return far.collation === null ? key : this.#firstSpellingOf(String(key));
  }
}
