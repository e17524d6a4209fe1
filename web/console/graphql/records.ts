import type { FieldDescription, SpaceDescription } from '../../spaces.js';
import type { Operation } from './operations.js';
import { invalidMarkOf } from './response.js';

export type Value = string | number | boolean | null;

/** The values of a row by the names of their fields, and the rows that it refers to. */
export interface Row {
  readonly id: string;
  readonly [name: string]: Value | Readonly<Record<string, Value>>;
}

/** Null also if the user may not read the field. */
export function valueOf(row: Row, name: string): Value {
  const value = row[name] ?? null;
  return typeof value === 'object' ? null : value;
}

/** The same, with JSON as its text. */
export const fieldValueOf = (row: Row, { name, input }: FieldDescription): Value =>
  input === 'json' && row[name] != null ? JSON.stringify(row[name]) : valueOf(row, name);

/** True if the stored value does not fit the field. */
export const isInvalid = (row: Row, { name }: FieldDescription): boolean => invalidMarkOf(name) in row;

/** Where and how the text of the search box is looked for. */
export interface Search {
  readonly operator: 'words' | 'contains' | 'startsWith';
  readonly fields: readonly FieldDescription[];
  /** Beside words: the fields that match if the text is their whole value. */
  readonly exact?: readonly FieldDescription[];
}

export interface Page {
  readonly nodes: readonly Row[];
  /** Missing for a row that was read by its id. */
  readonly pageInfo?: {
    readonly hasNextPage: boolean;
    readonly hasPreviousPage: boolean;
    readonly startCursor: string | null;
    readonly endCursor: string | null;
  };
  /** Missing if the cluster cannot count these rows. */
  readonly totalCount?: number;
  readonly answeredBy: string | null;
  readonly search?: Search;
}

export interface Written {
  readonly bookmark: string;
  /** Of a mutation that adds or changes one row. */
  readonly row?: Row;
}

export type Mutation<Payload> = Operation<{ readonly written: Payload | null }, { readonly input: object }>;

/** The fields that the user may read. */
export const selectionOf = ({ fields }: SpaceDescription): string =>
  [{ name: 'id', relation: null }, ...fields.filter(({ name, isReadable }) => isReadable && name !== 'id')]
    .map(({ name, relation }) =>
      relation === null ? name : `${name} ${relation.name} { id ${relation.labelFields.join(' ')} }`,
    )
    .join(' ');

/** All operations are pure functions of a space. */
export function listOperation(
  space: SpaceDescription,
  { isCounted = true } = {},
): Operation<{ readonly page: Page }, object> {
  const { type, types, many } = space;
  const variables = [
    ['first', 'Int'],
    ['after', 'String'],
    ['last', 'Int'],
    ['before', 'String'],
    ['offset', 'Int'],
    ['filter', `${type}Filter`],
    ['orderBy', `${type}Order`],
    ['read', 'ReadOptions'],
  ];
  const declared = variables.map(([name, inputType]) => `$${name}: ${inputType}`).join(', ');
  const passed = variables.map(([name]) => `${name}: $${name}`).join(', ');
  return {
    name: types,
    text: `query ${types}(${declared}) { page: ${many}(${passed}) { nodes { ${selectionOf(space)} } pageInfo { hasNextPage hasPreviousPage startCursor endCursor } ${isCounted ? 'totalCount' : ''} answeredBy } }`,
  };
}

/** The text of a query with variables as a live query. */
export const liveText = ({ text }: { readonly text: string }): string => text.replace(') {', ') @live {');

export function rowOperation(
  space: SpaceDescription,
): Operation<{ readonly row: Row | null }, { readonly id: string; readonly read?: object }> {
  const name = `${space.type}Now`;
  return {
    name,
    text: `query ${name}($id: ID!, $read: ReadOptions) { row: ${space.one}(id: $id, read: $read) { ${selectionOf(space)} } }`,
  };
}

export function writeOperation(
  kind: 'add' | 'update' | 'remove',
  space: SpaceDescription,
): Mutation<Written & { readonly row: Row }> {
  const field = `${kind}${space.type}`;
  const name = `${field.charAt(0).toUpperCase()}${field.slice(1)}`;
  return {
    name,
    text: `mutation ${name}($input: ${name}Input!) { written: ${field}(input: $input) { bookmark row: ${space.one} { ${selectionOf(space)} } } }`,
  };
}

/** Changes all rows of its input, or none. */
export const updateManyOperation = ({ types, updateMany }: SpaceDescription): Mutation<Written> => ({
  name: `Update${types}`,
  text: `mutation Update${types}($input: ${updateMany.input}!) { written: ${updateMany.name}(input: $input) { bookmark } }`,
});

/** Removes all rows of its input, or none. */
export const removeManyOperation = ({ types, removeMany }: SpaceDescription): Mutation<Written> => ({
  name: `Remove${types}`,
  text: `mutation Remove${types}($input: ${removeMany.input}!) { written: ${removeMany.name}(input: $input) { bookmark } }`,
});
