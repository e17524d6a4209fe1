import type { Space, SpaceField } from '../records/model/space.js';
import { flattenFilter, type RowFilter } from '../records/query/filter.js';
import { findUsedOperators } from '../records/values/filter-operators.js';
import { estimateNarrowness, findIndexRanges, type IndexRanges } from './ranges.js';
import type { ReadableTable } from './table.js';

/*
 * Chooses the indexes for a filter. A choice is a list of index ranges that together contain all matching rows. The ranges can also
 * contain rows that do not match: the fewer such rows, the narrower the choice.
 */

/** Returns the fields that are in no index, although the filter has a condition on them that an index could serve. */
export function findUnindexedFields(
  { space, indexes }: ReadableTable,
  filter: RowFilter,
): readonly SpaceField[] {
  const indexedPositions = new Set(indexes.flatMap(({ parts }) => parts.map(({ field }) => field)));
  const unindexedFields = space.fields.filter((field) => !indexedPositions.has(field.index));

  return flattenFilter(filter).flatMap((subfilter) => {
    const couldUseIndex = ({ name }: SpaceField) =>
      findUsedOperators(subfilter[name]).some(({ scansText }) => !scansText);
    return unindexedFields.filter(couldUseIndex);
  });
}

/** True if the filter searches inside strings, which no index can serve. */
export function searchesInsideStrings({ fields }: Space, filter: RowFilter): boolean {
  return flattenFilter(filter).some((subfilter) => {
    if ('$search' in subfilter) return true;
    return fields.some(({ name }) => findUsedOperators(subfilter[name]).some(({ scansText }) => scansText));
  });
}

const sortNarrowestFirst = (choices: readonly IndexRanges[]): readonly IndexRanges[] =>
  choices.toSorted((a, b) => estimateNarrowness(b) - estimateNarrowness(a));

/** Returns one choice for each index, narrowest first. Only the top-level conditions of the filter count. */
export function listIndexChoices(
  { space, indexes }: ReadableTable,
  filter: RowFilter,
): readonly IndexRanges[] {
  return sortNarrowestFirst(indexes.map((index) => findIndexRanges(index, { space, filter })));
}

/** Returns the narrowest choice, which is empty if no row can match. With `or`, its ranges can be of several indexes, and overlap. */
export function findNarrowestRanges(table: ReadableTable, filter: RowFilter): IndexRanges {
  const { $and = [], $or } = filter;
  const chooseFor = (subfilter: RowFilter): IndexRanges => findNarrowestRanges(table, subfilter);
  const choices = [...listIndexChoices(table, filter), ...$and.map(chooseFor)];

  if ($or) {
    // An `or` needs the ranges of all its branches, so it is no narrower than its widest branch. That branch goes first, because
    // `estimateNarrowness` looks only at the first range of a choice.
    const widestFirst = sortNarrowestFirst($or.map(chooseFor)).toReversed();
    choices.push(widestFirst.flat());
  }
  return sortNarrowestFirst(choices)[0] ?? [];
}
