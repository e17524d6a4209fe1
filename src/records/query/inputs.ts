import { GraphQLID } from 'graphql';
import { BadInputError, parseBoth, parseEach, createRequiredInputError } from '../../base/errors.js';
import { asObject } from '../../base/json.js';
import { isTakenFromParent } from '../model/constraints.js';
import { toCanonicalIdKey, parseId } from '../model/ids.js';
import { fillInitialValues } from '../model/initial-values.js';
import {
  listChangeableFields,
  isRequired,
  listSpaceUniqueKeys,
  type NonEmptyFields,
  type Space,
  type SpaceField,
} from '../model/space.js';
import {
  createRowKeyBuilder,
  parseOperand,
  parseValueToStore,
  toStored,
  toStoredFieldValue,
} from '../model/values.js';
import { getFieldType } from '../values/field-types.js';
import type { StoredValue } from '../values/stored-value.js';
import { maxSteps, type FieldValues, type WriteStep } from './write.js';

/*
 * Parses the inputs of mutations into steps, each of which adds, updates or removes one row of a space. `path` names an input in errors,
 * such as `input.employees[3]`. `parseEach` and `parseBoth` continue after an invalid part, so the functions here throw one BadInputError
 * that lists all problems.
 */

/** A GraphQL input object. Fields have their GraphQL names. */
export type Input = Readonly<Record<string, unknown>>;

/** A new row while it is being parsed. */
interface NewRow {
  /** The parsed values by field index. An invalid value leaves a hole in the array. */
  readonly values: StoredValue[];
  readonly path: string;
  /** For a row nested in the input of a parent row: the foreign key to that parent, which is filled in later. */
  readonly parentReference: SpaceField | undefined;
}

export const parseNewRow = (
  space: Space,
  input: Input,
  path: string,
  parentReference?: SpaceField,
): WriteStep<'add'> => fillRow(space, input, { values: [], path, parentReference });

/** Parses the input into the array `values`, and returns the step that adds the row. */
function fillRow(space: Space, input: Input, { values, path, parentReference }: NewRow): WriteStep<'add'> {
  parseEach(space.fields, (field, index) => {
    const isSetByDatabase = field === space.bucketField || field.isSetOnUpdate;
    const value = isSetByDatabase ? null : (input[field.graphqlName] ?? null);
    const isOmitted =
      value === null && (!isRequired(space, field) || isTakenFromParent(space, field, parentReference));
    if (isOmitted || field === parentReference) {
      // The database fills in generated values and defaults.
      values[index] = null;
      return;
    }

    const fieldPath = `${path}.${field.graphqlName}`;
    // GraphQL validation normally rejects a missing required field. But it does not see the rows of custom code, and both
    // names of a renamed field are optional in the schema.
    if (value === null)
      throw new BadInputError(fieldPath, 'is required', [createRequiredInputError(fieldPath)]);
    values[index] = parseValueToStore(value, field, fieldPath);
  });

  const takesDefault = (field: SpaceField) =>
    field !== parentReference && (field.isSetOnUpdate || input[field.graphqlName] === undefined);
  return { kind: 'add', space, path, ...fillInitialValues(space, values, takesDefault) };
}

/** Parses a list of new rows, and checks that no two of them have the same values in a unique key. */
export function parseNewRows(
  space: Space,
  inputs: unknown,
  path: string,
  parentReference?: SpaceField,
): readonly WriteStep<'add'>[] {
  const rows = readListItems(space, inputs, path).map((item) => ({ ...item, values: [], parentReference }));
  const assertUniqueKey = (key: NonEmptyFields): void => {
    // All rows of the list have the same parent, so only the other fields can tell them apart.
    const [first, ...others] = key.filter((field) => field !== parentReference);
    if (first !== undefined) assertNoDuplicates(rows, [first, ...others]);
  };

  // The check for duplicates reads the values that `fillRow` has left in `rows`, even if some rows are invalid.
  const [steps] = parseBoth(
    () => parseEach(rows, (row) => fillRow(space, row.input, row)),
    () => parseEach(listSpaceUniqueKeys(space), assertUniqueKey),
  );
  return steps;
}

/** Checks the length of a list input, and returns each item with its path. */
function readListItems(
  { names }: Space,
  inputs: unknown,
  path: string,
): readonly { input: Input; path: string }[] {
  const list = Array.isArray(inputs) ? inputs : [];
  if (list.length === 0 || list.length > maxSteps)
    throw new BadInputError(path, `must hold 1 to ${maxSteps} ${names.many}, not ${list.length}`);
  return list.map((input, index) => ({ input: asObject(input), path: `${path}[${index}]` }));
}

/**
 * Rejects rows of one request that are equal in these fields. The database would reject them too, but its error would name the
 * id of the earlier row, which does not exist after the rollback.
 */
function assertNoDuplicates(rows: readonly NewRow[], fields: NonEmptyFields): void {
  const [firstField, ...otherFields] = fields;
  // Ends a message such as "input[1].room must differ from input[0].room, or floor must".
  const messageSuffix = otherFields.map(({ graphqlName }) => `, or ${graphqlName} must`).join('');
  const buildKey = createRowKeyBuilder(fields);
  const pathsByKey = new Map<string, string>();

  parseEach(rows, ({ values, path }) => {
    const hasValidValues = fields.every(({ index }) => index in values);
    const key = hasValidValues ? buildKey(values) : null;
    if (key === null) return;

    const fieldPath = `${path}.${firstField.graphqlName}`;
    const earlierPath = pathsByKey.get(key);
    if (earlierPath !== undefined) throw createDuplicateError(fieldPath, earlierPath + messageSuffix);
    pathsByKey.set(key, fieldPath);
  });
}

const createDuplicateError = (field: string, other: string): BadInputError =>
  new BadInputError(field, `must differ from ${other}`, [
    { field, code: 'INVALID', reason: 'is already in the list' },
  ]);

const parseInputId = (space: Space, { id }: Input, path: string) => parseId(space, String(id), `${path}.id`);

/** Parses which row to update or remove, and the values that it is expected to have. */
function parseTargetRow(space: Space, input: Input, path: string) {
  const [id, expected] = parseBoth(
    () => parseInputId(space, input, path),
    () => parseExpected(space, input['expected'], path),
  );
  return { id, expected };
}

export function parseRemoval(space: Space, input: Input, path: string): WriteStep<'remove'> {
  const { id, expected } = parseTargetRow(space, input, path);
  return { kind: 'remove', space, path, id, expected };
}

export function parseUpdate(space: Space, input: Input, path: string): WriteStep<'update'> {
  const [{ id, expected }, { changes, increment }] = parseBoth(
    () => parseTargetRow(space, input, path),
    () => parseChangesAndIncrement(space, input, path),
  );
  return { kind: 'update', space, path, id, changes, increment, expected };
}

function parseChangesAndIncrement(space: Space, input: Input, path: string) {
  const amounts = asObject(input[space.incrementName]);
  const increment = parseIncrement(space, amounts, input, `${path}.${space.incrementName}`);

  // An update must set a field, unless it increments one or writes nested child rows.
  const hasOtherEffect =
    increment !== undefined || space.referrers.some(({ graphqlName }) => input[graphqlName] != null);
  const changes = hasOtherEffect ? parseNewValues(space, input, path) : parseChanges(space, input, path);
  return { changes, increment };
}

/**
 * Parses the amounts that an update adds to fields, or returns undefined if there are no amounts. `changes` has the
 * fields that the same update sets. Limits are not checked, because only the database knows the resulting sums.
 */
export function parseIncrement(
  space: Space,
  amounts: Input,
  changes: Input,
  path: string,
): FieldValues | undefined {
  if (Object.keys(amounts).length === 0) return undefined;
  const increment = parseGivenFields(space, amounts, (amount, { graphqlName }) => {
    if (amount === null) return undefined;
    if (changes[graphqlName] === undefined) return toStored(amount);
    throw new BadInputError(`${path}.${graphqlName}`, 'cannot be both set and incremented');
  });
  return Object.keys(increment).length > 0 ? increment : undefined;
}

export type ParseStep = (space: Space, input: Input, path: string) => WriteStep;

/** Parses the items of a mutation that updates or removes several rows. Rejects an id that occurs twice. */
export function parseItems(
  space: Space,
  inputs: unknown,
  listPath: string,
  parse: ParseStep,
): readonly WriteStep[] {
  const pathsById = new Map<string | number, string>();
  const registerUniqueId = (input: Input, path: string): void => {
    const idKey = toCanonicalIdKey(space, parseInputId(space, input, path));
    const earlierPath = pathsById.get(idKey);
    if (earlierPath !== undefined) throw createDuplicateError(`${path}.id`, `${earlierPath}.id`);
    pathsById.set(idKey, path);
  };

  return parseEach(readListItems(space, inputs, listPath), ({ input, path }) => {
    const [, step] = parseBoth(
      () => registerUniqueId(input, path),
      () => parse(space, input, path),
    );
    return step;
  });
}

/** Parses the values that an update sets. The result can be empty. */
export const parseNewValues = (space: Space, input: Input, path: string): FieldValues =>
  parseGivenFields(space, input, (value, field) =>
    // A field with `on_update` is ignored and not rejected, because the input can be a copy of a row.
    field.isSetOnUpdate ? undefined : parseValueToStore(value, field, `${path}.${field.graphqlName}`),
  );

/** Like `parseNewValues`, but requires at least one value. */
export function parseChanges(space: Space, input: Input, path = 'input'): FieldValues {
  const changes = parseNewValues(space, input, path);
  if (Object.keys(changes).length > 0) return changes;

  const names = listChangeableFields(space).map(({ graphqlName }) => graphqlName);
  // The formatter is not a constant of the module, because creating the first ListFormat takes 20 ms.
  // The locale is British English, which puts no comma before "and".
  const list = new Intl.ListFormat('en-GB').format(names);
  const amount = input[space.incrementName] == null ? '' : `, or an amount in ${space.incrementName}`;
  throw new BadInputError(path, `must have at least one of ${list}${amount}`);
}

/**
 * Parses `expected`, the values that a row must still have for a write to apply (optimistic locking). Limits are not
 * checked, because a stored value can be older than its limit.
 */
export function parseExpected(space: Space, given: unknown, path = 'input'): FieldValues {
  return parseGivenFields(space, asObject(given), (value, field) => {
    const fieldPath = `${path}.expected.${field.graphqlName}`;
    if (value === null) {
      if (field.isNullable) return null;
      // No row has this value, and without the comparison the write would overwrite any change.
      throw new BadInputError(
        fieldPath,
        'must not be null, because the field is not nullable: give the value that you have read, or leave the field out',
      );
    }

    // Times, and ids other than generated numbers, must be converted to their stored form.
    const isIdText = !field.isSerial && getFieldType(field).scalar === GraphQLID;
    return isIdText || field.type === 'datetime'
      ? parseOperand(value, field, fieldPath)
      : toStoredFieldValue(field, value);
  });
}

/**
 * Parses each field that an input gives, except for the primary key, and returns the values by their declared names.
 * Omits a field for which `parse` returns undefined.
 */
export function parseGivenFields(
  { fields }: Space,
  input: Input,
  parse: (value: unknown, field: SpaceField) => StoredValue | undefined,
): FieldValues {
  const values: Record<string, StoredValue> = {};
  parseEach(fields, (field) => {
    const given = input[field.graphqlName];
    if (given === undefined || field.isKey) return;
    const value = parse(given, field);
    if (value !== undefined) values[field.name] = value;
  });
  return values;
}
