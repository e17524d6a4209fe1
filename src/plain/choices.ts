/* Chooses the ranges of indexes that have all rows of a filter. */
import type { SpaceField } from '../records/model/space.js';
import type { RowFilter } from '../records/query/filter.js';
import { narrownessOf, type Range, rangesOf } from './ranges.js';
import type { Table } from './table.js';

export type Ranges = readonly Range[];

/** The fields with a condition, at any depth, and whether an index can serve it. */
export function filteredFields(
  table: Table,
  filter: RowFilter,
): readonly { readonly field: SpaceField; readonly isIndexed: boolean; readonly canIndex: boolean }[] {
  const { $and = [], $or = [], $not } = filter;
  const own = table.space.fields
    .filter(({ name }) => Object.keys(filter[name] ?? {}).length > 0)
    .map((field) => ({
      field,
      isIndexed: table.indexes.some(({ parts }) => parts.some((part) => part.field === field.index)),
      canIndex: Object.keys(filter[field.name] ?? {}).some((operator) => operator !== 'contains'),
    }));
  return [
    ...own,
    ...[...$and, ...$or, ...($not ? [$not] : [])].flatMap((part) => filteredFields(table, part)),
  ];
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
