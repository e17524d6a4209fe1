import type { Clock } from '../../../clock.js';
import { BadInputError } from '../../../errors.js';
import { homeBucket, type BucketRouter } from '../../../shards/bucket-router.js';
import { Scatter } from '../../../shards/scatter.js';
import type { Shard } from '../../../shards/shards.js';
import type { Row } from '../../model/row.js';
import type { Space } from '../../model/space.js';
import { keyOfReadMode } from '../../query/read-mode.js';
import { firstRows, type Read, type Results, type Selection } from '../../query/read.js';
import type { Operation } from '../operation.js';
import { ShardReader } from '../shard-reader.js';
import { bucketOfFilter, bucketOfId } from './bucket-of.js';
import { crossesShards, RelationResolver } from './related-filter.js';
import { modeOnShard } from './shard-mode.js';
import { ShardedList } from './sharded-list.js';
import { assertSameSharding } from './sharding-conflict.js';

interface Options {
  readonly spaces: readonly Space[];
  readonly clock: Clock;
  /** For the rows of a relation in a filter. */
  readonly readPage: (read: Read<'page'>, operation: Operation) => Promise<Results['page']>;
}

/** What reads need in a cluster with `sharding`. */
export class ShardedReads {
  readonly #router: BucketRouter;
  readonly #options: Options;
  readonly #readers = new WeakMap<Shard, ShardReader>();
  /** The reads of related rows in progress, which the lists below each row of a page share. */
  readonly #related = new WeakMap<Operation, Map<string, Promise<Results['page']>>>();

  constructor(router: BucketRouter, options: Options) {
    this.#router = router;
    this.#options = options;
  }

  /** A row of a sharded space. */
  async find({ space, id, mode }: Read<'row'>, operation: Operation): Promise<Row | null> {
    const router = this.#router;
    const ask = (question: { shard: Shard; needsLeader: boolean }) =>
      this.#readerOf(question.shard, space).rowsInBuckets.find(
        { kind: 'row', space, id, mode: modeOnShard(mode, question, router) },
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

  /** The shards of a prepared list of a sharded space. */
  listOf({ space, filter, mode }: Selection, operation: Operation): ShardedList {
    const router = this.#router;
    const bucket = bucketOfFilter(space, filter, router.bucketCount);
    const readerOf = (shard: Shard) => this.#readerOf(shard, space);
    return new ShardedList({ router, clock: this.#options.clock, readerOf, mode, operation, bucket });
  }

  /** The same read of a list, as the nodes can serve it. */
  async prepare<T extends Selection>(read: T, operation: Operation): Promise<T> {
    const { space, filter, mode } = read;
    const isCrossing = crossesShards(space, filter, this.#options.spaces);
    if (mode.assurance === 'linearizable' && (isCrossing || space.shardingKey !== null)) {
      throw new BadInputError(
        'read.consistency',
        'must not be LINEARIZABLE for a list that reads a sharded space: use LEADER',
      );
    }
    const local = isCrossing ? { ...read, filter: await this.#resolveRelations(read, operation) } : read;
    return space.shardingKey === null ? this.atHome(local, operation) : local;
  }

  /** The same read, in the mode of the home shard. */
  async atHome<T extends Selection>(read: T, operation: Operation): Promise<T> {
    if (read.mode.target.kind === 'leader') return read;
    const router = this.#router;
    const shard = await router.retry(operation, async () => router.map.ownerOf(homeBucket) ?? undefined);
    return { ...read, mode: modeOnShard(read.mode, { shard }, router) };
  }

  #resolveRelations({ space, filter, mode }: Selection, operation: Operation): Promise<Selection['filter']> {
    const { spaces, readPage } = this.#options;
    const reading = this.#related.get(operation) ?? new Map<string, Promise<Results['page']>>();
    this.#related.set(operation, reading);
    const resolver = new RelationResolver(spaces, async (other, ofOther, limit) => {
      const read = firstRows({ space: other, filter: ofOther, mode }, limit);
      const key = JSON.stringify([keyOfReadMode(mode), other.name, ofOther, limit]);
      const result = reading.get(key) ?? readPage(read, operation).finally(() => reading.delete(key));
      reading.set(key, result);
      return (await result).rows;
    });
    return resolver.resolve(space, filter);
  }

  #readerOf(shard: Shard, space: Space): ShardReader {
    assertSameSharding(space, shard, this.#router.bucketCount);
    const reader = this.#readers.get(shard) ?? new ShardReader(shard.replicaSet, this.#options.clock);
    this.#readers.set(shard, reader);
    return reader;
  }
}
