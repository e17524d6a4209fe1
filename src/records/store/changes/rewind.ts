import { isDeepStrictEqual } from 'node:util';
import { toCanonicalIdKey, type Id } from '../../model/ids.js';
import { readRowId, Row } from '../../model/row.js';
import { findField, findSpace, type Space, type SpaceField } from '../../model/space.js';
import type { ChangeLogEntry } from '../../protocol/changes.js';
import {
  intersectFilters,
  uniteFilters,
  createCompoundFilter,
  getJoinFields,
  noRow,
  negateFilter,
  listRelationFilters,
  createIdFilter,
  mapFilter,
  omitNestedFilters,
  type RelationFilter,
  type RowFilter,
} from '../../query/filter.js';
import { readJoinValue, testRow, type RowTestScope } from '../row-tests.js';
import { listNeededFields } from '../tested-fields.js';
import { rewindTree } from './rewind-tree.js';
import { createLenientMatcher } from './row-matcher.js';
import { listRowVersions } from './row-versions.js';

/*
 * A filter can have relations (`$related`): conditions on the rows of another space, such as "the project of this task is public".
 * So a change of a project can alter which tasks match. These functions tell whether it can, and what matched before the change.
 */

/** A change in the log of a related space. `previous` is null for an addition, and `row` for a removal. */
export type RelatedChange = Pick<ChangeLogEntry, 'previous' | 'row'> & { readonly space: Space };

/** A relation joins a filtered row to the rows of `relatedSpace` whose `relatedField` equals the row's `ownField`. */
interface RelationJoin {
  readonly relatedSpace: Space;
  readonly ownField: SpaceField;
  readonly relatedField: SpaceField;
}

interface RewindScope extends RowTestScope {
  /** The changes of related rows, oldest first. Their number must not exceed the limit of an `in` list. */
  readonly changes: readonly RelatedChange[];
}

function resolveJoin(space: Space, related: RelationFilter, spaces: readonly Space[]): RelationJoin {
  const relatedSpace = findSpace(related.space, spaces);
  const [ownField, relatedField] = getJoinFields(space, related, relatedSpace);
  return { relatedSpace, ownField, relatedField };
}

/**
 * True if a change of a related row can alter which rows match the filter. False if the change leaves all tested fields as they were,
 * or if the related row fails the relation's field conditions both before and after the change. The walk of a tree
 * also passes through rows that fail these conditions.
 */
export function canAffectFilter(
  space: Space,
  filter: RowFilter,
  change: RelatedChange,
  spaces: readonly Space[],
): boolean {
  return listRelationFilters(filter).some((related) => {
    const { relatedSpace, relatedField } = resolveJoin(space, related, spaces);
    const affectsNestedRelation = canAffectFilter(relatedSpace, related.filter, change, spaces);
    if (affectsNestedRelation) return true;
    if (relatedSpace.name !== change.space.name) return false;
    if (related.is_recursive !== undefined && canAlterPaths(change, findField(related.by, relatedSpace)))
      return true;

    const testedFields = [relatedField, ...listNeededFields(relatedSpace, related.filter)];
    const readTestedValues = (row: Row | null) =>
      row && testedFields.map((field) => Row.readOrDefault(row, field));
    if (isDeepStrictEqual(readTestedValues(change.previous), readTestedValues(change.row))) return false;

    const canMatch = createLenientMatcher(relatedSpace, omitNestedFilters(related.filter));
    return listRowVersions(change).some(canMatch);
  });
}

/** True if a change can connect or separate other rows of a tree. */
function canAlterPaths({ space, previous, row }: RelatedChange, reference: SpaceField): boolean {
  // A new row is a leaf, unless another program has stored its children first.
  if (previous === null) return space.isExisting;
  return row === null || readJoinValue(previous, reference) !== readJoinValue(row, reference);
}

/**
 * Returns the names of the parent spaces: the spaces that the filters reach only by references that the nodes enforce. No row refers
 * to a parent row before it is added or after it is removed, so neither of these changes alters which rows match.
 */
export function findParentSpaces(
  space: Space,
  filters: readonly RowFilter[],
  spaces: readonly Space[],
): ReadonlySet<string> {
  const reachedNames = new Set<string>();
  const unenforcedNames = new Set<string>();
  const visit = (filteredSpace: Space, filter: RowFilter): void => {
    for (const related of listRelationFilters(filter)) {
      const relatedSpace = findSpace(related.space, spaces);
      // A list relation leads to children, not to a parent. A space with `isExisting` belongs to another program, which can write
      // references that the nodes never check.
      const isEnforced = !related.is_list && !filteredSpace.isExisting && !relatedSpace.isExisting;
      reachedNames.add(relatedSpace.name);
      if (!isEnforced) unenforcedNames.add(relatedSpace.name);
      visit(relatedSpace, related.filter);
    }
  };

  for (const filter of filters) visit(space, filter);
  return new Set([...reachedNames].filter((name) => !unenforcedNames.has(name)));
}

interface RewoundFilter {
  /** Matches now what the filter matched before the changes. */
  readonly before: RowFilter;
  /** Matches at least the rows for which the changes have altered the result. Indexes can serve it. */
  readonly linkedRows: RowFilter;
}

/** Takes the changes back in all relations of a filter. Rejects like a read, and like `rewindTree`. */
export async function rewindFilter(
  space: Space,
  filter: RowFilter,
  scope: RewindScope,
): Promise<RewoundFilter> {
  const rewound = new Map<RelationFilter, RewoundFilter>();
  for (const related of listRelationFilters(filter))
    rewound.set(related, await rewindRelation(space, related, scope));
  return {
    before: mapFilter(filter, {
      relation: (related) => rewound.get(related)?.before ?? noRow,
      simplifies: false,
    }),
    linkedRows: uniteFilters([...rewound.values()].map(({ linkedRows }) => linkedRows)),
  };
}

/** A plain relation becomes: "an unchanged related row matches, or the row joins a changed row whose original version matched". */
async function rewindRelation(
  space: Space,
  related: RelationFilter,
  scope: RewindScope,
): Promise<RewoundFilter> {
  const join = resolveJoin(space, related, scope.spaces);
  const { relatedSpace } = join;
  const follow = (filter: RowFilter) =>
    filter === noRow ? noRow : createCompoundFilter({ $related: [{ ...related, filter }] });
  const nested = await rewindFilter(relatedSpace, related.filter, scope);

  const changes = scope.changes.filter((change) => change.space.name === relatedSpace.name);
  const changedRows = listChangedRows(relatedSpace, changes);
  const isUnchanged = negateFilter(
    uniteFilters(changedRows.map(({ id }) => createIdFilter(relatedSpace, id))),
  );
  const originals = changedRows.map(({ original }) => original).filter((row) => row !== null);
  const rowsAfter = changes.flatMap(({ row }) => row ?? []);

  if (related.is_recursive !== undefined) {
    const treeChanges = { space: relatedSpace, isUnchanged, originals, rowsAfter };
    const { before, alteredRows } = await rewindTree(
      { ...related, filter: nested.before },
      treeChanges,
      scope,
    );
    return { before, linkedRows: uniteFilters([alteredRows, follow(nested.linkedRows)]) };
  }

  const results = await Promise.all(
    originals.map(async (row) => await testRow(relatedSpace, nested.before, row, scope)),
  );
  const matchingOriginals = originals.filter((_, index) => results[index]);
  const viaUnchangedRow = follow(intersectFilters([nested.before, isUnchanged]));
  const rowsBefore = changes.flatMap(({ previous }) => previous ?? []);
  return {
    before: uniteFilters([viaUnchangedRow, buildJoinFilter(join, matchingOriginals)]),
    linkedRows: uniteFilters([
      buildJoinFilter(join, rowsBefore),
      buildJoinFilter(join, rowsAfter),
      follow(nested.linkedRows),
    ]),
  };
}

/** Builds a filter for the rows that join one of `relatedRows`. */
function buildJoinFilter({ ownField, relatedField }: RelationJoin, relatedRows: readonly Row[]): RowFilter {
  const joinValues = new Set(relatedRows.flatMap((row) => readJoinValue(row, relatedField) ?? []));
  if (joinValues.size === 0) return noRow;
  return { [ownField.name]: { in: [...joinValues] } };
}

interface ChangedRow {
  readonly id: Id;
  /** The row before its first change. Null if that change has added it. */
  readonly original: Row | null;
}

/** Returns each changed row once. All changes must belong to `space`. */
function listChangedRows(space: Space, changes: readonly RelatedChange[]): readonly ChangedRow[] {
  const rowsById = new Map<string | number, ChangedRow>();
  // Goes backwards, so that the first change of a row overwrites its later changes.
  for (const change of changes.toReversed()) {
    const row = change.previous ?? change.row;
    if (row === null) continue;
    const id = readRowId(space, row);
    rowsById.set(toCanonicalIdKey(space, id), { id, original: change.previous });
  }
  return [...rowsById.values()];
}
