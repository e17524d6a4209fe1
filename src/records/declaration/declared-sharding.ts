import type { NonEmptyFields, Space, SpaceField } from '../model/space.js';
import { fieldTypes, typeNames } from '../values/field-types.js';
import type { ReportProblem } from './declared-entries.js';

/*
 * Checks the `sharding_key` of a space in config.yaml. The values of this key decide the bucket of a row, and each bucket is stored on
 * one shard. An existing space belongs to another program, which shards it with the module vshard.
 */

/** The name of the field that stores the bucket of a row. vshard gives its bucket index the same name. */
export const bucketFieldName = 'bucket_id';

/** The types that a sharding key can have. Keys are hashed as strings, so equal values must have the same string. */
const shardableTypes = typeNames.filter((name) => fieldTypes[name].isShardable);
/** The types that the bucket field can have. vshard ignores an index of any other type. */
export const bucketTypes = ['unsigned', 'integer', 'number'];

type PartialSpace = Pick<Space, 'name' | 'isExisting' | 'fields' | 'unique'> & {
  /** The position in config.yaml of each key of `unique`. The keys with a condition have the other positions. */
  readonly uniquePositions: readonly number[];
};

/**
 * Reports the problems of a sharding key, and finds the bucket field of an existing space. A null key means not
 * sharded.
 */
export function parseSharding(
  space: PartialSpace,
  shardingKey: NonEmptyFields | null,
  report: ReportProblem,
): Pick<Space, 'shardingKey' | 'bucketField'> {
  if (shardingKey === null) return { shardingKey, bucketField: null };
  const path = `spaces.${space.name}`;
  for (const field of shardingKey) {
    const problem = findKeyPartProblem(field);
    if (problem !== null) report(`${path}.sharding_key`, `${field.name} ${problem}`);
  }

  const bucketField = space.fields.find(({ name }) => name === bucketFieldName);
  if (space.isExisting) {
    if (bucketField !== undefined && bucketTypes.includes(bucketField.type))
      return { shardingKey, bucketField };
    report(`${path}.fields`, 'must have the number of the bucket, named bucket_id');
    return { shardingKey, bucketField: null };
  }

  // In all other spaces, the nodes add the bucket field themselves.
  if (bucketField !== undefined)
    report(`${path}.fields[${bucketField.index}].name`, 'is reserved in a sharded space');
  checkUniqueKeys(space, shardingKey, report);
  return { shardingKey, bucketField: null };
}

/** Returns why a field cannot be a part of the sharding key, or null if it can. */
function findKeyPartProblem(field: SpaceField): string | null {
  if (field.name === bucketFieldName) return 'is computed from this key, and cannot be a part of it';
  if (!field.isKey && !field.isExisting)
    return 'must be a part of the primary key: add it to key, or shard by the id';
  if (!shardableTypes.includes(field.type)) return `must have one of the types ${shardableTypes.join(', ')}`;
  if (field.isNullable || field.collation !== null || field.default !== null)
    return 'cannot be nullable, or have a collation or a default';
  return null;
}

/** Returns why the shards cannot enforce a unique key, or null. A null `shardingKey` means not sharded. */
export function findShardedKeyProblem(
  uniqueKey: readonly SpaceField[],
  shardingKey: NonEmptyFields | null,
): string | null {
  if (shardingKey === null || shardingKey.every((field) => uniqueKey.includes(field))) return null;
  return 'must contain the sharding key: a shard cannot check the rows of the others; remove it, or leave the space unsharded';
}

/** Reports each unique key that does not contain the whole sharding key. */
function checkUniqueKeys(
  { name, fields, unique, uniquePositions }: PartialSpace,
  shardingKey: NonEmptyFields,
  report: ReportProblem,
): void {
  const checkKey = (uniqueKey: NonEmptyFields, path: string): void => {
    report(`spaces.${name}.${path}`, findShardedKeyProblem(uniqueKey, shardingKey));
  };

  const primaryKey = fields.filter(({ isKey }) => isKey);
  for (const field of fields) {
    const isWholePrimaryKey = field.isKey && primaryKey.length === 1;
    if (field.isUnique && !isWholePrimaryKey) checkKey([field], `fields[${field.index}].unique`);
  }
  for (const [index, uniqueKey] of unique.entries()) checkKey(uniqueKey, `unique[${uniquePositions[index]}]`);
}
