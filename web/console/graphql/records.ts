/*
 * Builds the GraphQL operations that read and write the rows of a space, and reads values from their results. The description of a space
 * supplies its names: `one` (employee), `many` (employees), `type` (Employee) and `types` (Employees).
 */

import type { FieldDescription, SpaceDescription } from '../../spaces.js';
import type { TypedOperation } from './operations.js';
import { toInvalidMarkKey } from './response.js';

export type CellValue = string | number | boolean | null;

/** The values of a row by the names of their fields, and the rows that it refers to. */
export interface ApiRow {
  readonly id: string;
  readonly [name: string]: CellValue | Readonly<Record<string, CellValue>>;
}

/** Returns a value of a row. Null if the value is null, is an object, or is missing because the user may not read it. */
export function getScalarValue(row: ApiRow, name: string): CellValue {
  const value = row[name] ?? null;
  return typeof value === 'object' ? null : value;
}

/** Returns the value of a field, serialized if the field holds JSON. Null if there is no value, or the user may not read it. */
export function getCellValue(row: ApiRow, { name, input }: FieldDescription): CellValue {
  if (input === 'json' && row[name] != null) return JSON.stringify(row[name]);
  return getScalarValue(row, name);
}

/** True if the gateway has reported that the stored value does not fit the type of the field. */
export const hasInvalidStoredValue = (row: ApiRow, { name }: FieldDescription): boolean =>
  toInvalidMarkKey(name) in row;

/** Where and how the text of the search box is looked for. */
export interface SearchStrategy {
  /** `words` is full-text search. */
  readonly operator: 'words' | 'contains' | 'startsWith';
  readonly fields: readonly FieldDescription[];
  /** Further fields of a full-text search, which match only if the text is their whole value. */
  readonly exact?: readonly FieldDescription[];
  /** The searched columns whose texts the rows do not store: references, which show a label, and derived fields. */
  readonly indirect?: readonly FieldDescription[];
}

export interface ListPage {
  readonly nodes: readonly ApiRow[];
  /** Missing for a row that was read by its id. */
  readonly pageInfo?: {
    readonly hasNextPage: boolean;
    readonly hasPreviousPage: boolean;
    readonly startCursor: string | null;
    readonly endCursor: string | null;
  };
  /** Missing if the cluster cannot count these rows. */
  readonly totalCount?: number;
  /** The node that has served the read; null if unknown. */
  readonly answeredBy: string | null;
  /** The strategy with which the console has requested this page. */
  readonly search?: SearchStrategy;
  /** True if the cluster has refused to sort a reference by its label. */
  readonly sortsByIds?: boolean;
  /** The rows that were read by their `ids`, because the table still shows them. `nodes` lacks those that are removed or hidden. */
  readonly departed?: { readonly ids: readonly string[]; readonly nodes: readonly ApiRow[] } | undefined;
}

export interface WritePayload {
  /** A token that makes a later read see this write, even on a replica. */
  readonly bookmark: string;
  /** The affected row. Missing for mutations of several rows. */
  readonly row?: ApiRow;
}

export type MutationOperation<Payload> = TypedOperation<
  { readonly written: Payload | null },
  { readonly input: object }
>;

export interface MutationRequest<Payload> {
  readonly operation: MutationOperation<Payload>;
  /** The input of the first mutation, which also carries the idempotency key. */
  readonly input: object;
  /** The inputs of the later mutations of a transaction, by the names of their variables. */
  readonly laterInputs?: Readonly<Record<string, object>>;
}

/** Returns the GraphQL selection of `id`, of all stored fields that the user may read, and of the given derived fields. */
export function buildRowSelection(
  { fields }: SpaceDescription,
  derived: readonly FieldDescription[] = [],
): string {
  const readableFields = [...fields, ...derived].filter(
    ({ name, isReadable }) => isReadable && name !== 'id',
  );
  return ['id', ...readableFields.map(buildFieldSelection)].join(' ');
}

/** Selects a field. For a reference, also selects the id and the label of the row that it refers to. */
function buildFieldSelection({ name, relation }: FieldDescription): string {
  if (relation === null) return name;
  return `${name} ${relation.name} { id ${relation.labelFields.join(' ')} }`;
}

export interface ListQueryData {
  readonly page: ListPage;
  readonly departed?: Pick<ListPage, 'nodes'>;
}

/**
 * Builds the query for one page of rows. `isCounted` also asks for the total number of matching rows. With a `departedCount`, the query
 * also reads that many rows by the filter `$departed`.
 */
export function buildListQuery(
  space: SpaceDescription,
  { isCounted = true, derived = space.derived, departedCount = 0 } = {},
): TypedOperation<ListQueryData, object> {
  const { supportTypes, types, many } = space;
  const variableTypes = {
    first: 'Int',
    after: 'String',
    last: 'Int',
    before: 'String',
    offset: 'Int',
    filter: supportTypes.filter,
    orderBy: supportTypes.order,
    read: 'ReadOptions',
  };
  const definitions = Object.entries(variableTypes).map(([name, inputType]) => `$${name}: ${inputType}`);
  const listArguments = Object.keys(variableTypes).map((name) => `${name}: $${name}`);

  const pageInfo = 'pageInfo { hasNextPage hasPreviousPage startCursor endCursor }';
  const totalCount = isCounted ? 'totalCount' : '';
  const nodes = `nodes { ${buildRowSelection(space, derived)} }`;
  const lists = [
    `page: ${many}(${listArguments.join(', ')}) { ${nodes} ${pageInfo} ${totalCount} answeredBy }`,
  ];
  if (departedCount > 0) {
    definitions.push(`$departed: ${supportTypes.filter}`);
    lists.push(`departed: ${many}(first: ${departedCount}, filter: $departed, read: $read) { ${nodes} }`);
  }
  return { name: types, text: `query ${types}(${definitions.join(', ')}) { ${lists.join(' ')} }` };
}

/** Inserts `@live` after the variable definitions, which the query must have. The gateway then sends the result again after each change. */
export const toLiveQueryText = ({ text }: { readonly text: string }): string =>
  text.replace(') {', ') @live {');

/** Builds the query for one row by its id. */
export function buildRowQuery(
  space: SpaceDescription,
  derived: readonly FieldDescription[] = [],
): TypedOperation<{ readonly row: ApiRow | null }, { readonly id: string; readonly read?: object }> {
  const name = `${space.type}Now`;
  return {
    name,
    text: `query ${name}($id: ID!, $read: ReadOptions) { row: ${space.one}(id: $id, read: $read) { ${buildRowSelection(space, derived)} } }`,
  };
}

/** Builds the query for the id of the row that follows `offset` other rows. */
export const buildOffsetQuery = ({
  many,
}: SpaceDescription): TypedOperation<
  { readonly page: Pick<ListPage, 'nodes'> },
  { readonly offset: number }
> => ({
  name: 'RowAtOffset',
  text: `query RowAtOffset($offset: Int) { page: ${many}(first: 1, offset: $offset) { nodes { id } } }`,
});

export const maxSuggestions = 10;

/** Builds the query for the first rows that match a filter, such as those that the input of a reference suggests. */
export const buildRowsQuery = (
  space: SpaceDescription,
  count: number,
): TypedOperation<{ readonly page: Pick<ListPage, 'nodes'> }, { readonly filter: object }> => ({
  name: 'Search',
  text: `query Search($filter: ${space.supportTypes.filter}) { page: ${space.many}(first: ${count}, filter: $filter) { nodes { ${buildRowSelection(space)} } } }`,
});

/** Builds the mutation of one row, such as `addEmployee`. */
export function buildRowMutation(
  kind: 'add' | 'update' | 'remove',
  space: SpaceDescription,
): MutationOperation<WritePayload & { readonly row: ApiRow }> {
  const field = `${kind}${space.type}`;
  const name = `${field.charAt(0).toUpperCase()}${field.slice(1)}`;
  const inputType = space.supportTypes[`${kind}Input`];
  return {
    name,
    text: `mutation ${name}($input: ${inputType}!) { written: ${field}(input: $input) { bookmark row: ${space.one} { ${buildRowSelection(space)} } } }`,
  };
}
