import type { Row } from '../../model/row.js';
import { findSpace, type Space } from '../../model/space.js';
import type { AuthoredLogEntry } from '../../protocol/changes.js';
import { buildUnexpiredFilter } from '../../query/expiry.js';
import {
  getJoinFields,
  everyRow,
  intersectFilters,
  negateFilter,
  unrollRelation,
  type RelationFilter,
  type RowFilter,
} from '../../query/filter.js';
import type { ChangeLogPosition } from '../../query/position.js';
import type { StoredValue } from '../../values/stored-value.js';
import { substituteRelations } from '../joins/substitution.js';
import { hasMatchingRelatedRow, readJoinValue, matchRow, type RowTestScope } from '../row-tests.js';
import type { CallerView } from './caller-view.js';
import { IdLifetimes } from './id-lifetimes.js';
import { listRowVersions } from './row-versions.js';
import type { SearchableLog } from './shard-logs.js';

/** A condition of a rule on related rows, such as "the project of this task has the caller as a member". */
interface RuleRelation {
  readonly related: RelationFilter;
  /** True inside an odd number of `not`: then the absence of a matching row grants access. */
  readonly isNegated: boolean;
}

/** A row as it was before or after a logged change. */
interface RowVersion {
  readonly row: Row;
  readonly change: AuthoredLogEntry;
  /** The relations that grant access when evaluated on today's related rows, each with the id that joins the rows. */
  readonly grantingRelations: Map<RelationFilter, JoinId>;
}

/** The id by which a relation joins two rows, and the space in which it is the primary key. A null id joins nothing, at any time. */
interface JoinId {
  readonly space: Space;
  readonly id: StoredValue;
}

/**
 * Evaluates a caller's row-level rules on past versions of rows. Relations in a rule lead to today's rows, so that a new member sees
 * the history of a project. But a relation joins by an id, and an id can be reused. So a relation grants access to a version only
 * if that id has belonged to one row ever since. A relation inside another relation needs no such check: it joins two current rows.
 */
export class PastRules {
  readonly #view: CallerView;
  readonly #scope: RowTestScope;
  readonly #findLogs: (space: Space) => readonly SearchableLog[];
  readonly #relations: readonly RuleRelation[];
  readonly #lifetimes = new Map<Space, IdLifetimes>();

  constructor(view: CallerView, scope: RowTestScope, findLogs: (space: Space) => readonly SearchableLog[]) {
    this.#view = view;
    this.#scope = scope;
    this.#findLogs = findLogs;
    this.#relations = view.rules.flatMap(listRuleRelations);
  }

  /** The oldest positions of the logs that were searched for reused ids. Earlier versions stay hidden. */
  get logStarts(): readonly ChangeLogPosition[] {
    return [...this.#lifetimes.values()].map(({ start }) => start);
  }

  /** Evaluates the rules on the rows of these changes, and records the results in the view. Rejects if a read fails. */
  async applyToView(changes: readonly AuthoredLogEntry[]): Promise<void> {
    if (!this.#view.hasRules) return;
    const versions: RowVersion[] = changes.flatMap((change) =>
      listRowVersions(change).map((row) => ({ row, change, grantingRelations: new Map() })),
    );

    await Promise.all(versions.map((version) => this.#fillGrantingRelations(version)));
    // The logs are read after the related rows. Otherwise a related row could be added in between, and its reused id go unnoticed.
    await this.#loadLifetimes(versions);
    await Promise.all(versions.map((version) => this.#recordRuleResults(version)));
  }

  async #fillGrantingRelations({ row, grantingRelations }: RowVersion): Promise<void> {
    const addIfGranting = async (relation: RuleRelation): Promise<void> => {
      const joinId = this.#getJoinId(relation.related, row);
      const grantsAccess =
        joinId.id === null ? relation.isNegated : await this.#grantsAccessToday(relation, row);
      if (grantsAccess) grantingRelations.set(relation.related, joinId);
    };
    await Promise.all(this.#relations.map(addIfGranting));
  }

  #getJoinId(related: RelationFilter, row: Row): JoinId {
    const { space } = this.#view;
    const relatedSpace = findSpace(related.space, this.#scope.spaces);
    const [joinField] = getJoinFields(space, related, relatedSpace);
    // With `is_list`, the related rows refer to this row. Otherwise this row refers to one related row.
    const referencedSpace = related.is_list ? space : relatedSpace;
    return { space: referencedSpace, id: readJoinValue(row, joinField) };
  }

  async #grantsAccessToday({ related, isNegated }: RuleRelation, row: Row): Promise<boolean> {
    const hasMatchingRow = (condition: RelationFilter) =>
      hasMatchingRelatedRow(this.#view.space, condition, row, this.#scope);
    if (!isNegated) return hasMatchingRow(related);
    if (related.is_list) return !(await hasMatchingRow(related));

    // Inside `not`, a missing referenced row would grant access. But that row can have matched before it was removed, and the log
    // cannot tell, because an operator can erase rows from it. So the referenced row must exist, and fail the filter.
    const firstStep = unrollRelation(related);
    const failing = negateFilter(firstStep.filter);
    const relatedSpace = findSpace(related.space, this.#scope.spaces);
    const { ruleTime } = this.#view;
    if (ruleTime === undefined || relatedSpace.expires === null)
      return hasMatchingRow({ ...firstStep, filter: failing });

    const unexpired = buildUnexpiredFilter(relatedSpace, ruleTime);
    return hasMatchingRow({ ...firstStep, filter: intersectFilters([failing, unexpired]) });
  }

  /** Reads the log of each referenced space back to the oldest version that depends on one of its ids. */
  async #loadLifetimes(versions: readonly RowVersion[]): Promise<void> {
    const oldestTimes = new Map<Space, number>();
    for (const { change, grantingRelations } of versions) {
      for (const { space, id } of grantingRelations.values()) {
        if (id === null) continue;
        const oldestAt = oldestTimes.get(space) ?? Infinity;
        oldestTimes.set(space, Math.min(change.at, oldestAt));
      }
    }
    await Promise.all([...oldestTimes].map(([space, at]) => this.#getOrCreateLifetimes(space).readSince(at)));
  }

  async #recordRuleResults(version: RowVersion): Promise<void> {
    // The relations that count as true for this version. A negated relation grants access by being false.
    const holding = new Set<RelationFilter>();
    for (const { related, isNegated } of this.#relations) {
      const grantsAccess = this.#grantsAccessToVersion(related, version);
      const holds = isNegated ? !grantsAccess : grantsAccess;
      if (holds) holding.add(related);
    }

    const { row } = version;
    const { space, rules } = this.#view;
    const results = rules.map(async (filter) => matchRow(row, { space, filter, holding }, this.#scope.judge));
    this.#view.setRuleResults(row, await Promise.all(results));
  }

  /** True if the relation grants access today, and its id has not been reused since the version. */
  #grantsAccessToVersion(related: RelationFilter, { change, grantingRelations }: RowVersion): boolean {
    const joinId = grantingRelations.get(related);
    if (joinId === undefined) return false;
    if (joinId.id === null) return true;
    return this.#getOrCreateLifetimes(joinId.space).hasLasted(joinId.id, change);
  }

  #getOrCreateLifetimes(space: Space): IdLifetimes {
    return this.#lifetimes.getOrInsertComputed(space, () => new IdLifetimes(space, this.#findLogs(space)));
  }
}

function listRuleRelations(rule: RowFilter): readonly RuleRelation[] {
  const relations: RuleRelation[] = [];
  // The substitution only serves to visit the relations. Its result is not used.
  substituteRelations(rule, (related, { isNegated }) => {
    relations.push({ related, isNegated });
    return everyRow;
  });
  return relations;
}
