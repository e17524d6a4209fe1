/* Chooses the ranges of indexes that have all rows of a filter. */
import type { Space, SpaceField } from '../records/model/space.js';
import type { RowFilter } from '../records/query/filter.js';
import { findUsedOperators } from '../records/values/filter-operators.js';
import { narrownessOf, type Range, rangesOf } from './ranges.js';
import type { Table } from './table.js';

export type Ranges = readonly Range[];

/** A filter, and all filters inside it. */
function partsOf(filter: RowFilter): readonly RowFilter[] {
  const { $and = [], $or = [], $not = [] } = filter;
  return [filter, ...[$and, $or, $not].flat().flatMap(partsOf)];
}

/** The filtered fields that an index would serve, and that are in none. */
export function unindexedFieldsOf({ space, indexes }: Table, filter: RowFilter): readonly SpaceField[] {
  const indexed = new Set(indexes.flatMap(({ parts }) => parts.map(({ field }) => field)));
  return partsOf(filter).flatMap((part) =>
    space.fields.filter(
      ({ name, index }) =>
        !indexed.has(index) && findUsedOperators(part[name]).some(({ scansText }) => !scansText),
    ),
  );
}

/** True if it looks inside texts, which no index does. */
export const searchesTexts = ({ fields }: Space, filter: RowFilter): boolean =>
  partsOf(filter).some(
    (part) =>
      '$search' in part ||
      fields.some(({ name }) => findUsedOperators(part[name]).some(({ scansText }) => scansText)),
  );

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
