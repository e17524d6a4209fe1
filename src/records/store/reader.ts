import type { Clock } from '../../clock.js';
import type { BucketRouter } from '../../shards/bucket-router.js';
import type { Space } from '../model/space.js';
import { countRequestOf } from '../protocol/reads.js';
import { everyRow, matchesNothing } from '../query/filter.js';
import { asPage, type Read, type ReadKind, type Results, type Selection } from '../query/read.js';
import { HomeList, sumCounts, type List } from './lists.js';
import type { Operation } from './operation.js';
import { ShardReader } from './shard-reader.js';
import { ShardedReads } from './sharded/sharded-reads.js';

export interface Cluster {
  readonly spaces: readonly Space[];
  /** Has the spaces without a sharding key. A cluster without sharding is this one shard. */
  readonly home: BucketRouter['home'];
  /** Null without sharding. */
  readonly router: BucketRouter | null;
  readonly clock: Clock;
}

type Readers = {
  readonly [Kind in ReadKind]: (read: Read<Kind>, operation: Operation) => Promise<Results[Kind]>;
};

/** Answers the reads of all callers, in batches. Rejects like the calls of the protocol, like `BucketRouter.retry`, and with model/errors.ts. */
export class Reader {
  readonly #home: ShardReader;
  readonly #clock: Clock;
  readonly #sharded: ShardedReads | null;

  constructor({ spaces, home, router, clock }: Cluster) {
    this.#home = new ShardReader(home, clock);
    this.#clock = clock;
    this.#sharded = router && new ShardedReads(router, { spaces, clock, readPage: this.#readers.page });
  }

  read<Kind extends ReadKind>(read: Read<Kind>, operation: Operation): Promise<Results[Kind]> {
    return this.#readers[read.kind](read, operation);
  }

  readonly #readers: Readers = {
    row: (read, operation) => {
      if (read.filter !== everyRow)
        return this.read(asPage(read), operation).then(({ rows }) => rows[0] ?? null);
      if (this.#sharded === null) return this.#home.rows.find(read, operation);
      if (read.space.shardingKey !== null) return this.#sharded.find(read, operation);
      return this.#sharded.atHome(read, operation).then((local) => this.#home.rows.find(local, operation));
    },
    page: async (given, operation) => {
      const read = this.#sharded === null ? given : await this.#sharded.prepare(given, operation);
      if (matchesNothing(read.filter)) return { rows: [], answeredBy: null, position: null };
      return this.#listOf(read, operation).page(read);
    },
    count: async (given, operation) => {
      const read = this.#sharded === null ? given : await this.#sharded.prepare(given, operation);
      if (matchesNothing(read.filter)) return 0;
      const list = this.#listOf(read, operation);
      return sumCounts(
        await list.start(countRequestOf(read), (shard, request, mode) =>
          shard.count(request, mode, operation),
        ),
      );
    },
  };

  #listOf(selection: Selection, operation: Operation): List {
    return this.#sharded === null || selection.space.shardingKey === null
      ? new HomeList(this.#home, { mode: selection.mode, operation, clock: this.#clock })
      : this.#sharded.listOf(selection, operation);
  }
}
