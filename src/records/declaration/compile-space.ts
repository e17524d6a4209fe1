import { asObject } from '../../base/json.js';
import { listClaimComparisons } from '../model/claim-comparisons.js';
import { snakeCase } from '../model/names.js';
import { hasDefault, ruleKinds, type Space, type SpaceField } from '../model/space.js';
import { compileConditionalKey, compileConstraints } from './compile-checks.js';
import { asDeclaredList, isNonEmptyMap, type DeclaredMap } from './declared-entries.js';
import { digestValue } from './hash.js';

/*
 * Compiles a valid space into the plain data that a node loads: records/declaration/declared_space.lua. It has only what a node enforces
 * or stores. A field is mentioned by its position, from 1. Lua would read null as a value, so an absent option is undefined.
 */

const toPosition = ({ index }: SpaceField): number => index + 1;
const toPositions = (fields: readonly SpaceField[]): readonly number[] => fields.map(toPosition);

/** `entry` is the YAML of the space. */
export function compileSpace(space: Space, entry: DeclaredMap) {
  const fieldEntries = asDeclaredList(entry['fields']).map(asObject);
  const claimComparisons = listClaimComparisons(space, []);
  const fields = space.fields.map((field) => ({
    ...compileField(field, space, fieldEntries[field.index] ?? {}),
    // A conversion to lower case must not merge two values of this claim.
    compared_claim: claimComparisons.find(({ fieldName }) => fieldName === field.name)?.claim,
  }));
  const { shardingKey, bucketField, expires } = space;
  return {
    name: space.name,
    renamed_from: space.renamedFrom ?? undefined,
    // Sequences and error codes are named after the singular, and the lists on referenced rows after the plural.
    singular: space.names.code.toLowerCase(),
    plural: snakeCase(space.names.many),
    // Without a value, the space belongs to whoever has created it.
    existing: entry['existing'] ?? undefined,
    is_read_only: space.isReadOnly,
    is_sync: space.isSync,
    fields,
    key: toPositions(space.key),
    ...compileIndexes(space, entry, fields),
    search: space.isSearchDeclared ? toPositions(space.search) : undefined,
    sharding_key: shardingKey === null ? undefined : toPositions(shardingKey),
    is_sharded_by_id: !space.isExisting && shardingKey?.length === 1 && shardingKey[0].isSerial,
    bucket_field: bucketField === null ? undefined : toPosition(bucketField),
    expires: expires === null ? undefined : toPosition(expires),
    has_constraints: space.constraints.length > 0,
    declared_constraints: compileConstraints(space.constraints),
    removed: asDeclaredList(entry['removed']),
    rows: asDeclaredList(entry['rows']).map((row) => compileRow(row, space)),
    // A node refuses a gateway that does not apply rules.
    has_rules: [entry, ...fieldEntries].some(hasRule),
    ...digestAccess(space, entry),
  };
}

function compileField(field: SpaceField, space: Space, entry: DeclaredMap) {
  const isWholeKey = field.isKey && space.key.length === 1;
  return {
    name: field.name,
    renamed_from: field.renamedFrom ?? undefined,
    number: toPosition(field),
    type_name: field.type,
    is_key: field.isKey,
    // True only for the generated id itself.
    is_serial: field.isSerial && field.references === null,
    is_nullable: field.isNullable,
    // These two ask for more than the primary index.
    is_unique: field.isUnique && !isWholeKey,
    is_indexed: field.isIndexed && field.index !== space.key[0].index,
    is_multiline: field.isMultiline,
    keeps_ends: field.keepsEnds,
    is_lowercase: field.isLowercase,
    collation: field.collation ?? undefined,
    values: field.values ?? undefined,
    min: field.min ?? undefined,
    max: field.max ?? undefined,
    has_declared_limit: entry['min'] !== undefined || entry['max'] !== undefined,
    scale: field.scale ?? undefined,
    references: field.references ?? undefined,
    inverse: field.inverse ?? undefined,
    on_remove: field.onRemove === 'restrict' ? undefined : field.onRemove,
    is_tree: field.isTree,
    has_default: hasDefault(field),
    // As it is written, because the format of the space records that spelling.
    given_default: field.default === null ? undefined : entry['default'],
    defaults_to_now: field.defaultsToNow,
    initial: field.initial ?? undefined,
    is_update_time: field.isSetOnUpdate && field.updateClaim === null,
    is_author: field.updateClaim !== null,
  };
}

/** `sorted_by` has the fields of each secondary index, and `unique` those of each unique key without a condition. */
function compileIndexes(
  space: Space,
  entry: DeclaredMap,
  fields: readonly ReturnType<typeof compileField>[],
) {
  const uniqueEntries = asDeclaredList(entry['unique']);
  const places = [...uniqueEntries.keys()].filter((index) => isNonEmptyMap(uniqueEntries[index]));
  const conditionalKeys = space.conditionalKeys.map(compileConditionalKey).map((key, index) => ({
    ...key,
    name: `unique[${places[index]}]`,
    fields: toPositions(key.fields),
    columns: toPositions(key.columns),
  }));

  const indexedFields = fields.filter((field) => field.is_indexed).map(({ number }) => [number]);
  const uniqueFields = fields.filter((field) => field.is_unique).map(({ number }) => [number]);
  const uniqueKeys = space.unique.map(toPositions);
  return {
    sorted_by: [
      ...indexedFields,
      ...space.indexes.map(toPositions),
      ...uniqueKeys,
      ...conditionalKeys.map(({ columns }) => columns),
    ],
    unique: [...uniqueFields, ...uniqueKeys],
    conditional_keys: conditionalKeys,
  };
}

/** Returns the values of an initial row. For null, the node takes the default of a required field. */
function compileRow(row: unknown, { fields }: Space): readonly unknown[] {
  return fields.map(({ name, index, initial }) => {
    const value: unknown = Array.isArray(row) ? row[index] : asObject(row)[name];
    return value === undefined ? initial : value;
  });
}

const hasRule = (entry: DeclaredMap): boolean =>
  ruleKinds.some((kind) => kind in entry && entry[kind] !== true);

/** The keys that decide who has access. `expires` turns an update into a removal, and rules follow references. */
const spaceAccessKeys = [...ruleKinds, 'rules', 'read_only', 'mutations', 'expires'];
const fieldAccessKeys = ['read', 'write', 'update', 'permission', 'immutable', 'references', 'same'];

/**
 * Returns digests by which a node tells whether a release has changed any access: records/releases/retired.lua. `former_access` has
 * those of the renamed fields under their former names.
 */
function digestAccess(space: Space, entry: DeclaredMap) {
  const digestField = (name: string, { index, preset, updateClaim }: SpaceField) => {
    const fieldEntry = asObject(asDeclaredList(entry['fields'])[index]);
    const digests = [[name, digestValue([preset, ...fieldAccessKeys.map((key) => fieldEntry[key])])]];
    // A new author is no change: the nodes clear it in the updates of a gateway that does not know its claim.
    return updateClaim === null ? digests : [...digests, [`${name}.author`, updateClaim]];
  };
  const ofDerivedFields = Object.entries(asObject(entry['derived'])).map(([name, given]) => [
    `${name}.derived`,
    digestValue(given),
  ]);
  const ofFormerNames = space.fields.flatMap((field) =>
    field.renamedFrom === null ? [] : digestField(field.renamedFrom, field),
  );
  return {
    access: Object.fromEntries([
      ['', digestValue(spaceAccessKeys.map((key) => entry[key]))],
      ...space.fields.flatMap((field) => digestField(field.name, field)),
      ...ofDerivedFields,
    ]),
    former_access: Object.fromEntries(ofFormerNames),
  };
}
