import { NotAvailableError } from '../../../replicaset/errors.js';
import { TooManyRelatedRowsError } from '../../model/errors.js';
import type { Row } from '../../model/row.js';
import type { Space } from '../../model/space.js';
import { everyRow, type RelationFilter } from '../../query/filter.js';
import { listGroupingFields } from '../../query/grouping.js';
import { chooseProjection, type Projection } from '../../query/projection.js';
import type { ReadMode } from '../../query/read-mode.js';
import {
  createFirstRowsRead,
  type Read,
  type ReadKind,
  type ReadResults,
  type ReadSelection,
} from '../../query/read.js';
import { maxListLength } from '../../values/filter-operators.js';
import type { StoredValue } from '../../values/stored-value.js';
import { withTestedFields } from '../tested-fields.js';
import { groupRows } from '../groups.js';
import type { TextJudge } from '../text-judge.js';
import { beginAggregation, chargeResponseBytes, type StoreOperation } from '../operation.js';
import type { NodeReach, RelationOrigin } from './reach.js';
import { RelationMatches } from './relation.js';
import { batchRows, BatchScan, type RowBatch } from './scan.js';
import { reconcileFiltersWithCursors, splitIntoChunks } from './substitution.js';
import { TwoSidedScan, type PushdownPlan, type TwoSidedScanScope } from './two-sided-scan.js';

/**
 * The most rows of each space that one join may read: docs/limits.md#filters. The limit is for each space, so that a long chain of
 * relations works on the same amounts of rows as a single relation.
 */
const maxRowsRead = 250_000;

export interface JoinScope {
  /** Tells which relations the nodes can evaluate. */
  readonly reach: NodeReach;
  /** Asks a node to compare strings whose collation the gateway cannot reproduce. */
  readonly judge: TextJudge;
  /** Runs a read that the nodes can serve alone. */
  readonly read: <Kind extends ReadKind>(
    read: Read<Kind>,
    operation: StoreOperation,
  ) => Promise<ReadResults[Kind]>;
  readonly operation: StoreOperation;
  readonly mode: ReadMode;
}

/** Five rows for each value of a lookup, which is enough for most lists of children. */
const firstRowsPerLookup = 5 * maxListLength;

/**
 * Splits the join values of a part into lists that each fit into one `in`. A node serves such a list directly from the index of
 * the join field, which is several times as fast as an `$or` of lists. The part without values stays one read.
 */
const splitIntoLookups = (part: readonly StoredValue[]): readonly (readonly StoredValue[])[] =>
  part.length === 0 ? [part] : splitIntoChunks(part, maxListLength);

const isPlan = (result: RowBatch | PushdownPlan): result is PushdownPlan => 'parts' in result;

/**
 * Serves one read whose filter or rule has relations (conditions on rows of another space) that no node can
 * evaluate, for example because the related rows are on other shards. Methods reject like a read.
 *
 * A `TwoSidedScan` returns batches of rows that the gateway has tested. It can end with a plan, which splits the
 * remaining rows into parts that the nodes can read alone.
 */
export class Join {
  readonly #scope: JoinScope;
  readonly #scanScope: TwoSidedScanScope;
  readonly #matchesByRelation = new Map<RelationFilter, RelationMatches>();
  /** The first page that was read of each space, without its rows: the node and the position in the change log. */
  readonly #firstPages = new Map<Space, ReadResults['page']>();
  /** The average size of a row in the latest page of each space. */
  readonly #bytesPerRow = new Map<Space, number>();
  readonly #rowsReadBySpace = new Map<Space, number>();

  #hasUsedEarlierMatches = false;

  constructor(scope: JoinScope) {
    this.#scope = scope;
    this.#scanScope = {
      reach: scope.reach,
      judge: scope.judge,
      readPage: (read) => this.#readFromNodes(read),
      getMatches: (space, related, origin) => this.getMatches(space, related, origin),
    };
  }

  /** True if rows were chosen by related rows that had been read before them. The relation can have ended in between. */
  get hasUsedEarlierMatches(): boolean {
    return this.#hasUsedEarlierMatches;
  }

  async readPage(read: Read<'page'>): Promise<ReadResults['page']> {
    const rows = await this.#findRows(withTestedFields(read, read.rule ?? everyRow));

    const bytesPerRow = this.#bytesPerRow.get(read.space) ?? 0;
    const error = chargeResponseBytes(this.#scope.operation, rows.length * bytesPerRow);
    if (error !== null) throw error;

    // The first page has the earliest position, so a subscription that starts there misses no change.
    const firstPage = this.#firstPages.get(read.space) ?? { answeredBy: null, position: null };
    return { ...firstPage, rows };
  }

  async count(selection: ReadSelection): Promise<number> {
    const scan = this.#createScan(selection);
    let count = 0;
    while (true) {
      const result = await scan.next();
      // A count cannot continue at a cursor. The nodes count all rows again, so the count so far is dropped.
      if (isPlan(result)) return this.#countByPlan(result);
      count += result.rows.length;
      if (result.isLast) return count;
    }
  }

  /** Aggregates the rows in the gateway, unless it turns out that the nodes can do so with a single read. */
  async readGroups(read: Read<'groups'>): Promise<ReadResults['groups']> {
    const { operation } = this.#scope;
    let singleRead: ReadSelection | undefined;
    const fields = chooseProjection(read.space, [...read.space.fields, ...listGroupingFields(read.grouping)]);
    const rows = this.#readRowsToGroup(this.#createScan(read, fields), (selection) => {
      singleRead = selection;
    });
    const groups = await groupRows(read, rows, beginAggregation(operation));
    if (singleRead === undefined) return groups;

    // An aggregation cannot continue at a cursor. The nodes aggregate all rows again, so the groups so far are dropped.
    return this.#scope.read({ ...read, filter: singleRead.filter, rule: singleRead.rule }, operation);
  }

  /**
   * Returns the object that finds out which values of the join field have a matching related row. There is one such object
   * for each relation, so that no value is looked up twice.
   */
  getMatches(space: Space, related: RelationFilter, origin: RelationOrigin): RelationMatches {
    const cached = this.#matchesByRelation.get(related);
    if (cached !== undefined) return cached;
    if (related.is_recursive !== undefined) {
      const message = `A filter on the ancestors or descendants of ${related.space} cannot test rows of a sharded space: filter by their ids`;
      throw new NotAvailableError({ message });
    }

    const { reach, mode } = this.#scope;
    const matches = new RelationMatches(reach.resolveLink(space, related, origin), {
      mode,
      readRows: (read) => this.#findRows(read),
      readBatches: (selection) => this.#readBatches(selection),
    });
    this.#matchesByRelation.set(related, matches);
    return matches;
  }

  /** The rows of the scan have `fields`, or all stored fields, and the derived fields of the filter. */
  #createScan(selection: ReadSelection, fields?: Projection): TwoSidedScan {
    const { parent, isTentative = false } = selection;
    const firstBatch = createFirstRowsRead(selection, batchRows.first);
    return new TwoSidedScan(
      withTestedFields({ ...firstBatch, fields, parent, isTentative }, selection.filter),
      this.#scanScope,
      'all',
    );
  }

  /**
   * Yields all matching rows. If the scan finds a plan with only one part, calls `onSingleRead` and stops early
   * instead.
   */
  async *#readRowsToGroup(
    scan: TwoSidedScan,
    onSingleRead: (selection: ReadSelection) => void,
  ): AsyncGenerator<readonly Row[], void> {
    let result = await scan.next();
    while (!isPlan(result)) {
      yield result.rows;
      if (result.isLast) return;
      result = await scan.next();
    }

    if (result.parts.length === 1) {
      onSingleRead(result.buildRead(result.parts.flat()));
      return;
    }
    for await (const batch of this.#readBatchesByPlan(result)) yield batch.rows;
  }

  /** Yields all matching rows, in any order. Each batch takes a limited amount of work, so a batch can be empty. */
  async *#readBatches(selection: ReadSelection): AsyncGenerator<RowBatch, void> {
    const scan = this.#createScan(selection);
    let result = await scan.next();
    while (!isPlan(result)) {
      yield result;
      if (result.isLast) return;
      result = await scan.next();
    }
    yield* this.#readBatchesByPlan(result);
  }

  /** Each batch has the next rows of all unfinished lookups of one part. */
  async *#readBatchesByPlan({ parts, buildRead }: PushdownPlan): AsyncGenerator<RowBatch, void> {
    for (const [index, part] of parts.entries()) {
      const isLastPart = index === parts.length - 1;
      let lookups = splitIntoLookups(part).map((values) => {
        // A lookup is never a long scan. If a busy node refused it as tentative, the whole listing would begin again.
        const read = values.length > 0 ? { ...buildRead(values), isTentative: false } : buildRead(values);
        const firstBatchSize = parts.length > 1 ? firstRowsPerLookup : read.limit;
        return { read, scan: new BatchScan({ ...read, limit: firstBatchSize }, this.#scanScope.readPage) };
      });

      while (lookups.length > 0) {
        const batches = await Promise.all(
          lookups.map(async ({ read, scan }) => {
            const batch = await scan.peek(read);
            scan.advance(batch);
            return batch;
          }),
        );
        lookups = lookups.filter((_, position) => batches[position]?.isLast === false);
        yield { rows: batches.flatMap(({ rows }) => rows), isLast: isLastPart && lookups.length === 0 };
      }
    }
  }

  /** Returns the first `read.limit` matching rows, in the order of the read. */
  async #findRows(read: Read<'page'>): Promise<readonly Row[]> {
    if (this.#scope.reach.covers(read)) {
      const page = await this.#readFromNodes(read);
      return page.rows;
    }

    const firstBatchSize = Math.min(Math.max(read.limit, batchRows.first), batchRows.max);
    const firstBatch = withTestedFields({ ...read, limit: firstBatchSize }, read.filter);
    const scan = new TwoSidedScan(firstBatch, this.#scanScope, 'first');
    const rows: Row[] = [];
    while (rows.length < read.limit) {
      const result = await scan.next();
      this.#hasUsedEarlierMatches ||= isPlan(result) || !scan.isInFirstBatch;
      const missingCount = read.limit - rows.length;
      if (isPlan(result)) {
        const remainingRows = await this.#findRowsByPlan(result, missingCount);
        return [...rows, ...remainingRows];
      }
      rows.push(...result.rows.slice(0, missingCount));
      if (result.isLast) break;
    }
    return rows;
  }

  /**
   * Returns the first `limit` rows over all parts. The read of each part is widened to also match the first rows of the
   * earlier parts. So the nodes sort the old and the new rows together, and the gateway never has to compare sort keys.
   */
  async #findRowsByPlan({ parts, buildRead }: PushdownPlan, limit: number): Promise<readonly Row[]> {
    let bestRows: readonly Row[] = [];
    for (const part of parts) {
      const page = await this.#readFromNodes({ ...buildRead(part, bestRows), limit });
      bestRows = page.rows;
    }
    return bestRows;
  }

  async #countByPlan({ parts, buildRead }: PushdownPlan): Promise<number> {
    const { read, operation } = this.#scope;
    const countLookup = (values: readonly StoredValue[]): Promise<number> => {
      const { space, filter, rule, mode, parent } = buildRead(values);
      return read({ kind: 'count', space, filter, rule, mode, parent }, operation);
    };

    let total = 0;
    for (const part of parts) {
      const counts = await Promise.all(splitIntoLookups(part).map(countLookup));
      for (const count of counts) total += count;
    }
    return total;
  }

  #countRowsRead(space: Space): number {
    return this.#rowsReadBySpace.get(space) ?? 0;
  }

  /** Reads a page that the nodes can serve alone, and counts its rows against the limit of the join. */
  async #readFromNodes(requested: Read<'page'>): Promise<ReadResults['page']> {
    const read = reconcileFiltersWithCursors(requested);
    const { space } = read;
    if (this.#countRowsRead(space) > maxRowsRead) throw new TooManyRelatedRowsError(maxRowsRead);

    // Intermediate rows are not kept, so their bytes are counted apart from the size of the response.
    const operation: StoreOperation = { ...this.#scope.operation, bytes: 0 };
    const page = await this.#scope.read(read, operation);

    this.#rowsReadBySpace.set(space, this.#countRowsRead(space) + page.rows.length);
    if (page.rows.length > 0) this.#bytesPerRow.set(space, (operation.bytes ?? 0) / page.rows.length);
    if (!this.#firstPages.has(space)) this.#firstPages.set(space, { ...page, rows: [] });
    return page;
  }
}
