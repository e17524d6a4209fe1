import type { Clock } from '../../../clock.js';
import type { BucketRouter } from '../../../shards/bucket-router.js';
import { BucketSet } from '../../../shards/bucket-set.js';
import { Scatter, type Answer, type Question } from '../../../shards/scatter.js';
import type { Shard } from '../../../shards/shards.js';
import type { Operation } from '../batcher.js';
import { ScanUnfinishedError } from '../../model/errors.js';
import type { ReplyFields } from '../../protocol/read-call.js';
import type { ReadMode } from '../../query/read-mode.js';
import { modeOnShard } from './shard-mode.js';
import type { ShardReader } from './shard-reader.js';

export interface ListOptions {
  readonly router: BucketRouter;
  readonly clock: Clock;
  readonly readerOf: (shard: Shard) => ShardReader;
  readonly mode: ReadMode;
  readonly operation: Operation;
  /** The only one that can have matching rows, or null. */
  readonly bucket: number | null;
}

type Kind = 'page' | 'count';

/** The calls for one page or count of a sharded space. */
export class ListCalls {
  readonly #options: ListOptions;

  constructor(options: ListOptions) {
    this.#options = options;
  }

  /** Covers each bucket of the list. */
  start(kind: Kind, request: object): Promise<readonly Answer[]> {
    const { router, bucket } = this.#options;
    const scatter = this.#scatter(kind, request);
    return bucket === null
      ? scatter.all()
      : scatter.some(BucketSet.range(bucket, bucket), router.map.ownerOf(bucket));
  }

  /** Covers the buckets of an earlier answer, wherever they are now. */
  async resume(kind: Kind, request: object, { buckets, shard }: Answer): Promise<readonly Answer[]> {
    const { clock, operation } = this.#options;
    if (clock.now() >= operation.deadlineAt) throw new ScanUnfinishedError();
    return this.#scatter(kind, request).some(buckets, shard);
  }

  /** For a request that needs no rows of the shard. */
  pageFrom(shard: Shard, request: object): Promise<ReplyFields> {
    return this.#ask('page', request, { shard, buckets: true, needsLeader: false });
  }

  #scatter(kind: Kind, request: object): Scatter {
    const { router, operation } = this.#options;
    return new Scatter(router, operation, (question) => this.#ask(kind, request, question));
  }

  #ask(kind: Kind, request: object, question: Question): Promise<ReplyFields> {
    const { router, readerOf, mode, operation } = this.#options;
    const { shard, buckets } = question;
    return readerOf(shard)[kind]({ ...request, buckets }, modeOnShard(mode, question, router), operation);
  }
}
