import { decodeValue, encodeValue, type EncodedTuple, type MsgpackValue } from '../tarantool/msgpack.js';
import { hasKnownCollation, type IndexPart } from './order.js';
import { PrivilegeMissingError, type SelectSession } from './session.js';

/*
 * Reads the definitions of spaces from Tarantool's system views `_vspace` and `_vindex`. They list the spaces on which the user has any
 * privilege.
 */

export interface StoredIndex {
  readonly id: number;
  readonly name: string;
  /**
   * `other` is an index that the gateway cannot use: a bitset, an R-tree, a functional index, or an index with a part that has a JSON
   * path, a descending order, a locale's collation, or the option `exclude_null`.
   */
  readonly kind: 'tree' | 'hash' | 'other';
  readonly isUnique: boolean;
  readonly parts: readonly IndexPart[];
}

export interface StoredField {
  readonly name: string;
  readonly type: string;
  readonly isNullable: boolean;
}

export interface ForeignKey {
  /** The id of the referenced space. */
  readonly space: number;
  /** The fields of the key, each given by its name or its position. */
  readonly pairs: readonly (readonly [referencingField: MsgpackValue, referencedField: MsgpackValue])[];
}

export interface StoredSpace {
  readonly id: number;
  readonly name: string;
  readonly engine: string;
  readonly isSync: boolean;
  /** False for temporary and local spaces: each node has its own rows. */
  readonly isReplicated: boolean;
  /** False if the user lacks the privilege to read the rows. */
  readonly isReadable: boolean;
  readonly format: readonly StoredField[];
  /** The indexes, beginning with the primary index. */
  readonly indexes: readonly StoredIndex[];
  readonly foreignKeys: readonly ForeignKey[];
}

// The fixed ids of `_vspace`, `_vindex` and their indexes.
const spacesById = { space: 281, index: 0 };
const spacesByName = { space: 281, index: 2 };
const indexesBySpaceId = { space: 289, index: 0 };

const firstUserSpaceId = 512;
/** The replication group of the spaces that are not replicated. */
const localGroupId = 1;
/** The gateway's configuration cannot declare more spaces. */
const maxSpaces = 5_000;
/** Tarantool's limit for one space. */
const maxIndexes = 128;

/** Reads all spaces that the user can see, except for system spaces. */
export async function readStoredSpaces(session: SelectSession): Promise<readonly StoredSpace[]> {
  const key = [encodeValue(firstUserSpaceId)];
  const { tuples } = await session.select({ ...spacesById, iterator: 'GE', key, limit: maxSpaces });
  const spaces: StoredSpace[] = [];
  for (const tuple of tuples) spaces.push(await readSpaceDetails(tuple, session));
  return spaces;
}

/** Resolves to null if the space does not exist, or the user cannot see it. */
export async function readStoredSpace(name: string, session: SelectSession): Promise<StoredSpace | null> {
  const key = [encodeValue(name)];
  const { tuples } = await session.select({ ...spacesByName, iterator: 'EQ', key, limit: 1 });
  return tuples[0] === undefined ? null : readSpaceDetails(tuples[0], session);
}

/** Returns null if the option is not set, or `options` is no map. */
const getOption = (options: MsgpackValue | undefined, name: string): MsgpackValue =>
  options instanceof Map ? (options.get(name) ?? null) : null;
const asList = (value: MsgpackValue | undefined): MsgpackValue[] => (Array.isArray(value) ? value : []);
const asString = (value: MsgpackValue | undefined): string => (typeof value === 'string' ? value : '');

const decodeTuple = (tuple: EncodedTuple): MsgpackValue[] => tuple.map((field) => decodeValue(field));

/** Parses a tuple of `_vspace`, reads the indexes of that space, and tries whether the user can read it. */
async function readSpaceDetails(spaceTuple: EncodedTuple, session: SelectSession): Promise<StoredSpace> {
  const [id, _owner, name, engine, _fieldCount, flags, format] = decodeTuple(spaceTuple);
  const spaceId = Number(id);
  const idAsKey = spaceTuple.slice(0, 1);
  const { tuples: indexTuples } = await session.select({
    ...indexesBySpaceId,
    iterator: 'EQ',
    key: idAsKey,
    limit: maxIndexes,
  });
  // A space without indexes allows no SELECT that could test the privilege.
  const isReadable = indexTuples.length === 0 || (await canRead(spaceId, session));

  // Newer versions of Tarantool have the flag `type`, whose values include `temporary` and `data-temporary`.
  const isTemporary =
    getOption(flags, 'temporary') === true || asString(getOption(flags, 'type')).endsWith('temporary');
  const fields = asList(format);
  return {
    id: spaceId,
    name: asString(name),
    engine: asString(engine),
    isSync: getOption(flags, 'is_sync') === true,
    isReplicated: !isTemporary && getOption(flags, 'group_id') !== localGroupId,
    isReadable,
    format: fields.map(parseField),
    indexes: indexTuples.map(parseIndex),
    foreignKeys: [
      ...fields.flatMap((field, position) => parseForeignKeys(field, { spaceId, position })),
      ...parseForeignKeys(flags, { spaceId, position: null }),
    ],
  };
}

function parseField(field: MsgpackValue): StoredField {
  // When the gateway's Lua role adds a field to a large space, it enforces the type with a constraint, and records the real type in
  // the option `checked_as` (catalog/formats.lua).
  const type = getOption(field, 'checked_as') ?? getOption(field, 'type');
  return {
    name: asString(getOption(field, 'name')),
    type: normalizeTypeName(type),
    isNullable: getOption(field, 'is_nullable') === true,
  };
}

/** Parses the foreign keys in the options of the field at `position`, or in the options of the space if `position` is null. */
function parseForeignKeys(
  options: MsgpackValue | undefined,
  { spaceId, position }: { spaceId: number; position: number | null },
): readonly ForeignKey[] {
  const keysByName = getOption(options, 'foreign_key');
  if (!(keysByName instanceof Map)) return [];

  return [...keysByName.values()].map((key) => {
    // A key that refers to its own space omits `space`.
    const space = Number(getOption(key, 'space') ?? spaceId);
    // In the options of a space, `field` maps referencing fields to referenced fields. In those of a field, it is the referenced field.
    const field = getOption(key, 'field');
    return { space, pairs: field instanceof Map ? [...field] : [[position, field]] };
  });
}

async function canRead(spaceId: number, session: SelectSession): Promise<boolean> {
  try {
    await session.select({ space: spaceId, index: 0, iterator: 'ALL', key: [], limit: 0 });
    return true;
  } catch (error) {
    if (error instanceof PrivilegeMissingError) return false;
    throw error;
  }
}

function parseIndex(indexTuple: EncodedTuple): StoredIndex {
  const [_spaceId, id, name, type, options, rawParts] = decodeTuple(indexTuple);
  const parts = asList(rawParts).map(parsePart);
  const kind = asString(type).toLowerCase();

  const isTreeOrHash = kind === 'tree' || kind === 'hash';
  const isFunctional = getOption(options, 'func') !== null;
  const hasUsableParts = parts.every(hasKnownCollation) && !asList(rawParts).some(hasUnsupportedOption);
  return {
    id: Number(id),
    name: asString(name),
    kind: isTreeOrHash && !isFunctional && hasUsableParts ? kind : 'other',
    isUnique: getOption(options, 'unique') !== false,
    parts,
  };
}

const hasUnsupportedOption = (part: MsgpackValue): boolean =>
  getOption(part, 'path') !== null ||
  getOption(part, 'exclude_null') === true ||
  getOption(part, 'sort_order') === 'desc';

/** Parses a part of an index, which is stored as a map of options or as the list `[field, type]`. */
function parsePart(part: MsgpackValue): IndexPart {
  const [listedField, listedType] = asList(part);
  return {
    field: Number(listedField ?? getOption(part, 'field')),
    type: normalizeTypeName(listedType ?? getOption(part, 'type')),
    // A missing option becomes 0, the id of the collation `none`.
    collation: Number(getOption(part, 'collation')),
    isNullable: getOption(part, 'is_nullable') === true,
  };
}

/** Replaces the type names of Tarantool 1.6, and those of fixed-size numbers such as `uint8`, `int32` and `float64`. */
function normalizeTypeName(rawName: MsgpackValue): string {
  const name = asString(rawName).toLowerCase();
  if (name === 'num' || /^uint\d+$/.test(name)) return 'unsigned';
  if (/^int\d*$/.test(name)) return 'integer';
  if (/^float\d+$/.test(name)) return 'double';
  if (name === 'str') return 'string';
  if (name === '*' || name === '') return 'any';
  return name;
}
