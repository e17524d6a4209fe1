import { fitsDeclaredType, Row } from '../model/row.js';
import { findSpace, type Space, type SpaceField } from '../model/space.js';
import {
  getJoinFields,
  everyRow,
  createRowMatcher,
  noRow,
  listRelationFilters,
  type RelationFilter,
  type RowFilter,
  unrollRelation,
} from '../query/filter.js';
import type { ReadMode } from '../query/read-mode.js';
import { createFirstRowsRead, createRowRead, type RowReadable } from '../query/read.js';
import type { StoredValue } from '../values/stored-value.js';
import {
  findCollatedConditions,
  findUncertainConditions,
  resolveUncertainConditions,
  type CollatedConditions,
} from './collated-conditions.js';
import type { TextJudge } from './text-judge.js';

/*
 * Evaluates a filter, usually that of a row-level rule, on a row that the gateway already has: to decide which
 * fields or changes a caller may see. A relation in a filter is a condition that a related row of another space
 * must match.
 */

export interface RowTestScope {
  readonly spaces: readonly Space[];
  /** Reads related rows without applying rules: inside a rule, no other rule applies. */
  readonly source: RowReadable;
  readonly mode: ReadMode;
  /** Asks a node to compare strings whose collation the gateway cannot reproduce. */
  readonly judge: TextJudge;
}

/**
 * True if the row matches the filter. Reads the current related rows. Returns a promise only if a node must be
 * asked.
 */
export function testRow(
  space: Space,
  filter: RowFilter,
  row: Row,
  scope: RowTestScope,
): boolean | Promise<boolean> {
  if (filter === everyRow) return true;
  if (filter === noRow) return false;

  const { relations } = compileFilter(space, filter);
  if (relations.length === 0) return matchRow(row, { space, filter }, scope.judge);

  const holding = new Set<RelationFilter>();
  const lookups = relations.map(async (related) => {
    if (await hasMatchingRelatedRow(space, related, row, scope)) holding.add(related);
  });
  return Promise.all(lookups).then(() => matchRow(row, { space, filter, holding }, scope.judge));
}

interface MatchOptions {
  readonly space: Space;
  readonly filter: RowFilter;
  /** The relations of the filter for which the row has a matching related row. Required if the filter has relations. */
  readonly holding?: ReadonlySet<RelationFilter>;
}

/**
 * True if the row matches a filter whose relations are already evaluated. Returns a promise only if a node must
 * compare a string.
 */
export function matchRow(
  row: Row,
  { space, filter, holding }: MatchOptions,
  judge: TextJudge,
): boolean | Promise<boolean> {
  const { matches, collated } = compileFilter(space, filter);
  const uncertainConditions = findUncertainConditions(collated, row);
  if (uncertainConditions.length === 0) return matches(row, holding);

  return resolveUncertainConditions(filter, uncertainConditions, judge(space)).then((resolvedFilter) => {
    const matchesResolved = createRowMatcher(space, resolvedFilter);
    return matchesResolved(row, holding);
  });
}

/**
 * Returns the value by which a row is joined to other rows. Returns null, which joins nothing, for a value of the
 * wrong type.
 */
export const readJoinValue = (row: Row, field: SpaceField): StoredValue =>
  fitsDeclaredType(Row.readOrDefault(row, field), field) ? Row.idPart(row, field) : null;

/** Resolves to true if a related row matches now. */
export function hasMatchingRelatedRow(
  space: Space,
  related: RelationFilter,
  row: Row,
  scope: RowTestScope,
): Promise<boolean> {
  const [near] = getJoinFields(space, related, findSpace(related.space, scope.spaces));
  return hasMatchForJoinValue(space, related, readJoinValue(row, near), scope);
}

/** Like `hasMatchingRelatedRow`, for any row that has this value in its join field. */
export async function hasMatchForJoinValue(
  space: Space,
  related: RelationFilter,
  value: StoredValue,
  { spaces, source, mode }: RowTestScope,
): Promise<boolean> {
  if (value === null) return false;
  const other = findSpace(related.space, spaces);
  const [, far] = getJoinFields(space, related, other);

  // The filter of the relation takes the place of the rule of the related space: inside a rule, no other rule applies.
  const rule = unrollRelation(related).filter;
  if (!related.is_list) {
    const referencedRow = await source.read({
      ...createRowRead(other, value, mode),
      rule,
      fields: other.key,
    });
    return referencedRow !== null;
  }

  const filter = { [far.name]: { eq: value } };
  // With `parent`, the reads for many rows are batched into one request.
  const parent = { field: far, id: value, sharedFilter: everyRow, filter };
  const firstRowRead = createFirstRowsRead({ space: other, filter, rule, mode }, 1);
  const { rows } = await source.read({ ...firstRowRead, parent, fields: other.key, omitsPosition: true });
  return rows.length > 0;
}

interface CompiledFilter {
  readonly matches: ReturnType<typeof createRowMatcher>;
  readonly relations: readonly RelationFilter[];
  /** The conditions on fields with a collation. */
  readonly collated: readonly CollatedConditions[];
}

const compiledFilters = new WeakMap<RowFilter, CompiledFilter>();

/**
 * Prepares a filter for evaluation. The cache is keyed by the filter alone, because each filter belongs to one
 * space.
 */
export function compileFilter(space: Space, filter: RowFilter): CompiledFilter {
  return compiledFilters.getOrInsertComputed(filter, () => ({
    matches: createRowMatcher(space, filter),
    relations: listRelationFilters(filter),
    collated: findCollatedConditions(space, filter),
  }));
}
