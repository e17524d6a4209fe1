import { NodeLimitError } from '../../model/errors.js';
import type { Row } from '../../model/row.js';
import type { Space } from '../../model/space.js';
import {
  createCompoundFilter,
  everyRow,
  noRow,
  listRelationFilters,
  type RelationFilter,
  type RowFilter,
  type RelationReplacer,
} from '../../query/filter.js';
import { filterLimits } from '../../query/parse-filter.js';
import type { Read, ReadSelection } from '../../query/read.js';
import type { StoredValue } from '../../values/stored-value.js';
import { readJoinValue, matchRow } from '../row-tests.js';
import type { TextJudge } from '../text-judge.js';
import type { NodeReach, RelationOrigin } from './reach.js';
import type { RelationMatches } from './relation.js';
import { BatchScan, isReadLimitError, type ReadPage, type RowBatch } from './scan.js';
import { buildValuesFilter, splitIntoChunks, splitIntoClauses, substituteRelations } from './substitution.js';

/**
 * The most join values that replace one relation in a filter. A client may put the same number of values in a
 * filter.
 */
const maxInlinedValues: number = filterLimits.values;

/** After the gateway has tested this many rows, a long scan of the related space is likely cheaper than testing further rows. */
const manyCandidates = 10_000;

export interface TwoSidedScanScope {
  /** Tells which relations the nodes can evaluate. */
  readonly reach: NodeReach;
  /** Asks a node to compare strings whose collation the gateway cannot reproduce. */
  readonly judge: TextJudge;
  /** Reads a page that the nodes can serve alone. */
  readonly readPage: ReadPage;
  /** Returns the collector of the join values for which a relation has a matching row. */
  readonly getMatches: (space: Space, related: RelationFilter, origin: RelationOrigin) => RelationMatches;
}

/** Whether the caller of a scan needs only the first rows of the list, as for a page, or all rows, as for a count. */
type WantedRows = 'first' | 'all';

/** A part of the filter or rule that each row must match, and that only the gateway can evaluate. */
interface GatewayClause {
  readonly filter: RowFilter;
  readonly relations: ReadonlyMap<RelationFilter, RelationMatches>;
}

/** The rest of a list as reads that the nodes can serve alone, because join values have replaced the relations. */
export interface PushdownPlan {
  /**
   * The join values for each read. No row belongs to two parts. If a single read is enough, there is one empty
   * part.
   */
  readonly parts: readonly (readonly StoredValue[])[];
  /**
   * Builds the read of one part. A page passes the best rows of the earlier parts as `extraRows`. The read then matches these rows
   * too, so that the nodes sort them together with the rows of this part.
   */
  readonly buildRead: (part: readonly StoredValue[], extraRows?: readonly Row[]) => Read<'page'>;
}

/**
 * Finds the rows of a list whose filter has relations (conditions on rows of another space) that no node can
 * evaluate.
 *
 * A join is cheapest from the side with fewer rows, but that side is not known in advance. So the scan alternates.
 * - It reads a batch of candidates, the rows that match the other conditions, and looks up ("probes") their related rows.
 * - It reads ("lists") a further batch of all related rows that match each relation.
 *
 * If the listings end before the candidates do, their join values replace the relations, and the nodes do the rest.
 */
export class TwoSidedScan {
  readonly #list: Read<'page'>;
  readonly #candidates: BatchScan;
  readonly #judge: TextJudge;
  readonly #wantedRows: WantedRows;
  readonly #clauses: readonly GatewayClause[];
  /** The relations that the nodes cannot evaluate. */
  readonly #relations: ReadonlyMap<RelationFilter, RelationMatches>;
  /** True once a read of candidates has exceeded a limit of the nodes. */
  #wasRefused = false;
  #maxInlinedValues = maxInlinedValues;
  #candidateReads = 0;

  /** `list.limit` is the size of the first batch. */
  constructor(list: Read<'page'>, scope: TwoSidedScanScope, wantedRows: WantedRows) {
    this.#list = list;
    this.#wantedRows = wantedRows;
    this.#candidates = new BatchScan(list, scope.readPage);
    this.#judge = scope.judge;
    this.#clauses = [
      ...findGatewayClauses(list, 'rule', scope),
      ...findGatewayClauses(list, 'filter', scope),
    ];

    const relations = this.#clauses.flatMap((clause) => [...clause.relations]);
    this.#relations = new Map(
      relations.filter(([related]) => !scope.reach.coversRelation(list.space, related)),
    );
  }

  /** True until candidates are read for the second time. Only the first read precedes all reads of related rows. */
  get isInFirstBatch(): boolean {
    return this.#candidateReads <= 1;
  }

  /**
   * Returns the next batch of matching rows, which can be empty, or a plan for all remaining rows. Rejects like a
   * read.
   */
  async next(): Promise<RowBatch | PushdownPlan> {
    const readyPlan = this.#planPushdown();
    if (readyPlan !== null) return readyPlan;

    this.#candidateReads += 1;
    let batch: RowBatch;
    try {
      // A tentative read fails instead of starting a long scan. The first try is tentative: the other side can be cheaper.
      // A lookup of ids is never a long scan, but a busy node can be slow enough to refuse it.
      const isFirstTry = !this.#wasRefused && !looksUpIds(this.#list);
      const isTentative = isFirstTry || this.#list.isTentative === true;
      batch = await this.#candidates.peek({ ...this.#buildNodeFilters(), isTentative });
    } catch (error) {
      if (this.#mayBeCausedByHiddenRow(error)) this.#maxInlinedValues = Number.MAX_SAFE_INTEGER;
      else if (!isReadLimitError(error) || this.#wasRefused) throw error;
      // Only the join values can narrow this list enough, so list them before the second try.
      this.#wasRefused = true;
      this.#allowScansOfRelations();
      while (this.#planPushdown() === null && this.#canListMore()) await this.#listMoreRelatedRows();
      return this.next();
    }

    if (!batch.isLast) {
      if (this.#candidates.scannedRows >= manyCandidates) this.#allowScansOfRelations();
      await this.#listForRound();
      const plan = this.#planPushdown();
      if (plan !== null) return plan;
    }

    this.#candidates.advance(batch);
    let { rows } = batch;
    for (const clause of this.#clauses) rows = await this.#filterByClause(rows, clause);
    return { rows, isLast: batch.isLast };
  }

  /**
   * True if a node has failed on one row, as at the overflow of a derived field, while it had only a part of the rule. A hidden row must
   * not fail a read, so the nodes then get all join values, however many there are.
   */
  #mayBeCausedByHiddenRow(error: unknown): boolean {
    const hasPartialRule = this.#list.rule !== undefined && this.#maxInlinedValues === maxInlinedValues;
    return hasPartialRule && error instanceof NodeLimitError;
  }

  #allowScansOfRelations(): void {
    if (this.#list.isTentative === true) return;
    for (const matches of this.#relations.values()) matches.allowScan();
  }

  #canListMore(): boolean {
    return [...this.#relations.values()].some((matches) => matches.canListMore);
  }

  #listMoreRelatedRows(): Promise<unknown> {
    return Promise.all([...this.#relations.values()].map((matches) => matches.listNextBatch()));
  }

  /**
   * Lists about as many related rows as one batch of candidates costs. A candidate costs its own row, and a probe for each
   * relation of a chain. The first round lists only one batch, because the first candidates fill most pages.
   */
  #listForRound(): Promise<unknown> {
    const isFirstRound = this.#candidates.scannedRows === 0;
    const listings = [...this.#relations].map(async ([related, matches]) => {
      const batchCount = isFirstRound ? 1 : 1 + measureChain(related);
      for (let batch = 0; batch < batchCount; batch += 1) await matches.listNextBatch();
    });
    return Promise.all(listings);
  }

  /** Probes the relations of a clause for the join values of the rows, and returns the rows that match the clause. */
  async #filterByClause(rows: readonly Row[], { filter, relations }: GatewayClause): Promise<readonly Row[]> {
    const probes = [...relations.values()].map((matches) => {
      const joinValues = rows.map((row) => readJoinValue(row, matches.link.near));
      return matches.probe(joinValues);
    });
    await Promise.all(probes);

    const { space } = this.#list;
    const tests = rows.map(async (row) => {
      const holding = findSatisfiedRelations(row, relations);
      return matchRow(row, { space, filter, holding }, this.#judge);
    });
    const isMatch = await Promise.all(tests);
    return rows.filter((_, index) => isMatch[index]);
  }

  /** Returns a plan for the remaining rows, or null if the gateway must go on testing candidates. */
  #planPushdown(): PushdownPlan | null {
    const rest = { ...this.#list, after: this.#candidates.after };
    // A relation whose listing is incomplete has an infinite size.
    const largeRelations = [...this.#relations].filter(
      ([, matches]) => matches.size > this.#maxInlinedValues,
    );
    const [largeRelation] = largeRelations;
    if (largeRelation === undefined)
      return { parts: [[]], buildRead: () => ({ ...rest, ...this.#buildNodeFilters() }) };

    const [related, matches] = largeRelation;
    if (largeRelations.length > 1 || !this.#shouldSplitBy(related, matches)) return null;

    const buildRead: PushdownPlan['buildRead'] = (part, extraRows = []) => {
      const extraValues = extraRows.map((row) => readJoinValue(row, matches.link.near));
      const values = [...new Set([...part, ...extraValues])];
      return { ...rest, ...this.#buildNodeFilters({ related, values }) };
    };
    return { parts: splitIntoChunks(matches.values, maxInlinedValues), buildRead };
  }

  /** True if the values of a large relation should be spread over several reads. */
  #shouldSplitBy(related: RelationFilter, matches: RelationMatches): boolean {
    // The reads return distinct rows only if every row must satisfy the relation: not inside `$or` or `$not`.
    // Such a relation is a clause of its own, whose `$related` has only that relation.
    const isRequired = this.#clauses.some(({ filter }) => filter.$related?.[0] === related);
    if (!isRequired) return false;
    // The nodes have refused to read candidates, so any complete listing is the better side.
    if (this.#wasRefused) return matches.size < Infinity;
    // No early end can save the remaining candidates, and looking up the values costs the nodes less than their listing has cost.
    if (this.#wantedRows === 'all') return matches.size < Infinity;

    const isClearlySmallerSide = matches.size <= this.#candidates.scannedRows / 2;
    return isClearlySmallerSide;
  }

  /**
   * Builds the filter and the rule for the nodes, with join values in place of relations. `override` gives the
   * values for one relation. Any other relation with too many values is left out, so the result can match more
   * rows than the list.
   */
  #buildNodeFilters(override?: {
    readonly related: RelationFilter;
    readonly values: readonly StoredValue[];
  }): Pick<ReadSelection, 'filter' | 'rule'> {
    const replace: RelationReplacer = (related, { isNegated }) => {
      const matches = this.#relations.get(related);
      // A relation that the nodes can evaluate stays in the filter.
      if (matches === undefined) return createCompoundFilter({ $related: [related] });
      if (related === override?.related) return buildValuesFilter(matches.link.near, override.values);
      if (matches.size <= this.#maxInlinedValues) return buildValuesFilter(matches.link.near, matches.values);
      // The relation is left out: it becomes the constant with which the whole filter excludes no candidate.
      return isNegated ? noRow : everyRow;
    };

    const { filter, rule } = this.#list;
    return { filter: substituteRelations(filter, replace), rule: rule && substituteRelations(rule, replace) };
  }
}

/** True if the filter of a read lists the primary keys of its rows, as the probe of a reference does. */
const looksUpIds = ({ space, filter }: ReadSelection): boolean =>
  space.key.every(({ name }) => (filter[name]?.['eq'] ?? filter[name]?.['in']) !== undefined);

/** Returns the number of relations in the longest chain that begins with a relation. */
function measureChain({ filter, access = everyRow }: RelationFilter): number {
  const nestedRelations = [filter, access].flatMap(listRelationFilters);
  return 1 + Math.max(0, ...nestedRelations.map(measureChain));
}

function findGatewayClauses(
  list: Read<'page'>,
  origin: RelationOrigin,
  { reach, getMatches }: TwoSidedScanScope,
): readonly GatewayClause[] {
  const clauses: GatewayClause[] = [];
  for (const filter of splitIntoClauses(list[origin] ?? everyRow)) {
    if (reach.coversFilter(list.space, filter)) continue;

    const relations = new Map<RelationFilter, RelationMatches>();
    for (const related of listRelationFilters(filter))
      relations.set(related, getMatches(list.space, related, origin));
    clauses.push({ filter, relations });
  }
  return clauses;
}

/**
 * Returns the relations for which a row has a matching related row. The join values of the row must have been
 * probed.
 */
function findSatisfiedRelations(
  row: Row,
  relations: GatewayClause['relations'],
): ReadonlySet<RelationFilter> {
  const satisfied = new Set<RelationFilter>();
  relations.forEach((matches, related) => {
    if (matches.hasMatch(readJoinValue(row, matches.link.near))) satisfied.add(related);
  });
  return satisfied;
}
