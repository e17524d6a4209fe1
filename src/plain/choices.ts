/* Chooses the ranges of indexes that have all rows of a filter. */
import type { Space, SpaceField } from '../records/model/space.js';
import type { RowFilter } from '../records/query/filter.js';
import { narrownessOf, type Range, rangesOf } from './ranges.js';
import { addRole, Refusal } from './session.js';
import { createIndex, type Table } from './table.js';

export type Ranges = readonly Range[];

/** The fields with a condition, at any depth. @throws Refusal for a relation */
function filteredFields(space: Space, filter: RowFilter): readonly SpaceField[] {
  const { $and = [], $or = [], $not, $related: [related] = [] } = filter;
  if (related !== undefined)
    throw new Refusal(
      `The gateway cannot filter ${space.name} by a relation: read ${related.space} first and filter by ids, or ${addRole}`,
    );
  return [
    ...space.fields.filter(({ name }) => Object.keys(filter[name] ?? {}).length > 0),
    ...[...$and, ...$or, ...($not ? [$not] : [])].flatMap((part) => filteredFields(space, part)),
  ];
}

/** @throws Refusal for a relation, or if no filtered field is in an index */
export function assertServed({ space, indexes }: Table, filter: RowFilter): void {
  const fields = filteredFields(space, filter);
  const indexed = new Set(indexes.flatMap(({ parts }) => parts.map(({ field }) => field)));
  if (fields.length > 0 && !fields.some(({ index }) => indexed.has(index)))
    throw new Refusal(
      `This filter of ${space.name} needs an index: run ${createIndex(space, fields.slice(0, 1))}, or ${addRole}`,
    );
}

const narrowestFirst = (a: Ranges, b: Ranges): number => narrownessOf(b) - narrownessOf(a);

/** The ranges of each index, the narrowest first. */
export const choicesOf = ({ space, indexes }: Table, filter: RowFilter): readonly Ranges[] =>
  indexes.map((index) => rangesOf(index, { space, filter })).toSorted(narrowestFirst);

/** With `or`, the ranges can be of several indexes, and overlap. */
export function narrowestOf(table: Table, filter: RowFilter): Ranges {
  const { $and = [], $or } = filter;
  const ofPart = (part: RowFilter): Ranges => narrowestOf(table, part);
  // A union counts as its first range, so that is the widest.
  const unions = $or ? [$or.map(ofPart).toSorted(narrowestFirst).toReversed().flat()] : [];
  return [...choicesOf(table, filter), ...$and.map(ofPart), ...unions].toSorted(narrowestFirst)[0] ?? [];
}
