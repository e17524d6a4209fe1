import { BadInputError, requiredInput } from '../../base/errors.js';
import { firstSpellings } from '../values/collation.js';
import { fieldTypeOf, fieldTypes, storedTypeOf, type TypeName } from '../values/field-types.js';
import { jsonScalar } from '../values/json.js';
import { isStoredValue, type StoredValue } from '../values/stored-value.js';
import type { SpaceField } from './space.js';

/*
 * Applies the rules of field-types.ts to values. The nodes check the same limits to protect the data; the gateway checks them first, so
 * that the client gets the field and the reason.
 */

function assertValid(path: string, problem: string | null): void {
  if (problem !== null) throw new BadInputError(path, problem);
}

const checkType = (value: StoredValue, { type }: SpaceField): string | null =>
  hasType(value, type) ? null : `must be of type ${type}`;

/** Checks a value that is to be stored. @throws BadInputError */
export function parseValue(given: unknown, field: SpaceField, path: string): StoredValue {
  const value = toStoredIn(field, given);
  if (value === null) {
    if (field.isNullable) return null;
    throw new BadInputError(path, 'must not be null: leave it out to keep what is there', [
      requiredInput(path),
    ]);
  }
  const { check = checkType, write } = fieldTypeOf(field);
  const problem = check(value, field);
  // A select without a choice sends ''. The limits of an id would mean nothing to its user.
  if (problem !== null && value === '' && field.references !== null)
    throw new BadInputError(path, problem, [{ field: path, code: 'INVALID', reason: 'must not be blank' }]);
  assertValid(path, problem === null ? null : problem + adviceForEmptyText(value, field));
  return write?.(value) ?? value;
}

/** Forms send an empty string for an input without a value. Returns '' for any other mistake. */
function adviceForEmptyText(value: StoredValue, field: SpaceField): string {
  const isFreeText = field.type === 'string' && field.values === null && field.references === null;
  const isEmpty = typeof value === 'string' && value.trim() === '';
  return field.isNullable && isFreeText && isEmpty ? ': send null for no value, or declare min: 0' : '';
}

/** Checks a value of a filter. @throws BadInputError */
export function parseOperand(given: unknown, field: SpaceField, path: string): StoredValue {
  const value = toStored(given);
  if (value === null) return null;
  const { checkOperand = checkType, write } = fieldTypeOf(field);
  assertValid(path, checkOperand(value, field));
  return write?.(value) ?? value;
}

/** Converts a value from GraphQL or from a row, without checking it. */
export function toStored(value: unknown): StoredValue {
  if (value instanceof Date) return value.toISOString();
  if (typeof value === 'bigint') return String(value);
  if (isStoredValue(value)) return value;
  throw new TypeError('A value of an unknown type');
}

/** The same for an input of a field, which can be JSON. */
export const toStoredIn = (field: SpaceField, given: unknown): StoredValue =>
  given !== null && fieldTypeOf(field).scalar === jsonScalar ? JSON.stringify(given) : toStored(given);

/** True if the value has this type. Limits are not checked. */
export const hasType = (value: unknown, type: TypeName): value is StoredValue =>
  fieldTypes[type].accepts(value);

/** The value as the nodes store it. */
export const toNormal = (value: StoredValue, field: SpaceField): StoredValue =>
  value === null ? null : (storedTypeOf(field).normalize?.(value) ?? value);

/** The same text for equal values of a field. */
export function keyOfValue(value: StoredValue, field: SpaceField): string {
  const text = String(toNormal(value, field));
  return fieldTypes[field.type].key?.(text) ?? text;
}

/**
 * Makes a function that returns the same text for rows with equal values in these fields. It returns null if one has no value:
 * such rows never conflict.
 */
export function keyMakerOf(fields: readonly SpaceField[]): (row: readonly StoredValue[]) => string | null {
  const firstSpellingOf = firstSpellings();
  return (row) => {
    const keys = fields.map((field) => {
      const value = row[field.index] ?? field.default;
      if (value === null) return null;
      const key = keyOfValue(value, field);
      return field.collation === null ? key : firstSpellingOf(key);
    });
    return keys.includes(null) ? null : JSON.stringify(keys);
  };
}
