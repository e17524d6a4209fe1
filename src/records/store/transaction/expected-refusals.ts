import { Row } from '../../model/row.js';
import type { Check, Space, SpaceField } from '../../model/space.js';
import {
  createCompoundFilter,
  createRowMatcher,
  listFieldOperators,
  type RowFilter,
} from '../../query/filter.js';
import type { PredictedValues } from '../../query/read.js';
import { isStoredValue } from '../../values/stored-value.js';

/*
 * The values of a commit that the leader refuses would mislead all pipelined calls behind it. So the gateway foresees the usual refusals
 * of an amount. It sends the commit anyway: only the leader decides, and a wrong guess only makes calls run again.
 */

/** True if the predicted amounts of a row break a limit of their field, or a check. */
export function expectsRefusal(space: Space, row: Row, values: PredictedValues): boolean {
  for (const [field, value] of values) {
    if (isOutOfRange(field, Number(value))) return true;
  }
  return space.constraints.some((constraint) => {
    if (constraint.kind !== 'check' || !constraint.fields.some((field) => values.has(field))) return false;
    const predicted = Row.withPredictedValues(space, row, values);
    // Unlike a filter, a check passes if its result is unknown.
    if (constraint.fields.some((field) => Row.raw(predicted, field) === null)) return false;
    return !createRowMatcher(space, toFilter(constraint.check, predicted))(predicted);
  });
}

function isOutOfRange({ type, min, max }: SpaceField, amount: number): boolean {
  const lowest = min ?? (type === 'unsigned' ? 0 : -Infinity);
  return amount < lowest || amount > (max ?? Infinity);
}

/** Returns a check as a filter, with the values of the row in place of the fields with which it compares. */
function toFilter(check: Check, row: Row): RowFilter {
  if (check.kind === 'not') return createCompoundFilter({ $not: toFilter(check.check, row) });
  if (check.kind !== 'comparison') {
    const parts = check.checks.map((part) => toFilter(part, row));
    return createCompoundFilter(check.kind === 'and' ? { $and: parts } : { $or: parts });
  }

  const { field, operator, operand } = check;
  const values = 'values' in operand ? operand.values : [Row.raw(row, operand.field)].filter(isStoredValue);
  const takesList = listFieldOperators(field).some(
    ({ name, operand: kind }) => name === operator && kind === 'list',
  );
  return { [field.name]: { [operator]: takesList ? values : (values[0] ?? null) } };
}
