import { fieldTypes } from '../values/field-types.js';
import type { StoredValue } from '../values/stored-value.js';
import type { Space, SpaceField } from './space.js';

/*
 * The default of a nullable field is its "initial value". A node cannot tell an omitted value from null, so the gateway fills it into
 * new rows, as it fills in presets. The leader replaces `now` by its own time. Reads never use an initial value.
 */

/** True if a value stands for the leader's current time. */
export const isNow = (value: unknown, { type }: Pick<SpaceField, 'type'>): boolean =>
  value === 'now' && fieldTypes[type].periods !== undefined;

/** True if a field has `default: now`, whether or not it is nullable. */
export const startsAtNow = (field: SpaceField): boolean => field.defaultsToNow || isNow(field.initial, field);

/** Returns the constant that a new row gets if it omits a field, or null. */
export const getConstantDefault = (field: SpaceField): StoredValue =>
  startsAtNow(field) ? null : (field.initial ?? field.default);

interface NewRowValues {
  readonly values: readonly StoredValue[];
  /** The values before any was filled in. Absent if none was. */
  readonly given?: readonly StoredValue[];
}

/** Fills the initial values into the omitted fields of a new row. */
export function fillInitialValues(
  { fields }: Space,
  given: readonly StoredValue[],
  isOmitted: (field: SpaceField) => boolean,
): NewRowValues {
  const isFilled = (field: SpaceField) => field.initial !== null && isOmitted(field);
  if (!fields.some(isFilled)) return { values: given };

  const values = fields.map((field) => (isFilled(field) ? field.initial : (given[field.index] ?? null)));
  return { values, given };
}
