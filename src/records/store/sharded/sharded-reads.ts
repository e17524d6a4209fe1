import type { Clock } from '../../../base/clock.js';
import { BadInputError } from '../../../base/errors.js';
import { homeBucket, type BucketRouter } from '../../../shards/bucket-router.js';
import { BucketSet } from '../../../shards/bucket-set.js';
import { Scatter, type ScatterReply, type ScatterRequest } from '../../../shards/scatter.js';
import type { Shard } from '../../../shards/shards.js';
import type { Row } from '../../model/row.js';
import type { Space } from '../../model/space.js';
import type { ListCalls } from '../../protocol/reads.js';
import { everyRow } from '../../query/filter.js';
import type { Read, ReadResults, ReadSelection } from '../../query/read.js';
import { assertCanContinue, type ListPart } from '../lists.js';
import type { StoreOperation } from '../operation.js';
import { ShardReader, type ListRead } from '../shard-reader.js';
import { findBucketForId, findBucketForSelection } from './row-buckets.js';
import { adaptModeToShard } from './shard-mode.js';
import { readShardedPage } from './sharded-page.js';
import { assertSameSharding } from './sharding-conflict.js';

/** Buckets to read, with the shard on which they were last seen, if any. */
interface BucketLocation {
  readonly buckets: BucketSet;
  readonly shard: Shard | null;
}

/** The replies to one request for a list. Together they cover each requested bucket exactly once. */
type ShardParts<Kind extends keyof ListCalls> = readonly (ListPart<Kind> &
  ScatterReply<ListCalls[Kind]['reply']>)[];

interface ShardedReadOptions {
  readonly clock: Clock;
}

/** Refuses a linearizable read, because calls to several shards are not one snapshot. @throws BadInputError */
export function assertNotLinearizable({ mode }: ReadSelection): void {
  if (mode.assurance !== 'linearizable') return;
  throw new BadInputError(
    'read.consistency',
    'must not be LINEARIZABLE for a list or a rule that reads a sharded space: use LEADER',
  );
}

/**
 * Routes reads in a sharded cluster. Each row belongs to a bucket, and buckets can move between shards during a
 * read. Spaces without a sharding key are on the home shard. A "list" is a page, a count or an aggregation.
 */
export class ShardedReads {
  readonly #router: BucketRouter;
  readonly #options: ShardedReadOptions;
  readonly #readers = new WeakMap<Shard, ShardReader>();

  constructor(router: BucketRouter, options: ShardedReadOptions) {
    this.#router = router;
    this.#options = options;
  }

  /** Reads a row of a sharded space by its id. Asks all shards if the id does not tell the bucket. */
  async findRow(read: Read<'row'>, operation: StoreOperation): Promise<Row | null> {
    const router = this.#router;
    const readOnShard = (target: { shard: Shard; needsLeader: boolean }) => {
      const reader = this.#getReader(target.shard, read.space);
      const mode = adaptModeToShard(read.mode, target, router);
      return reader.readRow({ ...read, mode }, operation);
    };

    const bucket = findBucketForId(read.space, read.id, router.bucketCount);
    if (bucket === null) {
      const replies = await new Scatter(router, operation, readOnShard).readAllBuckets();
      const replyWithRow = replies.find(({ result }) => result.row !== null);
      return replyWithRow?.result.row ?? null;
    }

    // The router tries again whenever the callback returns undefined.
    return router.retry(operation, async (failures) => {
      const shard = router.map.findOwner(bucket);
      if (shard === null) return undefined;

      // A retry goes to the leader, because a lagging follower can be wrong about its buckets.
      const needsLeader = failures > 0;
      const result = await readOnShard({ shard, needsLeader }).catch(router.ignoreIfRemoved(shard));
      if (result === undefined) return undefined;

      const shardHasBucket = router.map.parse(result.buckets).has(bucket);
      return shardHasBucket ? result.row : undefined;
    });
  }

  /** Creates the function that sends a request to all shards that can have rows of a list. */
  createListSender<Kind extends keyof ListCalls>(
    read: ListRead<Kind>,
    operation: StoreOperation,
  ): (request: ListCalls[Kind]['request']) => Promise<ShardParts<Kind>> {
    const send = async (
      request: ListCalls[Kind]['request'],
      location: BucketLocation | null,
    ): Promise<ShardParts<Kind>> => {
      const scatter = new Scatter(this.#router, operation, this.#createShardCall(read, request, operation));
      const replies =
        location === null
          ? await scatter.readAllBuckets()
          : await scatter.readBuckets(location.buckets, location.shard);

      return replies.map((reply) => {
        // Continues a scan that the node has stopped early, for the buckets of this reply only.
        const resume: ListPart<Kind>['resume'] = async (nextRequest) => {
          const timeLeftMs = operation.deadlineAt - this.#options.clock.now();
          assertCanContinue(reply.result, read.mode, timeLeftMs);
          return send(nextRequest, reply);
        };
        return Object.assign(reply, { request, resume });
      });
    };

    const firstLocation = this.#locateSingleBucket(read);
    return (request) => send(request, firstLocation);
  }

  readPage(read: Read<'page'>, operation: StoreOperation): Promise<ReadResults['page']> {
    return readShardedPage(read, {
      sendToMatching: this.createListSender(read, operation),
      sendToAll: (request) => {
        const send = this.createListSender({ ...read, filter: everyRow, rule: undefined }, operation);
        return send(request);
      },
      sendToOne: (shard, request) => {
        const callShard = this.#createShardCall(read, request, operation);
        // `buckets: true` stands for all buckets that the shard has.
        return callShard({ shard, buckets: true, needsLeader: false });
      },
    });
  }

  /**
   * Returns the read of a list with a mode that its shards can serve. Rejects a linearizable list of a sharded
   * space.
   */
  async prepareList<T extends ReadSelection>(read: T, operation: StoreOperation): Promise<T> {
    if (read.space.shardingKey === null) return this.adaptToHomeShard(read, operation);
    assertNotLinearizable(read);
    return read;
  }

  /**
   * Returns the read with its mode adapted to the home shard. Waits until the home shard is known, if the mode
   * depends on it.
   */
  async adaptToHomeShard<T extends ReadSelection>(read: T, operation: StoreOperation): Promise<T> {
    if (read.mode.target.kind === 'leader') return read;

    const router = this.#router;
    const shard = await router.retry(operation, async () => router.map.findOwner(homeBucket) ?? undefined);
    return { ...read, mode: adaptModeToShard(read.mode, { shard }, router) };
  }

  /** Locates the only bucket that can have matching rows. Returns null if all buckets must be read. */
  #locateSingleBucket(selection: ReadSelection): BucketLocation | null {
    const bucket = findBucketForSelection(selection, this.#router.bucketCount);
    if (bucket === null) return null;
    return { buckets: BucketSet.range(bucket, bucket), shard: this.#router.map.findOwner(bucket) };
  }

  /** Creates the function that sends a request to one shard, for some or all of its buckets. */
  #createShardCall<Kind extends keyof ListCalls>(
    read: ListRead<Kind>,
    request: ListCalls[Kind]['request'],
    operation: StoreOperation,
  ) {
    return (target: ScatterRequest): Promise<ListCalls[Kind]['reply']> => {
      const mode = adaptModeToShard(read.mode, target, this.#router);
      const reader = this.#getReader(target.shard, read.space);
      return reader.readList({ ...read, mode }, { ...request, buckets: target.buckets }, operation);
    };
  }

  /**
   * Returns the reader of a shard.
   * @throws NotAvailableError if the shard distributes the space differently than the gateway
   */
  #getReader(shard: Shard, space: Space): ShardReader {
    assertSameSharding(space, shard, this.#router.bucketCount);
    const cached = this.#readers.get(shard);
    if (cached !== undefined) return cached;

    const reader = new ShardReader(shard.replicaSet, {
      clock: this.#options.clock,
      target: { buckets: true },
      shardName: () => shard.name,
    });
    this.#readers.set(shard, reader);
    return reader;
  }
}
