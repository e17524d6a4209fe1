import {
  camelCase,
  formatId,
  getField,
  isList,
  isMap,
  toMap,
  toText,
  type Declaration,
  type Field,
  type Row,
  type Space,
  type Value,
} from './declaration.js';

/* Converts between the model, which has the names and values of config.yaml, and GraphQL or custom code. */

/** For a filter, or the values of a row. No drawn JSON value has a key with an underscore. */
export function toApi(value: Value): Value {
  if (isList(value)) return value.map(toApi);
  if (!isMap(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [camelCase(key), toApi(item)]));
}

export function parseValue({ type }: Field, value: Value = null): Value {
  if (value === null) return null;
  if (type === 'unsigned' || type === 'integer') return Number(value);
  if (type === 'decimal') return String(Number(value));
  return type === 'datetime' ? new Date(toText(value)).toISOString() : value;
}

export function parseRow(fields: readonly Field[], given: unknown): Row {
  return Object.fromEntries(
    fields.map((field) => [field.name, parseValue(field, toMap(given)[camelCase(field.name)])]),
  );
}

export const pickValues = (fields: readonly Field[], row: Row): Row =>
  Object.fromEntries(fields.map(({ name }) => [name, row[name] ?? null]));

/** Returns rows by their ids, in which form a difference is easy to read. Throws if an id occurs twice. */
export function indexById(space: Space, rows: readonly Row[]): Readonly<Record<string, Row>> {
  const byId = Object.fromEntries(rows.map((row) => [formatId(space, row), row]));
  if (Object.keys(byId).length < rows.length)
    throw new Error(`A row of ${space.name} occurs twice: ${JSON.stringify(rows)}`);
  return byId;
}

export const listKeyFields = (space: Space): readonly Field[] =>
  space.key.map((name) => getField(space, name));

/** Returns the rows of all spaces in the form of `indexById`. `listRows` gets each space. */
export function indexSpaces(declaration: Declaration, listRows: (space: Space) => readonly Row[]): object {
  return Object.fromEntries(
    declaration.spaces.map((space) => [space.name, indexById(space, listRows(space))]),
  );
}
