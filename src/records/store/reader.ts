import type { Clock } from '../../clock.js';
import type { BucketRouter } from '../../shards/bucket-router.js';
import type { Row } from '../model/row.js';
import type { Space } from '../model/space.js';
import { countRequestOf, pageRequestOf } from '../protocol/reads.js';
import type { CountReply, ListReply, ListRequest, PageReply, PageRequest } from '../protocol/reads.js';
import { everyRow, matchesNothing } from '../query/filter.js';
import { asPage, type Read, type ReadKind, type Results, type Selection } from '../query/read.js';
import { assertCanContinue, mergePages, sumCounts, type Call, type Part } from './lists.js';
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
  readonly #home: ShardReader<Row | null>;
  readonly #clock: Clock;
  readonly #sharded: ShardedReads | null;

  constructor({ spaces, home, router, clock }: Cluster) {
    this.#home = new ShardReader(home, { clock, target: {}, resultOf: (row) => row });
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
      if (this.#sharded === null) return this.#home.row(read, operation);
      if (read.space.shardingKey !== null) return this.#sharded.find(read, operation);
      return this.#sharded.atHome(read, operation).then((local) => this.#home.row(local, operation));
    },
    page: async (given, operation) => {
      const read = this.#sharded === null ? given : await this.#sharded.prepare(given, operation);
      if (matchesNothing(read.filter)) return { rows: [], answeredBy: null, position: null };
      const call: Call<PageRequest, PageReply> = (shard, request, mode) =>
        shard.page({ space: read.space, request }, mode, operation);
      return this.#sharded === null || read.space.shardingKey === null
        ? this.#pageAtHome(read, operation, call)
        : this.#sharded.page(read, operation, call);
    },
    count: async (given, operation) => {
      const read = this.#sharded === null ? given : await this.#sharded.prepare(given, operation);
      if (matchesNothing(read.filter)) return 0;
      const call: Call<ListRequest, CountReply> = (shard, request, mode) =>
        shard.count(request, mode, operation);
      return sumCounts(await this.#ask(read, operation, call)(countRequestOf(read)));
    },
  };

  async #pageAtHome(
    read: Read<'page'>,
    operation: Operation,
    call: Call<PageRequest, PageReply>,
  ): Promise<Results['page']> {
    let answeredBy = '';
    const ask = this.#askHome<PageRequest, PageReply>(read, operation, async (...args) => {
      const reply = await call(...args);
      answeredBy = reply.answeredBy;
      return reply;
    });
    const parts = await ask(pageRequestOf(read));
    const { rows, scanned_to: scannedTo, position } = parts[0].result;
    const all = scannedTo === null ? rows : await mergePages(parts, read.limit, async (runs) => runs.flat());
    return { rows: all, answeredBy, position };
  }

  /** Makes the function that sends a request to the shards of a list, so that its parts cover each row once. */
  #ask<Request extends ListRequest, Reply extends ListReply>(
    read: Selection,
    operation: Operation,
    call: Call<Request, Reply>,
  ) {
    return this.#sharded === null || read.space.shardingKey === null
      ? this.#askHome(read, operation, call)
      : this.#sharded.ask(read, operation, call);
  }

  #askHome<Request, Reply extends ListReply>(
    { mode }: Selection,
    operation: Operation,
    call: Call<Request, Reply>,
  ) {
    const ask = async (request: Request): Promise<readonly [Part<Request, Reply>]> => {
      const result = await call(this.#home, request, mode);
      const resume = async (next: Request) => {
        assertCanContinue(result, { mode, operation, clock: this.#clock });
        return ask(next);
      };
      return [{ request, result, resume }];
    };
    return ask;
  }
}
