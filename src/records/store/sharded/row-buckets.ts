import { homeBucket } from '../../../shards/bucket-router.js';
import type { Id } from '../../model/ids.js';
import type { Space } from '../../model/space.js';
import type { RowWrite } from '../writer.js';
import { bucketOf, bucketOfId } from './bucket-of.js';

/** Null if the id lacks the sharding key. */
export const bucketOfRow = (space: Space, id: Id, bucketCount: number): number | null =>
  space.shardingKey === null ? homeBucket : bucketOfId(space, id, bucketCount);

/** Null if the node completes it. */
export function idOfWrite(write: RowWrite): Id {
  if (write.operation !== 'add') return write.operation === 'update' ? write.update.id : write.id;
  const parts = write.space.key.map(({ index }) => write.row.values[index] ?? null);
  if (parts.includes(null)) return null;
  return parts.length > 1 ? parts : (parts[0] ?? null);
}

/** The bucket that follows from the write alone. Null if its id is generated, or lacks the sharding key. */
export function bucketOfWrite(write: RowWrite, bucketCount: number): number | null {
  const key = write.space.shardingKey;
  if (key === null || write.operation !== 'add')
    return bucketOfRow(write.space, idOfWrite(write), bucketCount);
  const values = key.map(({ index }) => write.row.values[index] ?? null);
  return values.includes(null) ? null : bucketOf(key, values, bucketCount);
}
