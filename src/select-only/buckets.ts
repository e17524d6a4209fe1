import { formatAsLuaString } from '../records/store/sharded/row-buckets.js';
import { BucketSet } from '../shards/bucket-set.js';
import { hashToBucket } from '../shards/hash.js';
import { MsgpackExtension } from '../tarantool/msgpack-extensions.js';
import { decodeValue, type EncodedTuple } from '../tarantool/msgpack.js';
import type { BucketStatus } from '../tarantool/node-status.js';
import { parseTuples } from '../tarantool/plain-requests.js';
import type { SelectSession } from './session.js';

/*
 * Tarantool's sharding module, vshard, hashes the sharding key of each row to a bucket, and moves whole buckets between shards.
 * Each node lists its buckets and their statuses in the space `_bucket`.
 */

export const bucketSpaceName = '_bucket';

export interface StoredBuckets {
  /** Every listed bucket, including those that are arriving or have left. */
  readonly all: BucketSet;
  /** The buckets for which the node serves reads. */
  readonly readable: BucketSet;
  /** The buckets of which the node still has every row: the readable buckets, and sent buckets that it has not begun to remove. */
  readonly intact: BucketSet;
  readonly counts: Pick<BucketStatus, 'active' | 'sending' | 'receiving' | 'garbage'>;
}

const activeStatuses = ['active', 'pinned'];
const sendingStatuses = ['readonly', 'sending'];
const readableStatuses = [...activeStatuses, ...sendingStatuses];
const intactStatuses = [...readableStatuses, 'sent'];

const noLimit = 2 ** 31;

/** Reads the buckets of one node. They rarely change, so an equal reply is not parsed again. */
export class BucketReader {
  #lastReply: { readonly body: Buffer; readonly buckets: StoredBuckets } | null = null;

  async read(bucketSpaceId: number, session: SelectSession): Promise<StoredBuckets> {
    // A single request sees all buckets at one moment. The connection limits the size of the reply.
    const body = await session.selectBody({
      space: bucketSpaceId,
      index: 0,
      iterator: 'ALL',
      key: [],
      limit: noLimit,
    });
    if (this.#lastReply === null || !this.#lastReply.body.equals(body))
      this.#lastReply = { body: Buffer.from(body), buckets: parseBuckets(parseTuples(body)) };
    return this.#lastReply.buckets;
  }
}

function parseBuckets(tuples: readonly EncodedTuple[]): StoredBuckets {
  const buckets = tuples.map(([id, status]) => ({
    id: Number(decodeValue(id)),
    status: decodeValue(status),
  }));
  const findIds = (statuses: readonly unknown[]): number[] =>
    buckets.filter(({ status }) => statuses.includes(status)).map(({ id }) => id);

  return {
    all: BucketSet.of(buckets.map(({ id }) => id)),
    readable: BucketSet.of(findIds(readableStatuses)),
    intact: BucketSet.of(findIds(intactStatuses)),
    counts: {
      active: findIds(activeStatuses).length,
      sending: findIds(sendingStatuses).length,
      receiving: findIds(['receiving']).length,
      garbage: findIds(['sent', 'garbage']).length,
    },
  };
}

/** How the rows of a space are assigned to buckets. */
export interface BucketPlacement {
  /** The positions of the fields of the sharding key in a tuple. */
  readonly key: readonly number[];
  /** The position of the bucket id in a tuple. */
  readonly bucketField: number;
  readonly bucketCount: number;
}

export const readBucketId = (tuple: EncodedTuple, bucketField: number): number =>
  Number(decodeValue(tuple[bucketField]));

/** True if the row is in the bucket that vshard's `bucket_id_strcrc32` computes from its sharding key. */
export function isPlacedBy({ key, bucketField, bucketCount }: BucketPlacement, tuple: EncodedTuple): boolean {
  const hashInputs = key.map((position) => toHashInput(tuple[position]));
  if (hashInputs.includes(null)) return false;

  const expectedBucket = hashToBucket(hashInputs.join(''), bucketCount);
  return expectedBucket === readBucketId(tuple, bucketField);
}

/** Returns the string that vshard hashes for an encoded field. Null if a sharding key cannot have the value. */
function toHashInput(field: Buffer | undefined): string | null {
  const value = decodeValue(field);
  if (typeof value === 'string' || Buffer.isBuffer(value)) return String(value);
  // An extension is a UUID, a decimal or a time.
  if (value instanceof MsgpackExtension) return value.text;
  // vshard hashes the result of Lua's `tostring`, which is `100000000000000ULL` for a large integer.
  if (typeof value === 'bigint') return formatAsLuaString(String(value), { type: 'integer' });
  if (typeof value === 'number') return formatAsLuaString(value, { type: 'number' });
  return null;
}
