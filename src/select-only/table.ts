import type { Space, SpaceField } from '../records/model/space.js';
import { isTypeName, fieldTypes } from '../records/values/field-types.js';
import { readStoredSpace, type StoredField, type StoredIndex, type StoredSpace } from './catalog.js';
import { describeShiftedField } from './field-positions.js';
import { isUnicodeCi, type IndexPart } from './order.js';
import { PrivilegeMissingError, type SelectSession } from './session.js';

/** A space as config.yaml declares it, matched with the space that a node actually stores. */
export interface ReadableTable {
  readonly space: Space;
  readonly stored: StoredSpace;
  readonly primary: StoredIndex;
  /** The usable indexes, including the primary index: they accept the values of the declared fields, and have their collations. */
  readonly indexes: readonly StoredIndex[];
}

/** Returns the Lua statement that lets a user read a space. */
export const formatGrantRead = (user: string, space: string): string =>
  `box.schema.user.grant(${JSON.stringify(user)}, "read", "space", ${JSON.stringify(space)})`;

/** Resolves to the table, or to the reason why it cannot be read, which completes "The space <name> …". Rejects if a request fails. */
export async function openTable(
  space: Space,
  { session, user }: { session: SelectSession; user: string },
): Promise<ReadableTable | string> {
  let stored: StoredSpace | null;
  try {
    stored = await readStoredSpace(space.name, session);
  } catch (error) {
    if (!(error instanceof PrivilegeMissingError)) throw error;
    return `${error.message}: run ${formatGrantRead(user, '_vspace')} ${formatGrantRead(user, '_vindex')}`;
  }

  if (stored === null || !stored.isReadable)
    return `does not exist, or ${user} cannot read it: correct its name, or run ${formatGrantRead(user, space.name)}`;
  return describeShiftedField(space, stored.format) ?? matchDeclaration(space, stored);
}

/** Returns the table, or a message if the stored primary index does not fit the declaration. */
function matchDeclaration(space: Space, stored: StoredSpace): ReadableTable | string {
  const [storedPrimary] = stored.indexes;
  const unhashableField = storedPrimary && findUnhashableField(storedPrimary, space.fields);
  if (unhashableField !== undefined)
    return `cannot be served: ${describeHashProblem(space.name, unhashableField)}`;

  const indexes = stored.indexes.filter((index) => isUsableIndex(index, space));
  const [primary] = indexes;
  if (primary !== undefined && isDeclaredPrimary(primary, space)) return { space, stored, primary, indexes };

  const storedKey = storedPrimary?.parts.map(({ field, type }) => `fields[${field}] (${type})`).join(', ');
  return `has another primary key than declared: ${storedKey ?? 'none'}; employee-gateway adopt prints its declaration`;
}

const isDeclaredPrimary = (index: StoredIndex, { key }: Space): boolean =>
  index.id === 0 && index.parts.length === key.length && beginsWithFields(index, key);

const beginsWithFields = ({ parts }: StoredIndex, fields: readonly SpaceField[]): boolean =>
  fields.every((field, partNumber) => parts[partNumber]?.field === field.index);

function isUsableIndex(index: StoredIndex, { fields }: Space): boolean {
  if (index.kind === 'other' || findUnhashableField(index, fields) !== undefined) return false;
  return index.parts.every((part) => {
    const field = fields[part.field];
    if (field === undefined) return false;
    const hasDeclaredCollation = field.collation === null || isUnicodeCi(part);
    return acceptsAllValues(part, field) && hasDeclaredCollation;
  });
}

/** True if the type of an index part is the declared type of its field, or a wider type. */
function acceptsAllValues(part: IndexPart, field: SpaceField): boolean {
  const storedType = fieldTypes[field.type].storedAs ?? field.type;
  if (part.type === storedType || part.type === 'scalar') return true;
  if (part.type === 'number') return ['unsigned', 'integer', 'double', 'decimal'].includes(field.type);
  return part.type === 'integer' && field.type === 'unsigned';
}

type TypedField = Pick<StoredField, 'name' | 'type'>;

/**
 * Returns a field in which a hash index can miss equal values, or undefined if there is none. The index hashes bytes, and equal
 * values can have different bytes: a time has a zone, and a decimal has a scale.
 */
export function findUnhashableField(
  { kind, parts }: StoredIndex,
  fields: readonly TypedField[],
): TypedField | undefined {
  if (kind !== 'hash') return undefined;
  const indexedFields = parts.flatMap(({ field }) => fields[field] ?? []);
  return indexedFields.find(({ type }) => isTypeName(type) && fieldTypes[type].isUnhashable);
}

export const describeHashProblem = (space: string, { name, type }: TypedField): string =>
  `a hash index misses equal values of the ${type} ${name}; run box.space['${space}'].index[0]:alter({type = 'tree'})`;

/**
 * Returns the iterator type that finds all rows with a key. In the vinyl engine, EQ asks bloom filters, which hash bytes and so miss
 * equal values with another encoding. REQ, which is EQ in reverse order, does not ask them.
 */
export function chooseEqualityIterator({ stored }: ReadableTable, { parts }: StoredIndex): 'EQ' | 'REQ' {
  if (stored.engine !== 'vinyl') return 'EQ';
  const hasOneEncoding = parts.every(({ type }) => isTypeName(type) && fieldTypes[type].hasOneEncoding);
  return hasOneEncoding ? 'EQ' : 'REQ';
}

/** Returns all parts that order the rows of an index: Tarantool orders rows with equal keys by their primary key. */
export const listOrderingParts = (
  { primary }: ReadableTable,
  { parts }: StoredIndex,
): readonly IndexPart[] => [...parts, ...primary.parts];

/** Returns the Lua statement that creates an index on these fields. */
export function formatCreateIndex({ name }: Space, fields: readonly SpaceField[]): string {
  const nameParts = fields.map((field) => (field.collation ? `${field.name}_ci` : field.name));
  const indexName = `by_${nameParts.join('_')}`;
  const parts = fields.map(formatIndexPart).join(', ');
  return `box.space['${name}']:create_index('${indexName}', {unique = false, parts = {${parts}}})`;
}

function formatIndexPart({ index, type, isNullable, collation }: SpaceField): string {
  // Lua counts fields from 1.
  const items = [String(index + 1), `'${type}'`];
  if (isNullable) items.push('is_nullable = true');
  if (collation) items.push(`collation = '${collation}'`);
  return `{${items.join(', ')}}`;
}

/** Returns a message for each declared index that the stored space lacks. */
export function describeMissingIndexes({ space, indexes }: ReadableTable): readonly string[] {
  const singleFieldIndexes = space.fields.filter(({ isIndexed }) => isIndexed).map((field) => [field]);
  const declaredIndexes = [...singleFieldIndexes, ...space.indexes, ...space.unique];
  return declaredIndexes
    .filter((fields) => !indexes.some((index) => beginsWithFields(index, fields)))
    .map((fields) => `lacks a declared index: run ${formatCreateIndex(space, fields)}`);
}
