import { findRank, getRankedField } from '../../model/derived.js';
import { Row } from '../../model/row.js';
import { isDerived, type SpaceField } from '../../model/space.js';
import { expandConditions } from '../../query/derived-reads.js';
import type { RowFilter } from '../../query/filter.js';
import type { Read } from '../../query/read.js';
import { isIntegerType } from '../../values/field-types.js';
import { readJoinValue } from '../row-tests.js';
import { MergeOrder, unknownValue, type SortKey } from '../sharded/merge-order.js';
import type { FieldSpan } from '../watches/watch-keys.js';

/** What the result of a page tells about its place in the order. */
export interface PageExtent {
  /** The sort key of the last row. Null if the page is not full. */
  readonly lastKey: SortKey | null;
  /** The ids of the rows. Null if the sort key of a row always tells whether it is on the page. */
  readonly ids: ReadonlySet<unknown> | null;
}

/** Stands for a page whose result has not arrived. */
export const unknownExtent: PageExtent = { lastKey: null, ids: null };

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

  /** The stored fields that `excludes` reads. */
  get orderFields(): readonly SpaceField[] {
    const { order, space } = this.#page;
    const names = new Set(order.parts.map((field) => (findStoredEnum(field) ?? field).name));
    return space.fields.filter(({ name }) => names.has(name));
  }

  measure(rows: readonly Row[]): PageExtent {
    const { limit, order } = this.#page;
    const lastRow = rows[limit - 1];
    const needsIds = order.parts.some((field) => isDerived(field) || field.collation !== null);
    return {
      lastKey: lastRow === undefined ? null : this.#order.readSortKey(lastRow),
      ids: needsIds ? new Set(rows.map((row) => this.#readId(row))) : null,
    };
  }

  /** Returns the values of a stored first sort field from the cursor of the page to its end. Null unless both are known. */
  findSpan(extent: PageExtent): FieldSpan | null {
    const { field } = this.#page.order;
    const { start, end } = this.#findEnds(extent);
    if (start === null || end === null || isDerived(field)) return null;

    // A key with NaN, or with a value of another type, says nothing about the values that follow it.
    if (!this.#order.isKnownBefore(start, end)) return null;
    return { field, ends: [start[0], end[0]] };
  }

  /** If the first sort field is derived, such as the label of a related row, returns filters of rows that it puts outside the page. */
  listOutsideFilters(extent: PageExtent): readonly RowFilter[] {
    const { order, descending } = this.#page;
    const { field } = order;
    if (!isDerived(field) || (field.type !== 'string' && !isIntegerType(field.type))) return [];

    const { start, end } = this.#findEnds(extent);
    const limits = descending ? { gt: start?.[0], lt: end?.[0] } : { lt: start?.[0], gt: end?.[0] };
    return Object.entries(limits).flatMap(([operator, value]): RowFilter[] => {
      if (typeof value !== 'string' && typeof value !== 'number') return [];
      const filter = expandConditions(this.#page, field, { [operator]: value });
      return filter === null ? [] : [filter];
    });
  }

  /** True if the result is known to lack the row. */
  lacks(row: Row, { ids }: PageExtent): boolean {
    return ids !== null && !ids.has(this.#readId(row));
  }

  /** True if the row is known to sort after the end of the page, or before its start. The row of a cursor is not on the page. */
  excludes(row: Row, { lastKey }: PageExtent): boolean {
    const order = this.#order;
    const key = this.#predictSortKey(row, lastKey);
    if (lastKey !== null && order.isKnownBefore(lastKey, key)) return true;

    const { after, before } = this.#page;
    if (before !== null && order.isKnownAtOrBefore(order.parseKey(before), key)) return true;
    return after !== null && order.isKnownAtOrBefore(key, order.parseKey(after));
  }

  /** A full page ends at its last row. Any other page ends at its `before` cursor, if it has one. */
  #findEnds({ lastKey }: PageExtent): { start: SortKey | null; end: SortKey | null } {
    const { after, before } = this.#page;
    return {
      start: after && this.#order.parseKey(after),
      end: lastKey ?? (before && this.#order.parseKey(before)),
    };
  }

  /** Returns the sort key of a row that has only stored fields. Derived values are filled in where they are known. */
  #predictSortKey(row: Row, lastKey: SortKey | null): SortKey {
    const { parts } = this.#page.order;
    const storedKey = this.#order.readSortKey(row);
    return parts.map((field, position) => {
      if (!isDerived(field)) return storedKey[position];
      const storedEnum = findStoredEnum(field);
      if (storedEnum !== null) return findRank(storedEnum, Row.readOrDefault(row, storedEnum));

      // An order by a label also has its reference. Rows with the same reference have the same label.
      const referencePosition = parts.findIndex(({ name }) => name === findReference(field)?.name);
      if (referencePosition < 0) return unknownValue;
      const reference = storedKey[referencePosition];
      if (reference === null) return null;
      return reference === lastKey?.[referencePosition] ? lastKey?.[position] : unknownValue;
    });
  }

  #readId(row: Row): unknown {
    const parts = this.#page.space.key.map((field) => readJoinValue(row, field));
    return parts.length === 1 ? parts[0] : JSON.stringify(parts);
  }
}

/** Returns the enum of a rank field, if that is stored and no rule can hide it. Otherwise returns null. */
function findStoredEnum(field: SpaceField): SpaceField | null {
  const ranked = getRankedField(field);
  return ranked !== undefined && !isDerived(ranked) && ranked.readRule === null ? ranked : null;
}

/** Returns the reference through which a derived field shows a value of another row. Null for other fields. */
function findReference(field: SpaceField): SpaceField | null {
  const { derivation } = getRankedField(field) ?? field;
  if (derivation?.kind !== 'related' || derivation.take !== 'value') return null;
  const { isList, isRecursive, field: reference } = derivation.relation;
  return isList || isRecursive || reference.readRule !== null ? null : reference;
}

function hasKnownOrder({ space, order }: Read<'page'>): boolean {
  if (!space.isExisting) return true;
  // `isExisting` means that another program has created the space. Its primary index can be a hash, and an index of strings can have
  // an undeclared collation.
  return !order.field.isKey && order.parts.every((field) => field.type !== 'string' && !isDerived(field));
}
