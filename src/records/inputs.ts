import { BadInputError } from '../errors.js';
import type { Space, SpaceField } from './space.js';
import type { StoredValue } from './stored-value.js';
import { keyOfValue, parseValue, toStored } from './values.js';
import type { FieldValues, NewRow } from './writer.js';

/** An input object: its fields are those of the declaration. */
export type Input = Readonly<Record<string, unknown>>;

// The rows are one transaction. A larger one would delay other requests.
const maxRowsPerRequest = 100;

/** `path` names the input in errors. @throws BadInputError */
export function parseNewRow({ fields }: Space, input: Input, path: string): NewRow {
  const values = fields.map((field): StoredValue => {
    const value = input[field.graphqlName] ?? null;
    // The node chooses the id, and stores the default.
    if (value === null && (field.index === 0 || field.default !== null)) return null;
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
  for (const field of space.fields.filter(({ isUnique }) => isUnique)) assertDifferent(rows, field);
  return rows;
}

/** Rejects duplicates within a request. The node's error would name a row that was rolled back. @throws BadInputError */
function assertDifferent(rows: readonly NewRow[], field: SpaceField): void {
  const paths = new Map<string, string>();
  for (const { values, path } of rows) {
    const value = values[field.index] ?? null;
    if (value === null) continue;
    const [own, key] = [`${path}.${field.graphqlName}`, keyOfValue(value, field)];
    const other = paths.get(key);
    if (other !== undefined) throw new BadInputError(own, `must differ from ${other}`);
    paths.set(key, own);
  }
}

/** The changes of an update: at least one field. @throws BadInputError */
export function parseChanges(space: Space, input: Input): FieldValues {
  const changes = valuesIn(space, input, (value, field) =>
    parseValue(value, field, `input.${field.graphqlName}`),
  );
  if (Object.keys(changes).length > 0) return changes;
  const names = space.fields.slice(1).map(({ graphqlName }) => graphqlName);
  // Created only here: the first ListFormat takes 20 ms. British English has no comma before "and".
  const list = new Intl.ListFormat('en-GB').format(names);
  throw new BadInputError('input', `must have at least one of ${list}`);
}

/** Limits are not checked: a stored value can be older than its limit. */
export function parseExpected(space: Space, given: unknown): FieldValues {
  return valuesIn(space, Object(given ?? {}), (value, field) => {
    if (value !== null) return toStored(value);
    // Null is ignored for a field that is not nullable.
    return field.isNullable ? null : undefined;
  });
}

/** The fields that an input object gives, by their names in the declaration. */
export function valuesIn(
  { fields: [, ...fields] }: Space,
  input: Input,
  parse: (value: unknown, field: SpaceField) => StoredValue | undefined,
): FieldValues {
  const values: Record<string, StoredValue> = {};
  for (const field of fields) {
    const given = input[field.graphqlName];
    const value = given === undefined ? undefined : parse(given, field);
    if (value !== undefined) values[field.name] = value;
  }
  return values;
}
