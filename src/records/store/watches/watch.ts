import type { Space, SpaceField } from '../../model/space.js';
import { createCompoundFilter, everyRow, listRelationFilters, type RowFilter } from '../../query/filter.js';
import { listNeededFields } from '../tested-fields.js';
import {
  excludeFromPatterns,
  narrowPatterns,
  prependLink,
  resolveRelation,
  type Locator,
  type Pattern,
} from './patterns.js';
import type { FieldSpan } from './watch-keys.js';

/** Describes the rows of one space whose changes can alter a result. */
export interface Watch {
  readonly space: Space;
  /** A change matters only if the row matches one of these patterns, before or after it. */
  readonly patterns: readonly Pattern[];
  /** The indexes of the only fields whose updates can matter. Null if any field can. */
  readonly onlyFields: readonly number[] | null;
  /** A range in which the rows are, besides their patterns. */
  readonly span: FieldSpan | null;
}

/** The rows of which a result is made. */
export interface WatchedRows extends Pick<Locator, 'keyField' | 'orderFields'> {
  readonly space: Space;
  /** Includes the rule. Has no derived fields, but mentions the relations on which they depend. */
  readonly filter: RowFilter;
  readonly span: FieldSpan | null;
  /** Rows that match one of these are not in the result. `filter` must mention their relations. */
  readonly excluded: readonly RowFilter[];
}

/** Creates the watch for the rows themselves, followed by those for the relations at any depth of their filter. */
export function createWatches(
  { space, filter, keyField, orderFields, span, excluded }: WatchedRows,
  spaces: readonly Space[],
): readonly Watch[] {
  const locator = { keyField, orderFields, hasOwnRows: true };
  const context = [{ filter: everyRow, locator, linked: [] }];
  let patterns = narrowPatterns(context, filter, { space, spaces });
  for (const each of excluded) patterns = excludeFromPatterns(patterns, each, { space, spaces });
  return [{ space, patterns, onlyFields: null, span }, ...watchRelations({ space, filter, context }, spaces)];
}

interface FilteredRows {
  readonly space: Space;
  readonly filter: RowFilter;
  /** What must hold, besides `filter`, for such a row to matter to the result. */
  readonly context: readonly Pattern[];
}

/** A related row matters only if it is linked to a row that meets all conditions other than this relation. */
function watchRelations(
  { space, filter, context }: FilteredRows,
  spaces: readonly Space[],
): readonly Watch[] {
  return listRelationFilters(filter).flatMap((related) => {
    const { forwards, backwards, filter: relatedFilter } = resolveRelation(space, related, spaces);
    const otherConditions = narrowPatterns(context, filter, { space, spaces, ignored: related });
    const relatedRows = {
      space: forwards.space,
      filter: relatedFilter,
      context: otherConditions.map((pattern) => prependLink(backwards, pattern)),
    };

    const testedFields = listNeededFields(forwards.space, relatedFilter);
    const watches = [
      watchFields(relatedRows, [forwards.to, ...testedFields], spaces),
      ...watchRelations(relatedRows, spaces),
    ];
    if (related.is_recursive === undefined) return watches;

    // A walk in a tree also passes through rows that do not match. They matter if the rest of the walk finds a match.
    const passedRows = { ...relatedRows, filter: createCompoundFilter({ $related: [related] }) };
    const walkFields = [
      forwards.from,
      forwards.to,
      ...listNeededFields(forwards.space, related.through ?? everyRow),
    ];
    return [...watches, watchFields(passedRows, walkFields, spaces)];
  });
}

function watchFields(
  { space, filter, context }: FilteredRows,
  fields: readonly SpaceField[],
  spaces: readonly Space[],
): Watch {
  const onlyFields = [...new Set(fields.map(({ index }) => index))];
  return { space, patterns: narrowPatterns(context, filter, { space, spaces }), onlyFields, span: null };
}
