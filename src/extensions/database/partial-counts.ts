import { isDeepStrictEqual } from 'node:util';
import { claimFirstOccurrence } from '../../base/first-occurrence.js';
import type { Rule } from '../../records/model/rule.js';
import { findRule, hasHidingRule, type Space } from '../../records/model/space.js';
import type { RowFilter } from '../../records/query/filter.js';
import type { Store } from '../../records/store/store.js';
import { listFilterShapes, type DatabaseUser } from '../declaration.js';

interface Count {
  readonly space: Space;
  readonly store: Store;
  readonly getFilter: () => RowFilter;
}

/** True if the filter of a count repeats enough of a rule that the rule hides none of the matching rows. */
function isRepeatedByFilter(rule: Rule, count: Count): boolean {
  if (typeof rule === 'boolean') return rule;
  if (rule.kind === 'and') return rule.rules.every((part) => isRepeatedByFilter(part, count));
  if (rule.kind === 'or') return rule.rules.some((part) => isRepeatedByFilter(part, count));
  if (rule.kind !== 'claim' && rule.kind !== 'condition') return false;

  const required = count.store.toRuleFilter(count.space, rule)[rule.field];
  return required !== undefined && isDeepStrictEqual(count.getFilter()[rule.field], required);
}

/**
 * Warns once for each space with a row-level read rule that an operation counts without declaring the option `rows`. The count
 * then covers only the rows that the caller may read, so a check such as "at most 10 bookings" misses the bookings of
 * other users. A developer who tests without a token sees all rows, and would not notice.
 */
export function warnOfPartialCount(operation: DatabaseUser, count: Count): void {
  const { space } = count;
  if (operation.rows !== undefined || !hasHidingRule(space)) return;
  // A client's filter must select only from the rows that the client sees.
  if (listFilterShapes(Object.values(operation.args)).some((filter) => filter.space === space)) return;
  if (isRepeatedByFilter(findRule(space, 'read') ?? true, count)) return;
  // Each request to a route has its own `operation`.
  if (!claimFirstOccurrence(operation.run, `partial count ${operation.name} ${space.name}`)) return;

  process.emitWarning(
    `${operation.place}: ${operation.name} counts only the ${space.name} that its caller may read. Declare rows: 'all' to count all of them, or rows: 'visible' to keep that`,
  );
}
