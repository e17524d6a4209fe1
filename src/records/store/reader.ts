import type { Clock } from '../../base/clock.js';
import { homeBucket, type BucketRouter } from '../../shards/bucket-router.js';
import type { Row } from '../model/row.js';
import type { Space } from '../model/space.js';
import { countRequestOf, pageRequestOf, type Lists, type PageReply } from '../protocol/reads.js';
import { everyRow } from '../query/filter.js';
import { ownLog, parsePosition, type Position, type Positions } from '../query/position.js';
import { asPage, isEmpty, type Read, type ReadKind, type Results, type Selection } from '../query/read.js';
import { joinGroups } from './groups.js';
import { Join } from './joins/join.js';
import { Reach } from './joins/reach.js';
import { assertCanContinue, concat, hasStopped, mergePages, sumCounts, type Part } from './lists.js';
import { skipRows } from './offsets.js';
import { beginGroups, type Operation } from './operation.js';
import { ReadTally } from './read-tally.js';
import { compile, matchRow } from './row-tests.js';
import { ShardReader, type Found, type ListRead } from './shard-reader.js';
import { assertNotLinearizable, ShardedReads } from './sharded/sharded-reads.js';
import { createTextJudge, type TextJudge } from './text-judge.js';

export interface Cluster {
  readonly spaces: readonly Space[];
  /** Has the spaces without a sharding key. A cluster without sharding is this one shard. */
  readonly home: BucketRouter['home'];
  /** Null without sharding. */
  readonly router: BucketRouter | null;
  readonly clock: Clock;
  /** True if the nodes lack the role. */
  readonly isPlain?: boolean | undefined;
}

/** Empty without sharding. */
export const homeNameOf = (router: BucketRouter | null): string =>
  router?.map.ownerOf(homeBucket)?.name ?? '';

type Readers = {
  readonly [Kind in ReadKind]: (read: Read<Kind>, operation: Operation) => Promise<Results[Kind]>;
};

/** Answers the reads of all callers, in batches. Rejects like the calls of the protocol, like `BucketRouter.retry`, and with model/errors.ts. */
export class Reader {
  readonly judge: TextJudge;
  readonly #home: ShardReader;
  readonly #clock: Clock;
  readonly #sharded: ShardedReads | null;
  /** Null if the nodes test all relations. */
  readonly #reach: Reach | null;

  constructor({ spaces, home, router, clock, isPlain = false }: Cluster) {
    this.#home = new ShardReader(home, { clock, target: {}, shardName: () => homeNameOf(router) });
    this.judge = createTextJudge({ home, clock, isPlain });
    this.#clock = clock;
    this.#sharded = router && new ShardedReads(router, { clock });
    this.#reach = router !== null || isPlain ? new Reach(spaces, { isPlain }) : null;
  }

  read<Kind extends ReadKind>(read: Read<Kind>, operation: Operation): Promise<Results[Kind]>;
  read(read: Read, operation: Operation): Promise<Results[ReadKind]> {
    const { observer } = operation;
    if (read.kind === 'row' || observer === undefined || read.tally !== undefined)
      return this.#read(read, operation);
    const [tally, startedAt] = [new ReadTally(read, observer), this.#clock.now()];
    const report = () => observer.reportRead(tally, this.#clock.now() - startedAt);
    const result = this.#read(Object.assign({ tally }, read), operation);
    result.then(report, report);
    return result;
  }

  #read<Kind extends ReadKind>(read: Read<Kind>, operation: Operation): Promise<Results[Kind]> {
    return this.#readers[read.kind](read, operation);
  }

  readonly #readers: Readers = {
    row: (read, operation) => {
      const { space, rule = everyRow } = read;
      if (rule === everyRow) return this.#find(read, operation);
      // Callers with different rules share a read by id, but only a node sees a row and its relations at one moment.
      if (compile(space, rule).relations.length > 0)
        return this.read(asPage(read), operation).then(({ rows }) => rows[0] ?? null);
      return this.#find(read, operation).then(async (row) =>
        row !== null && (await matchRow(row, { space, filter: rule }, this.judge)) ? row : null,
      );
    },
    page: async (given, operation) => {
      const join = this.#joinFor(given, operation);
      if (join !== null) return given.offset === undefined ? join.page(given) : this.#skip(given, operation);
      const read = this.#sharded === null ? given : await this.#sharded.prepare(given, operation);
      if (isEmpty(read)) return { rows: [], answeredBy: null, position: null };
      if (this.#sharded !== null && read.space.shardingKey !== null)
        return read.offset === undefined ? this.#sharded.page(read, operation) : this.#skip(read, operation);
      const request = pageRequestOf(read);
      const result = await this.#home.list(read, request, operation);
      if (read.offset !== undefined && result.has_skipped !== true) return this.#skip(read, operation);
      const position = request.logs ? positionsOf(read.space, request.logs, result) : result.position;
      if (!hasStopped({ request, result }))
        return position === result.position ? result : { ...result, position };
      const part = this.#partOf(read, { request, result }, operation);
      const { rows, last } = await mergePages([part], read.limit, async (runs) => concat(runs));
      return { rows, answeredBy: last.answeredBy, position };
    },
    count: async (given, operation) => {
      const join = this.#joinFor(given, operation);
      if (join !== null) return join.count(given);
      const read = this.#sharded === null ? given : await this.#sharded.prepare(given, operation);
      return isEmpty(read) ? 0 : sumCounts(await this.#ask(read, countRequestOf(read), operation));
    },
    groups: async (given, operation) => {
      const budget = beginGroups(operation);
      const join = this.#joinFor(given, operation);
      if (join !== null) return join.groups(given);
      const read = this.#sharded === null ? given : await this.#sharded.prepare(given, operation);
      return joinGroups(
        read.grouping,
        isEmpty(read) ? [] : await this.#ask(read, countRequestOf(read), operation),
        budget,
      );
    },
  };

  #skip(read: Read<'page'>, operation: Operation): Promise<Results['page']> {
    return skipRows(read, (longer) => this.read(longer, operation));
  }

  /** Null if the nodes can answer the read alone. */
  #joinFor(selection: Selection, operation: Operation): Join | null {
    const reach = this.#reach;
    if (reach === null || reach.covers(selection)) return null;
    if (this.#sharded !== null) assertNotLinearizable(selection);
    return new Join({
      reach,
      judge: this.judge,
      operation,
      mode: selection.mode,
      read: (read, inner) => this.read(Object.assign({ tally: selection.tally }, read), inner),
    });
  }

  #find(read: Read<'row'>, operation: Operation): Promise<Row | null> {
    if (this.#sharded === null) return this.#home.row(read, operation).then(rowOf);
    if (read.space.shardingKey !== null) return this.#sharded.find(read, operation);
    return this.#sharded
      .atHome(read, operation)
      .then((local) => this.#home.row(local, operation))
      .then(rowOf);
  }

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

const rowOf = ({ row }: Found): Row | null => row;

/** Null unless all logs are recorded. */
function positionsOf(space: Space, related: readonly string[], { positions }: PageReply): Positions | null {
  const found = new Map<string, Position>();
  for (const name of [ownLog, ...related]) {
    const position = parsePosition(positions[name === ownLog ? space.name : name]);
    if (position === null) return null;
    found.set(name, position);
  }
  return found;
}
