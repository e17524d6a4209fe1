/* Spaces as Tarantool describes them in `_vspace` and `_vindex`, which list those that the user has any privilege on. */
import { decodeValue, encodeValue, type Tuple, type Value } from '../tarantool/msgpack.js';
import { isComparable, type Part } from './order.js';
import { PrivilegeMissing, type Session } from './session.js';

export interface StoredIndex {
  readonly id: number;
  readonly name: string;
  /** `other`: bitsets, R-trees, and indexes with a function, a path, a descending part, a local collation, or without nulls. */
  readonly kind: 'tree' | 'hash' | 'other';
  readonly isUnique: boolean;
  readonly parts: readonly Part[];
}

export interface StoredField {
  readonly name: string;
  readonly type: string;
  readonly isNullable: boolean;
}

export interface ForeignKey {
  /** The id of the space that it refers to. */
  readonly space: number;
  /** Each own field with the one that it refers to, by name or position. */
  readonly pairs: readonly (readonly [Value, Value])[];
}

export interface StoredSpace {
  readonly id: number;
  readonly name: string;
  readonly engine: string;
  readonly isSync: boolean;
  /** False for temporary and local spaces: each node has its own rows. */
  readonly isReplicated: boolean;
  readonly isReadable: boolean;
  readonly format: readonly StoredField[];
  /** The first is the primary one. */
  readonly indexes: readonly StoredIndex[];
  readonly foreignKeys: readonly ForeignKey[];
}

const [spacesView, indexesView] = [281, 289];
const firstUserSpace = 512;
/** A declaration cannot have more. */
const maxSpaces = 5_000;
const maxIndexes = 128;

export async function readStoredSpaces(session: Session): Promise<readonly StoredSpace[]> {
  const key = [encodeValue(firstUserSpace)];
  const { tuples } = await session.select({
    space: spacesView,
    index: 0,
    iterator: 'GE',
    key,
    limit: maxSpaces,
  });
  const spaces: StoredSpace[] = [];
  for (const tuple of tuples) spaces.push(await describe(tuple, session));
  return spaces;
}

export async function readStoredSpace(name: string, session: Session): Promise<StoredSpace | null> {
  const key = [encodeValue(name)];
  const { tuples } = await session.select({ space: spacesView, index: 2, iterator: 'EQ', key, limit: 1 });
  return tuples[0] === undefined ? null : describe(tuples[0], session);
}

const option = (map: Value | undefined, key: string): Value =>
  map instanceof Map ? (map.get(key) ?? null) : null;
const listOf = (value: Value | undefined): Value[] => (Array.isArray(value) ? value : []);
const textOf = (value: Value | undefined): string => (typeof value === 'string' ? value : '');

const decodeAll = (tuple: Tuple): Value[] => tuple.map((field) => decodeValue(field));

async function describe(tuple: Tuple, session: Session): Promise<StoredSpace> {
  const [id, , name, engine, , flags, format] = decodeAll(tuple);
  const key = tuple.slice(0, 1);
  const { tuples } = await session.select({
    space: indexesView,
    index: 0,
    iterator: 'EQ',
    key,
    limit: maxIndexes,
  });
  const isTemporary =
    option(flags, 'temporary') === true || textOf(option(flags, 'type')).endsWith('temporary');
  return {
    id: Number(id),
    name: textOf(name),
    engine: textOf(engine),
    isSync: option(flags, 'is_sync') === true,
    isReplicated: !isTemporary && option(flags, 'group_id') !== 1,
    isReadable: tuples.length === 0 || (await canRead(Number(id), session)),
    format: listOf(format).map((field) => ({
      name: textOf(option(field, 'name')),
      // A constraint keeps the type of a field that was added to a large space: catalog/formats.lua.
      type: typeOf(option(field, 'checked_as') ?? option(field, 'type')),
      isNullable: option(field, 'is_nullable') === true,
    })),
    indexes: tuples.map(parseIndex),
    foreignKeys: [
      ...listOf(format).flatMap((field, position) => parseForeignKeys(field, { id, position })),
      ...parseForeignKeys(flags, { id, position: null }),
    ],
  };
}

/** A key of a field names the other field; one in the options of a space maps fields. Both omit their own space. */
function parseForeignKeys(
  options: Value | undefined,
  { id, position }: { id: Value | undefined; position: number | null },
): readonly ForeignKey[] {
  const keys = option(options, 'foreign_key');
  return [...(keys instanceof Map ? keys.values() : [])].map((key) => {
    const field = option(key, 'field');
    return {
      space: Number(option(key, 'space') ?? id),
      pairs: field instanceof Map ? [...field] : [[position, field]],
    };
  });
}

async function canRead(space: number, session: Session): Promise<boolean> {
  try {
    await session.select({ space, index: 0, iterator: 'ALL', key: [], limit: 0 });
    return true;
  } catch (error) {
    if (error instanceof PrivilegeMissing) return false;
    throw error;
  }
}

function parseIndex(tuple: Tuple): StoredIndex {
  const [, id, name, type, options, given] = decodeAll(tuple);
  const parts = listOf(given).map(parsePart);
  const isSpecial =
    option(options, 'func') !== null ||
    !parts.every(isComparable) ||
    listOf(given).some(
      (part) =>
        option(part, 'path') !== null ||
        option(part, 'exclude_null') === true ||
        option(part, 'sort_order') === 'desc',
    );
  const kind = textOf(type).toLowerCase();
  return {
    id: Number(id),
    name: textOf(name),
    kind: !isSpecial && (kind === 'tree' || kind === 'hash') ? kind : 'other',
    isUnique: option(options, 'unique') !== false,
    parts,
  };
}

/** A part without options can be a list. */
function parsePart(part: Value): Part {
  const [field = option(part, 'field'), type = option(part, 'type')] = listOf(part);
  return {
    field: Number(field),
    type: typeOf(type),
    collation: Number(option(part, 'collation')),
    isNullable: option(part, 'is_nullable') === true,
  };
}

/** Replaces the names of Tarantool 1.6, and those of numbers with a fixed size. */
const typeOf = (name: Value): string =>
  textOf(name)
    .toLowerCase()
    .replace(/^(num|uint\d+)$/, 'unsigned')
    .replace(/^int\d*$/, 'integer')
    .replace(/^float\d+$/, 'double')
    .replace(/^str$/, 'string')
    .replace(/^\*?$/, 'any');
