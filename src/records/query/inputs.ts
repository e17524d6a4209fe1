import { GraphQLID } from 'graphql';
import { BadInputError, parseBoth, parseEach, requiredInput } from '../../base/errors.js';
import { asObject } from '../../base/json.js';
import { keyOfId, parseId } from '../model/ids.js';
import {
  changeableFieldsOf,
  isRequired,
  uniqueKeysOf,
  type Fields,
  type Space,
  type SpaceField,
} from '../model/space.js';
import { keyMakerOf, parseOperand, parseValue, toStored, toStoredIn } from '../model/values.js';
import { fieldTypeOf } from '../values/field-types.js';
import type { StoredValue } from '../values/stored-value.js';
import { maxSteps, type FieldValues, type Step } from './write.js';

/** An input object: its fields are those of the declaration. */
export type Input = Readonly<Record<string, unknown>>;

interface NewRow {
  /** An invalid value leaves a hole. */
  readonly values: StoredValue[];
  readonly path: string;
  /** The field by which a child refers to its parent, which gives the value. */
  readonly reference: SpaceField | undefined;
}

/** `path` names the input in errors. @throws BadInputError with all errors, like the other functions here */
export const parseNewRow = (space: Space, input: Input, path: string, reference?: SpaceField): Step<'add'> =>
  fillRow(space, input, { values: [], path, reference });

function fillRow(space: Space, input: Input, { values, path, reference }: NewRow): Step<'add'> {
  parseEach(space.fields, (field, index) => {
    const value =
      field === space.bucketField || field.isUpdateTime ? null : (input[field.graphqlName] ?? null);
    // The node chooses the id and the bucket, and stores the default.
    const isOmitted = field === reference || (value === null && !isRequired(space, field));
    const place = `${path}.${field.graphqlName}`;
    // GraphQL cannot require an input that has two names.
    if (!isOmitted && value === null && field.renamedFrom !== null)
      throw new BadInputError(place, 'is required', [requiredInput(place)]);
    values[index] = isOmitted ? null : parseValue(value, field, place);
  });
  return { kind: 'add', space, path, values };
}

export function parseNewRows(
  space: Space,
  inputs: unknown,
  path: string,
  reference?: SpaceField,
): readonly Step<'add'>[] {
  const rows = itemsOf(space, inputs, path).map((item) => ({ ...item, values: [], reference }));
  return parseBoth(
    () => parseEach(rows, (row) => fillRow(space, row.input, row)),
    () =>
      parseEach(uniqueKeysOf(space), (key) => {
        const [first, ...others] = key.filter((field) => field !== reference);
        if (first !== undefined) assertDifferent(rows, [first, ...others]);
      }),
  )[0];
}

function itemsOf({ names }: Space, inputs: unknown, path: string): readonly { input: Input; path: string }[] {
  const list = Array.isArray(inputs) ? inputs : [];
  if (list.length === 0 || list.length > maxSteps)
    throw new BadInputError(path, `must hold 1 to ${maxSteps} ${names.many}, not ${list.length}`);
  return list.map((input, index) => ({ input: asObject(input), path: `${path}[${index}]` }));
}

/** Rejects duplicates within a request. The node's error would name a row that was rolled back. */
function assertDifferent(rows: readonly NewRow[], fields: Fields): void {
  const orOthers = fields
    .slice(1)
    .map(({ graphqlName }) => `, or ${graphqlName} must`)
    .join('');
  const keyOf = keyMakerOf(fields);
  const paths = new Map<string, string>();
  parseEach(rows, ({ values, path }) => {
    const key = fields.every(({ index }) => index in values) ? keyOf(values) : null;
    if (key === null) return;
    const own = `${path}.${fields[0].graphqlName}`;
    const other = paths.get(key);
    if (other !== undefined) throw duplicate(own, other + orOthers);
    paths.set(key, own);
  });
}

const duplicate = (field: string, other: string): BadInputError =>
  new BadInputError(field, `must differ from ${other}`, [
    { field, code: 'INVALID', reason: 'is already in the list' },
  ]);

const idIn = (space: Space, { id }: Input, path: string) => parseId(space, String(id), `${path}.id`);

export function parseRemoval(space: Space, input: Input, path: string): Step<'remove'> {
  const [id, expected] = parseBoth(
    () => idIn(space, input, path),
    () => parseExpected(space, input['expected'], path),
  );
  return { kind: 'remove', space, path, id, expected };
}

export function parseUpdate(space: Space, input: Input, path: string): Step<'update'> {
  const name = space.incrementName;
  const [{ id, expected }, [increment, changes]] = parseBoth(
    () => parseRemoval(space, input, path),
    () => {
      const amounts = parseIncrement(space, asObject(input[name]), input, `${path}.${name}`);
      const hasOthers =
        amounts !== undefined || space.referrers.some((each) => input[each.graphqlName] != null);
      return [amounts, (hasOthers ? parseNewValues : parseChanges)(space, input, path)] as const;
    },
  );
  return { kind: 'update', space, path, id, changes, increment, expected };
}

/** `changes` has the fields that the same update sets. Undefined without an amount. Only the node knows whether a sum is valid. */
export function parseIncrement(
  space: Space,
  amounts: Input,
  changes: Input,
  path: string,
): FieldValues | undefined {
  if (Object.keys(amounts).length === 0) return undefined;
  const increment = valuesIn(space, amounts, (amount, { graphqlName }) => {
    if (amount === null) return undefined;
    if (changes[graphqlName] === undefined) return toStored(amount);
    throw new BadInputError(`${path}.${graphqlName}`, 'cannot be both set and incremented');
  });
  return Object.keys(increment).length > 0 ? increment : undefined;
}

export type ParseStep = (space: Space, input: Input, path: string) => Step;

/** The items of a mutation that updates or removes rows: each row once. */
export function parseItems(
  space: Space,
  inputs: unknown,
  listPath: string,
  parse: ParseStep,
): readonly Step[] {
  const paths = new Map<string | number, string>();
  const assertFirst = (input: Input, path: string): void => {
    const key = keyOfId(space, idIn(space, input, path));
    const other = paths.get(key);
    if (other !== undefined) throw duplicate(`${path}.id`, `${other}.id`);
    paths.set(key, path);
  };
  return parseEach(
    itemsOf(space, inputs, listPath),
    ({ input, path }) =>
      parseBoth(
        () => assertFirst(input, path),
        () => parse(space, input, path),
      )[1],
  );
}

export const parseNewValues = (space: Space, input: Input, path: string): FieldValues =>
  valuesIn(space, input, (value, field) =>
    // A copy of a row has it.
    field.isUpdateTime ? undefined : parseValue(value, field, `${path}.${field.graphqlName}`),
  );

/** The changes of an update: at least one field. */
export function parseChanges(space: Space, input: Input, path = 'input'): FieldValues {
  const changes = parseNewValues(space, input, path);
  if (Object.keys(changes).length > 0) return changes;
  const names = changeableFieldsOf(space).map(({ graphqlName }) => graphqlName);
  // Created only here: the first ListFormat takes 20 ms. British English has no comma before "and".
  const list = new Intl.ListFormat('en-GB').format(names);
  const amount = input[space.incrementName] == null ? '' : `, or an amount in ${space.incrementName}`;
  throw new BadInputError(path, `must have at least one of ${list}${amount}`);
}

/** Limits are not checked: a stored value can be older than its limit. */
export function parseExpected(space: Space, given: unknown, path = 'input'): FieldValues {
  return valuesIn(space, asObject(given), (value, field) => {
    // Null is ignored for a field that is not nullable.
    if (value === null) return field.isNullable ? null : undefined;
    const isIdText = !field.isSerial && fieldTypeOf(field).scalar === GraphQLID;
    return isIdText || field.type === 'datetime'
      ? parseOperand(value, field, `${path}.expected.${field.graphqlName}`)
      : toStoredIn(field, value);
  });
}

/** The fields that an input object gives, by their names in the declaration. */
export function valuesIn(
  { fields }: Space,
  input: Input,
  parse: (value: unknown, field: SpaceField) => StoredValue | undefined,
): FieldValues {
  const values: Record<string, StoredValue> = {};
  parseEach(fields, (field) => {
    const given = input[field.graphqlName];
    const value = given === undefined || field.isKey ? undefined : parse(given, field);
    if (value !== undefined) values[field.name] = value;
  });
  return values;
}
