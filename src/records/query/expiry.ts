import { flattenRule, type RelationRule } from '../model/rule.js';
import { findField, type Space, type SpaceField } from '../model/space.js';
import { parseOperand } from '../model/values.js';
import { everyRow, negateFilter, type RowFilter } from './filter.js';

/*
 * A row of a space with `expires` can stay long after its time, as when another row refers to it. A rule treats such a row as missing.
 *
 * 1. `buildRuleFilter` adds "has not expired at this time" to each relation that leads into such a space. The time is a constant of the
 *    filter, so nodes, joins, watches and the history evaluate an ordinary condition.
 * 2. The time comes from store/rule-clock.ts, and `Access.current` has the filters for its present tick.
 * 3. No change log tells that a time has passed. So store/watches/expiries.ts polls for such rows, and wakes the live queries and
 *    subscriptions that they concern.
 * 4. A subscription compares its rules at two times (store/changes/rule-timeline.ts). Its cursor has the earlier time.
 *
 * All times are milliseconds since 1970.
 */

/** The times at which related rows count as expired. They differ only for a filter that describes a whole period. */
export interface RuleTimes {
  /** For a relation whose matching row grants access. */
  readonly granting: number;
  /** For a relation inside an odd number of `not`. */
  readonly denying: number;
}

/** The times after `from`, up to and including `to`. */
export interface Period {
  readonly from: number;
  readonly to: number;
}

const toOperand = (timeMs: number, field: SpaceField) => parseOperand(new Date(timeMs), field, field.name);

/** Returns the filter of the rows that have not expired. Like the removal, it spares null, and a value that is no time. */
export function buildUnexpiredFilter({ expires }: Space, timeMs: number): RowFilter {
  return expires === null ? everyRow : negateFilter({ [expires.name]: { lte: toOperand(timeMs, expires) } });
}

/** Returns the filter of the rows whose time in the field `expires` is within a period. */
export const buildExpiringFilter = (expires: SpaceField, { from, to }: Period): RowFilter => ({
  [expires.name]: { gt: toOperand(from, expires), lte: toOperand(to, expires) },
});

/**
 * True if a relation from `space` stops seeing an expired row. Inside `not`, a missing row grants access, and an expiry must grant no more
 * than the removal would. A removal leaves a row without its referenced row only by `on_remove: set_null`. Otherwise the comments of a
 * secret post would become public when that post expires.
 */
export function skipsExpiredRows(
  { by, isList }: RelationRule,
  space: Space,
  { isNegated }: { readonly isNegated: boolean },
): boolean {
  return !isNegated || isList || findField(by, space).onRemove === 'set_null';
}

/** Lists the spaces with `expires` into which a relation of some rule leads. */
export function listExpiringRuleSpaces(spaces: readonly Space[]): readonly Space[] {
  const expiringSpaces = spaces.filter(({ expires }) => expires !== null);
  if (expiringSpaces.length === 0) return [];

  const rules = spaces.flatMap(({ rules: rulesByPath, updateCases }) => [
    ...rulesByPath.values(),
    ...(updateCases ?? []).flatMap(({ before, after }) => [before, after]),
  ]);
  const relations = rules.flatMap(flattenRule).filter((part) => part.kind === 'relation');
  const relatedNames = new Set(relations.map(({ space }) => space));
  return expiringSpaces.filter(({ name }) => relatedNames.has(name));
}
