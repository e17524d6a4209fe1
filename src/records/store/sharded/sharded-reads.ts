import type { Clock } from '../../../base/clock.js';
import { BadInputError } from '../../../base/errors.js';
import { homeBucket, type BucketRouter } from '../../../shards/bucket-router.js';
import { BucketSet } from '../../../shards/bucket-set.js';
import { Scatter, type Answer, type Question } from '../../../shards/scatter.js';
import type { Shard } from '../../../shards/shards.js';
import type { Row } from '../../model/row.js';
import type { Space } from '../../model/space.js';
import type { Lists } from '../../protocol/reads.js';
import { everyRow } from '../../query/filter.js';
import type { Read, Results, Selection } from '../../query/read.js';
import { assertCanContinue, type Part } from '../lists.js';
import type { Operation } from '../operation.js';
import { ShardReader, type ListRead } from '../shard-reader.js';
import { bucketOfId, bucketOfSelection } from './bucket-of.js';
import { modeOnShard } from './shard-mode.js';
import { readShardedPage } from './sharded-page.js';
import { assertSameSharding } from './sharding-conflict.js';

interface Options {
  readonly clock: Clock;
}

/** Several calls are no snapshot. @throws BadInputError */
export function assertNotLinearizable({ mode }: Selection): void {
  if (mode.assurance !== 'linearizable') return;
  throw new BadInputError(
    'read.consistency',
    'must not be LINEARIZABLE for a list or a rule that reads a sharded space: use LEADER',
  );
}

/** What reads need in a cluster with `sharding`. */
export class ShardedReads {
  readonly #router: BucketRouter;
  readonly #options: Options;
  readonly #readers = new WeakMap<Shard, ShardReader>();

  constructor(router: BucketRouter, options: Options) {
    this.#router = router;
    this.#options = options;
  }

  /** A row of a sharded space. */
  async find(read: Read<'row'>, operation: Operation): Promise<Row | null> {
    const [{ space, id, mode }, router] = [read, this.#router];
    const ask = (question: { shard: Shard; needsLeader: boolean }) =>
      this.#readerOf(question.shard, space).row(
        { ...read, mode: modeOnShard(mode, question, router) },
        operation,
      );
    const bucket = bucketOfId(space, id, router.bucketCount);
    if (bucket === null) {
      const answers = await new Scatter(router, operation, ask).all();
      return answers.find(({ result }) => result.row !== null)?.result.row ?? null;
    }
    return router.retry(operation, async (failures) => {
      const shard = router.map.ownerOf(bucket);
      const found =
        shard && (await ask({ shard, needsLeader: failures > 0 }).catch(router.ignoreIfRemoved(shard)));
      return found && router.map.parse(found.buckets).has(bucket) ? found.row : undefined;
    });
  }

  /** Makes the function that sends a request to the shards of a list. Its parts cover each of its buckets once. */
  askerOf<Kind extends keyof Lists>(read: ListRead<Kind>, operation: Operation) {
    type Parts = readonly (Part<Kind> & Answer<Lists[Kind]['reply']>)[];
    const router = this.#router;
    const bucket = bucketOfSelection(read, router.bucketCount);
    const only =
      bucket === null
        ? null
        : { buckets: BucketSet.range(bucket, bucket), shard: router.map.ownerOf(bucket) };
    const ask = async (request: Lists[Kind]['request'], last = only): Promise<Parts> => {
      const scatter = new Scatter(router, operation, this.#callerOf(read, request, operation));
      const answers = await (last === null ? scatter.all() : scatter.some(last.buckets, last.shard));
      return answers.map((answer) => {
        const resume: Part<Kind>['resume'] = async (next) => {
          assertCanContinue(answer.result, read.mode, operation.deadlineAt - this.#options.clock.now());
          return ask(next, answer);
        };
        return Object.assign(answer, { request, resume });
      });
    };
    return ask;
  }

  page(read: Read<'page'>, operation: Operation): Promise<Results['page']> {
    return readShardedPage(read, {
      ask: this.askerOf(read, operation),
      askAll: (request) => this.askerOf({ ...read, filter: everyRow, rule: undefined }, operation)(request),
      askOne: (shard, request) =>
        this.#callerOf(read, request, operation)({ shard, buckets: true, needsLeader: false }),
    });
  }

  /** The same read of a list, as the nodes can serve it. */
  async prepare<T extends Selection>(read: T, operation: Operation): Promise<T> {
    if (read.space.shardingKey === null) return this.atHome(read, operation);
    assertNotLinearizable(read);
    return read;
  }

  /** The same read, in the mode of the home shard. */
  async atHome<T extends Selection>(read: T, operation: Operation): Promise<T> {
    if (read.mode.target.kind === 'leader') return read;
    const router = this.#router;
    const shard = await router.retry(operation, async () => router.map.ownerOf(homeBucket) ?? undefined);
    return { ...read, mode: modeOnShard(read.mode, { shard }, router) };
  }

  #callerOf<Kind extends keyof Lists>(
    read: ListRead<Kind>,
    request: Lists[Kind]['request'],
    operation: Operation,
  ) {
    return (question: Question): Promise<Lists[Kind]['reply']> => {
      const onShard = { ...read, mode: modeOnShard(read.mode, question, this.#router) };
      return this.#readerOf(question.shard, read.space).list(
        onShard,
        { ...request, buckets: question.buckets },
        operation,
      );
    };
  }

  #readerOf(shard: Shard, space: Space): ShardReader {
    assertSameSharding(space, shard, this.#router.bucketCount);
    const reader =
      this.#readers.get(shard) ??
      new ShardReader(shard.replicaSet, {
        clock: this.#options.clock,
        target: { buckets: true },
        shardName: () => shard.name,
      });
    this.#readers.set(shard, reader);
    return reader;
  }
}
