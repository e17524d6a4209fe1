import { findSpace, type Space, type SpaceField } from '../../model/space.js';
import {
  everyRow,
  getJoinFields,
  intersectFilters,
  listRelationFilters,
  noRow,
  hasConditions,
  mapFilter,
  negateFilter,
  type RelationFilter,
  type RowFilter,
} from '../../query/filter.js';
import { splitIntoClauses } from '../joins/substitution.js';

/*
 * A pattern describes a row by its own values, and by those of the rows that are linked to it: "a message, whose channel has a membership
 * of Alice". Unlike a filter with relations, a pattern keeps the way to the linked rows apart from the test of these rows. The way is
 * the same for all callers, so one read serves all of them (probes.ts).
 *
 * A list of patterns matches a row if one of them does. It can match more rows than the filter from which it was made, but never fewer.
 */

/** Leads from a row to the rows of `space` whose field `to` equals the row's field `from`. */
export interface Link {
  readonly from: SpaceField;
  readonly space: Space;
  readonly to: SpaceField;
  /** In a tree: the field of the found rows from which the link is followed again. Otherwise null. */
  readonly repeatsFrom: SpaceField | null;
  /** False if the two fields can disagree on which values are equal. Such a link cannot be followed backwards. */
  readonly isExact: boolean;
}

/** Marks the test whose rows tell which part of a result a change concerns. */
export interface Locator {
  /** The field that has the id by which the result was read, or that of its parent. Null if the rows have no such field. */
  readonly keyField: SpaceField | null;
  /** True for rows of the result's own space, and false for rows that are only joined to them. */
  readonly hasOwnRows: boolean;
  /** The fields by which a row is compared with the ends of a page. */
  readonly orderFields: readonly SpaceField[];
}

export interface RowTest {
  /** Has no relations. */
  readonly filter: RowFilter;
  readonly locator: Locator | null;
}

/** One of the rows at the end of `path` must pass this test. */
export interface LinkedTest extends RowTest {
  readonly path: readonly [Link, ...Link[]];
  /** If true, the test also passes if the path leads to no row. Such a path has one link, and no link is ever put before it. */
  readonly passesWithoutRow?: true;
}

export interface Pattern extends RowTest {
  readonly linked: readonly LinkedTest[];
}

/** Each `or` with relations multiplies the patterns. One that would exceed this number is taken to match. */
const maxPatterns = 32;

const anyRow: Pattern = { filter: everyRow, locator: null, linked: [] };

const matchesAnyRow = ({ filter, linked }: Pattern): boolean => !hasConditions(filter) && linked.length === 0;

/** True if a link leads to at most one row on each level. */
export const leadsToOneRow = ({ space, to }: Link): boolean => space.key.length === 1 && space.key[0] === to;

/** In a space that another program has created, an index of strings can have an undeclared collation. */
const canBeCollated = ({ type, collation, isExisting }: SpaceField): boolean =>
  collation !== null || (type === 'string' && isExisting);

/** A relation with its names resolved. */
interface ResolvedRelation {
  /** The conditions that a related row must meet to count. */
  readonly filter: RowFilter;
  /** Leads to the related rows. */
  readonly forwards: Link;
  /** Leads from a related row to the filtered rows. */
  readonly backwards: Link;
}

export function resolveRelation(
  space: Space,
  related: RelationFilter,
  spaces: readonly Space[],
): ResolvedRelation {
  const other = findSpace(related.space, spaces);
  const [near, far] = getJoinFields(space, related, other);
  const isExact = near.type === far.type && !canBeCollated(near) && !canBeCollated(far);
  const isTree = related.is_recursive !== undefined;
  return {
    filter: intersectFilters([related.filter, related.access ?? everyRow]),
    forwards: { from: near, space: other, to: far, repeatsFrom: isTree ? near : null, isExact },
    backwards: { from: far, space, to: near, repeatsFrom: isTree ? far : null, isExact },
  };
}

interface FilterScope {
  readonly space: Space;
  readonly spaces: readonly Space[];
  /** A relation that may have either result. */
  readonly ignored?: RelationFilter;
}

/** Returns the patterns for the rows that match both one of `patterns` and a filter. */
export function narrowPatterns(
  patterns: readonly Pattern[],
  filter: RowFilter,
  scope: FilterScope,
): readonly Pattern[] {
  const ownFilter = removeRelations(filter);
  let narrowed = patterns.map((pattern) => combinePatterns(pattern, { ...anyRow, filter: ownFilter }));

  for (const clause of splitIntoClauses(filter)) {
    const alternatives = buildClausePatterns(clause, scope);
    if (narrowed.length * alternatives.length > maxPatterns) continue;
    narrowed = narrowed.flatMap((pattern) => alternatives.map((other) => combinePatterns(pattern, other)));
  }
  return narrowed;
}

/** Returns the patterns for one `$or`, `$not` or relation. No linked row can prove a `$not`, so it is taken to match. */
function buildClausePatterns(clause: RowFilter, scope: FilterScope): readonly Pattern[] {
  const [related] = clause.$related ?? [];
  if (related !== undefined) return buildRelationPatterns(related, scope);
  if (clause.$or === undefined || listRelationFilters(clause).length === 0) return [anyRow];

  const alternatives: Pattern[] = [];
  for (const branch of clause.$or) {
    const patterns = narrowPatterns([anyRow], branch, scope);
    if (patterns.some(matchesAnyRow)) return [anyRow];
    alternatives.push(...patterns);
  }
  return alternatives;
}

function buildRelationPatterns(
  related: RelationFilter,
  { space, spaces, ignored }: FilterScope,
): readonly Pattern[] {
  // Another program can store a cycle in a tree. A walk in it is too long, which can count as a match.
  const walk = related.is_recursive;
  const canMatchWithoutRow = typeof walk === 'object' && walk.matches_beyond && space.isExisting;
  if (related === ignored || canMatchWithoutRow) return [anyRow];

  const { filter, forwards } = resolveRelation(space, related, spaces);
  const patterns = narrowPatterns([anyRow], filter, { space: forwards.space, spaces });
  return patterns.map((pattern) => prependLink(forwards, pattern));
}

/**
 * Returns the patterns for the rows that match one of `patterns`, but not a filter. That filter must be exact, and not one that
 * matches further rows. The result is only for changed rows, and not for `prependLink`.
 */
export function excludeFromPatterns(
  patterns: readonly Pattern[],
  excluded: RowFilter,
  scope: FilterScope,
): readonly Pattern[] {
  const { $related = [], ...otherConditions } = excluded;
  const alternatives = [
    { ...anyRow, filter: removeRelations(negateFilter(otherConditions)) },
    ...$related.flatMap((related) => buildFailingPatterns(related, scope)),
  ].filter(({ filter }) => filter !== noRow);

  if (alternatives.some(matchesAnyRow) || patterns.length * alternatives.length > maxPatterns)
    return patterns;
  return patterns.flatMap((pattern) => alternatives.map((other) => combinePatterns(pattern, other)));
}

/** Returns the patterns for the rows that fail a relation: their reference is null, or leads to no row, or to one that does not match. */
function buildFailingPatterns(related: RelationFilter, { space, spaces }: FilterScope): readonly Pattern[] {
  const { filter, forwards } = resolveRelation(space, related, spaces);
  const failing = removeRelations(negateFilter(filter));
  const isPlainReference =
    !related.is_list && forwards.repeatsFrom === null && forwards.isExact && !space.isExisting;
  if (!isPlainReference || !hasConditions(failing)) return [anyRow];
  return [
    { ...anyRow, filter: { [forwards.from.name]: { is_null: true } } },
    { ...anyRow, linked: [{ path: [forwards], filter: failing, locator: null, passesWithoutRow: true }] },
  ];
}

function combinePatterns(a: Pattern, b: Pattern): Pattern {
  return {
    filter: intersectFilters([a.filter, b.filter]),
    locator: a.locator ?? b.locator,
    linked: [...a.linked, ...b.linked],
  };
}

/** Turns the pattern for the rows at the end of a link into the pattern for the row at its start. */
export function prependLink(link: Link, { filter, locator, linked }: Pattern): Pattern {
  const keepsValue = link.isExact && link.repeatsFrom === null;
  const furtherTests = linked.map((test): LinkedTest => {
    const [next, ...rest] = test.path;
    // The memberships of the channel of a message are found without reading the channel.
    const canSkipRow = keepsValue && next.from === link.to;
    return { ...test, path: canSkipRow ? [{ ...next, from: link.from }, ...rest] : [link, next, ...rest] };
  });

  // A condition on the join field can be tested at the start of the link, which saves a read. If that condition names the values, the
  // rows of a result have little to add.
  const conditions = keepsValue ? filter[link.to.name] : undefined;
  const isOnlyCondition = Object.keys(filter).length === 1 && locator === null;
  const namesValues = (conditions?.['eq'] ?? conditions?.['in']) !== undefined && locator !== null;
  if (conditions !== undefined && (isOnlyCondition || namesValues)) {
    const keyField = locator?.keyField === link.to ? link.from : null;
    return {
      filter: { [link.from.name]: conditions },
      locator: locator && { keyField, hasOwnRows: false, orderFields: [] },
      linked: furtherTests,
    };
  }

  if (!hasConditions(filter) && locator === null) return { ...anyRow, linked: furtherTests };
  return { ...anyRow, linked: [{ path: [link], filter, locator }, ...furtherTests] };
}

/** Returns a filter without relations that matches every row that `filter` could match. Also drops the parts that test nothing. */
const removeRelations = (filter: RowFilter): RowFilter =>
  mapFilter(filter, {
    field: (name, conditions) => (Object.keys(conditions).length > 0 ? { [name]: conditions } : everyRow),
    relation: (_related, { isNegated }) => (isNegated ? noRow : everyRow),
    simplifies: true,
  });
