import { memoize } from '../../../base/memoize.js';
import { Row } from '../../model/row.js';
import { listIncrementableFields, type SpaceField } from '../../model/space.js';
import type { PredictedValues } from '../../query/read.js';
import type { WriteStep } from '../../query/write.js';
import { padToScale } from '../../values/scale.js';
import type { StoredValue } from '../../values/stored-value.js';

/*
 * Code of another user can get a predicted value, although a rule then refuses the write. So only amounts are predicted: no string such as
 * an address, and no reference to another row.
 */
const listAmountFields = memoize(listIncrementableFields);

/** Returns the amounts that a row has after its steps. Leaves out the unchanged fields, and the values that only the leader knows. */
export function predictValues(row: Row, steps: readonly WriteStep[]): PredictedValues {
  const values = new Map<SpaceField, StoredValue>();
  const [first] = steps;
  if (first === undefined || !steps.every((step) => step.kind === 'update')) return values;

  for (const field of listAmountFields(first.space)) {
    const changing = steps.filter(
      (step) => field.name in step.changes || field.name in (step.increment ?? {}),
    );
    if (changing.length === 0) continue;
    let value = Row.raw(row, field);
    for (const step of changing) value = applyUpdate(value, field, step);
    if (typeof value === 'string' && field.scale !== null) value = padToScale(value, field.scale);
    if (typeof value === 'number' || typeof value === 'string') values.set(field, value);
  }
  return values;
}

/** Returns undefined for a sum of decimals or of 64-bit integers. */
function applyUpdate(value: unknown, { name }: SpaceField, step: WriteStep<'update'>): unknown {
  const amount = step.increment?.[name];
  if (amount === undefined) return step.changes[name];
  if (typeof value !== 'number' || typeof amount !== 'number') return undefined;
  const sum = value + amount;
  return Math.abs(sum) <= Number.MAX_SAFE_INTEGER ? sum : undefined;
}
