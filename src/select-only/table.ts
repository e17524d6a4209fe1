import type { Space, SpaceField } from '../records/model/space.js';
import { isTypeName, fieldTypes } from '../records/values/field-types.js';
import { readStoredSpace, type StoredField, type StoredIndex, type StoredSpace } from './catalog.js';
import { isUnicodeCi, type Part } from './order.js';
import { PrivilegeMissing, type Session } from './session.js';

/** A declared space, and the space that a node has. */
export interface Table {
  readonly space: Space;
  readonly stored: StoredSpace;
  readonly primary: StoredIndex;
  /** Those that accept the values of the declared fields, and have their collations. */
  readonly indexes: readonly StoredIndex[];
}

export const grantRead = (user: string, space: string): string =>
  `box.schema.user.grant(${JSON.stringify(user)}, "read", "space", ${JSON.stringify(space)})`;

/** Resolves to the table, or to the reason why the space cannot be read. Rejects like the session. */
export async function openTable(
  space: Space,
  { session, user }: { session: Session; user: string },
): Promise<Table | string> {
  const stored = await readStoredSpace(space.name, session).catch((error: unknown) => {
    if (error instanceof PrivilegeMissing) return error.message;
    throw error;
  });
  if (typeof stored === 'string')
    return `${stored}: run ${grantRead(user, '_vspace')} ${grantRead(user, '_vindex')}`;
  if (stored?.isReadable !== true)
    return `does not exist, or ${user} cannot read it: correct its name, or run ${grantRead(user, space.name)}`;
  const unhashable = (index: StoredIndex | undefined) => index && unhashableIn(index, space.fields);
  const ofKey = unhashable(stored.indexes[0]);
  if (ofKey !== undefined) return `cannot be served: ${hashProblem(space.name, ofKey)}`;
  const indexes = stored.indexes.filter(
    (index) =>
      index.kind !== 'other' &&
      !unhashable(index) &&
      index.parts.every((part) => accepts(part, space.fields[part.field])),
  );
  const [primary] = indexes;
  if (
    primary?.id === 0 &&
    primary.parts.map(({ field }) => field).join() === space.key.map(({ index }) => index).join()
  )
    return { space, stored, primary, indexes };
  const parts = stored.indexes[0]?.parts.map(({ field, type }) => `fields[${field}] (${type})`).join(', ');
  return `has another primary key than declared: ${parts ?? 'none'}; employee-gateway adopt prints its declaration`;
}

type Column = Pick<StoredField, 'name' | 'type'>;

/** A time has a zone, and a decimal has a scale, so equal values can have different bytes. A hash index hashes the bytes. */
export const unhashableIn = ({ kind, parts }: StoredIndex, fields: readonly Column[]): Column | undefined =>
  parts
    .flatMap(({ field }) => fields[field] ?? [])
    .find(({ type }) => kind === 'hash' && isTypeName(type) && fieldTypes[type].isUnhashable);

export const hashProblem = (space: string, { name, type }: Column): string =>
  `a hash index misses equal values of the ${type} ${name}; run box.space['${space}'].index[0]:alter({type = 'tree'})`;

/** The iterator type that finds all rows with a key. In vinyl, EQ asks bloom filters, which hash the bytes; REQ does not. */
export const equalIteratorOf = ({ stored }: Table, { parts }: StoredIndex): 'EQ' | 'REQ' =>
  stored.engine !== 'vinyl' || parts.every(({ type }) => isTypeName(type) && fieldTypes[type].hasOneEncoding)
    ? 'EQ'
    : 'REQ';

/** From narrow to wide. */
const numbers = ['unsigned', 'integer', 'number'];

const accepts = (part: Part, field: SpaceField | undefined): boolean =>
  field !== undefined && includesType(part, field) && (field.collation === null || isUnicodeCi(part));

const includesType = ({ type }: Part, field: SpaceField): boolean =>
  type === (fieldTypes[field.type].storedAs ?? field.type) ||
  type === 'scalar' ||
  (type === 'number' && (field.type === 'double' || field.type === 'decimal')) ||
  numbers.slice(0, numbers.indexOf(type) + 1).includes(field.type);

/** Tarantool orders the tuples with equal parts by their primary key. */
export const orderOf = ({ primary }: Table, { parts }: StoredIndex): readonly Part[] => [
  ...parts,
  ...primary.parts,
];

/** The statement that creates an index. */
export function createIndex({ name }: Space, fields: readonly SpaceField[]): string {
  const parts = fields.map(({ index, type, isNullable, collation }) => {
    const options = [isNullable && 'is_nullable = true', collation && `collation = '${collation}'`];
    return `{${[index + 1, `'${type}'`, ...options.filter(Boolean)].join(', ')}}`;
  });
  const indexName = `by_${fields.map((field) => field.name + (field.collation ? '_ci' : '')).join('_')}`;
  return `box.space['${name}']:create_index('${indexName}', {unique = false, parts = {${parts.join(', ')}}})`;
}

/** The declared indexes that the space lacks. */
export function missingIndexesOf({ space, indexes }: Table): readonly string[] {
  const single = space.fields.filter(({ isIndexed }) => isIndexed).map((field) => [field]);
  return [...single, ...space.indexes, ...space.unique]
    .filter(
      (fields) => !indexes.some(({ parts }) => fields.every(({ index }, at) => parts[at]?.field === index)),
    )
    .map((fields) => `lacks a declared index: run ${createIndex(space, fields)}`);
}
