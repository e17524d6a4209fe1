import type { Clock } from '../../base/clock.js';
import { homeBucket, type BucketRouter } from '../../shards/bucket-router.js';
import { MomentLostError } from '../model/errors.js';
import type { Row } from '../model/row.js';
import type { Space } from '../model/space.js';
import type { PageReply, RepliesByKind, ListKind, RowReply } from '../protocol/read-replies.js';
import { everyRow, type RowFilter } from '../query/filter.js';
import {
  ownLogName,
  parsePosition,
  type ChangeLogPosition,
  type ChangeLogPositions,
} from '../query/position.js';
import { withOrderFields } from '../query/projection.js';
import { needsSingleLists, type ReadMode } from '../query/read-mode.js';
import { toPageRead, selectsNoRows, type Read, type ReadKind, type ReadResults } from '../query/read.js';
import { completeGroups, groupsPerSlice, mergePartialGroups } from './groups.js';
import { Join } from './joins/join.js';
import { NodeReach } from './joins/reach.js';
import {
  assertCanContinue,
  concatLists,
  hasStoppedEarly,
  mergePages,
  sumCounts,
  type ListPart,
  ContinuationRefusedError,
} from './lists.js';
import { splitMaskedRead } from './masked-reads.js';
import { skipRows } from './offsets.js';
import { beginAggregation, withoutMoment, type StoreOperation } from './operation.js';
import { findMoment, type ReadStep } from './read-step.js';
import { ReadTally } from './read-tally.js';
import { compileFilter, testRow, type RowTestScope } from './row-tests.js';
import { ShardReader } from './shard-reader.js';
import { assertNotLinearizable, ShardedReads } from './sharded/sharded-reads.js';
import { withTestedFields } from './tested-fields.js';
import { createTextJudge, type TextJudge } from './text-judge.js';

/** A failover or a release can end the moment of a list, or change the order of a count, once on each shard. */
const maxRestarts = 5;

/** The declared spaces, and the replica sets that store them. */
export interface StoreCluster {
  readonly spaces: readonly Space[];
  /** The home shard. A cluster without sharding is this one shard. */
  readonly home: BucketRouter['home'];
  /** Null without sharding. */
  readonly router: BucketRouter | null;
  readonly clock: Clock;
  readonly isSelectOnly?: boolean | undefined;
}

/** Returns the name of the home shard, or an empty string without sharding. */
export const getHomeShardName = (router: BucketRouter | null): string =>
  router?.map.findOwner(homeBucket)?.name ?? '';

type ListResult = ReadResults[ListKind];

interface StepScope {
  readonly step: ReadStep;
  readonly operation: StoreOperation;
}

/** The step (the extra parameters of one request) for a read by id that sends no rule, and counts no examined rows. */
const plainRowStep: ReadStep = {};

/**
 * Serves the reads of all callers: chooses the shards, continues lists that a node has stopped early, and joins
 * the relations that no node can evaluate. A "list" is a page, a count or an aggregation. The `rule` of a read is the
 * caller's row-level rule, as a filter.
 *
 * Rejects like the calls of protocol/read-calls.ts, like `BucketRouter.retry`, or with an error of model/errors.ts.
 */
export class Reader {
  /** Asks a node to compare strings whose collation the gateway cannot reproduce. */
  readonly judge: TextJudge;
  readonly #home: ShardReader;
  readonly #cluster: StoreCluster;
  readonly #sharded: ShardedReads | null;
  /** Tells which relations the nodes can evaluate. Null if the nodes can evaluate all relations. */
  readonly #reach: NodeReach | null;

  constructor(cluster: StoreCluster) {
    const { spaces, home, router, clock, isSelectOnly = false } = cluster;
    this.#home = new ShardReader(home, { clock, isSelectOnly, shardName: () => getHomeShardName(router) });
    this.judge = createTextJudge({ home, clock, isSelectOnly });
    this.#cluster = cluster;
    this.#sharded = router && new ShardedReads(router, { clock, isSelectOnly });
    this.#reach = router !== null || isSelectOnly ? new NodeReach(spaces, { isSelectOnly }) : null;
  }

  read<Kind extends ReadKind>(read: Read<Kind>, operation: StoreOperation): Promise<ReadResults[Kind]>;
  read(read: Read, operation: StoreOperation): Promise<ReadResults[ReadKind]> {
    if (read.viewpoint === undefined) return this.#readAsOne(read, operation);
    if (read.kind === 'row' && this.#readsOnlyPlainRowsById(read.mode))
      return this.#readAsOne(toPageRead(read), operation).then(({ rows }) => rows[0] ?? null);
    const split = splitMaskedRead(read, {
      read: (part) => this.#readAsOne(part, operation),
      hasOneMoment: operation.moment !== undefined && this.#sharded === null,
    });
    if (split === null) return this.#readAsOne(read, operation);
    return split.catch((error: unknown) => {
      // As one read, the list can begin again.
      if (!(error instanceof MomentLostError) || read.sharedMoment !== undefined) throw error;
      return this.#readAsOne(read, operation);
    });
  }

  #readAsOne<Kind extends ReadKind>(read: Read<Kind>, operation: StoreOperation): Promise<ReadResults[Kind]>;
  #readAsOne(read: Read, operation: StoreOperation): Promise<ReadResults[ReadKind]> {
    if (read.kind === 'row' && read.viewpoint === undefined) {
      const { space, rule = everyRow } = read;
      if (rule === everyRow) return this.#findRow(read, plainRowStep, operation);
      // A rule that needs only the row itself is evaluated in the gateway, so that callers with different rules share one read.
      const needsRelatedRows = compileFilter(space, rule).relations.length > 0;
      if (!needsRelatedRows) return this.#findAndTestRow(read, rule, operation);
    }

    // A tally counts the examined rows, for metrics. A read that already has a tally is a part of another read, such as a
    // join, which reports the total.
    const ownTally = read.tally === undefined ? ReadTally.begin(read, operation, this.#cluster.clock) : null;
    const step = { tally: ownTally ?? read.tally };
    const result =
      read.kind === 'row'
        ? this.#findRowUnderRelations(read, step, operation)
        : this.#readList(read, step, operation);
    if (ownTally !== null) {
      const end = () => ownTally.end();
      result.then(end, end);
    }
    return result;
  }

  /** True if a row with relations in its rule, or with derived fields, must be read as a page. */
  #readsOnlyPlainRowsById(mode: ReadMode): boolean {
    return needsSingleLists(mode) || this.#cluster.isSelectOnly === true;
  }

  #findRow(read: Read<'row'>, step: ReadStep, operation: StoreOperation): Promise<Row | null> {
    if (this.#sharded === null) return this.#home.read(read, step, operation).then(unwrapRow);
    if (read.space.shardingKey !== null) return this.#sharded.findRow(read, step, operation);
    return this.#sharded
      .adaptToHomeShard(read, operation)
      .then((local) => this.#home.read(local, step, operation))
      .then(unwrapRow);
  }

  /** Reads a row by id, and evaluates its rule in the gateway. */
  async #findAndTestRow(read: Read<'row'>, rule: RowFilter, operation: StoreOperation): Promise<Row | null> {
    const row = await this.#findRow(withTestedFields(read, rule), plainRowStep, operation);
    if (row === null) return null;

    const isVisible = await testRow(read.space, rule, row, this.#createRuleScope(read.mode, operation));
    return isVisible ? row : null;
  }

  /**
   * Reads a row whose rule has relations, or a row with derived fields. As many relations as possible are left to the node, because the node sees the row
   * and its related rows at the same moment. Where the node cannot apply the whole rule to a read by id, a page of one row is read.
   */
  #findRowUnderRelations(
    read: Read<'row'>,
    { tally }: ReadStep,
    operation: StoreOperation,
  ): Promise<Row | null> {
    const { space, rule = everyRow } = read;
    if (rule === everyRow) return this.#findRow(read, { tally }, operation);

    const readAsPage = async () => {
      const { rows } = await this.read({ ...toPageRead(read), tally }, operation);
      return rows[0] ?? null;
    };
    if (this.#readsOnlyPlainRowsById(read.mode)) return readAsPage();

    const reach = this.#reach;
    if (reach === null || reach.covers(read))
      return this.#findRow(read, { tally, sendsRule: true }, operation);

    if (read.viewpoint !== undefined) {
      // A derived value can fail, and no error may tell of a hidden row.
      const finding = this.read({ ...read, fields: space.key, viewpoint: undefined }, operation);
      return finding.then((row) => row && readAsPage());
    }
    const isPartlyOnNode = compileFilter(space, rule).relations.some((related) =>
      reach.coversRelation(space, related),
    );
    return isPartlyOnNode ? readAsPage() : this.#findAndTestRow(read, rule, operation);
  }

  #readList(read: Read<ListKind>, step: ReadStep, operation: StoreOperation): Promise<ListResult> {
    if (read.kind === 'groups') beginAggregation(operation);
    if (this.#reach !== null && !this.#reach.covers(read))
      return this.#join({ ...read, tally: step.tally, sharedMoment: undefined }, this.#reach, operation);
    if (this.#sharded === null) return this.#readHomeList(read, step, operation);
    return this.#readShardedList(read, this.#sharded, { step, operation });
  }

  /** Serves a list with relations that no node can evaluate. */
  async #join(read: Read<ListKind>, reach: NodeReach, operation: StoreOperation): Promise<ListResult> {
    if (this.#sharded !== null) assertNotLinearizable(read);
    const { mode, tally, viewpoint } = read;
    const join = new Join({
      reach,
      judge: this.judge,
      operation,
      mode,
      read: (part, joinOperation) =>
        this.#readAsOne(Object.assign({ tally, viewpoint }, part), joinOperation),
    });
    if (read.kind === 'count') return join.count(read);
    if (read.kind === 'groups') return join.readGroups(read);
    if (read.offset !== undefined) return this.#readAndSkipOffset(read, { tally }, operation);

    const page = await join.readPage(withOrderFields(read));
    const hasOlderMatches = join.hasUsedEarlierMatches || operation.moment !== undefined;
    const canBeOutdated = hasOlderMatches && !reach.coversFilter(read.space, read.rule ?? everyRow);
    if (!canBeOutdated || (await this.#areStillVisible(read, page.rows, operation))) return page;
    return this.#join(read, reach, withoutMoment(operation));
  }

  /** Evaluates the rule of a read again. Otherwise the read could return a row that was written after the caller has lost access. */
  async #areStillVisible(
    read: Read<'page'>,
    rows: readonly Row[],
    operation: StoreOperation,
  ): Promise<boolean> {
    const scope = this.#createRuleScope(read.mode, operation);
    const tests = rows.map(async (row) => testRow(read.space, read.rule ?? everyRow, row, scope));
    const results = await Promise.all(tests);
    return results.every(Boolean);
  }

  /** A rule reads the latest related rows: the moment of their shard can be older than the row, and so older than a loss of access. */
  #createRuleScope(mode: ReadMode, operation: StoreOperation): RowTestScope {
    const source: RowTestScope['source'] = {
      read: (related) => this.read(related, withoutMoment(operation)),
    };
    return { spaces: this.#cluster.spaces, judge: this.judge, mode, source };
  }

  async #readShardedList(
    requested: Read<ListKind>,
    sharded: ShardedReads,
    { step, operation }: StepScope,
  ): Promise<ListResult> {
    const read = await sharded.prepareList(requested, operation);
    if (read.space.shardingKey === null) return this.#readHomeList(read, step, operation);
    if (selectsNoRows(read)) return createEmptyList(read, operation);

    const restart = this.#createRestart(requested, { step, operation });
    if (read.kind === 'count')
      return sumCounts(await sharded.readParts(read, step, operation)).catch(restart);
    if (read.kind === 'groups') {
      const parts = await sharded.readParts(read, step, operation);
      return mergePartialGroups(read.grouping, parts, beginAggregation(operation)).catch(restart);
    }
    if (read.offset !== undefined) return this.#readAndSkipOffset(read, step, operation);
    return sharded.readPage(withOrderFields(read), step, operation).catch(restart);
  }

  /**
   * Reads a list of the home shard. For a nested list, this method runs once per parent row. So it is not `async`, and creates
   * no further promise if the first reply is complete.
   */
  #readHomeList(read: Read<ListKind>, firstStep: ReadStep, operation: StoreOperation): Promise<ListResult> {
    if (selectsNoRows(read)) return createEmptyList(read, operation);
    const { sharedMoment } = read;
    const step =
      sharedMoment === undefined
        ? firstStep
        : { ...firstStep, holdSeconds: sharedMoment.holdSeconds, moment: sharedMoment.home };
    if (read.kind === 'page')
      return this.#beginHomeList(read, step, operation).then((reply) =>
        this.#completePage(read, reply, { step, operation }),
      );

    if (read.kind === 'count') {
      return this.#beginHomeList(read, step, operation).then((reply) => {
        if (reply.scanned_to === null) return reply.count;
        const scope = { step, operation };
        return sumCounts([this.#toHomePart(read, reply, scope)]).catch(this.#createRestart(read, scope));
      });
    }

    return this.#beginHomeList(read, step, operation).then((reply) => {
      const budget = beginAggregation(operation);
      const isSmall = reply.scanned_to === null && reply.groups.length <= groupsPerSlice;
      if (isSmall) return completeGroups(read.grouping, reply.groups, budget);
      const scope = { step, operation };
      const parts = [this.#toHomePart(read, reply, scope)];
      return mergePartialGroups(read.grouping, parts, budget).catch(this.#createRestart(read, scope));
    });
  }

  #beginHomeList<Kind extends ListKind>(
    read: Read<Kind>,
    step: ReadStep,
    operation: StoreOperation,
  ): Promise<RepliesByKind[Kind]> {
    const replying = this.#home.read<Kind>(read, step, operation);
    const { sharedMoment } = read;
    if (sharedMoment === undefined) return replying;
    return replying.then((reply) => {
      sharedMoment.home = findMoment(reply);
      return reply;
    });
  }

  /** Returns the error handler that reads a list again from the start, if it cannot be continued. */
  #createRestart(
    read: Read<ListKind>,
    { step, operation }: StepScope,
  ): (error: unknown) => Promise<ListResult> {
    return (error) => {
      const { restarts = 0 } = step;
      const canRestart = restarts < maxRestarts;
      // Only its owner can replace a shared moment.
      const needsNewMoment = error instanceof MomentLostError && read.sharedMoment === undefined;
      if (!canRestart || !(needsNewMoment || error instanceof ContinuationRefusedError)) throw error;
      return this.#readList(read, { ...step, restarts: restarts + 1 }, operation);
    };
  }

  /** Turns the first reply of the home shard into a page. Returns a promise only if the page needs further calls. */
  #completePage(read: Read<'page'>, reply: PageReply, start: StepScope): ListResult | Promise<ListResult> {
    // A node applies an offset only if it can skip the rows without reading them.
    if (read.offset !== undefined && reply.has_skipped !== true)
      return this.#readAndSkipOffset(read, start.step, start.operation);

    // A subscription also needs a position in the logs of the related spaces that the caller's rules read.
    const { space, dependencies = [] } = read;
    const position =
      dependencies.length > 0 ? async () => parseLogPositions(space, dependencies, reply) : reply.position;
    if (!hasStoppedEarly(reply, read.limit))
      return { rows: reply.rows, answeredBy: reply.answeredBy, position };

    // The replies of one shard follow each other in order, so concatenating them is enough.
    const merging = mergePages([this.#toHomePart(read, reply, start)], read.limit, async (runs) =>
      concatLists(runs),
    );
    return merging.then(
      ({ rows, last }) => ({ rows, answeredBy: last.answeredBy, position }),
      this.#createRestart(read, start),
    );
  }

  /** Applies the offset in the gateway. Joins and sharded spaces need this, because no single node knows which rows come first. */
  #readAndSkipOffset(
    read: Read<'page'>,
    { tally }: ReadStep,
    operation: StoreOperation,
  ): Promise<ReadResults['page']> {
    return skipRows(
      { ...read, tally },
      (readFromStart) => this.read(readFromStart, operation),
      this.#cluster,
    );
  }

  /** Wraps a reply of the home shard together with the function that requests the rest of the list. */
  #toHomePart<Kind extends ListKind>(
    read: Read<Kind>,
    result: RepliesByKind[Kind],
    { step, operation }: StepScope,
  ): ListPart<Kind> {
    const resume: ListPart<Kind>['resume'] = async (nextStep) => {
      assertCanContinue(result, { operation, now: this.#cluster.clock.now() });
      const reply = await this.#home.read<Kind>(read, nextStep, operation);
      return [this.#toHomePart<Kind>(read, reply, { step: nextStep, operation })];
    };
    return { step, operation, result, resume };
  }
}

const unwrapRow = ({ row }: RowReply): Row | null => row;

async function createEmptyList(read: Read<ListKind>, operation: StoreOperation): Promise<ListResult> {
  if (read.kind === 'groups') return completeGroups(read.grouping, [], beginAggregation(operation));
  return read.kind === 'count' ? 0 : { rows: [], answeredBy: null, position: null };
}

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
