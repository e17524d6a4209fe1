import type { Clock } from '../../../clock.js';
import { BadInputError } from '../../../errors.js';
import { homeBucket, type BucketRouter } from '../../../shards/bucket-router.js';
import { Scatter, type Answer } from '../../../shards/scatter.js';
import type { Shard } from '../../../shards/shards.js';
import type { Operation } from '../batcher.js';
import { matchesNothing, type RowFilter } from '../../query/filter.js';
import type { Id } from '../../model/ids.js';
import { budgetAfter, budgetOf, ByteCounter, type Budget } from '../../protocol/read-call.js';
import { keyOfReadMode, type ReadMode } from '../../query/read-mode.js';
import { RecordReader, type Reader, type Scan, type ScanResult } from '../reader.js';
import type { Row } from '../../model/row.js';
import type { Space } from '../../model/space.js';
import { bucketOfFilter, bucketOfId } from './bucket-of.js';
import { ListCalls, type ListOptions } from './list-calls.js';
import { positionsAround, positionsOf } from './list-positions.js';
import { MergedScan } from './merged-scan.js';
import { crossesShards, RelationResolver } from './related-filter.js';
import { modeOnShard } from './shard-mode.js';
import { ShardReader } from './shard-reader.js';
import { assertSameSharding } from './sharding-conflict.js';

/** Reads the spaces of a cluster with `sharding`. Methods reject like those of `RecordReader` and `BucketRouter`. */
export class ShardedReader implements Reader {
  readonly #router: BucketRouter;
  readonly #spaces: readonly Space[];
  readonly #clock: Clock;
  readonly #bytes = new ByteCounter();
  /** For the spaces without a sharding key. */
  readonly #home: RecordReader;
  readonly #readers = new WeakMap<Shard, ShardReader>();
  /** The reads of related rows in progress, which the lists below each row of a page share. */
  readonly #related = new WeakMap<Operation, Map<string, Promise<ScanResult>>>();

  constructor(router: BucketRouter, spaces: readonly Space[], clock: Clock) {
    this.#router = router;
    this.#spaces = spaces;
    this.#clock = clock;
    this.#home = new RecordReader(router.home, clock, this.#bytes);
  }

  async find(space: Space, id: Id, mode: ReadMode, operation: Operation): Promise<Row | null> {
    if (space.shardingKey === null)
      return this.#home.find(space, id, await this.#homeMode(mode, operation), operation);
    const router = this.#router;
    const ask = (question: { shard: Shard; needsLeader: boolean }) =>
      this.#readerOf(question.shard, space).find(space, id, modeOnShard(mode, question, router), operation);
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

  async scan(space: Space, given: Scan, mode: ReadMode, operation: Operation): Promise<ScanResult> {
    const scan = { ...given, filter: await this.#prepareFilter(space, given.filter, mode, operation) };
    if (space.shardingKey === null)
      return this.#home.scan(space, scan, await this.#homeMode(mode, operation), operation);
    if (matchesNothing(scan.filter)) return { rows: [], answeredBy: null, position: null };
    const bucket = bucketOfFilter(space, scan.filter, this.#router.bucketCount);
    const { rows, first } = await new MergedScan(
      space,
      scan,
      this.#callsFor(space, { bucket, mode, operation }),
    ).read();
    const nodes = new Set(first.map(({ result }) => String(result['answeredBy'])));
    const position = async () => {
      if (bucket === null || first[0] === undefined) return positionsOf(space, first);
      const later = await this.#callsFor(space, { bucket: null, mode, operation }).start('page', {
        ...scan,
        limit: 1,
      });
      return positionsAround(space, first[0], later);
    };
    return { rows, answeredBy: [...nodes].toSorted().join(', '), position };
  }

  async count(space: Space, given: RowFilter, mode: ReadMode, operation: Operation): Promise<number> {
    const filter = await this.#prepareFilter(space, given, mode, operation);
    if (space.shardingKey === null)
      return this.#home.count(space, filter, await this.#homeMode(mode, operation), operation);
    if (matchesNothing(filter)) return 0;
    const bucket = bucketOfFilter(space, filter, this.#router.bucketCount);
    const calls = this.#callsFor(space, { bucket, mode, operation });
    const request = { space: space.name, filter, after: null, ...budgetOf(space, { filter }) };
    return totalOf(await calls.start('count', request), request, calls);
  }

  hasReadMuch(operation: Operation): boolean {
    return this.#bytes.has(operation);
  }

  /** The filter of a list as the nodes can apply it. */
  async #prepareFilter(
    space: Space,
    filter: RowFilter,
    mode: ReadMode,
    operation: Operation,
  ): Promise<RowFilter> {
    const isCrossing = crossesShards(space, filter, this.#spaces);
    if (mode.assurance === 'linearizable' && (isCrossing || space.shardingKey !== null)) {
      throw new BadInputError(
        'read.consistency',
        'must not be LINEARIZABLE for a list that reads a sharded space: use LEADER',
      );
    }
    if (!isCrossing) return filter;
    const reading = this.#related.get(operation) ?? new Map<string, Promise<ScanResult>>();
    this.#related.set(operation, reading);
    const resolver = new RelationResolver(this.#spaces, async (other, ofOther, limit) => {
      const scan = { ...byId(other), filter: ofOther, limit };
      const key = keyOfReadMode(mode) + JSON.stringify(scan);
      const result =
        reading.get(key) ?? this.scan(other, scan, mode, operation).finally(() => reading.delete(key));
      reading.set(key, result);
      return (await result).rows;
    });
    return resolver.resolve(space, filter);
  }

  async #homeMode(mode: ReadMode, operation: Operation): Promise<ReadMode> {
    if (mode.target.kind === 'leader') return mode;
    const router = this.#router;
    const shard = await router.retry(operation, async () => router.map.ownerOf(homeBucket) ?? undefined);
    return modeOnShard(mode, { shard }, router);
  }

  #callsFor(space: Space, list: Pick<ListOptions, 'bucket' | 'mode' | 'operation'>): ListCalls {
    const readerOf = (shard: Shard) => this.#readerOf(shard, space);
    return new ListCalls({ router: this.#router, clock: this.#clock, readerOf, ...list });
  }

  #readerOf(shard: Shard, space: Space): ShardReader {
    assertSameSharding(space, shard, this.#router.bucketCount);
    let reader = this.#readers.get(shard);
    if (reader === undefined) this.#readers.set(shard, (reader = new ShardReader(shard, this.#bytes)));
    return reader;
  }
}

const byId = ({ name, key }: Space) => ({
  space: name,
  order: key[0].name,
  descending: false,
  after: null,
  before: null,
});

/** Adds up counts, and continues those that have stopped. */
async function totalOf(answers: readonly Answer[], request: Budget, calls: ListCalls): Promise<number> {
  const totals = answers.map(async (answer) => {
    const { count, scanned_to: after } = answer.result;
    if (typeof count !== 'number') throw new TypeError('A reply without a count');
    if (after == null) return count;
    const next = { ...request, ...budgetAfter(request, answer.result), after };
    return count + (await totalOf(await calls.resume('count', next, answer), next, calls));
  });
  return (await Promise.all(totals)).reduce((sum, total) => sum + total, 0);
}
