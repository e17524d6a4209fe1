import { GraphQLFloat, GraphQLID, GraphQLInt, type GraphQLLeafType } from 'graphql';
import { isDate } from '../../base/calendar.js';
import { InvalidStoredValueError } from '../model/errors.js';
import { readOutputValue, Row } from '../model/row.js';
import type { Space, SpaceField } from '../model/space.js';
import { dateScalar } from '../values/date.js';
import { getFieldType } from '../values/field-types.js';
import { serializeStored } from '../values/scalars.js';
import { isCustomRow } from './custom-rows.js';

/*
 * Tarantool enforces the type of a field, but some of its types have more values than their GraphQL scalars: integers beyond 32 bits,
 * infinite floats, or any string in a date. Another program can store these in any space. Custom code can read such values, but a response
 * cannot have them.
 */

type ValueTest = (value: unknown) => boolean;

const testsByScalar = new Map<GraphQLLeafType, ValueTest>([
  // `| 0` leaves only signed 32-bit integers unchanged.
  [GraphQLInt, (value) => typeof value === 'number' && (value | 0) === value],
  [GraphQLFloat, Number.isFinite],
  [GraphQLID, (value) => typeof value === 'number' || typeof value === 'string'],
  [dateScalar, isDate],
]);

const isPrimitive: ValueTest = (value) => typeof value !== 'object';

/** Returns a fast test for the usual values of a field, which need no further check. */
export const getUsualValueTest = (field: SpaceField): ValueTest =>
  testsByScalar.get(getFieldType(field).scalar) ?? isPrimitive;

/** Like `readOutputValue`, and also throws InvalidStoredValueError for a value that the field's scalar cannot represent. */
export function readSentValue(row: Row, field: SpaceField): unknown {
  const value = readOutputValue(row, field);
  if (value === null || getUsualValueTest(field)(value)) return value;
  try {
    serializeStored(getFieldType(field).scalar, value);
    return value;
  } catch {
    const misfit = describeMisfit(value, field);
    // Custom code has put a value of another type into the row. The scalar reports that as a mistake of the code.
    if (misfit === undefined && isCustomRow(row)) return value;
    throw new InvalidStoredValueError(field, misfit);
  }
}

/** Returns undefined if the value does not even have the declared type. */
function describeMisfit(value: unknown, field: SpaceField): string | undefined {
  const isNumber = typeof value === 'number' || typeof value === 'bigint';
  return isNumber ? `is outside the range of ${getFieldType(field).scalar.name}` : undefined;
}

/** Like `readSentValue`. The error names the row. */
export function readSentValueOfRow(space: Space, row: Row, field: SpaceField): unknown {
  try {
    return readSentValue(row, field);
  } catch (error) {
    throw nameRowInError(error, space, row);
  }
}

/** Adds the row to an InvalidStoredValueError. Returns any other error unchanged. */
export function nameRowInError(error: unknown, space: Space, row: Row): unknown {
  if (!(error instanceof InvalidStoredValueError)) return error;
  const id = findRowId(space, row);
  return id === null ? error : error.withRow(space.name, id);
}

/** Returns null if the key is invalid too, or is missing, as in a row that custom code has made. */
export function findRowId(space: Space, row: Row): string | null {
  if (space.key.some((part) => Row.raw(row, part) === null)) return null;
  try {
    return String(row.id);
  } catch (error) {
    if (!(error instanceof InvalidStoredValueError)) throw error;
    // The error for an id that is too large still names that id.
    const { id } = error.extensions;
    return typeof id === 'string' ? id : null;
  }
}
