import { bucketFieldName, bucketTypes } from '../records/declaration/declared-sharding.js';
import { isPlacedBy } from './buckets.js';
import type { StoredSpace } from './catalog.js';
import type { Session } from './session.js';
import type { Table } from './table.js';

/** With a wrong key, one row in `bucket_count` fits by chance. More rows might not fit a reply. */
const sampleSize = 4;

/** The position of the bucket in the rows, or null. vshard goes by the name of the index, which its `shard_index` can change. */
export function bucketFieldOf({ indexes, format }: StoredSpace): number | null {
  const numeric = indexes.filter(({ parts: [first] }) => first && bucketTypes.includes(first.type));
  const index =
    numeric.find(({ name }) => name === bucketFieldName) ??
    numeric.find(({ parts: [first] }) => first && format[first.field]?.name === bucketFieldName);
  return index?.parts[0]?.field ?? null;
}

/** Resolves to the reason why the gateway would look for rows on the wrong shard, or to null. Rejects like the session. */
export async function problemWithSharding(
  { space: { shardingKey, bucketField: declared }, stored }: Table,
  { session, bucketCount }: { session: Session; bucketCount: number },
): Promise<string | null> {
  const [bucketField, advice] = [bucketFieldOf(stored), 'employee-gateway adopt prints its declaration'];
  if (shardingKey === null)
    return bucketField === null ? null : `is sharded, and needs a sharding_key; ${advice}`;
  if (bucketField !== declared?.index) return `has no index of buckets on the field bucket_id; ${advice}`;
  const placement = { key: shardingKey.map(({ index }) => index), bucketField, bucketCount };
  const first = { space: stored.id, index: 0, iterator: 'ALL', key: [], limit: sampleSize } as const;
  return (await session.select(first)).tuples.every((tuple) => isPlacedBy(placement, tuple))
    ? null
    : `has rows whose bucket_id is not the strcrc32 of the sharding_key for ${bucketCount} buckets; ${advice}`;
}
