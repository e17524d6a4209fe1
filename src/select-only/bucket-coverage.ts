import { BucketSet } from '../shards/bucket-set.js';
import type { StoredBuckets } from './buckets.js';
import type { SelectSession } from './session.js';

/**
 * Tracks the buckets that one call reads on a shard. A SELECT cannot keep a bucket from moving, so the node's list of buckets is read
 * before the rows, and again afterwards.
 */
export class BucketCoverage {
  readonly #readBuckets: () => Promise<StoredBuckets>;
  /** Null until the first call of `cover`. */
  #bucketsBefore: Promise<StoredBuckets> | null = null;
  readonly #coveredSets: BucketSet[] = [];

  constructor(readBuckets: () => Promise<StoredBuckets>) {
    this.#readBuckets = readBuckets;
  }

  /** Records and returns the requested buckets that the node has. `requested` has ranges such as "1-1500,1502", or is true for all buckets. */
  async cover(requested: string | true): Promise<BucketSet> {
    this.#bucketsBefore ??= this.#readBuckets();
    const { readable } = await this.#bucketsBefore;
    const coveredSet = requested === true ? readable : readable.intersection(BucketSet.parse(requested));
    this.#coveredSets.push(coveredSet);
    return coveredSet;
  }

  /** Rejects with an error that makes the call repeat, if vshard can have removed rows of a covered bucket meanwhile. */
  async assertStillIntact(session: SelectSession): Promise<void> {
    if (this.#coveredSets.length === 0) return;
    const { intact } = await this.#readBuckets();
    const hasLostBucket = this.#coveredSets.some((coveredSet) => !coveredSet.difference(intact).isEmpty);
    if (hasLostBucket) throw session.createRetryableError('TRY_AGAIN', 'A bucket has left during the read');
  }
}
