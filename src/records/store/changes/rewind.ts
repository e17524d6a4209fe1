import { isDeepStrictEqual } from 'node:util';
import { Row } from '../../model/row.js';
import { findField, findSpace, type Space, type SpaceField } from '../../model/space.js';
import {
  intersectFilters,
  uniteFilters,
  createCompoundFilter,
  createRowMatcher,
  everyRow,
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
import { buildValuesFilter } from '../joins/substitution.js';
import { readJoinValue, type RowTestScope } from '../row-tests.js';
import type { StoredValue } from '../../values/stored-value.js';
import { listNeededFields } from '../tested-fields.js';
import {
  findMatchingJoinValues,
  listChangedRows,
  negateVersions,
  type CountedVersions,
  type RelatedChange,
} from './changed-rows.js';
import { rewindTree } from './rewind-tree.js';
import { createLenientMatcher } from './row-matcher.js';
import { listRowVersions } from './row-versions.js';

/*
 * A filter can have relations (`$related`): conditions on the rows of another space, such as "the project of this task is public".
 * So a change of a project can alter which tasks match. These functions tell whether it can, and what matched before the change.
 */

/** A relation joins a filtered row to the rows of `relatedSpace` whose `relatedField` equals the row's `ownField`. */
interface RelationJoin {
  readonly relatedSpace: Space;
  readonly ownField: SpaceField;
  readonly relatedField: SpaceField;
}

interface RewindScope extends RowTestScope {
  /** The changes of related rows, oldest first. Their number must not exceed the limit of an `in` list. */
  readonly changes: readonly RelatedChange[];
  readonly versions: CountedVersions;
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
    if (related.is_recursive !== undefined && canAlterPaths(change, related)) return true;

    const testedFields = [relatedField, ...listNeededFields(relatedSpace, related.filter)];
    const readTestedValues = (row: Row | null) =>
      row && testedFields.map((field) => Row.readOrDefault(row, field));
    if (isDeepStrictEqual(readTestedValues(change.previous), readTestedValues(change.row))) return false;

    const canMatch = createLenientMatcher(relatedSpace, omitNestedFilters(related.filter));
    return listRowVersions(change).some(canMatch);
  });
}

/** True if a change can connect or separate other rows of a tree. */
function canAlterPaths(
  { space, previous, row }: RelatedChange,
  { by, through = everyRow }: RelationFilter,
): boolean {
  // A new row is a leaf, unless another program has stored its children first.
  if (previous === null) return space.isExisting;
  if (row === null) return true;

  const reference = findField(by, space);
  const isPassable = createRowMatcher(space, through);
  return (
    readJoinValue(previous, reference) !== readJoinValue(row, reference) ||
    isPassable(previous) !== isPassable(row)
  );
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

export interface RewoundFilter {
  /**
   * With the `original` versions, matches now what the filter matched before the changes. With `any`, matches at least the rows that
   * have matched at some time since. With `every`, matches only rows that have matched all the time.
   */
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
  for (const [related, versions] of listCountedVersions(filter, scope.versions))
    rewound.set(related, await rewindRelation(space, related, { ...scope, versions }));
  return {
    before: mapFilter(filter, {
      relation: (related) => rewound.get(related)?.before ?? noRow,
      simplifies: false,
    }),
    linkedRows: uniteFilters([...rewound.values()].map(({ linkedRows }) => linkedRows)),
  };
}

/** Returns the versions that count for each relation of a filter. */
function listCountedVersions(
  filter: RowFilter,
  versions: CountedVersions,
): ReadonlyMap<RelationFilter, CountedVersions> {
  const versionsByRelation = new Map<RelationFilter, CountedVersions>();
  // The mapping only serves to visit the relations. Its result is not used.
  mapFilter(filter, {
    relation(related, { isNegated }) {
      versionsByRelation.set(related, isNegated ? negateVersions(versions) : versions);
      return noRow;
    },
    simplifies: false,
  });
  return versionsByRelation;
}

/** A plain relation becomes: "an unchanged related row matches, or the row joins a changed row whose counted versions matched". */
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
  const past = { space: relatedSpace, changedRows, versions: scope.versions };
  const allVersions = changes.flatMap(listRowVersions);

  if (related.is_recursive !== undefined) {
    const treeChanges = { ...past, isUnchanged, allVersions };
    const { before, alteredRows } = await rewindTree(
      { ...related, filter: nested.before },
      treeChanges,
      scope,
    );
    return { before, linkedRows: uniteFilters([alteredRows, follow(nested.linkedRows)]) };
  }

  const matchingValues = await findMatchingJoinValues(
    past,
    { filter: nested.before, joinField: join.relatedField },
    scope,
  );
  const viaUnchangedRow = follow(intersectFilters([nested.before, isUnchanged]));
  const valuesBefore = changes.map(({ previous }) => previous && readJoinValue(previous, join.relatedField));
  const valuesAfter = changes.map(({ row }) => row && readJoinValue(row, join.relatedField));
  return {
    before: uniteFilters([viaUnchangedRow, buildJoinFilter(join, [...matchingValues])]),
    linkedRows: uniteFilters([
      buildJoinFilter(join, valuesBefore),
      buildJoinFilter(join, valuesAfter),
      follow(nested.linkedRows),
    ]),
  };
}

/** Builds a filter for the rows that join a related row with one of these values. Null joins nothing. */
function buildJoinFilter({ ownField }: RelationJoin, values: readonly StoredValue[]): RowFilter {
  const joinValues = new Set(values.filter((value) => value !== null));
  return buildValuesFilter(ownField, [...joinValues]);
}
