import { isDeepStrictEqual } from 'node:util';
import { Row } from '../../model/row.js';
import { findSpace, type Space, type SpaceField, isDerived } from '../../model/space.js';
import type { ChangeLogEntry } from '../../protocol/changes.js';
import { toDependencyFilter } from '../../query/derived-reads.js';
import {
  intersectFilters,
  uniteFilters,
  getJoinFields,
  everyRow,
  noRow,
  negateFilter,
  listRelationFilters,
  createIdFilter,
  type RowFilter,
} from '../../query/filter.js';
import { listGroupingFields } from '../../query/grouping.js';
import type { Read } from '../../query/read.js';
import { listDecidingFields } from '../changes/rewind.js';
import { createLenientMatcher } from '../changes/row-matcher.js';
import { listRowVersions } from '../changes/row-versions.js';
import { MergeOrder } from '../sharded/merge-order.js';

/** The change of one row. */
export interface WatchedChange {
  /** The row before and after an update, or the one row that was added or removed. */
  readonly rows: readonly Row[];
  /** The indexes of the fields that an update has changed. Null if the row was added or removed. */
  readonly changedFields: readonly number[] | null;
}

export function toWatchedChange(space: Space, entry: ChangeLogEntry): WatchedChange {
  const { previous, row } = entry;
  if (previous === null || row === null) return { rows: listRowVersions(entry), changedFields: null };

  const differs = (field: SpaceField) => !isDeepStrictEqual(Row.raw(previous, field), Row.raw(row, field));
  return { rows: [previous, row], changedFields: space.fields.filter(differs).map(getFieldIndex) };
}

const getFieldIndex = ({ index }: SpaceField): number => index;

/** A range of the values of one field. Either of the two ends can be the lower one. */
export interface FieldSpan {
  readonly field: SpaceField;
  readonly ends: readonly [unknown, unknown];
}

/** True if the gateway can reproduce the order in which a node returns the rows of a page. */
function hasKnownOrder({ space, order }: Read<'page'>): boolean {
  if (order.parts.some(isDerived)) return false;
  if (!space.isExisting) return true;
  // `isExisting` means that another program has created the space. Its primary index can be a hash, and an index of strings can have
  // an undeclared collation.
  return !order.field.isKey && order.parts.every(({ type }) => type !== 'string');
}

interface WatchOptions {
  readonly filter: RowFilter;
  /** The fields by which the read filters, orders or aggregates. */
  readonly decidingFields: readonly SpaceField[];
  /** Null for a related space, whose rows a filter tests but the read does not return. */
  readonly read: Read | null;
}

/**
 * Describes the rows of one space that a read of a live query depends on, and tells whether a change can alter the result of the
 * read. In doubt, a change counts as relevant, which only costs a needless run of the query.
 */
export class Watch {
  readonly space: Space;
  /** Matches at least all rows that the read depends on. It has no relations (conditions on the rows of other spaces). */
  readonly filter: RowFilter;
  /** The indexes of the only fields whose updates can matter. Null if these fields vary with the result. */
  readonly onlyFields: readonly number[] | null;
  /** The indexes of the fields by which the read filters, orders or aggregates. */
  readonly #decidingFields: readonly number[];
  /** The indexes of the fields that the query has accessed in the latest result. */
  #usedFields: readonly number[] = [];
  /** Null unless the read is a page in a known order. */
  readonly #page: Read<'page'> | null;
  /** Compares the sort keys of `#page`. Null if `#page` is null. */
  readonly #order: MergeOrder | null;
  /** The sort key at which the latest page ends. Null if any later row would still be on the page. */
  #endKey: readonly unknown[] | null = null;
  /** The compiled `filter`. Null until its first use. */
  #matches: ((row: Row) => boolean) | null = null;

  constructor(space: Space, { filter, decidingFields, read }: WatchOptions) {
    this.space = space;
    this.filter = removeRelations(filter, { assumeMatch: true });
    this.#decidingFields = decidingFields.map(getFieldIndex);
    this.onlyFields = read === null ? this.#decidingFields : null;
    this.#page = read?.kind === 'page' && hasKnownOrder(read) ? read : null;
    this.#order = this.#page === null ? null : new MergeOrder(this.#page);
  }

  /** Records where a new result ends and which of its fields the query has used, so that other changes can be ignored. */
  narrowToResult(rows: readonly Row[], usedFields: ReadonlySet<number>): void {
    const hasSameFields =
      usedFields.size === this.#usedFields.length && this.#usedFields.every((field) => usedFields.has(field));
    if (!hasSameFields) this.#usedFields = [...usedFields];
    this.#endKey = this.#findEndKey(rows);
  }

  /** True if the read is a page that starts after a cursor. */
  get hasCursor(): boolean {
    return this.#page?.after != null;
  }

  /** The values of the first sort field from the cursor of the page to its end. Null unless both are known. */
  get span(): FieldSpan | null {
    const page = this.#page;
    const order = this.#order;
    const endKey = this.#endKey;
    if (page?.after == null || order === null || endKey === null) return null;

    const startKey = order.parseKey(page.after);
    // A key with NaN, or with a value of another type, says nothing about the values that follow it.
    if (!order.isKnownBefore(startKey, endKey)) return null;
    return { field: page.order.field, ends: [startKey[0], endKey[0]] };
  }

  isAffectedBy({ rows, changedFields }: WatchedChange): boolean {
    const isIrrelevantUpdate =
      changedFields !== null && !changedFields.some((field) => this.#dependsOnField(field));
    if (isIrrelevantUpdate) return false;

    this.#matches ??= createLenientMatcher(this.space, this.filter);
    const matches = this.#matches;
    return rows.some((row) => matches(row) && !this.#isOutsidePage(row));
  }

  #dependsOnField(index: number): boolean {
    return this.#decidingFields.includes(index) || this.#usedFields.includes(index);
  }

  /** A full page ends at its last row. Any other page ends at its `before` cursor, if it has one. */
  #findEndKey(rows: readonly Row[]): readonly unknown[] | null {
    if (this.#page === null || this.#order === null) return null;
    const { limit, before } = this.#page;
    const lastRow = rows[limit - 1];
    if (lastRow !== undefined) return this.#order.readSortKey(lastRow);
    return before && this.#order.parseKey(before);
  }

  /** True if the row is known to sort after the end of the page, or before its start. */
  #isOutsidePage(row: Row): boolean {
    const order = this.#order;
    if (order === null) return false;

    const key = order.readSortKey(row);
    if (this.#endKey !== null && order.isKnownBefore(this.#endKey, key)) return true;

    const startCursor = this.#page?.after;
    return startCursor != null && order.isKnownBefore(key, order.parseKey(startCursor));
  }
}

/** Creates the watch for the space of a read, followed by one watch for each relation in its filter and its row-level rule. */
export function createWatches(read: Read, spaces: readonly Space[]): readonly [Watch, ...Watch[]] {
  const { space, rule = everyRow } = read;
  const requestedRows = read.kind === 'row' ? createIdFilter(space, read.id) : everyRow;
  const filter = intersectFilters([requestedRows, toDependencyFilter(read), rule]);
  const decidingFields = [...listDecidingFields(space, filter, spaces), ...listOrderOrGroupFields(read)];
  return [new Watch(space, { filter, decidingFields, read }), ...createRelatedWatches(space, filter, spaces)];
}

function listOrderOrGroupFields(read: Read): readonly SpaceField[] {
  if (read.kind === 'groups') return listGroupingFields(read.grouping);
  if (read.kind === 'page') return read.order.parts;
  return [];
}

function createRelatedWatches(space: Space, filter: RowFilter, spaces: readonly Space[]): readonly Watch[] {
  return listRelationFilters(filter).flatMap((related) => {
    const relatedSpace = findSpace(related.space, spaces);
    const [ownField, relatedField] = getJoinFields(space, related, relatedSpace);

    // The two join fields are equal in joined rows, so the conditions on `ownField` also hold for `relatedField`, and narrow its
    // watch. That is not true for strings, because the two fields can have different collations.
    const comparesAlike = ownField.type === relatedField.type && ownField.type !== 'string';
    const joinConditions =
      comparesAlike && related.is_recursive === undefined ? filter[ownField.name] : undefined;
    const joinFilter: RowFilter =
      joinConditions === undefined ? everyRow : { [relatedField.name]: joinConditions };

    const relatedFilter = intersectFilters([related.filter, related.access ?? everyRow, joinFilter]);
    const decidingFields = [relatedField, ...listDecidingFields(relatedSpace, relatedFilter, spaces)];
    const watch = new Watch(relatedSpace, { filter: relatedFilter, decidingFields, read: null });
    const watches = [watch, ...createRelatedWatches(relatedSpace, relatedFilter, spaces)];
    if (related.is_recursive === undefined) return watches;

    // A walk also passes through rows that do not match.
    const moves = { filter: everyRow, decidingFields: [ownField, relatedField], read: null };
    return [...watches, new Watch(relatedSpace, moves)];
  });
}

/**
 * Replaces each relation of a filter with the constant `assumeMatch`, and with its opposite below a `not`. With true, the result
 * matches every row that the filter could match.
 */
function removeRelations(filter: RowFilter, { assumeMatch }: { assumeMatch: boolean }): RowFilter {
  if (listRelationFilters(filter).length === 0) return filter;
  const { $and = [], $or, $not, $related, ...fieldConditions } = filter;
  const convert = (subfilter: RowFilter) => removeRelations(subfilter, { assumeMatch });
  return intersectFilters([
    fieldConditions,
    ...$and.map(convert),
    $or ? uniteFilters($or.map(convert)) : everyRow,
    $not ? negateFilter(removeRelations($not, { assumeMatch: !assumeMatch })) : everyRow,
    $related && !assumeMatch ? noRow : everyRow,
  ]);
}
