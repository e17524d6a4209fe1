import type { Row } from '../../model/row.js';
import { isDerived, type SpaceField } from '../../model/space.js';
import type { Read } from '../../query/read.js';
import { MergeOrder } from '../sharded/merge-order.js';
import type { FieldSpan } from '../watches/watch-keys.js';

/** The sort key at which a page ends. Null if any later row would still be on the page. */
export type EndKey = readonly unknown[] | null;

/** Tells whether a row sorts outside a page, so that its changes cannot alter the page. */
export class PageBounds {
  readonly #page: Read<'page'>;
  readonly #order: MergeOrder;

  private constructor(page: Read<'page'>) {
    this.#page = page;
    this.#order = new MergeOrder(page);
  }

  /** Returns null unless the read is a page whose order the gateway can reproduce. */
  static of(read: Read): PageBounds | null {
    return read.kind === 'page' && hasKnownOrder(read) ? new PageBounds(read) : null;
  }

  get orderFields(): readonly SpaceField[] {
    return this.#page.order.parts;
  }

  /** A full page ends at its last row. Any other page ends at its `before` cursor, if it has one. */
  findEndKey(rows: readonly Row[]): EndKey {
    const { limit, before } = this.#page;
    const lastRow = rows[limit - 1];
    if (lastRow !== undefined) return this.#order.readSortKey(lastRow);
    return before && this.#order.parseKey(before);
  }

  /** Returns the values of the first sort field from the cursor of the page to its end. Null unless both are known. */
  findSpan(endKey: EndKey): FieldSpan | null {
    const { after, order } = this.#page;
    if (after === null || endKey === null) return null;

    const startKey = this.#order.parseKey(after);
    // A key with NaN, or with a value of another type, says nothing about the values that follow it.
    if (!this.#order.isKnownBefore(startKey, endKey)) return null;
    return { field: order.field, ends: [startKey[0], endKey[0]] };
  }

  /** True if the row is known to sort after the end of the page, or before its start. The row of a cursor is not on the page. */
  excludes(row: Row, endKey: EndKey): boolean {
    const order = this.#order;
    const key = order.readSortKey(row);
    if (endKey !== null && order.isKnownBefore(endKey, key)) return true;

    const { after, before } = this.#page;
    if (before !== null && order.isKnownAtOrBefore(order.parseKey(before), key)) return true;
    return after !== null && order.isKnownAtOrBefore(key, order.parseKey(after));
  }
}

function hasKnownOrder({ space, order }: Read<'page'>): boolean {
  if (order.parts.some(isDerived)) return false;
  if (!space.isExisting) return true;
  // `isExisting` means that another program has created the space. Its primary index can be a hash, and an index of strings can have
  // an undeclared collation.
  return !order.field.isKey && order.parts.every(({ type }) => type !== 'string');
}
