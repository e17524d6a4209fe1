import type { Fields, Space, SpaceField } from '../model/space.js';
import { fieldTypes, typeNames } from '../values/field-types.js';
import type { Report } from './declared-entries.js';

/* The `sharding_key` of a space. See declaration.ts. */

/** vshard's name for the index of buckets, and ours for its field. */
export const bucketFieldName = 'bucket_id';

/** A bucket is the hash of a text, so equal values must have one text. */
const hashedTypes = typeNames.filter((name) => fieldTypes[name].isShardable);
/** vshard ignores an index of any other type. */
export const bucketTypes = ['unsigned', 'integer', 'number'];

type Keys = Pick<Space, 'name' | 'isExisting' | 'fields' | 'unique'>;

export function parseSharding(
  space: Keys,
  shardingKey: Fields | null,
  report: Report,
): Pick<Space, 'shardingKey' | 'bucketField'> {
  if (shardingKey === null) return { shardingKey, bucketField: null };
  const path = `spaces.${space.name}`;
  for (const field of shardingKey) {
    const problem = problemWithPart(field);
    report(`${path}.sharding_key`, problem !== null && `${field.name} ${problem}`);
  }
  const named = space.fields.find(({ name }) => name === bucketFieldName);
  if (space.isExisting) {
    const bucketField = named !== undefined && bucketTypes.includes(named.type) ? named : null;
    report(`${path}.fields`, bucketField === null && 'must have the number of the bucket, named bucket_id');
    return { shardingKey, bucketField };
  }
  if (named !== undefined) report(`${path}.fields[${named.index}].name`, 'is reserved in a sharded space');
  checkUniqueKeys(space, shardingKey, report);
  return { shardingKey, bucketField: null };
}

function problemWithPart(field: SpaceField): string | null {
  if (field.name === bucketFieldName) return 'is computed from this key, and cannot be a part of it';
  if (!field.isKey && !field.isExisting)
    return 'must be a part of the primary key: add it to key, or shard by the id';
  if (!hashedTypes.includes(field.type)) return `must have one of the types ${hashedTypes.join(', ')}`;
  const isExact = !field.isNullable && field.collation === null && field.default === null;
  return isExact ? null : 'cannot be nullable, or have a collation or a default';
}

function checkUniqueKeys({ name, fields, unique }: Keys, shardingKey: Fields, report: Report): void {
  const check = (parts: Fields, path: string): void =>
    report(
      `spaces.${name}.${path}`,
      !shardingKey.every((field) => parts.includes(field)) &&
        'must contain the sharding key: a shard cannot check the rows of the others; remove it, or leave the space unsharded',
    );
  for (const field of fields) {
    const isWholeKey = fields.every((other) => other.isKey === (other === field));
    if (field.isUnique && !isWholeKey) check([field], `fields[${field.index}].unique`);
  }
  for (const [index, parts] of unique.entries()) check(parts, `unique[${index}]`);
}
