import type { Clock } from '../../clock.js';
import type { BucketRouter } from '../../shards/bucket-router.js';
import type { Row } from '../model/row.js';
import type { Space } from '../model/space.js';
import { countRequestOf, pageRequestOf, type Lists } from '../protocol/reads.js';
import { everyRow, matchesNothing } from '../query/filter.js';
import { asPage, type Read, type ReadKind, type Results } from '../query/read.js';
import { assertCanContinue, concat, hasStopped, mergePages, sumCounts, type Part } from './lists.js';
import type { Operation } from './operation.js';
import { ShardReader, type ListRead } from './shard-reader.js';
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
      if (this.#sharded !== null && read.space.shardingKey !== null)
        return this.#sharded.page(read, operation);
      const request = pageRequestOf(read);
      const result = await this.#home.list(read, request, operation);
      if (!hasStopped({ request, result })) return result;
      const part = this.#partOf(read, { request, result }, operation);
      const { rows, last } = await mergePages([part], read.limit, async (runs) => concat(runs));
      return { rows, answeredBy: last.answeredBy, position: result.position };
    },
    count: async (given, operation) => {
      const read = this.#sharded === null ? given : await this.#sharded.prepare(given, operation);
      return matchesNothing(read.filter)
        ? 0
        : sumCounts(await this.#ask(read, countRequestOf(read), operation));
    },
  };

  /** Sends a request to the shards of a list. The parts cover each of its rows once. */
  async #ask<Kind extends keyof Lists>(
    read: ListRead<Kind>,
    request: Lists[Kind]['request'],
    operation: Operation,
  ): Promise<readonly Part<Kind>[]> {
    if (this.#sharded !== null && read.space.shardingKey !== null)
      return this.#sharded.askerOf(read, operation)(request);
    return [
      this.#partOf(read, { request, result: await this.#home.list(read, request, operation) }, operation),
    ];
  }

  #partOf<Kind extends keyof Lists>(
    read: ListRead<Kind>,
    part: Omit<Part<Kind>, 'resume'>,
    operation: Operation,
  ): Part<Kind> {
    const resume: Part<Kind>['resume'] = async (next) => {
      assertCanContinue(part.result, read.mode, operation.deadlineAt - this.#clock.now());
      return this.#ask(read, next, operation);
    };
    return { ...part, resume };
  }
}
