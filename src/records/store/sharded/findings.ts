import type { Operation } from '../batcher.js';
import { keyOfId, type Id } from '../../model/ids.js';
import { parsePageRequest, readPage } from '../../api/page.js';
import { parseReadMode } from '../../query/read-mode.js';
import type { RecordContext } from '../../context.js';
import { idOf, Row } from '../../model/row.js';
import { findSpace, type Referrer, type Space, type SpaceField } from '../../model/space.js';
import type { StoredValue } from '../../values/stored-value.js';
import type { RowWrite } from '../writer.js';
import { bucketOf } from './bucket-of.js';
import { bucketOfRow, bucketOfWrite, idOfWrite } from './row-buckets.js';

/**
 * What a node cannot see about one row of a write, read from the leaders just before it. The node rejects the write, never the
 * gateway: only the node knows whether an earlier attempt was applied.
 */
export interface Finding {
  /** Of the stored row with this id, if the id lacks the sharding key. */
  readonly bucket: number | null;
  /** The fields that refer to no row. */
  readonly missing: readonly string[];
  /** True if it is removed, and a row that the write leaves alone refers to it. */
  readonly is_referenced: boolean;
}

export interface Search extends Pick<RecordContext, 'spaces' | 'reader'> {
  readonly bucketCount: number;
  readonly operation: Operation;
}

const leader = parseReadMode(null);

const hasIdsWithBucket = ({ shardingKey }: Space): boolean =>
  shardingKey?.every(({ isKey }) => isKey) ?? true;

/** True unless the references between two spaces stay on the home shard. */
const crossesShards = (space: Space, other: string | null, spaces: readonly Space[]): boolean =>
  other !== null && (space.shardingKey !== null || findSpace(other, spaces).shardingKey !== null);

export function needsFindings({ space, operation }: RowWrite, spaces: readonly Space[]): boolean {
  if (!hasIdsWithBucket(space)) return true;
  return operation === 'remove'
    ? space.referrers.some((referrer) => crossesShards(space, referrer.space, spaces))
    : space.fields.some(({ references }) => crossesShards(space, references, spaces));
}

/** One finding for each write. Rejects like the reader. */
export function readFindings(writes: readonly RowWrite[], search: Search): Promise<readonly Finding[]> {
  const read = async (write: RowWrite): Promise<Finding> => {
    const { space } = write;
    const referrers = space.referrers.filter(
      (referrer) => write.operation === 'remove' && crossesShards(space, referrer.space, search.spaces),
    );
    const [bucket, missing, uses] = await Promise.all([
      locate(write, search),
      findMissing(write, search),
      Promise.all(referrers.map((referrer) => isUsedBy(referrer, { id: idOfWrite(write), writes }, search))),
    ]);
    return { bucket, missing, is_referenced: uses.includes(true) };
  };
  return Promise.all(writes.map(read));
}

async function locate(write: RowWrite, { reader, operation, bucketCount }: Search): Promise<number | null> {
  const { space } = write;
  const id = idOfWrite(write);
  if (space.shardingKey === null || hasIdsWithBucket(space) || id === null) return null;
  const row = await reader.find(space, id, leader, operation);
  if (row === null) return null;
  const values = space.shardingKey.map((field) => Row.idPart(row, field));
  return bucketOf(space.shardingKey, values, bucketCount);
}

function newValueOf(write: RowWrite, field: SpaceField): StoredValue {
  if (write.operation === 'add') return write.row.values[field.index] ?? field.default;
  return write.operation === 'update' ? (write.update.changes[field.name] ?? null) : null;
}

async function findMissing(write: RowWrite, search: Search): Promise<readonly string[]> {
  const { spaces, reader, operation, bucketCount } = search;
  const bucket = bucketOfWrite(write, bucketCount);
  const check = async (field: SpaceField): Promise<readonly string[]> => {
    const id = newValueOf(write, field);
    if (field.references === null || id === null) return [];
    const target = findSpace(field.references, spaces);
    // The transaction checks a row of the same bucket.
    if (bucket !== null && bucket === bucketOfRow(target, id, bucketCount)) return [];
    return (await reader.find(target, id, leader, operation)) === null ? [field.name] : [];
  };
  return (await Promise.all(write.space.fields.map(check))).flat();
}

/** The rows of `writes` do not count: the transaction checks them, after their changes. */
async function isUsedBy(
  { space: name, field }: Referrer,
  { id, writes }: { readonly id: Id; readonly writes: readonly RowWrite[] },
  { spaces, reader, operation }: Search,
): Promise<boolean> {
  const source = findSpace(name, spaces);
  const written = new Set(
    writes
      .filter((write) => write.space.name === name && write.operation !== 'add')
      .map((write) => keyOfId(source, idOfWrite(write))),
  );
  const refersTo = { field, id: [id].flat()[0] ?? null };
  const request = parsePageRequest(source, { first: written.size + 1 }, { spaces, refersTo });
  const { nodes } = await readPage(request, reader, leader, operation);
  return nodes.some((row) => !written.has(keyOfId(source, idOf(source, row))));
}
