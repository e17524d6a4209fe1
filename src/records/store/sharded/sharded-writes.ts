import type { Clock } from '../../../base/clock.js';
import { toOutcomeUnknownError, type FailedAttempts } from '../../../replicaset/errors.js';
import type { ReplicaSetRequestOptions, RetriedWriteOptions } from '../../../replicaset/replica-set.js';
import { homeBucket, type BucketRouter } from '../../../shards/bucket-router.js';
import { hashToBucket } from '../../../shards/hash.js';
import { isRejected, type Reply } from '../../../tarantool/reply.js';
import { ReadNotRepeatableError, SeveralShardsError } from '../../model/errors.js';
import type { Id } from '../../model/ids.js';
import type { Space } from '../../model/space.js';
import { outdatedFindingsCode } from '../../protocol/announcements.js';
import { callDryRun } from '../../protocol/dry-runs.js';
import { encodeRepeatedRead } from '../../protocol/repeated-reads.js';
import { parseRejection } from '../../protocol/rejection.js';
import { encodeTaskStarts } from '../../protocol/task-calls.js';
import { encodeAccess, type WriteRequest } from '../../protocol/writes.js';
import { leaderMode } from '../../query/read-mode.js';
import type { RowReadable, PlacedRead } from '../../query/read.js';
import {
  getCompletion,
  getReads,
  isComputed,
  lastProbeMs,
  type Write,
  type WriteAccess,
  getWriteCodeKind,
  hasReadsAfterSteps,
} from '../../query/write.js';
import { Join, type JoinScope } from '../joins/join.js';
import { NodeReach } from '../joins/reach.js';
import type { StoreOperation } from '../operation.js';
import type { TextJudge } from '../text-judge.js';
import { Announcer, type AnnouncedRows, type Announcement } from './announcer.js';
import { findBucketForRead, findBucketForRow, findBucketForStep } from './row-buckets.js';
import { needsFindings, readFindings } from './findings.js';
import { assertSameSharding } from './sharding-conflict.js';
import { completeTaskStarts } from './task-starts.js';
import { hasCrossShardRules, rewriteRulesForOneShard } from './write-rules.js';

/**
 * Calls `draw` for random ids until an id falls on the shard that the write already uses for its steps, reads or
 * earlier ids.
 */
export type IdDrawer = <T extends Id>(space: Space, draw: () => T) => T;

/** A write that is still being built: its `steps` and `reads` can grow. */
export interface GrowingWrite extends Pick<Write, 'spaces' | 'steps'> {
  readonly reads: readonly PlacedRead[];
  /** Where the commit begins. New rows go there, unless other rows decide on the shard. */
  readonly start: { readonly idempotencyKey: string } | { readonly bucket: number };
}

interface ShardedWriteScope {
  readonly spaces: readonly Space[];
  /** Opens a reader that applies no row-level rules. */
  readonly openUnrestricted: (operation: StoreOperation) => RowReadable;
  readonly judge: TextJudge;
  readonly clock: Clock;
}

/** A request with what the gateway has read from other shards. */
interface PreparedWrite {
  readonly request: WriteRequest;
  readonly announcement: Announcement | null;
}

const canCommit = ({ mode }: Write): boolean => mode === 'client' || mode === 'code' || mode === 'import';

/**
 * Routes writes in a sharded cluster, by the rules of write/placement.lua. A write is one transaction whose steps each
 * change one row, so all these rows must be on one shard. Each row belongs to a bucket. One bucket also stores the outcome
 * of the write: the reply that a retry gets. Spaces without a sharding key are in the home bucket.
 */
export class ShardedWrites {
  readonly #router: BucketRouter;
  readonly #scope: ShardedWriteScope;
  readonly #reach: NodeReach;
  readonly #announcer: Announcer;

  constructor(router: BucketRouter, scope: ShardedWriteScope) {
    this.#router = router;
    this.#scope = scope;
    this.#reach = new NodeReach(scope.spaces, { isSelectOnly: false });
    this.#announcer = new Announcer(router, scope.clock);
  }

  /**
   * Reads what the writing node cannot see on other shards, and sends the write. Rejects like `ReplicaSet.write`,
   * like a read, or with SeveralShardsError.
   */
  async send(request: WriteRequest, write: Write, options: RetriedWriteOptions): Promise<Reply> {
    const startedAt = this.#scope.clock.now();
    for (let retries = 0; ; retries += 1) {
      const reply = await this.#prepareAndSend(request, write, options);
      if (!isRejected(reply, outdatedFindingsCode)) return reply;
      // The node has found no outcome, and refuses late copies of this request too. So no attempt was or will be applied.
      const hasRemovals = write.steps.some(({ kind }) => kind === 'remove');
      const refusal = { shardName: String(reply['shard']), retries, startedAt, hasRemovals };
      await this.#announcer.prepareRetry(refusal, options);
    }
  }

  async #prepareAndSend(request: WriteRequest, write: Write, options: RetriedWriteOptions): Promise<Reply> {
    let prepared: PreparedWrite;
    try {
      prepared = await this.#prepare(request, write, options);
    } catch (error) {
      const stored = write.mode === 'client' ? await this.#findStoredReply(request, write, options) : null;
      if (stored?.status !== 'ok') throw error;
      return stored;
    }
    await this.#addTaskStarts(prepared.request, write, options);
    return this.#sendPrepared(prepared, write, options);
  }

  async #addTaskStarts(prepared: WriteRequest, write: Write, options: RetriedWriteOptions): Promise<void> {
    if (prepared.task_starts === undefined || write.mode !== 'code' || write.enqueued === undefined) return;
    const scope = { ...options, shards: this.#router.shards.all, clock: this.#scope.clock };
    prepared.task_starts = encodeTaskStarts(await completeTaskStarts(write.enqueued, scope));
  }

  /** A retry needs nothing from other shards if the first attempt was applied. Null if its own shard cannot tell. */
  async #findStoredReply(
    request: WriteRequest,
    write: Write,
    options: RetriedWriteOptions,
  ): Promise<Reply | null> {
    const owner = this.#router.map.findOwner(this.#chooseFirstBucket(request, write));
    if (owner?.replicaSet.view.leader == null) return null;
    const probe = { ...request, findings: null, is_probe: true } as const;
    return this.#sendPrepared({ request: probe, announcement: null }, write, {
      ...options,
      deadlineAt: options.deadlineAt + lastProbeMs,
    }).catch(() => null);
  }

  async #prepare(request: WriteRequest, write: Write, options: RetriedWriteOptions): Promise<PreparedWrite> {
    const { spaces } = this.#scope;
    // Findings are facts that the writing node needs from other shards, such as whether a referenced row exists.
    const needsLookups = write.steps.some((step) => needsFindings(step, spaces));
    const found = needsLookups ? await this.#readFindings(write, options) : null;
    const prepared: WriteRequest = { ...request, findings: found?.findings ?? null };

    const { access } = write;
    const reads = getReads(write);
    if (reads.length > 0)
      prepared.reads = reads.map((read) => encodeReadWithBucket(read, this.#router.bucketCount));
    if (access !== undefined && hasCrossShardRules(write, { spaces, reach: this.#reach }))
      prepared.access = await this.#encodeRulesForOneShard(access, write, options);
    return { request: prepared, announcement: found?.announcement ?? null };
  }

  async #sendPrepared(prepared: PreparedWrite, write: Write, options: RetriedWriteOptions): Promise<Reply> {
    const sendTo = (bucket: number) => this.#sendToBucket({ ...prepared, bucket }, write, options);
    let reply = await sendTo(this.#chooseFirstBucket(prepared.request, write));
    // If the rows are on another shard than the first bucket, the node rejects with FORWARDED, and names the bucket of the rows.
    // A task must note that bucket before its write goes there, so its runner gets the rejection.
    const isForwarded = isRejected(reply, 'FORWARDED') && getCompletion(write) === undefined;
    if (isForwarded) reply = await sendTo(parseRejection(reply).bucket);

    if (!isRejected(reply, 'SEVERAL_SHARDS')) return reply;
    throw this.#createSeveralShardsError(parseRejection(reply).row_buckets, write);
  }

  /** Chooses the bucket for the new rows of a write. Every attempt with the same other rows gets the same bucket. */
  chooseBucket({ spaces, steps, reads, start }: GrowingWrite): number {
    const { bucketCount } = this.#router;
    for (const step of steps) {
      const bucket = findBucketForStep(step, bucketCount);
      if (bucket !== null) return bucket;
    }
    for (const { read } of reads) {
      const bucket = findBucketForRead(read, bucketCount);
      if (bucket !== null) return bucket;
    }
    if (spaces.some(({ shardingKey }) => shardingKey === null)) return homeBucket;
    return 'bucket' in start ? start.bucket : hashToBucket(start.idempotencyKey, bucketCount);
  }

  createIdDrawer(write: GrowingWrite): IdDrawer {
    return (space, draw) => {
      const targetBucket = this.chooseBucket(write);
      while (true) {
        const id = draw();
        const bucket =
          space.shardingKey === null ? null : findBucketForRow(space, id, this.#router.bucketCount);
        // Any id will do if ids do not decide the bucket.
        if (bucket === null || this.#areOnSameShard(bucket, targetBucket)) return id;
      }
    };
  }

  #areOnSameShard(bucket: number, otherBucket: number): boolean {
    if (bucket === otherBucket) return true;
    const shard = this.#router.map.findOwner(bucket);
    return shard !== null && shard === this.#router.map.findOwner(otherBucket);
  }

  /** Looks up the rows and references of the steps on other shards. */
  #readFindings(write: Write, options: ReplicaSetRequestOptions) {
    const { steps, access } = write;
    const announce = (rows: AnnouncedRows) => this.#announcer.announce(rows, options);
    return readFindings(steps, {
      spaces: this.#scope.spaces,
      bucketCount: this.#router.bucketCount,
      visible: access?.read ?? {},
      store: this.#scope.openUnrestricted({ ...options }),
      announce: canCommit(write) ? announce : undefined,
    });
  }

  /** Encodes the row-level rules of a write, after replacing their relations to other shards by values. */
  async #encodeRulesForOneShard(access: WriteAccess, { steps }: Write, options: ReplicaSetRequestOptions) {
    const { spaces, openUnrestricted, judge } = this.#scope;
    const reach = this.#reach;
    const read: JoinScope['read'] = (requested, operation) => openUnrestricted(operation).read(requested);
    const join = new Join({ reach, judge, read, operation: { ...options }, mode: leaderMode });
    const store = openUnrestricted({ ...options });

    const localRules = await rewriteRulesForOneShard(access, steps, { spaces, reach, join, store });
    return encodeAccess(localRules);
  }

  /** Chooses a bucket that is the same for every attempt, so that a retry finds the stored outcome. */
  #chooseFirstBucket({ request_id: idempotencyKey }: WriteRequest, write: Write): number {
    const { origin, spaces, steps } = write;
    const givenBucket = write.mode === 'dryRun' ? write.bucket : getCompletion(write)?.bucket;
    if (givenBucket !== undefined) return givenBucket;

    const { bucketCount } = this.#router;
    if (spaces.every(({ shardingKey }) => shardingKey === null)) return homeBucket;

    // Steps that custom code has computed can differ between attempts.
    const stableStep = isComputed(origin) ? undefined : steps[0];
    const stepBucket = stableStep && findBucketForStep(stableStep, bucketCount);
    return stepBucket ?? hashToBucket(idempotencyKey, bucketCount);
  }

  /**
   * Sends a write to the shard that has its bucket, and follows the bucket if it moves. An attempt without a reply can have
   * been applied, even if that shard answers the retry with WRONG_BUCKET: the stored outcome moves with the bucket. So failed
   * attempts are collected across all shards, and decide whether a final failure is reported as an unknown outcome.
   */
  async #sendToBucket(
    { request, announcement, bucket }: PreparedWrite & { readonly bucket: number },
    write: Write,
    options: RetriedWriteOptions,
  ): Promise<Reply> {
    const attempts: FailedAttempts[] = [];
    const onRetried = (failed: readonly FailedAttempts[]) => {
      attempts.push(...failed);
      options.onRetried?.(failed);
    };
    try {
      return await this.#router.callBucketOwner(bucket, options, (shard) => {
        for (const space of write.spaces) assertSameSharding(space, shard, this.#router.bucketCount);
        const placed = { ...request, bucket, ...(announcement && { announced: announcement(shard.name) }) };
        if (write.mode === 'dryRun') return callDryRun(shard.replicaSet, placed, options);
        return shard.replicaSet.write(placed, { ...options, onRetried });
      });
    } catch (error) {
      throw toOutcomeUnknownError(attempts, error) ?? error;
    }
  }

  /**
   * Explains a rejection with SEVERAL_SHARDS. `buckets` has the bucket of each step, followed by the bucket of
   * each read.
   */
  #createSeveralShardsError(buckets: readonly (number | null)[], write: Write): Error {
    const { origin, steps } = write;
    const reads = getReads(write);
    const stepBuckets = reads.length > 0 ? buckets.slice(0, steps.length) : buckets;
    const stepGroups = this.#groupIndexesByShard(stepBuckets);

    if (stepGroups.length <= 1) {
      // The steps are on one shard, so the cause is the first read on a second shard.
      const secondShardIndexes = this.#groupIndexesByShard(buckets)[1];
      const foreignIndex = secondShardIndexes?.[0] ?? 0;
      const foreignRead = reads[foreignIndex - steps.length]?.read;
      if (foreignRead !== undefined)
        return new ReadNotRepeatableError({
          reason: 'shard',
          space: foreignRead.space.name,
          followsWrites: hasReadsAfterSteps(write),
          codeKind: getWriteCodeKind(write),
        });
    }
    return new SeveralShardsError(stepGroups, { isList: origin.kind === 'list' });
  }

  /**
   * Groups the indexes of a list of buckets by shard. If the gateway's map, which can be stale, has all buckets on
   * one shard, groups them by bucket instead.
   */
  #groupIndexesByShard(rowBuckets: readonly (number | null)[]): readonly (readonly number[])[] {
    // A row without a bucket can be stored together with any other row.
    const firstKnownBucket = rowBuckets.find((bucket) => bucket !== null);
    const buckets = rowBuckets.map((bucket) => Number(bucket ?? firstKnownBucket));
    const shards = buckets.map((bucket) => this.#router.map.findOwner(bucket) ?? bucket);

    const groupKeys = new Set(shards).size > 1 ? shards : buckets;
    const distinctKeys = [...new Set(groupKeys)];
    const indexes = [...groupKeys.keys()];
    return distinctKeys.map((key) => indexes.filter((index) => groupKeys[index] === key));
  }
}

/** Encodes a read that the node repeats for serializable code. Adds its bucket, if the read is limited to one. */
function encodeReadWithBucket(seen: PlacedRead, bucketCount: number) {
  const encoded = encodeRepeatedRead(seen);
  const bucket = findBucketForRead(seen.read, bucketCount);
  if (bucket === null) return encoded;

  const isSharded = seen.read.space.shardingKey !== null;
  // `buckets` is a string of ranges, such as "1-1500,1502". Only the request for a sharded space has buckets.
  const request = isSharded ? { ...encoded.request, buckets: String(bucket) } : encoded.request;
  return Object.assign(encoded, { bucket, request });
}
