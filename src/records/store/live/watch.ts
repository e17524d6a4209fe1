import { isDeepStrictEqual } from 'node:util';
import { Row } from '../../model/row.js';
import { findSpace, type Space, type SpaceField } from '../../model/space.js';
import type { Entry } from '../../protocol/changes.js';
import {
  allOf,
  anyOf,
  endsOf,
  everyRow,
  noRow,
  notOf,
  relationsIn,
  withId,
  type RowFilter,
} from '../../query/filter.js';
import { fieldsOfGrouping } from '../../query/grouping.js';
import type { Read } from '../../query/read.js';
import { fieldsIn } from '../changes/rewind.js';
import { lenientMatcherOf } from '../changes/row-matcher.js';
import { MergeOrder } from '../sharded/merge-order.js';

/* Which changes can alter the result of a read. In doubt, they can. */

export interface Change {
  /** Before and after, if it exists. */
  readonly rows: readonly Row[];
  /** The indexes of the fields that differ. Null if the row was added or removed. */
  readonly fields: readonly number[] | null;
}

export function changeIn(space: Space, { previous, row }: Entry): Change {
  if (previous === null || row === null) return { rows: [previous ?? row ?? []].flat(), fields: null };
  const differs = (field: SpaceField) => !isDeepStrictEqual(Row.raw(previous, field), Row.raw(row, field));
  return { rows: [previous, row], fields: space.fields.filter(differs).map(indexOf) };
}

const indexOf = ({ index }: SpaceField): number => index;

/** The values of one field between which the rows of a page are, in either direction. */
export interface Span {
  readonly field: SpaceField;
  readonly ends: readonly [unknown, unknown];
}

/** The declaration of an existing space need not mention that its primary index is a hash, or that an index has a collation. */
const hasKnownOrder = ({ space, order }: Read<'page'>): boolean =>
  !space.isExisting || (!order.field.isKey && order.parts.every(({ type }) => type !== 'string'));

/** The rows of one space that a read depends on. */
export class Watch {
  readonly space: Space;
  /** All of them match it. It has no relations. */
  readonly filter: RowFilter;
  /** Changes of other fields never matter. Null if that depends on the result. */
  readonly onlyFields: readonly number[] | null;
  /** The fields that decide which rows the result has. */
  readonly #deciding: readonly number[];
  readonly #page: Read<'page'> | null;
  readonly #order: MergeOrder | null;
  #matches: ((row: Row) => boolean) | null = null;
  #used: readonly number[] = [];
  /** The key at which the result ends. */
  #last: readonly unknown[] | null = null;

  /** `read` is null for a space that a filter only tests. */
  constructor(space: Space, filter: RowFilter, deciding: readonly SpaceField[], read: Read | null) {
    this.space = space;
    this.filter = withoutRelations(filter, true);
    this.#deciding = deciding.map(indexOf);
    this.onlyFields = read === null ? this.#deciding : null;
    this.#page = read?.kind === 'page' && hasKnownOrder(read) ? read : null;
    this.#order = this.#page && new MergeOrder(this.#page);
  }

  /** For each new result: its rows, and the fields of them that the query has used. */
  narrow(rows: readonly Row[], used: ReadonlySet<number>): void {
    const [page, order] = [this.#page, this.#order];
    if (used.size !== this.#used.length || this.#used.some((field) => !used.has(field)))
      this.#used = [...used];
    if (page === null || order === null) return;
    const last = rows[page.limit - 1];
    this.#last = last === undefined ? page.before && order.parseKey(page.before) : order.keyOf(last);
  }

  get hasCursor(): boolean {
    return this.#page?.after != null;
  }

  get span(): Span | null {
    const [page, order, last] = [this.#page, this.#order, this.#last];
    if (page?.after == null || order === null || last === null) return null;
    const first = order.parseKey(page.after);
    // NaN, or a value of another type, says nothing about the values behind it.
    return order.isKnownBefore(first, last) ? { field: page.order.field, ends: [first[0], last[0]] } : null;
  }

  isAffectedBy({ rows, fields }: Change): boolean {
    const matters =
      fields?.some((field) => this.#deciding.includes(field) || this.#used.includes(field)) ?? true;
    if (!matters) return false;
    const matches = (this.#matches ??= lenientMatcherOf(this.space, this.filter));
    return rows.some((row) => matches(row) && !this.#isOutside(row));
  }

  #isOutside(row: Row): boolean {
    const [order, after, last] = [this.#order, this.#page?.after, this.#last];
    if (order === null) return false;
    const key = order.keyOf(row);
    return (
      (last !== null && order.isKnownBefore(last, key)) ||
      (after != null && order.isKnownBefore(key, order.parseKey(after)))
    );
  }
}

/** That of the space of the read, then one for each relation in its filter and its rule. */
export function watchesOf(read: Read, spaces: readonly Space[]): readonly [Watch, ...Watch[]] {
  const { space, rule = everyRow } = read;
  const filter = allOf([read.kind === 'row' ? withId(space, read.id) : read.filter, rule]);
  const page = read.kind === 'page' ? read : null;
  const others = read.kind === 'groups' ? fieldsOfGrouping(read.grouping) : (page?.order.parts ?? []);
  const own = new Watch(space, filter, [...fieldsIn(space, filter, spaces), ...others], read);
  return [own, ...relatedWatchesOf(space, filter, spaces)];
}

function relatedWatchesOf(space: Space, filter: RowFilter, spaces: readonly Space[]): readonly Watch[] {
  return relationsIn(filter).flatMap((related) => {
    const other = findSpace(related.space, spaces);
    const [ownEnd, otherEnd] = endsOf(space, related, other);
    // Only the rows that refer to a matching one count. Texts can be compared differently at the two ends.
    const wanted =
      ownEnd.type === otherEnd.type && ownEnd.type !== 'string' ? filter[ownEnd.name] : undefined;
    const joined: RowFilter = wanted === undefined ? everyRow : { [otherEnd.name]: wanted };
    const inner = allOf([related.filter, related.access ?? everyRow, joined]);
    const deciding = [otherEnd, ...fieldsIn(other, inner, spaces)];
    return [new Watch(other, inner, deciding, null), ...relatedWatchesOf(other, inner, spaces)];
  });
}

/** The filter if all of its relations hold, or if none does. Below a `not` it is the other way around. */
function withoutRelations(filter: RowFilter, hold: boolean): RowFilter {
  if (relationsIn(filter).length === 0) return filter;
  const { $and = [], $or, $not, $related, ...plain } = filter;
  const inner = (part: RowFilter) => withoutRelations(part, hold);
  return allOf([
    plain,
    ...$and.map(inner),
    $or ? anyOf($or.map(inner)) : everyRow,
    $not ? notOf(withoutRelations($not, !hold)) : everyRow,
    $related && !hold ? noRow : everyRow,
  ]);
}
