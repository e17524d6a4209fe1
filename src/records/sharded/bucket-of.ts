import { bucketOfText } from '../../shards/hash.js';
import type { Id } from '../ids.js';
import type { Fields, Space, SpaceField } from '../space.js';
import type { StoredValue } from '../stored-value.js';

/** The bucket of a row, from the values of its sharding key as they are sent to the nodes. The same as in sharding/buckets.lua. */
export function bucketOf(key: Fields, values: readonly StoredValue[], bucketCount: number): number {
  if (key.length === 1 && key[0].isSerial) return (Number(values[0]) % bucketCount) + 1;
  const parts = key.map((field, index) => luaTextOf(values[index] ?? null, field));
  return bucketOfText(Buffer.concat(parts), bucketCount);
}

/** Null if the space is not sharded, or its id lacks a part of the sharding key. */
export function bucketOfId({ key, shardingKey }: Space, id: Id, bucketCount: number): number | null {
  if (shardingKey === null || !shardingKey.every(({ isKey }) => isKey)) return null;
  const parts = typeof id === 'object' && id !== null ? id : [id];
  const values = shardingKey.map(({ name }) => parts[key.findIndex((part) => part.name === name)] ?? null);
  return bucketOf(shardingKey, values, bucketCount);
}

/** What Lua's `tostring` makes of a field of a tuple. */
function luaTextOf(value: StoredValue, { type }: SpaceField): Buffer {
  const text = String(value);
  if (type === 'varbinary') return Buffer.from(text, 'base64');
  if (type === 'uuid') return Buffer.from(text.toLowerCase());
  // From here on, Tarantool decodes integers as cdata.
  const isWide = type !== 'string' && Math.abs(Number(value)) >= 1e14;
  return Buffer.from(isWide ? `${text}${Number(value) < 0 ? 'LL' : 'ULL'}` : text);
}
