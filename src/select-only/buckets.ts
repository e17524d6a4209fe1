/* vshard's buckets, as the space `_bucket` of a node lists them. Functions reject like the session. */
import { luaTextOf } from '../records/store/sharded/bucket-of.js';
import { BucketSet } from '../shards/bucket-set.js';
import { bucketOfText } from '../shards/hash.js';
import { Extension } from '../tarantool/extensions.js';
import { decodeValue, type Tuple } from '../tarantool/msgpack.js';
import type { BucketStatus } from '../tarantool/node-status.js';
import { parseTuples } from '../tarantool/plain-requests.js';
import type { Session } from './session.js';

export const bucketSpace = '_bucket';

export interface StoredBuckets {
  /** Also those that are arriving, or have left. */
  readonly all: BucketSet;
  readonly readable: BucketSet;
  /** Those of which the node has every row: it has not begun to remove them. */
  readonly intact: BucketSet;
  readonly counts: Pick<BucketStatus, 'active' | 'sending' | 'receiving' | 'garbage'>;
}

const [active, sending] = [
  ['active', 'pinned'],
  ['readonly', 'sending'],
];

/** Reads the buckets of one node. They rarely change, so an equal reply is not parsed again. */
export class BucketReader {
  #last: { readonly body: Buffer; readonly buckets: StoredBuckets } | null = null;

  /** `space` is the id of `_bucket`. */
  async read(space: number, session: Session): Promise<StoredBuckets> {
    // One request is a snapshot. The connection limits the size of its reply.
    const body = await session.selectBody({ space, index: 0, iterator: 'ALL', key: [], limit: 2 ** 31 });
    if (this.#last === null || !this.#last.body.equals(body))
      this.#last = { body: Buffer.from(body), buckets: parseBuckets(parseTuples(body)) };
    return this.#last.buckets;
  }
}

function parseBuckets(tuples: readonly Tuple[]): StoredBuckets {
  const rows = tuples.map(([id, status]) => ({ id: Number(decodeValue(id)), status: decodeValue(status) }));
  const idsOf = (...statuses: readonly unknown[]): number[] =>
    rows.filter(({ status }) => statuses.includes(status)).map(({ id }) => id);
  return {
    all: BucketSet.of(rows.map(({ id }) => id)),
    readable: BucketSet.of(idsOf(...active, ...sending)),
    intact: BucketSet.of(idsOf(...active, ...sending, 'sent')),
    counts: {
      active: idsOf(...active).length,
      sending: idsOf(...sending).length,
      receiving: idsOf('receiving').length,
      garbage: idsOf('sent', 'garbage').length,
    },
  };
}

/** `key` and `bucketField` are positions in a tuple. */
export interface Placement {
  readonly key: readonly number[];
  readonly bucketField: number;
  readonly bucketCount: number;
}

export const bucketIn = (tuple: Tuple, field: number): number => Number(decodeValue(tuple[field]));

/** True if the row is in the bucket that vshard's `bucket_id_strcrc32` makes of its key. */
export function isPlacedBy({ key, bucketField, bucketCount }: Placement, tuple: Tuple): boolean {
  const texts = key.flatMap((field) => hashedTextOf(tuple[field]) ?? []);
  return (
    texts.length === key.length && bucketOfText(texts.join(''), bucketCount) === bucketIn(tuple, bucketField)
  );
}

/** Null if a sharding key cannot have the value. */
function hashedTextOf(field: Buffer | undefined): string | null {
  const value = decodeValue(field);
  if (typeof value === 'string' || Buffer.isBuffer(value)) return String(value);
  if (value instanceof Extension) return value.text;
  if (typeof value === 'bigint') return luaTextOf(String(value), { type: 'integer' });
  return typeof value === 'number' ? luaTextOf(value, { type: 'number' }) : null;
}
