import { unknownOutcomeOf, type FailedAttempts } from '../../../replicaset/errors.js';
import type { WriteOptions } from '../../../replicaset/replica-set.js';
import { homeBucket, type BucketRouter } from '../../../shards/bucket-router.js';
import { bucketOfText } from '../../../shards/hash.js';
import { isRejected, type Reply } from '../../../tarantool/reply.js';
import { SeveralShardsError } from '../../model/errors.js';
import type { IdDrawer, WriteMessage, WriteScope, WriteSharding } from '../writer.js';
import { needsFindings, readFindings, type Search } from './findings.js';
import { bucketOfRow, bucketOfWrite } from './row-buckets.js';
import { assertSameSharding } from './sharding-conflict.js';

/** Sends each write to the bucket that stores its outcome, by the rules of sharding/placement.lua. */
export class ShardedWrites implements WriteSharding {
  readonly #buckets: BucketRouter;
  readonly #source: Pick<Search, 'spaces' | 'reader'>;

  constructor(buckets: BucketRouter, source: Pick<Search, 'spaces' | 'reader'>) {
    this.#buckets = buckets;
    this.#source = source;
  }

  async send(message: WriteMessage, scope: WriteScope, options: WriteOptions): Promise<Reply> {
    const { bucketCount } = this.#buckets;
    const findings = scope.writes.some((write) => needsFindings(write, this.#source.spaces))
      ? await readFindings(scope.writes, { ...this.#source, bucketCount, operation: options })
      : null;
    const sendTo = (bucket: number) => this.#call({ ...message, bucket, findings }, scope, options);
    const first = await sendTo(this.#firstBucket(message, scope));
    const reply = isRejected(first, 'FORWARDED') ? await sendTo(Number(first['bucket'])) : first;
    if (isRejected(reply, 'SEVERAL_SHARDS'))
      throw new SeveralShardsError(this.#group(reply['row_buckets']), {
        isOwnOperation: message.operation === 'batch',
      });
    return reply;
  }

  createIdDrawer({ spaces, writes }: WriteScope): IdDrawer {
    const { bucketCount, map } = this.#buckets;
    let wanted = spaces.some(({ shardingKey }) => shardingKey === null) ? homeBucket : null;
    return (space, draw) => {
      wanted =
        writes.map((write) => bucketOfWrite(write, bucketCount)).find((each) => each !== null) ?? wanted;
      while (true) {
        const id = draw();
        const bucket = space.shardingKey === null ? null : bucketOfRow(space, id, bucketCount);
        if (bucket === null || bucket === (wanted ??= bucket)) return id;
        if (map.ownerOf(bucket) !== null && map.ownerOf(bucket) === map.ownerOf(wanted)) return id;
      }
    };
  }

  /** The same for every attempt. The rows of a batch are computed, and can differ. */
  #firstBucket(
    { operation, request_id: key }: WriteMessage,
    { spaces, writes: [first] }: WriteScope,
  ): number {
    const { bucketCount } = this.#buckets;
    if (spaces.every(({ shardingKey }) => shardingKey === null)) return homeBucket;
    const given = operation === 'batch' || first === undefined ? null : bucketOfWrite(first, bucketCount);
    return given ?? bucketOfText(key, bucketCount);
  }

  /** WRONG_BUCKET does not settle an earlier attempt: its outcome can have left with the bucket. */
  async #call(
    message: WriteMessage & { readonly bucket: number; readonly findings: unknown },
    { spaces }: WriteScope,
    options: WriteOptions,
  ): Promise<Reply> {
    const attempts: FailedAttempts[] = [];
    const onRetried = (failed: readonly FailedAttempts[]) => void attempts.push(...failed);
    try {
      return await this.#buckets.withBucket(message.bucket, options, (shard) => {
        for (const space of spaces) assertSameSharding(space, shard, this.#buckets.bucketCount);
        return shard.replicaSet.write('records.write', [message], { ...options, onRetried });
      });
    } catch (error) {
      throw unknownOutcomeOf(attempts, error) ?? error;
    }
  }

  /** The places of the rows by shard; by bucket if the map does not show why the node has refused them. */
  #group(given: unknown): readonly (readonly number[])[] {
    if (!Array.isArray(given)) throw new TypeError('A reply without the buckets of the rows');
    // A row without a bucket can join any other.
    const buckets = given.map((bucket) => Number(bucket ?? given.find((other) => other !== null)));
    const shards = buckets.map((bucket) => this.#buckets.map.ownerOf(bucket) ?? bucket);
    const owners = new Set(shards).size > 1 ? shards : buckets;
    return [...new Set(owners)].map((owner) =>
      owners.flatMap((each, place) => (each === owner ? place : [])),
    );
  }
}
