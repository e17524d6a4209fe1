import type { Clock } from '../../base/clock.js';
import { homeBucket, type BucketRouter } from '../../shards/bucket-router.js';
import type { Row } from '../model/row.js';
import type { Space } from '../model/space.js';
import { buildCountRequest, buildPageRequest, type ListCalls, type PageReply } from '../protocol/reads.js';
import { everyRow } from '../query/filter.js';
import {
  ownLogName,
  parsePosition,
  type ChangeLogPosition,
  type ChangeLogPositions,
} from '../query/position.js';
import {
  toPageRead,
  selectsNoRows,
  type Read,
  type ReadKind,
  type ReadResults,
  type ReadSelection,
} from '../query/read.js';
import { mergePartialGroups } from './groups.js';
import { Join } from './joins/join.js';
import { NodeReach } from './joins/reach.js';
import {
  assertCanContinue,
  concatLists,
  hasStoppedEarly,
  mergePages,
  sumCounts,
  type ListPart,
} from './lists.js';
import { skipRows } from './offsets.js';
import { beginAggregation, type StoreOperation } from './operation.js';
import { ReadTally } from './read-tally.js';
import { compileFilter, matchRow } from './row-tests.js';
import { ShardReader, type RowLookup, type ListRead } from './shard-reader.js';
import { assertNotLinearizable, ShardedReads } from './sharded/sharded-reads.js';
import { createTextJudge, type TextJudge } from './text-judge.js';

/** The declared spaces, and the replica sets that store them. */
export interface StoreCluster {
  readonly spaces: readonly Space[];
  /** The home shard, which stores the spaces without a sharding key. A cluster without sharding is this one shard. */
  readonly home: BucketRouter['home'];
  /** Null without sharding. */
  readonly router: BucketRouter | null;
  readonly clock: Clock;
  /** True in select-only mode: the nodes do not run our Lua role. */
  readonly isSelectOnly?: boolean | undefined;
}

/** Returns the name of the home shard, or an empty string without sharding. */
export const getHomeShardName = (router: BucketRouter | null): string =>
  router?.map.findOwner(homeBucket)?.name ?? '';

type Readers = {
  readonly [Kind in ReadKind]: (read: Read<Kind>, operation: StoreOperation) => Promise<ReadResults[Kind]>;
};

/**
 * Serves the reads of all callers: chooses the shards, continues lists that a node has stopped early, and joins
 * the relations that no node can evaluate. Rejects like the calls of protocol/reads.ts, like `BucketRouter.retry`,
 * or with an error of model/errors.ts.
 */
export class Reader {
  /** Asks a node to compare strings whose collation the gateway cannot reproduce. */
  readonly judge: TextJudge;
  readonly #home: ShardReader;
  readonly #clock: Clock;
  readonly #sharded: ShardedReads | null;
  /** Tells which relations the nodes can evaluate. Null if the nodes can evaluate all relations. */
  readonly #reach: NodeReach | null;

  constructor({ spaces, home, router, clock, isSelectOnly = false }: StoreCluster) {
    this.#home = new ShardReader(home, { clock, target: {}, shardName: () => getHomeShardName(router) });
    this.judge = createTextJudge({ home, clock, isSelectOnly });
    this.#clock = clock;
    this.#sharded = router && new ShardedReads(router, { clock });
    this.#reach = router !== null || isSelectOnly ? new NodeReach(spaces, { isSelectOnly }) : null;
  }

  read<Kind extends ReadKind>(read: Read<Kind>, operation: StoreOperation): Promise<ReadResults[Kind]>;
  read(read: Read, operation: StoreOperation): Promise<ReadResults[ReadKind]> {
    const { observer } = operation;
    // A tally counts the rows that the nodes examine for a list. A read that already has a tally is a step of another
    // read, such as a join, which reports the total.
    if (read.kind === 'row' || observer === undefined || read.tally !== undefined)
      return this.#dispatch(read, operation);

    const tally = new ReadTally(read, observer);
    const startedAt = this.#clock.now();
    const report = () => observer.reportRead(tally, this.#clock.now() - startedAt);
    const result = this.#dispatch(Object.assign({ tally }, read), operation);
    result.then(report, report);
    return result;
  }

  #dispatch<Kind extends ReadKind>(read: Read<Kind>, operation: StoreOperation): Promise<ReadResults[Kind]> {
    return this.#readers[read.kind](read, operation);
  }

  readonly #readers: Readers = {
    row: (read, operation) => {
      const { space, rule = everyRow } = read;
      if (rule === everyRow) return this.#findRow(read, operation);
      // Callers with different rules share a read by id, but only a node sees a row and its relations at one moment.
      if (compileFilter(space, rule).relations.length > 0)
        return this.read(toPageRead(read), operation).then(({ rows }) => rows[0] ?? null);
      return this.#findRow(read, operation).then(async (row) =>
        row !== null && (await matchRow(row, { space, filter: rule }, this.judge)) ? row : null,
      );
    },
    page: async (requested, operation) => {
      const join = this.#createJoinIfNeeded(requested, operation);
      if (join !== null)
        return requested.offset === undefined
          ? join.readPage(requested)
          : this.#readAndSkipOffset(requested, operation);
      const read = this.#sharded === null ? requested : await this.#sharded.prepareList(requested, operation);
      if (selectsNoRows(read)) return { rows: [], answeredBy: null, position: null };
      if (this.#sharded !== null && read.space.shardingKey !== null)
        return read.offset === undefined
          ? this.#sharded.readPage(read, operation)
          : this.#readAndSkipOffset(read, operation);
      const request = buildPageRequest(read);
      const result = await this.#home.readList(read, request, operation);
      // A node applies an offset only if it can skip the rows without reading them.
      if (read.offset !== undefined && result.has_skipped !== true)
        return this.#readAndSkipOffset(read, operation);
      // `logs` names the related spaces that the caller's rules read. A subscription needs a position in their logs too.
      const position = request.logs ? parseLogPositions(read.space, request.logs, result) : result.position;
      if (!hasStoppedEarly({ request, result }))
        return position === result.position ? result : { ...result, position };
      const part = this.#toResumablePart(read, { request, result }, operation);
      // The replies of one shard follow each other in order, so concatenating them is enough.
      const { rows, last } = await mergePages([part], read.limit, async (runs) => concatLists(runs));
      return { rows, answeredBy: last.answeredBy, position };
    },
    count: async (requested, operation) => {
      const join = this.#createJoinIfNeeded(requested, operation);
      if (join !== null) return join.count(requested);
      const read = this.#sharded === null ? requested : await this.#sharded.prepareList(requested, operation);
      return selectsNoRows(read)
        ? 0
        : sumCounts(await this.#requestParts(read, buildCountRequest(read), operation));
    },
    groups: async (requested, operation) => {
      const budget = beginAggregation(operation);
      const join = this.#createJoinIfNeeded(requested, operation);
      if (join !== null) return join.readGroups(requested);
      const read = this.#sharded === null ? requested : await this.#sharded.prepareList(requested, operation);
      return mergePartialGroups(
        read.grouping,
        selectsNoRows(read) ? [] : await this.#requestParts(read, buildCountRequest(read), operation),
        budget,
      );
    },
  };

  /** Applies the offset in the gateway. Joins and sharded spaces need this, because no single node knows which rows come first. */
  #readAndSkipOffset(read: Read<'page'>, operation: StoreOperation): Promise<ReadResults['page']> {
    return skipRows(read, (readFromStart) => this.read(readFromStart, operation));
  }

  /** Creates a join in the gateway. Returns null if the nodes can serve the read alone. */
  #createJoinIfNeeded(selection: ReadSelection, operation: StoreOperation): Join | null {
    const reach = this.#reach;
    if (reach === null || reach.covers(selection)) return null;
    if (this.#sharded !== null) assertNotLinearizable(selection);
    return new Join({
      reach,
      judge: this.judge,
      operation,
      mode: selection.mode,
      read: (read, joinOperation) =>
        this.read(Object.assign({ tally: selection.tally }, read), joinOperation),
    });
  }

  #findRow(read: Read<'row'>, operation: StoreOperation): Promise<Row | null> {
    if (this.#sharded === null) return this.#home.readRow(read, operation).then(unwrapRow);
    if (read.space.shardingKey !== null) return this.#sharded.findRow(read, operation);
    return this.#sharded
      .adaptToHomeShard(read, operation)
      .then((local) => this.#home.readRow(local, operation))
      .then(unwrapRow);
  }

  /** Sends a request to the shards of a list. The parts cover each of its rows once. */
  async #requestParts<Kind extends keyof ListCalls>(
    read: ListRead<Kind>,
    request: ListCalls[Kind]['request'],
    operation: StoreOperation,
  ): Promise<readonly ListPart<Kind>[]> {
    if (this.#sharded !== null && read.space.shardingKey !== null)
      return this.#sharded.createListSender(read, operation)(request);
    return [
      this.#toResumablePart(
        read,
        { request, result: await this.#home.readList(read, request, operation) },
        operation,
      ),
    ];
  }

  /** Adds the function that continues the list to a reply of the home shard. */
  #toResumablePart<Kind extends keyof ListCalls>(
    read: ListRead<Kind>,
    part: Omit<ListPart<Kind>, 'resume'>,
    operation: StoreOperation,
  ): ListPart<Kind> {
    const resume: ListPart<Kind>['resume'] = async (next) => {
      assertCanContinue(part.result, read.mode, operation.deadlineAt - this.#clock.now());
      return this.#requestParts(read, next, operation);
    };
    return { ...part, resume };
  }
}

const unwrapRow = ({ row }: RowLookup): Row | null => row;

/**
 * Returns the ends of the change logs of a space and its related spaces. Null unless all of these logs are
 * recorded.
 */
function parseLogPositions(
  space: Space,
  related: readonly string[],
  { positions }: PageReply,
): ChangeLogPositions | null {
  const found = new Map<string, ChangeLogPosition>();
  for (const name of [ownLogName, ...related]) {
    // The reply lists each log by the name of its space. A cursor has the log of the read space under `ownLogName`.
    const position = parsePosition(positions[name === ownLogName ? space.name : name]);
    if (position === null) return null;
    found.set(name, position);
  }
  return found;
}
