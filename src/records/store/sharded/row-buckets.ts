import { homeBucket } from '../../../shards/bucket-router.js';
import { hashToBucket } from '../../../shards/hash.js';
import type { Id } from '../../model/ids.js';
import { isShardedById, type NonEmptyFields, type Space, type SpaceField } from '../../model/space.js';
import type { Read, ReadSelection } from '../../query/read.js';
import { getStepRowId, getNewRowValues, type WriteStep } from '../../query/write.js';
import { isStoredValue, type StoredValue } from '../../values/stored-value.js';

/*
 * Computes the bucket of a row, which decides its shard, from the fields of its sharding key. The result must
 * equal that of catalog/buckets.lua. Buckets are numbered from 1. All rows of spaces without a sharding key are in
 * the home bucket.
 */

/**
 * Computes the bucket for the values of a sharding key. A generated id contains its bucket; any other key is
 * hashed.
 */
export function computeBucket(
  key: NonEmptyFields,
  values: readonly StoredValue[],
  bucketCount: number,
): number {
  // A filter can ask for a negative id. No row has such an id, so any valid bucket will do.
  if (isShardedById(key)) return (Math.abs(Number(values[0])) % bucketCount) + 1;

  const parts = key.map((field, index) => formatAsLuaString(values[index] ?? null, field));
  return hashToBucket(parts.join(''), bucketCount);
}

/** Returns the bucket for an id. Null if the space is not sharded, or the id lacks a part of the sharding key. */
export function findBucketForId({ key, shardingKey }: Space, id: Id, bucketCount: number): number | null {
  if (shardingKey === null || !shardingKey.every(({ isKey }) => isKey)) return null;

  const idParts = typeof id === 'object' && id !== null ? id : [id];
  const values = shardingKey.map(({ name }) => {
    const index = key.findIndex((field) => field.name === name);
    return idParts[index] ?? null;
  });
  return computeBucket(shardingKey, values, bucketCount);
}

/** Returns the bucket of a row of any space, sharded or not. Null if the id lacks a part of the sharding key. */
export const findBucketForRow = (space: Space, id: Id, bucketCount: number): number | null =>
  space.shardingKey === null ? homeBucket : findBucketForId(space, id, bucketCount);

/**
 * Returns the bucket of the row that a step of a write changes. Null if the step does not give the whole sharding
 * key.
 */
export function findBucketForStep(step: WriteStep, bucketCount: number): number | null {
  const key = step.space.shardingKey;
  const newRow = getNewRowValues(step);
  if (key === null || newRow === null) return findBucketForRow(step.space, getStepRowId(step), bucketCount);

  const values = key.map(({ index }) => newRow[index] ?? null);
  return values.includes(null) ? null : computeBucket(key, values, bucketCount);
}

/**
 * Returns the only bucket that can have matching rows. Null unless the filter or the rule has `eq` on each field
 * of the sharding key.
 */
export function findBucketForSelection(
  { space: { shardingKey }, filter, rule }: ReadSelection,
  bucketCount: number,
): number | null {
  if (shardingKey === null) return null;

  const values = shardingKey.map(({ name }) => {
    const conditions = rule?.[name] ?? filter[name];
    return conditions?.['eq'];
  });
  if (!values.every(isStoredValue)) return null;
  return computeBucket(shardingKey, values, bucketCount);
}

/** Returns the only bucket that a read needs, or null if the read needs every shard. */
export function findBucketForRead(read: Read, bucketCount: number): number | null {
  if (read.space.shardingKey === null) return homeBucket;
  if (read.kind === 'row') return findBucketForId(read.space, read.id, bucketCount);
  return findBucketForSelection(read, bucketCount);
}

/** Above this magnitude, a double cannot represent every integer. */
const maxExactInteger = 2 ** 53;
/** From this magnitude on, Tarantool decodes an integer as 64-bit cdata, which prints with the suffix LL or ULL. */
export const minCdataInteger = 1e14;

/** Formats a value as Lua's `tostring` formats that field of a tuple. Nodes hash this text. */
export function formatAsLuaString(value: StoredValue, { type }: Pick<SpaceField, 'type'>): string {
  if (type === 'string') return String(value);
  if (type === 'uuid') return String(value).toLowerCase();

  if (typeof value === 'number') {
    const isExactInteger = Number.isInteger(value) && Math.abs(value) <= maxExactInteger;
    if (!isExactInteger) return formatLuaFloat(value);
  }

  const number = Number(value);
  const isCdata = Math.abs(number) >= minCdataInteger;
  if (!isCdata) return String(number);
  return number < 0 ? `${value}LL` : `${value}ULL`;
}

/**
 * Formats a number like `%.14g` in C: 14 significant digits, and outside of [1e-4, 1e14) an exponent of at least
 * two digits.
 */
function formatLuaFloat(value: number): string {
  const rounded = Number(value.toPrecision(14));
  const magnitude = Math.abs(rounded);
  if (magnitude >= 1e-4 && magnitude < 1e14) return String(rounded);

  const singleExponentDigit = /(?<=e[+-])\d$/;
  return rounded.toExponential().replace(singleExponentDigit, (digit) => `0${digit}`);
}
