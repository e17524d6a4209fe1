import { isDeepStrictEqual } from 'node:util';
import type { Row } from '../../model/row.js';
import type { Space } from '../../model/space.js';
import {
  createCompoundFilter,
  everyRow,
  getJoinFields,
  intersectFilters,
  negateFilter,
  restrictToPassableRows,
  uniteFilters,
  unrollRelation,
  type RelationFilter,
  type RowFilter,
} from '../../query/filter.js';
import { CursorExpiredError } from '../../query/position.js';
import { createFirstRowsRead } from '../../query/read.js';
import { maxListLength } from '../../values/filter-operators.js';
import type { StoredValue } from '../../values/stored-value.js';
import { buildValuesFilter } from '../joins/substitution.js';
import { hasMatchForJoinValue, readJoinValue, type RowTestScope } from '../row-tests.js';
import { findMatchingJoinValues, type PastRows } from './changed-rows.js';

/*
 * Tells what `ancestors` or `descendants` matched before some changes of the tree, although a node can walk only the current tree.
 *
 * The result of a walk depends on the join value at which it begins: the id of the parent for `ancestors`, and the row's own id for
 * `descendants`. The former relation is thus the current relation with "exceptions": the values whose result the changes have altered.
 * These values are found in rounds. Each round takes one step in the former tree, and uses the previous round for the rest of the walk.
 * An exception can alter the walks that lead to it, so the next round also tests their values.
 *
 * A move that does not concern the caller needs one round, whatever the size of the subtree.
 */

interface TreeChanges extends PastRows {
  /** Matches the rows without a change. */
  readonly isUnchanged: RowFilter;
  /** The changed rows before and after each change. */
  readonly allVersions: readonly Row[];
}

/** The former result for each join value whose result is different now. */
type Exceptions = ReadonlyMap<StoredValue, boolean>;

/** An exception spreads by one level in each round. Beyond these limits, loading the list again is cheaper for a subscriber. */
const maxRounds = 32;
const maxExceptions = maxListLength;

/**
 * Resolves to a filter that matches now what a recursive relation matched before the changes, and a filter for the rows on which the
 * two differ. Rejects with CursorExpiredError if the changes have altered too many results.
 */
export async function rewindTree(
  related: RelationFilter,
  changes: TreeChanges,
  scope: RowTestScope,
): Promise<{ readonly before: RowFilter; readonly alteredRows: RowFilter }> {
  const { space, allVersions } = changes;
  const [near, far] = getJoinFields(space, related, space);
  const current = createCompoundFilter({ $related: [related] });
  let exceptions: Exceptions = new Map();

  for (let round = 0; round < maxRounds && exceptions.size <= maxExceptions; round++) {
    const alteredRows = buildValuesFilter(near, [...exceptions.keys()]);
    const formerMatches = [...exceptions].filter(([, hasMatched]) => hasMatched).map(([value]) => value);
    const stillMatches = intersectFilters([current, negateFilter(alteredRows)]);
    const before = uniteFilters([stillMatches, buildValuesFilter(near, formerMatches)]);

    const neighbors = exceptions.size === 0 ? [] : await readAlteredRows(space, alteredRows, scope);
    const values = new Set([...allVersions, ...neighbors].map((row) => readJoinValue(row, far)));
    values.delete(null);

    const found = await findExceptions([...values], { related, changes, restOfWalk: before }, scope);
    if (isDeepStrictEqual(found, exceptions)) return { before, alteredRows };
    exceptions = found;
  }
  throw new CursorExpiredError();
}

async function readAlteredRows(
  space: Space,
  rule: RowFilter,
  { source, mode }: RowTestScope,
): Promise<readonly Row[]> {
  const { rows } = await source.read(
    createFirstRowsRead({ space, filter: everyRow, rule, mode }, maxExceptions + 1),
  );
  if (rows.length > maxExceptions) throw new CursorExpiredError();
  return rows;
}

interface Round {
  readonly related: RelationFilter;
  readonly changes: TreeChanges;
  /** Matches the rows from which the former walk found a match, as far as the previous round knows. */
  readonly restOfWalk: RowFilter;
}

async function findExceptions(
  values: readonly StoredValue[],
  { related, changes, restOfWalk }: Round,
  scope: RowTestScope,
): Promise<Exceptions> {
  const { space, isUnchanged } = changes;
  const [, far] = getJoinFields(space, related, space);
  const leadsToMatch = uniteFilters([related.filter, restrictToPassableRows(restOfWalk, related)]);
  const viaChangedRow = await findMatchingJoinValues(
    changes,
    { filter: leadsToMatch, joinField: far },
    scope,
  );
  const viaUnchangedRow = {
    ...unrollRelation(related),
    filter: intersectFilters([leadsToMatch, isUnchanged]),
  };

  const exceptions = new Map<StoredValue, boolean>();
  const addIfAltered = async (value: StoredValue): Promise<void> => {
    const hasMatched =
      viaChangedRow.has(value) || (await hasMatchForJoinValue(space, viaUnchangedRow, value, scope));
    const matches = await hasMatchForJoinValue(space, related, value, scope);
    if (hasMatched !== matches) exceptions.set(value, hasMatched);
  };
  await Promise.all(values.map(addIfAltered));
  return exceptions;
}
