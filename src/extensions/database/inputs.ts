import { BadInputError } from '../../base/errors.js';
import { asObject } from '../../base/json.js';
import { LazyPromise } from '../../base/lazy-promise.js';
import { memoize } from '../../base/memoize.js';
import { getFormerNameMap, withPresentKeys } from '../../records/model/former-names.js';
import { formatId, listIdParts, toCanonicalIdKey, parseId, type Id } from '../../records/model/ids.js';
import { listGraphqlNames } from '../../records/model/names.js';
import { findSpace, hasSerialIds, type Space, type SpaceField } from '../../records/model/space.js';
import { toEqualityKey } from '../../records/model/values.js';
import { listFilterKeys, getKeyAsIdField, type FilterKey } from '../../records/query/filter-keys.js';
import { listFieldOperators, type RowFilter } from '../../records/query/filter.js';
import type { Input } from '../../records/query/inputs.js';
import { filterLimits, parseFilterOfCode } from '../../records/query/parse-filter.js';
import { isUnsafeNumber, printDecimalObject } from '../../records/values/exact-number.js';
import { fieldTypes, getFieldType, isFloat } from '../../records/values/field-types.js';
import { isKeptAsString } from '../../records/values/json-numbers.js';
import { isAcceptedBy } from '../../records/values/scalars.js';
import { toPlainValue } from '../values.js';

/*
 * Checks the rows, ids and filters that a project's custom operation passes to the database methods of a space. GraphQL validates the
 * inputs of clients, but not these values, and an ignored typo in a filter would match every row. A TypeError reports a mistake in the
 * project's code. A BadInputError reports an invalid value to the client.
 */

/** Throws unless `given` is an object with only known keys. `noun` says in messages what a key is, such as "option of find". */
export function assertKnownKeys(
  given: unknown,
  knownKeys: readonly string[],
  noun: string,
): asserts given is object {
  if (!isKeyedObject(given))
    throw new TypeError(`Expected an object, each of whose keys is one ${noun}: ${knownKeys.join(', ')}`);
  const unknownKey = Object.keys(given).find((key) => !knownKeys.includes(key));
  if (unknownKey !== undefined)
    throw new TypeError(`${unknownKey} is not a known ${noun}: use ${knownKeys.join(', ')}`);
}

function isKeyedObject(value: unknown): value is object {
  if (typeof value !== 'object' || value === null) return false;
  // A promise or a Map has no keys, and would pass for an empty object. Such objects are recognized by their `toStringTag`.
  return !Array.isArray(value) && !(Symbol.toStringTag in value);
}

/** Returns the candidate for each name. Throws for an unknown name, with `noun` as the word for a candidate. */
export function pickByGraphqlName<T extends { graphqlName: string }>(
  names: readonly string[],
  candidates: readonly T[],
  noun: string,
): T[] {
  return names.map((name) => {
    const match = candidates.find(({ graphqlName }) => graphqlName === name);
    if (match !== undefined) return match;
    throw new TypeError(`${name} is not a known ${noun}: use ${listGraphqlNames(candidates).join(', ')}`);
  });
}

function assertAwaited(value: unknown, name: string): void {
  if (value instanceof LazyPromise)
    throw new TypeError(`${name} is a promise: await the result of add or upsert`);
}

/** Throws if the values, expected values or increments of a write name a derived field. */
export function assertNoDerivedField(space: Space, values: Input): void {
  for (const { graphqlName } of space.derived) {
    // A plain row has a property that is not enumerable for each derived field that it lacks.
    if (!Object.prototype.propertyIsEnumerable.call(asObject(values), graphqlName)) continue;
    throw new TypeError(
      `${graphqlName} is a derived field of ${space.name}, which is never stored, so a write cannot set or compare it: use the fields from which it is computed`,
    );
  }
}

const listPropertyNames = memoize(({ fields }: Space) => [...new Set(['id', ...listGraphqlNames(fields)])]);

function checkFieldNamesAndTypes(space: Space, row: Input): void {
  assertNoDerivedField(space, row);
  assertKnownKeys(row, listPropertyNames(space), `field of ${space.name}`);

  for (const field of space.fields) {
    // Operations use the stored strings of an enum, not its GraphQL names. The parser of the row checks these strings later.
    const isEnum = field.values !== null;
    if (isEnum) continue;

    const value = row[field.graphqlName];
    if (value == null) continue;
    assertAwaited(value, field.graphqlName);
    const { scalar } = getFieldType(field);
    const path = `${space.names.one}.${field.graphqlName}`;
    assertNotRounded(value, field, path);
    if (isAcceptedBy(scalar, toPlainValue(value))) continue;
    throw new BadInputError(path, `must be of type ${scalar.name}${suggestFormat(field, value)}`);
  }
}

/** Returns advice to append to the message about a wrong type, or an empty string. */
function suggestFormat(field: SpaceField, value: unknown): string {
  if (field.type === 'decimal' && typeof value === 'number')
    return ': a computed number can be inexact, so pass a string such as "12.50"';
  if (field.type === 'date') return `, a string such as "${getFieldType(field).example}"`;
  return '';
}

/** Returns the values of a row with strings in place of decimal objects, and with floats in place of the long numbers of a route's JSON. */
export function withConvertedNumbers(space: Space, given: Input): Input {
  let result = given;
  for (const { type, graphqlName } of space.fields) {
    const value = asObject(given)[graphqlName];
    if (type === 'decimal' && typeof value === 'object' && value !== null)
      result = { ...result, [graphqlName]: printDecimalObject(value) };
    else if (typeof value === 'string' && isFloat(type) && isKeptAsString(value))
      result = { ...result, [graphqlName]: Number(value) };
  }
  return result;
}

/** Throws for a number that can be the rounded form of another id or integer. */
function assertNotRounded(value: unknown, { type }: SpaceField, path: string): void {
  const isExactType = !isFloat(type) && !fieldTypes[type].isUnordered;
  if (isUnsafeNumber(value) && isExactType)
    throw new BadInputError(
      path,
      'must be sent as a string: a number with so many digits may have been rounded',
    );
}

/** Parses an id that an operation has passed. @throws BadInputError */
export function parsePassedId(space: Space, id: unknown): Id {
  assertAwaited(id, 'id');
  const path = `${space.names.one}.id`;
  // For a string key, a missing id would become the valid id "undefined". If the ids are generated numbers, `parseId`
  // refuses a missing id itself.
  if (id == null && !hasSerialIds(space)) throw new BadInputError(path, 'must not be null');
  const parts = Array.isArray(id) ? id : [id];
  for (const [index, field] of space.key.entries()) assertNotRounded(parts[index], field, path);
  return parseId(space, formatId(id), path);
}

/** Checks a row that is to be added, and returns it unchanged. */
export function checkNewRow(space: Space, row: Input): Input {
  checkFieldNamesAndTypes(space, row);

  // If the primary key is not named `id`, the property `id` is only derived from the key fields, and is not stored. A copy
  // of a read row has `id` and the key fields, which is fine. A row with `id` but without a key field is a mistake.
  const missingKeyField = space.key.find(({ graphqlName }) => row[graphqlName] == null);
  if (row['id'] != null && missingKeyField !== undefined) {
    throw new TypeError(
      `A new row of ${space.name} gets its id from ${missingKeyField.graphqlName}, not from id`,
    );
  }
  return row;
}

/**
 * Checks the new or expected values for the row with this id, and returns them unchanged. The values can include the row's
 * primary key, as a copy of the row does. A different key is refused, because the write would silently ignore it.
 */
export function checkValuesForRow(space: Space, values: Input, id: Id): Input {
  checkFieldNamesAndTypes(space, values);
  if (hasDifferentId(space, values, id) || hasDifferentKeyField(space, values, id))
    throw new TypeError(`The key of a row of ${space.name} cannot be changed or compared`);
  return values;
}

function hasDifferentId(space: Space, values: Input, id: Id): boolean {
  if (values['id'] == null) return false;
  const givenId = parsePassedId(space, values['id']);
  return toCanonicalIdKey(space, givenId) !== toCanonicalIdKey(space, id);
}

function hasDifferentKeyField(space: Space, values: Input, id: Id): boolean {
  const idParts = listIdParts(id);
  return space.key.some((field, index) => {
    const value = toPlainValue(values[field.graphqlName]);
    if (value == null) return false;
    const givenPart = toEqualityKey(formatId(value), field);
    const actualPart = toEqualityKey(formatId(idParts[index]), field);
    return givenPart !== actualPart;
  });
}

interface SpaceFilter {
  readonly space: Space;
  readonly filter: Input;
}

/** Checks a filter and its nested filters for unknown keys and missing values. Returns the parsed filter. */
export function parsePassedFilter(space: Space, filter: Input, spaces: readonly Space[]): RowFilter {
  // The loop also visits the filters that it appends.
  const queue: SpaceFilter[] = [{ space, filter }];
  for (const [index, current] of queue.entries()) {
    // The parser will refuse a filter of this size, so the rest needs no check.
    if (index > filterLimits.filters) break;
    const nestedFilters = checkFilterLevel(current, spaces);
    for (const nested of nestedFilters) queue.push(nested);
  }
  return parseFilterOfCode(space, filter, spaces);
}

/** Checks the top level of a filter. Returns the filters under its relations, `and`, `or` and `not`, still unchecked. */
function checkFilterLevel({ space, filter }: SpaceFilter, spaces: readonly Space[]): SpaceFilter[] {
  const keys = listFilterKeys(space);
  const keyNames = keys.map(({ name }) => name);
  // A renamed field is also accepted under its former name.
  const formerNames = getFormerNameMap(space).keys();
  assertKnownKeys(filter, [...keyNames, ...formerNames], `field of ${space.name}`);
  const valuesByKey = withPresentKeys(space, filter, 'filter');

  const nestedFilters: SpaceFilter[] = [];
  for (const key of keys.filter(({ name }) => name in valuesByKey)) {
    const value = valuesByKey[key.name];
    if (value == null) throw createMissingValueError(key.name);

    if (key.kind === 'field') {
      checkConditions(value, key.field);
    } else if (key.kind === 'id') {
      checkConditions(value, getKeyAsIdField(space));
    } else if (key.kind === 'search') {
      if (typeof value !== 'string') throw new TypeError(`${key.name} must be a string`);
    } else {
      const nestedSpace = key.kind === 'relation' ? findSpace(key.space, spaces) : space;
      for (const nested of toFilterList(value, key))
        nestedFilters.push({ space: nestedSpace, filter: nested });
    }
  }
  return nestedFilters;
}

/** Returns the filters under a key: `and` and `or` must have a list, and other keys a single filter. */
function toFilterList(value: unknown, { kind, name }: FilterKey): readonly Input[] {
  if (kind === 'and' || kind === 'or') {
    if (!Array.isArray(value)) throw new TypeError(`${name} must be a list of filters`);
    return value;
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw new TypeError(`${name} must be a filter`);
  return [asObject(value)];
}

/** Checks the conditions for one field, such as `{ gte: 1, lt: 5 }`. */
function checkConditions(conditions: unknown, field: SpaceField): void {
  const operatorNames = listGraphqlNames(listFieldOperators(field));
  assertKnownKeys(conditions, operatorNames, `operator of ${field.graphqlName}`);
  for (const [operator, operand] of Object.entries(conditions)) {
    assertAwaited(operand, `${field.graphqlName}.${operator}`);
    if (operand == null) throw createMissingValueError(`${field.graphqlName}.${operator}`);
    for (const value of [operand].flat())
      assertNotRounded(value, field, `filter.${field.graphqlName}.${operator}`);
  }
}

/**
 * Creates the error for a condition without a value. In code, undefined too is often a mistake, and ignoring it could
 * make a mutation find and change all rows.
 */
const createMissingValueError = (key: string): TypeError =>
  new TypeError(
    `The filter has no value for ${key}. Leave out an optional condition: { ...(value != null && { field: { eq: value } }) }. To find null, use isNull: true`,
  );
