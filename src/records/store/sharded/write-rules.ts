import type { Id } from '../../model/ids.js';
import type { Row } from '../../model/row.js';
import { RuleTooExpensiveError } from '../../model/rule-limit.js';
import { findSpace, type Space, type SpaceField } from '../../model/space.js';
import {
  uniteFilters,
  createCompoundFilter,
  everyRow,
  negateFilter,
  listRelationFilters,
  type RelationFilter,
  type RowFilter,
} from '../../query/filter.js';
import { leaderMode } from '../../query/read-mode.js';
import { createFirstRowsRead, createRowRead, type RowReadable } from '../../query/read.js';
import { getNewValue, type WriteStep, type Write } from '../../query/write.js';
import type { StoredValue } from '../../values/stored-value.js';
import type { Join } from '../joins/join.js';
import type { JoinLink, NodeReach } from '../joins/reach.js';
import type { RelationMatches } from '../joins/relation.js';
import { buildValuesFilter, substituteRelations } from '../joins/substitution.js';
import { readJoinValue } from '../row-tests.js';

/*
 * Rewrites the row-level rules of a write so that one shard can evaluate them. A rule can have a relation, such as
 * "the customer of the order is active", whose related rows are on another shard. Just before the write, the
 * gateway evaluates the relation for the rows that the node will test, and replaces it by their join values:
 * "customer_id is 3 or 7".
 *
 * If the node finds a join value that the gateway has not looked up, the row has changed in the meantime. Such a row fails
 * the rule, even if the relation is inside `not`. The gateway never rejects the write itself, because the write can be a
 * retry, and only the node knows whether an earlier attempt was applied.
 */

/** The read rules by space name, and the write rules of each step (the change of one row). */
type WriteRules = NonNullable<Write['access']>;

interface RuleScope {
  readonly spaces: readonly Space[];
  /** Tells which relations a node can evaluate itself. */
  readonly reach: NodeReach;
  /** Evaluates relations in the gateway. */
  readonly join: Join;
  /** Reads without row-level rules. */
  readonly store: RowReadable;
}

/**
 * The limit of intermediate rows: related rows on the writing shard whose own relations lead to other shards. Each
 * such row can add a value to the request.
 */
const maxIntermediateRows = 2_000;

/** True if a rule of the write has a relation that the writing node cannot evaluate. */
export function hasCrossShardRules(
  { access, steps }: Write,
  { spaces, reach }: Pick<RuleScope, 'spaces' | 'reach'>,
): boolean {
  if (access === undefined) return false;

  for (const [spaceName, rule] of Object.entries(access.read)) {
    if (!reach.coversFilter(findSpace(spaceName, spaces), rule)) return true;
  }
  return steps.some(({ space }, index) => {
    const caseRules = (access.cases[index] ?? []).flatMap(({ before, after }) => [before, after]);
    const stepRules = [...(access.write[index] ?? []), ...caseRules];
    return stepRules.some((rule) => !reach.coversFilter(space, rule));
  });
}

/**
 * Returns the rules with join values in place of relations to other shards. Rejects like a read, or with
 * RuleTooExpensiveError.
 */
export async function rewriteRulesForOneShard(
  rules: WriteRules,
  steps: readonly WriteStep[],
  scope: RuleScope,
): Promise<WriteRules> {
  const rewriter = new RuleRewriter(steps, scope);
  const pendingReadRules = Object.entries(rules.read).map(async ([spaceName, rule]) => {
    const localRule = await rewriter.rewrite(findSpace(spaceName, scope.spaces), rule);
    return [spaceName, localRule] as const;
  });
  const pendingWriteRules = steps.map(({ space }, index) => {
    const stepRules = rules.write[index] ?? [];
    return Promise.all(stepRules.map((rule) => rewriter.rewrite(space, rule)));
  });
  const pendingCases = steps.map(({ space }, index) => {
    const stepCases = (rules.cases[index] ?? []).map(async ({ before, after }) => ({
      before: await rewriter.rewrite(space, before),
      after: await rewriter.rewrite(space, after),
    }));
    return Promise.all(stepCases);
  });

  const [readRules, writeRules, cases] = await Promise.all([
    Promise.all(pendingReadRules),
    Promise.all(pendingWriteRules),
    Promise.all(pendingCases),
  ]);
  return { read: Object.fromEntries(readRules), write: writeRules, cases };
}

/**
 * Two approximations of a condition that one shard can evaluate. They differ for join values that were not looked
 * up.
 */
interface Bounds {
  /** Matches only the rows that are known to satisfy the condition. */
  readonly certain: RowFilter;
  /** Matches all rows except those that are known to fail the condition. */
  readonly possible: RowFilter;
}

/**
 * Loads the stored rows on which the node will evaluate a condition. Called only if the condition leads to another
 * shard.
 */
type LoadRows = () => Promise<readonly Row[]>;

class RuleRewriter {
  readonly #steps: readonly WriteStep[];
  readonly #scope: RuleScope;
  readonly #boundsByRelation = new Map<RelationFilter, Promise<Bounds>>();
  readonly #affectedRows = new Map<Space, Promise<readonly Row[]>>();

  constructor(steps: readonly WriteStep[], scope: RuleScope) {
    this.#steps = steps;
    this.#scope = scope;
  }

  /** Returns a filter that one shard can evaluate, and that matches only rows which are known to satisfy the rule. */
  async rewrite(space: Space, rule: RowFilter): Promise<RowFilter> {
    const bounds = await this.#approximateFilter(space, rule, () => this.#loadAffectedRows(space));
    return bounds.certain;
  }

  async #approximateFilter(space: Space, filter: RowFilter, loadRows: LoadRows): Promise<Bounds> {
    const pendingEntries = listRelationFilters(filter).map(async (related) => {
      const bounds = this.#boundsByRelation.getOrInsertComputed(related, () =>
        this.#approximateRelation(space, related, loadRows),
      );
      return [related, await bounds] as const;
    });
    const relationBounds = new Map(await Promise.all(pendingEntries));

    // Negation swaps the bounds: `not X` is certain where X is not even possible.
    const substituteBound = (bound: keyof Bounds, boundInsideNot: keyof Bounds) =>
      substituteRelations(filter, (related, { isNegated }) => {
        const bounds = relationBounds.get(related);
        if (bounds === undefined) throw new TypeError('A relation was not evaluated');
        return isNegated ? bounds[boundInsideNot] : bounds[bound];
      });
    return {
      certain: substituteBound('certain', 'possible'),
      possible: substituteBound('possible', 'certain'),
    };
  }

  #approximateRelation(space: Space, related: RelationFilter, loadRows: LoadRows): Promise<Bounds> {
    if (this.#scope.reach.coversRelation(space, related)) {
      const exact = createCompoundFilter({ $related: [related] });
      return Promise.resolve({ certain: exact, possible: exact });
    }

    const matches = this.#scope.join.getMatches(space, related, 'rule');
    if (this.#scope.reach.canFollow(matches.link))
      return this.#approximateLocalRelation(related, matches.link, loadRows);
    return this.#approximateRemoteRelation(space, matches, loadRows);
  }

  /** Keeps a relation that stays within the shard, and rewrites only the relations that are nested in its filter. */
  async #approximateLocalRelation(
    related: RelationFilter,
    link: JoinLink,
    loadRows: LoadRows,
  ): Promise<Bounds> {
    let intermediateRows: Promise<readonly Row[]> | undefined;
    const loadIntermediateRows = () => {
      intermediateRows ??= this.#readIntermediateRows(link, loadRows);
      return intermediateRows;
    };
    const nested = await this.#approximateFilter(link.other.space, related.filter, loadIntermediateRows);

    const buildRelation = (filter: RowFilter) => createCompoundFilter({ $related: [{ ...related, filter }] });
    return { certain: buildRelation(nested.certain), possible: buildRelation(nested.possible) };
  }

  /** Looks up the related rows on other shards, and replaces the relation by conditions on the join field. */
  async #approximateRemoteRelation(
    space: Space,
    matches: RelationMatches,
    loadRows: LoadRows,
  ): Promise<Bounds> {
    const joinField = matches.link.near;
    const values = this.#collectJoinValues(space, joinField, await loadRows());
    await matches.probe(values);

    const matchingValues = values.filter((value) => matches.hasMatch(value));
    const failingValues = values.filter((value) => !matches.hasMatch(value));
    // Null relates to no row. A new row has null in place of an id that is not generated yet.
    const hasNull = { [joinField.name]: { is_null: true } };
    const knownToFail = uniteFilters([buildValuesFilter(joinField, failingValues), hasNull]);
    return { certain: buildValuesFilter(joinField, matchingValues), possible: negateFilter(knownToFail) };
  }

  /** Returns the distinct values, except null, that a field has in the stored rows or gets from the steps. */
  #collectJoinValues(space: Space, field: SpaceField, rows: readonly Row[]): readonly StoredValue[] {
    const values = new Set(rows.map((row) => readJoinValue(row, field)));
    for (const step of this.#steps) {
      if (isSameSpace(step.space, space)) values.add(getNewValue(step, field));
    }
    values.delete(null);
    return [...values];
  }

  /** Reads, once for each space, the stored rows that the steps change or refer to. */
  #loadAffectedRows(space: Space): Promise<readonly Row[]> {
    const cached = this.#affectedRows.get(space);
    if (cached !== undefined) return cached;

    const lookups = this.#steps.flatMap((step) => this.#lookUpAffectedRows(step, space));
    const rows = Promise.all(lookups).then((results) => results.filter((row) => row !== null));
    this.#affectedRows.set(space, rows);
    return rows;
  }

  /** Starts a read for each row of `space` that one step changes or refers to. */
  #lookUpAffectedRows(step: WriteStep, space: Space): readonly Promise<Row | null>[] {
    const writesSpace = isSameSpace(step.space, space);
    const referenceFields = step.space.fields.filter(
      ({ references }) => references === getCurrentName(space),
    );
    const ids: Id[] = referenceFields.map((field) => getNewValue(step, field));
    if (writesSpace && 'id' in step) ids.push(step.id);

    const { store } = this.#scope;
    const lookups = ids
      .filter((id) => id !== null)
      .map((id) => store.read(createRowRead(space, id, leaderMode)));
    if (!writesSpace || step.kind !== 'upsert') return lookups;

    // An upsert finds its row by a unique key. A key with a null finds no row.
    if (step.by.some((field) => getNewValue(step, field) === null)) return lookups;
    const keyConditions = step.by.map((field) => [field.name, { eq: getNewValue(step, field) }] as const);
    const rowsWithKey = this.#readRows(space, Object.fromEntries(keyConditions), 1);
    lookups.push(rowsWithKey.then(([row]) => row ?? null));
    return lookups;
  }

  /**
   * Reads the related rows of a link: the rows whose field `far` equals the field `near` of a loaded or written
   * row.
   */
  async #readIntermediateRows(
    { space, near, far, other }: JoinLink,
    loadRows: LoadRows,
  ): Promise<readonly Row[]> {
    const values = this.#collectJoinValues(space, near, await loadRows());
    const rows = await this.#readRows(other.space, buildValuesFilter(far, values), maxIntermediateRows + 1);
    if (rows.length > maxIntermediateRows) throw new RuleTooExpensiveError(maxIntermediateRows);
    return rows;
  }

  async #readRows(space: Space, filter: RowFilter, limit: number): Promise<readonly Row[]> {
    // Nodes refuse a read without a rule if the space has rules.
    const rule = space.hasRules ? everyRow : undefined;
    const page = await this.#scope.store.read(
      createFirstRowsRead({ space, filter, rule, mode: leaderMode }, limit),
    );
    return page.rows;
  }
}

/** Returns the declared name of a space, also for the alias that keeps the former name of a renamed space. */
const getCurrentName = (space: Space): string => space.renamedTo ?? space.name;

const isSameSpace = (a: Space, b: Space): boolean => getCurrentName(a) === getCurrentName(b);
