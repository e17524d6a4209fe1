import { BucketSet } from '../shards/bucket-set.js';
import type { StoredBuckets } from './buckets.js';
import type { Session } from './session.js';

/**
 * The buckets that one call reads. Plain requests cannot hold a bucket, so `_bucket` is read before and after the rows.
 * Methods reject like the session.
 */
export class Coverage {
  readonly #read: () => Promise<StoredBuckets>;
  #before: Promise<StoredBuckets> | null = null;
  readonly #covered: BucketSet[] = [];

  constructor(read: () => Promise<StoredBuckets>) {
    this.#read = read;
  }

  /** Resolves to those of the wanted ranges that the node has; with true, to all of its buckets. */
  async add(wanted: string | true): Promise<BucketSet> {
    const { readable } = await (this.#before ??= this.#read());
    const covered = wanted === true ? readable : readable.intersection(BucketSet.parse(wanted));
    this.#covered.push(covered);
    return covered;
  }

  /** Has the router repeat the call if vshard can have removed rows that it should have seen. */
  async confirm(session: Session): Promise<void> {
    if (this.#covered.length === 0) return;
    const { intact } = await this.#read();
    if (this.#covered.some((covered) => !covered.difference(intact).isEmpty))
      throw session.failure('TRY_AGAIN', 'A bucket has left during the read');
  }
}
