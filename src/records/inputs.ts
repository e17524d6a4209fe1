import { GraphQLID } from 'graphql';
import { BadInputError } from '../errors.js';
import { fieldTypeOf } from './field-types.js';
import {
  changeableFieldsOf,
  isRequired,
  uniqueKeysOf,
  type Fields,
  type Space,
  type SpaceField,
} from './space.js';
import type { StoredValue } from './stored-value.js';
import { keyMakerOf, parseOperand, parseValue, toStoredIn } from './values.js';
import type { FieldValues, NewRow } from './writer.js';

/** An input object: its fields are those of the declaration. */
export type Input = Readonly<Record<string, unknown>>;

// The rows are one transaction. A larger one would delay other requests.
const maxRowsPerRequest = 100;

/** `path` names the input in errors. @throws BadInputError */
export function parseNewRow(space: Space, input: Input, path: string): NewRow {
  const values = space.fields.map((field): StoredValue => {
    const value = input[field.graphqlName] ?? null;
    // The node chooses the id, and stores the default.
    if (value === null && !isRequired(space, field)) return null;
    return parseValue(value, field, `${path}.${field.graphqlName}`);
  });
  return { values, path };
}

/** @throws BadInputError */
export function parseNewRows(space: Space, inputs: unknown, path: string): readonly NewRow[] {
  const list: readonly Input[] = Array.isArray(inputs) ? inputs : [];
  if (list.length === 0 || list.length > maxRowsPerRequest) {
    throw new BadInputError(
      path,
      `must hold 1 to ${maxRowsPerRequest} ${space.names.many}, not ${list.length}`,
    );
  }
  const rows = list.map((input, index) => parseNewRow(space, input, `${path}[${index}]`));
  for (const fields of uniqueKeysOf(space)) assertDifferent(rows, fields);
  return rows;
}

/** Rejects duplicates within a request. The node's error would name a row that was rolled back. @throws BadInputError */
function assertDifferent(rows: readonly NewRow[], fields: Fields): void {
  const orOthers = fields
    .slice(1)
    .map(({ graphqlName }) => `, or ${graphqlName} must`)
    .join('');
  const keyOf = keyMakerOf(fields);
  const paths = new Map<string, string>();
  for (const { values, path } of rows) {
    const key = keyOf(values);
    if (key === null) continue;
    const own = `${path}.${fields[0].graphqlName}`;
    const other = paths.get(key);
    if (other !== undefined) throw new BadInputError(own, `must differ from ${other}${orOthers}`);
    paths.set(key, own);
  }
}

/** The changes of an update: at least one field. @throws BadInputError */
export function parseChanges(space: Space, input: Input): FieldValues {
  const changes = valuesIn(space, input, (value, field) =>
    parseValue(value, field, `input.${field.graphqlName}`),
  );
  if (Object.keys(changes).length > 0) return changes;
  const names = changeableFieldsOf(space).map(({ graphqlName }) => graphqlName);
  // Created only here: the first ListFormat takes 20 ms. British English has no comma before "and".
  const list = new Intl.ListFormat('en-GB').format(names);
  throw new BadInputError('input', `must have at least one of ${list}`);
}

/** Limits are not checked: a stored value can be older than its limit. */
export function parseExpected(space: Space, given: unknown): FieldValues {
  return valuesIn(space, Object(given ?? {}), (value, field) => {
    // Null is ignored for a field that is not nullable.
    if (value === null) return field.isNullable ? null : undefined;
    const isIdText = !field.isSerial && fieldTypeOf(field).scalar === GraphQLID;
    return isIdText
      ? parseOperand(value, field, `input.expected.${field.graphqlName}`)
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
  for (const field of fields) {
    const given = input[field.graphqlName];
    const value = given === undefined || field.isKey ? undefined : parse(given, field);
    if (value !== undefined) values[field.name] = value;
  }
  return values;
}
