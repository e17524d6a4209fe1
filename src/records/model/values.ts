import { BadInputError, createRequiredInputError } from '../../base/errors.js';
import { createSpellingUnifier } from '../values/collation.js';
import { getFieldType, fieldTypes, getStoredFieldType, type TypeName } from '../values/field-types.js';
import { jsonScalar } from '../values/json.js';
import { toLowercase } from '../values/lowercase.js';
import { matchesPattern } from '../values/patterns.js';
import { isStoredValue, type StoredValue } from '../values/stored-value.js';
import { defaultMaxLength } from '../values/text-type.js';
import { multilineAdvice } from '../values/texts.js';
import type { SpaceField } from './space.js';

/*
 * Validates input values by the types of their fields, and converts them for the Tarantool nodes. The nodes check the
 * same limits to protect the data; the gateway checks them first, so that the client learns the field and the reason.
 * Only the gateway checks patterns. `path` names the input in errors, such as `input.salary`.
 */

const checkType = (value: StoredValue, { type }: SpaceField): string | null =>
  hasType(value, type) ? null : `must be of type ${type}`;

/** Validates and converts a value that is to be stored. @throws BadInputError */
export const parseValueToStore = (given: unknown, field: SpaceField, path: string): StoredValue =>
  createValueParser(field, path)(given);

/** Returns `parseValueToStore` for one field. It looks up the type of the field only once, for all values of a column. */
export function createValueParser(field: SpaceField, path: string): (given: unknown) => StoredValue {
  const { check = checkType, write, scalar } = getFieldType(field);
  return (given) => {
    const value = scalar === jsonScalar ? toStoredFieldValue(field, given) : toStored(given);
    if (value === null) {
      if (field.isNullable) return null;
      throw new BadInputError(path, 'must not be null: omit it to keep the stored value', [
        createRequiredInputError(path),
      ]);
    }

    const problem = check(value, field);
    if (problem === null) {
      assertPattern(value, field, path);
      return write?.(value) ?? value;
    }

    // An HTML <select> without a choice sends '' for a foreign key. The form then shows "must not be blank", which helps its user
    // more than `problem`, a message about the range of ids.
    if (value === '' && field.references !== null)
      throw new BadInputError(path, problem, [{ field: path, code: 'INVALID', reason: 'must not be blank' }]);

    // Advice is for the developer who reads the message, and not for the user of a form.
    const advice = exceedsDefaultLength(value, field)
      ? longerStringAdvice
      : suggestNullForBlank(value, field);
    const reason = problem.replace(multilineAdvice, '');
    throw new BadInputError(path, problem + advice, [{ field: path, code: 'INVALID', reason }]);
  };
}

export const longerStringAdvice = ': a longer string needs a field with type: text, or a higher max';

function exceedsDefaultLength(
  value: StoredValue,
  { type, max, isKey, isMultiline, values }: SpaceField,
): boolean {
  const isPlainString = type === 'string' && !isKey && !isMultiline && values === null;
  return isPlainString && max === defaultMaxLength && String(value).length > max;
}

/** Returns why a value does not match the pattern of its field, or null. The pattern applies to the stored form. */
export function findPatternMismatch(value: StoredValue, field: SpaceField): string | null {
  if (field.pattern === null || value === null) return null;
  const text = String(normalizeFieldValue(value, field));
  return matchesPattern(text, field) ? null : `must match the pattern ${field.pattern}`;
}

/** @throws BadInputError if a value does not match the pattern of its field */
export function assertPattern(value: StoredValue, field: SpaceField, path: string): void {
  const mismatch = findPatternMismatch(value, field);
  if (mismatch === null) return;

  // A regular expression helps the developer who reads the message, but not the user of a form.
  const reason = 'does not have the required format';
  const constraint = `${field.name}.pattern`;
  throw new BadInputError(path, mismatch, [{ field: path, code: 'VIOLATED', constraint, reason }]);
}

/** Describes which values can be written to a field, for the GraphQL schema. Null if there is nothing to say. */
export function describeValidValues(field: SpaceField): string | null {
  const sentences = [
    getFieldType(field).limits?.describe?.(field) ?? null,
    field.isLowercase ? 'Stored in lower case.' : null,
    field.pattern === null ? null : `Must match the pattern \`${field.pattern}\`.`,
  ].filter((sentence) => sentence !== null);
  return sentences.length === 0 ? null : sentences.join(' ');
}

/**
 * Returns advice to append to the error if a client has sent a blank string in place of null, as forms do. Otherwise
 * returns ''.
 */
function suggestNullForBlank(value: StoredValue, field: SpaceField): string {
  const isFreeText = field.type === 'string' && field.values === null && field.references === null;
  const isEmpty = typeof value === 'string' && value.trim() === '';
  return field.isNullable && isFreeText && isEmpty ? ': send null for no value, or declare min: 0' : '';
}

/** Validates and converts a value that a filter compares a field with. @throws BadInputError */
export function parseOperand(given: unknown, field: SpaceField, path: string): StoredValue {
  const value = toStored(given);
  if (value === null) return null;
  const { checkOperand = checkType, write } = getFieldType(field);
  const problem = checkOperand(value, field);
  if (problem !== null) throw new BadInputError(path, problem);
  if (field.isLowercase) return toLowercase(String(value));
  return write?.(value) ?? value;
}

/** Converts a value from GraphQL or from a row, without checking it. */
export function toStored(value: unknown): StoredValue {
  if (value instanceof Date) return value.toISOString();
  if (typeof value === 'bigint') return String(value);
  if (isStoredValue(value)) return value;
  throw new TypeError('A value of an unknown type');
}

/** Like `toStored`, but serializes the value if the field holds JSON. */
export const toStoredFieldValue = (field: SpaceField, given: unknown): StoredValue =>
  given !== null && getFieldType(field).scalar === jsonScalar ? JSON.stringify(given) : toStored(given);

/** True if the value has this type. Limits are not checked. */
export const hasType = (value: unknown, type: TypeName): value is StoredValue =>
  fieldTypes[type].accepts(value);

/** Returns a value in the form in which the nodes store it, such as a trimmed string. */
export const normalizeFieldValue = (value: StoredValue, field: SpaceField): StoredValue =>
  value === null ? null : (getStoredFieldType(field).normalize?.(value) ?? value);

/** True if a field stores a string exactly as it is given, or changes only its case. */
export const isNormalizedApartFromCase = (text: string, field: SpaceField): boolean =>
  normalizeFieldValue(text, field.isLowercase ? { ...field, isLowercase: false } : field) === text;

/**
 * Returns a string that is identical for equal values of a field, such as the decimals `1.5` and `1.50`. Ignores
 * collations.
 */
export function toEqualityKey(value: StoredValue, field: SpaceField): string {
  const text = String(normalizeFieldValue(value, field));
  return fieldTypes[field.type].key?.(text) ?? text;
}

/**
 * Creates a function for detecting duplicates: it returns the same string for rows that have equal values in these
 * fields. It returns null if any of the values is null, because such rows never violate a unique key.
 */
export function createRowKeyBuilder(
  fields: readonly SpaceField[],
): (row: readonly StoredValue[]) => string | null {
  // Maps strings that differ only in case and accents to one spelling.
  const unifySpelling = createSpellingUnifier();
  return (row) => {
    const keys = fields.map((field) => {
      const value = row[field.index] ?? field.default;
      if (value === null) return null;
      const key = toEqualityKey(value, field);
      return field.collation === null ? key : unifySpelling(key);
    });
    return keys.includes(null) ? null : JSON.stringify(keys);
  };
}
