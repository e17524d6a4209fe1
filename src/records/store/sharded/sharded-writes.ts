import { unknownOutcomeOf, type FailedAttempts } from '../../../replicaset/errors.js';
import type { WriteOptions } from '../../../replicaset/replica-set.js';
import { homeBucket, type BucketRouter } from '../../../shards/bucket-router.js';
import { bucketOfText } from '../../../shards/hash.js';
import { isRejected, type Reply } from '../../../tarantool/reply.js';
import { ReadNotRepeatableError, SeveralShardsError } from '../../model/errors.js';
import type { Id } from '../../model/ids.js';
import type { Space } from '../../model/space.js';
import { repetitionOf } from '../../protocol/reads.js';
import { parseRejection } from '../../protocol/rejection.js';
import { encodeAccess, writeArgumentsOf, type Attempt, type WriteRequest } from '../../protocol/writes.js';
import { leaderMode } from '../../query/read-mode.js';
import type { Readable, SeenRead } from '../../query/read.js';
import { isComputed, type Write } from '../../query/write.js';
import { Join, type JoinScope } from '../joins/join.js';
import { Reach } from '../joins/reach.js';
import type { Operation } from '../operation.js';
import type { TextJudge } from '../text-judge.js';
import { bucketOfRead, bucketOfRow, bucketOfStep } from './bucket-of.js';
import { needsFindings, readFindings } from './findings.js';
import { assertSameSharding } from './sharding-conflict.js';
import { needsOtherShards, solveRules } from './write-rules.js';

/** Repeats `draw` until the id is on the shard of the steps and reads so far, or of the earlier ids. */
export type IdDrawer = <T extends Id>(space: Space, draw: () => T) => T;

type SendOptions = WriteOptions & Pick<Attempt, 'author'>;

interface Source {
  readonly spaces: readonly Space[];
  readonly openUnrestricted: (operation: Operation) => Readable;
  readonly judge: TextJudge;
}

/** Sends each write to the bucket that stores its outcome, by the rules of write/placement.lua. */
export class ShardedWrites {
  readonly #buckets: BucketRouter;
  readonly #source: Source;
  readonly #reach: Reach;

  constructor(buckets: BucketRouter, source: Source) {
    this.#buckets = buckets;
    this.#source = source;
    this.#reach = new Reach(source.spaces, { isPlain: false });
  }

  /** Rejects like `ReplicaSet.write`, like a read, and with SeveralShardsError. */
  async send(request: WriteRequest, write: Write, options: SendOptions): Promise<Reply> {
    const [{ bucketCount }, { spaces, openUnrestricted }] = [this.#buckets, this.#source];
    const findings = write.steps.some((step) => needsFindings(step, spaces))
      ? await readFindings(write.steps, {
          spaces,
          bucketCount,
          visible: write.access?.read ?? {},
          store: openUnrestricted({ ...options }),
        })
      : null;
    const reads = write.reads?.map((seen) => this.#placeRead(seen));
    const access =
      needsOtherShards(write, { spaces, reach: this.#reach }) && (await this.#solveRules(write, options));
    const placed = { ...request, findings, ...(reads?.[0] && { reads }), ...(access && { access }) };
    const sendTo = (bucket: number) => this.#call({ ...placed, bucket }, write, options);
    const first = await sendTo(this.#firstBucket(request, write));
    const reply = isRejected(first, 'FORWARDED') ? await sendTo(parseRejection(first).bucket) : first;
    if (!isRejected(reply, 'SEVERAL_SHARDS')) return reply;
    throw this.#severalShards(parseRejection(reply).row_buckets, write);
  }

  async #solveRules({ access, steps }: Write, options: WriteOptions) {
    const { spaces, openUnrestricted, judge } = this.#source;
    const reach = this.#reach;
    const read: JoinScope['read'] = (wanted, operation) => openUnrestricted(operation).read(wanted);
    const join = new Join({ reach, judge, read, operation: { ...options }, mode: leaderMode });
    const store = openUnrestricted({ ...options });
    return access && encodeAccess(await solveRules(access, steps, { spaces, reach, join, store }));
  }

  /** `buckets` has those of the steps, then those of the reads. */
  #severalShards(buckets: readonly (number | null)[], { origin, steps, reads = [] }: Write): Error {
    const groups = this.#group(reads.length > 0 ? buckets.slice(0, steps.length) : buckets);
    const [, [foreign = 0] = []] = this.#group(buckets);
    const seen = groups.length > 1 ? undefined : reads[foreign - steps.length];
    return seen === undefined
      ? new SeveralShardsError(groups, { isList: origin.kind === 'list' })
      : new ReadNotRepeatableError({ reason: 'shard', space: seen.read.space.name, max: 0 });
  }

  #placeRead(seen: SeenRead) {
    const [repetition, bucket] = [repetitionOf(seen), bucketOfRead(seen.read, this.#buckets.bucketCount)];
    if (bucket === null) return repetition;
    const buckets = seen.read.space.shardingKey === null ? {} : { buckets: String(bucket) };
    return Object.assign(repetition, { bucket }, { request: { ...repetition.request, ...buckets } });
  }

  createIdDrawer({ spaces, steps, reads = [] }: Pick<Write, 'spaces' | 'steps' | 'reads'>): IdDrawer {
    const { bucketCount, map } = this.#buckets;
    let wanted = spaces.some(({ shardingKey }) => shardingKey === null) ? homeBucket : null;
    return (space, draw) => {
      const known = [
        ...steps.map((step) => bucketOfStep(step, bucketCount)),
        ...reads.map(({ read }) => bucketOfRead(read, bucketCount)),
      ];
      wanted = known.find((each) => each !== null) ?? wanted;
      while (true) {
        const id = draw();
        const bucket = space.shardingKey === null ? null : bucketOfRow(space, id, bucketCount);
        if (bucket === null || bucket === (wanted ??= bucket)) return id;
        if (map.ownerOf(bucket) !== null && map.ownerOf(bucket) === map.ownerOf(wanted)) return id;
      }
    };
  }

  /** The same for every attempt. Computed steps can differ. */
  #firstBucket({ request_id: key }: WriteRequest, { origin, spaces, steps: [first] }: Write): number {
    const { bucketCount } = this.#buckets;
    if (spaces.every(({ shardingKey }) => shardingKey === null)) return homeBucket;
    const given = isComputed(origin) || first === undefined ? null : bucketOfStep(first, bucketCount);
    return given ?? bucketOfText(key, bucketCount);
  }

  /** WRONG_BUCKET does not settle an earlier attempt: its outcome can have left with the bucket. */
  async #call(
    request: WriteRequest & { readonly bucket: number },
    write: Write,
    options: SendOptions,
  ): Promise<Reply> {
    const attempts: FailedAttempts[] = [];
    const onRetried = (failed: readonly FailedAttempts[]) => void attempts.push(...failed);
    try {
      return await this.#buckets.withBucket(request.bucket, options, (shard) => {
        for (const space of write.spaces) assertSameSharding(space, shard, this.#buckets.bucketCount);
        return shard.replicaSet.write('records.write', writeArgumentsOf(write, request, options.author), {
          ...options,
          onRetried,
        });
      });
    } catch (error) {
      throw unknownOutcomeOf(attempts, error) ?? error;
    }
  }

  /** The places of the rows by shard; by bucket if the map does not show why the node has refused them. */
  #group(given: readonly (number | null)[]): readonly (readonly number[])[] {
    // A row without a bucket can join any other.
    const buckets = given.map((bucket) => Number(bucket ?? given.find((other) => other !== null)));
    const shards = buckets.map((bucket) => this.#buckets.map.ownerOf(bucket) ?? bucket);
    const owners = new Set(shards).size > 1 ? shards : buckets;
    return [...new Set(owners)].map((owner) =>
      owners.flatMap((each, place) => (each === owner ? place : [])),
    );
  }
}
