import { homeBucket } from '../../../shards/bucket-router.js';
import { bucketOfText } from '../../../shards/hash.js';
import type { Id } from '../../model/ids.js';
import { isShardedById, type Fields, type Space, type SpaceField } from '../../model/space.js';
import type { Read, Selection } from '../../query/read.js';
import { idOfStep, newRowOf, type Step } from '../../query/write.js';
import { isStoredValue, type StoredValue } from '../../values/stored-value.js';

/** The bucket of a row, from the values of its sharding key as they are sent to the nodes. The same as in catalog/buckets.lua. */
export function bucketOf(key: Fields, values: readonly StoredValue[], bucketCount: number): number {
  // A filter can have a negative id, which no bucket has.
  if (isShardedById(key)) return (Math.abs(Number(values[0])) % bucketCount) + 1;
  const parts = key.map((field, index) => luaTextOf(values[index] ?? null, field));
  return bucketOfText(parts.join(''), bucketCount);
}

/** Null if the space is not sharded, or its id lacks a part of the sharding key. */
export function bucketOfId({ key, shardingKey }: Space, id: Id, bucketCount: number): number | null {
  if (shardingKey === null || !shardingKey.every(({ isKey }) => isKey)) return null;
  const parts = typeof id === 'object' && id !== null ? id : [id];
  const values = shardingKey.map(({ name }) => parts[key.findIndex((part) => part.name === name)] ?? null);
  return bucketOf(shardingKey, values, bucketCount);
}

/** Null if the id lacks the sharding key. */
export const bucketOfRow = (space: Space, id: Id, bucketCount: number): number | null =>
  space.shardingKey === null ? homeBucket : bucketOfId(space, id, bucketCount);

/** The bucket that follows from the step alone. Null if its id is generated, or lacks the sharding key. */
export function bucketOfStep(step: Step, bucketCount: number): number | null {
  const [key, row] = [step.space.shardingKey, newRowOf(step)];
  if (key === null || row === null) return bucketOfRow(step.space, idOfStep(step), bucketCount);
  const values = key.map(({ index }) => row[index] ?? null);
  return values.includes(null) ? null : bucketOf(key, values, bucketCount);
}

type End = readonly [Space, SpaceField];

const isShardedBy = ([{ shardingKey }, field]: End): boolean =>
  shardingKey?.length === 1 && shardingKey[0].name === field.name;

/** True if rows of two spaces have the same bucket whenever these fields are equal. */
export const sharesBuckets = (a: End, b: End): boolean =>
  isShardedBy(a) && isShardedBy(b) && isShardedById(a[0].shardingKey) === isShardedById(b[0].shardingKey);

/** Null unless the filter or the rule has `eq` on each field of the sharding key. */
export function bucketOfSelection(
  { space: { shardingKey }, filter, rule }: Selection,
  bucketCount: number,
): number | null {
  const values = shardingKey?.map(({ name }) => (rule?.[name] ?? filter[name])?.['eq']) ?? [];
  if (shardingKey === null || !values.every(isStoredValue)) return null;
  return bucketOf(shardingKey, values, bucketCount);
}

/** Null if the read needs every shard. */
export function bucketOfRead(read: Read, bucketCount: number): number | null {
  if (read.space.shardingKey === null) return homeBucket;
  if (read.kind === 'row') return bucketOfId(read.space, read.id, bucketCount);
  return bucketOfSelection(read, bucketCount);
}

/** What Lua's `tostring` makes of a field of a tuple. */
export function luaTextOf(value: StoredValue, { type }: Pick<SpaceField, 'type'>): string {
  if (type === 'string') return String(value);
  if (type === 'uuid') return String(value).toLowerCase();
  const number = Number(value);
  if (typeof value === 'number' && !(Number.isInteger(value) && Math.abs(value) <= 2 ** 53))
    return floatText(value);
  // From here on, Tarantool decodes integers as cdata.
  return Math.abs(number) >= 1e14 ? `${value}${number < 0 ? 'LL' : 'ULL'}` : String(number);
}

/** The format `%.14g`. */
function floatText(value: number): string {
  const rounded = Number(value.toPrecision(14));
  if (Math.abs(rounded) >= 1e-4 && Math.abs(rounded) < 1e14) return String(rounded);
  return rounded.toExponential().replace(/(?<=e[+-])\d$/, '0$&');
}
