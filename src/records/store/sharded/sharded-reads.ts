import type { Clock } from '../../../base/clock.js';
import { BadInputError } from '../../../base/errors.js';
import { homeBucket, type BucketRouter } from '../../../shards/bucket-router.js';
import { BucketSet } from '../../../shards/bucket-set.js';
import { Scatter, type ScatterReply, type ScatterRequest } from '../../../shards/scatter.js';
import type { Shard } from '../../../shards/shards.js';
import type { Row } from '../../model/row.js';
import type { Space } from '../../model/space.js';
import type { ListKind, RepliesByKind } from '../../protocol/read-replies.js';
import type { Read, ReadKind, ReadResults, ReadSelection, SharedMoment } from '../../query/read.js';
import { findParent } from '../alike-reads.js';
import { assertCanContinue, concatLists, type ListPart } from '../lists.js';
import type { StoreOperation } from '../operation.js';
import { findMoment, type ReadStep } from '../read-step.js';
import { ShardReader } from '../shard-reader.js';
import { findBucketForId, findBucketForSelection } from './row-buckets.js';
import { adaptModeToShard } from './shard-mode.js';
import { readShardedPage } from './sharded-page.js';
import { assertSameSharding } from './sharding-conflict.js';

/** Buckets to read, with the shard on which they were last seen, if any. */
interface BucketLocation {
  readonly buckets: BucketSet;
  readonly shard: Shard | null;
  /** True if no other bucket can have rows of the list. */
  readonly hasAllRows?: true;
}

interface StepRequest<Kind extends ReadKind> {
  readonly read: Read<Kind>;
  readonly step: ReadStep;
  readonly operation: StoreOperation;
}

/** The replies to one request for a list. Together they cover each requested bucket exactly once. */
type ShardParts<Kind extends ListKind> = readonly (ListPart<Kind> & ScatterReply<RepliesByKind[Kind]>)[];

interface ShardedReadOptions {
  readonly isSelectOnly: boolean;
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
 * read. Spaces without a sharding key are on the home shard. A "list" is a page, a count or an aggregation. A "step"
 * is one request of a read: a list needs further steps if a node stops its scan early.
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
  async findRow(read: Read<'row'>, step: ReadStep, operation: StoreOperation): Promise<Row | null> {
    const router = this.#router;
    const readOnShard = ({ shard, needsLeader }: Omit<ScatterRequest, 'buckets'>) =>
      this.#readOnShard({ read, step, operation }, { shard, needsLeader, buckets: true });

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

  /** Sends the first step of a list to all shards that can have its rows. */
  readParts<Kind extends ListKind>(
    read: Read<Kind>,
    step: ReadStep,
    operation: StoreOperation,
  ): Promise<ShardParts<Kind>> {
    const request = { read, step, operation };
    if (read.sharedMoment !== undefined) return this.#scatterAtMoment(request, read.sharedMoment);
    return this.#scatter(request, this.#locateSingleBucket(read));
  }

  /** Asks each shard for the buckets that it had at its moment, wherever they are now. */
  async #scatterAtMoment<Kind extends ListKind>(
    { read, step, operation }: StepRequest<Kind>,
    shared: SharedMoment,
  ): Promise<ShardParts<Kind>> {
    const { holdSeconds, parts } = shared;
    if (parts === undefined) {
      const request = { read, step: { ...step, holdSeconds }, operation };
      const replies = await this.#scatter(request, this.#locateSingleBucket(read));
      shared.parts = replies.map(({ shard, buckets, result }) => ({
        shard,
        buckets,
        moment: findMoment(result),
      }));
      return replies;
    }
    const repliesByPart = parts.map(({ moment, ...location }) =>
      this.#scatter({ read, step: { ...step, holdSeconds, moment }, operation }, location),
    );
    return concatLists(await Promise.all(repliesByPart));
  }

  readPage(read: Read<'page'>, firstStep: ReadStep, operation: StoreOperation): Promise<ReadResults['page']> {
    const { tally } = firstStep;
    return readShardedPage(read, {
      sendToMatching: () => this.readParts(read, firstStep, operation),
      sendToAll: (step) => this.#scatter({ read, step: { ...step, tally }, operation }, null),
      // `buckets: true` stands for all buckets that the shard has.
      sendToOne: (shard, step) =>
        this.#readOnShard({ read, step, operation }, { shard, buckets: true, needsLeader: false }),
    });
  }

  /** Sends a step of a list for some buckets, or for all buckets if `location` is null. */
  async #scatter<Kind extends ListKind>(
    request: StepRequest<Kind>,
    location: BucketLocation | null,
  ): Promise<ShardParts<Kind>> {
    const { read, step, operation } = request;
    const isNestedListInOneBucket = location?.hasAllRows === true && findParent(read) !== null;
    const scatter = new Scatter(this.#router, operation, (target) =>
      isNestedListInOneBucket
        ? this.#readOnWholeShard(request, target, location.buckets)
        : this.#readOnShard(request, target),
    );
    const replies =
      location === null
        ? await scatter.readAllBuckets()
        : await scatter.readBuckets(location.buckets, location.shard);

    return replies.map((reply) => {
      // Continues a scan that the node has stopped early, for the buckets of this reply only.
      const resume: ListPart<Kind>['resume'] = async (nextStep) => {
        assertCanContinue(reply.result, { operation, now: this.#options.clock.now() });
        return this.#scatter({ read, step: nextStep, operation }, reply);
      };
      return Object.assign(reply, { step, operation, resume });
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
    return {
      buckets: BucketSet.range(bucket, bucket),
      shard: this.#router.map.findOwner(bucket),
      hasAllRows: true,
    };
  }

  /** Sends a step to one shard, for some or all of its buckets. */
  #readOnShard<Kind extends ReadKind>(
    { read, step, operation }: StepRequest<Kind>,
    target: ScatterRequest,
  ): Promise<RepliesByKind[Kind]> {
    const mode = adaptModeToShard(read.mode, target, this.#router);
    const localRead: Read<Kind> = mode === read.mode ? read : { ...read, mode };
    const localStep = Object.assign({ buckets: target.buckets, followsBuckets: target.needsLeader }, step);
    return this.#getReader(target.shard, read.space).read<Kind>(localRead, localStep, operation);
  }

  /**
   * Reads a nested list whose rows are all in the `wanted` buckets, but asks for all buckets of the shard. The requests for
   * parent rows in different buckets are then alike, and can be batched into one read.
   */
  async #readOnWholeShard<Kind extends ListKind>(
    request: StepRequest<Kind>,
    { shard, needsLeader }: ScatterRequest,
    wanted: BucketSet,
  ): Promise<RepliesByKind[Kind]> {
    const reply = await this.#readOnShard(request, { shard, needsLeader, buckets: true });
    const covered = this.#router.map.parse(reply.buckets).intersection(wanted);
    return { ...reply, buckets: String(covered) };
  }

  /**
   * Returns the reader of a shard.
   * @throws NotAvailableError if the shard distributes the space differently than the gateway
   */
  #getReader(shard: Shard, space: Space): ShardReader {
    assertSameSharding(space, shard, this.#router.bucketCount);
    return this.#readers.getOrInsertComputed(
      shard,
      () =>
        new ShardReader(shard.replicaSet, {
          clock: this.#options.clock,
          isSelectOnly: this.#options.isSelectOnly,
          shardName: () => shard.name,
        }),
    );
  }
}
