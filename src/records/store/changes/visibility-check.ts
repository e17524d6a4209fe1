import type { Row } from '../../model/row.js';
import type { Space } from '../../model/space.js';
import {
  intersectFilters,
  uniteFilters,
  everyRow,
  negateFilter,
  noRow,
  type RowFilter,
} from '../../query/filter.js';
import { CursorExpiredError } from '../../query/position.js';
import { createFirstRowsRead } from '../../query/read.js';
import { maxListLength } from '../../values/filter-operators.js';
import { testRow, type RowTestScope } from '../row-tests.js';
import type { BufferedLog } from './buffered-log.js';
import type { ReadRules } from './caller-view.js';
import { listChangesSinceEachTransaction, type CountedVersions, type RelatedChange } from './changed-rows.js';
import type { ChangeFeed } from './feed.js';
import { canAffectFilter, findParentSpaces, rewindFilter, type RewoundFilter } from './rewind.js';
import { listRowVersions } from './row-versions.js';
import type { RuleTimeline } from './rule-timeline.js';

/*
 * Row-level rules can depend on other spaces: "a task is visible if its project is public". If a project becomes private, its tasks
 * disappear for a subscriber, though the change log of the tasks has no entry for that. This file detects such related changes, and
 * throws CursorExpiredError, after which the client loads its list again.
 *
 * A parent is a related row that must exist while other rows, its children, refer to it: here, the project of the tasks. Adding or
 * removing a parent does not end the subscription, unless other related rows have changed too. A new parent has no children yet. The
 * children of a removed parent were removed or updated first, so their own log entries tell the subscriber. The rules are evaluated
 * on these entries as if the parent still existed.
 *
 * A related row can also expire without any change. Changes are then checked under the rules at the time of the cursor, and the current
 * rows are compared under the rules at that time and now (rule-timeline.ts).
 */

/** The rows that a subscriber sees. */
export interface SubscribedRows {
  readonly space: Space;
  readonly filter: RowFilter;
  readonly rules: ReadRules;
  /** Set if a related row can expire. Its rules then take the place of `rules`. */
  readonly timeline: RuleTimeline | null;
  /** Decides again what the subscriber sees of a row, with the given filters in place of `rules`. */
  readonly applyRules: (row: Row, rules: readonly RowFilter[]) => Promise<void>;
}

interface CheckSources {
  readonly feed: ChangeFeed;
  /** The log of the subscribed space. Its buffer has the entries that are not sent to the subscriber yet. */
  readonly subscribedLog: BufferedLog;
  readonly relatedLogs: readonly BufferedLog[];
  /** Reads the current rows. */
  readonly scope: RowTestScope;
}

/** The removed parents whose children can still have unsent changes. A removal is relevant if it can affect the subscriber's rules. */
interface RemovedParents {
  readonly isRelevantByKey: Map<string, boolean>;
  readonly relevantRemovals: RelatedChange[];
  /** All changes of the children have numbers up to this one in the subscribed log. */
  lastChildNumber: number;
}

const createRemovedParents = (): RemovedParents => ({
  isRelevantByKey: new Map(),
  relevantRemovals: [],
  lastChildNumber: 0,
});

const entriesPerRead = 500;
/** If a subscriber is behind by more changes, loading its list again is cheaper than the check. */
const maxBacklog = 10_000;

/**
 * Checks for one subscriber that the changes of related spaces show or hide nothing. In spaces of other programs, adding or removing a
 * parent together with its children can end a subscription to the children.
 */
export class VisibilityCheck {
  readonly #subscription: SubscribedRows;
  readonly #sources: CheckSources;
  readonly #parentSpaceNames: ReadonlySet<string>;
  #removedParents = createRemovedParents();

  constructor(subscription: SubscribedRows, sources: CheckSources) {
    this.#subscription = subscription;
    this.#sources = sources;
    this.#parentSpaceNames = findParentSpaces(subscription.space, subscription.rules, sources.scope.spaces);
  }

  get #rules(): ReadRules {
    const { timeline, rules } = this.#subscription;
    return timeline?.verified.rules ?? rules;
  }

  /** True if an entry of the subscribed log after this number can belong to the child of a removed parent. */
  needsRemovedParentsAfter(entryNumber: number): boolean {
    return entryNumber < this.#removedParents.lastChildNumber;
  }

  forgetRemovedParents(): void {
    if (this.#removedParents.isRelevantByKey.size > 0) this.#removedParents = createRemovedParents();
  }

  /** Consumes the related logs up to their ends. Rejects with CursorExpiredError unless their changes are known to show or hide nothing. */
  async checkRelatedChanges(): Promise<void> {
    // Each pass of the loop reads the current rows, so a change during the pass can conceal the effect of the changes that it checks.
    // The next pass therefore checks all changes together. The loop ends only when nothing new has arrived.
    const changes: RelatedChange[] = [];
    const { timeline } = this.#subscription;
    timeline?.advance();
    let isFirstPass = true;
    for (;;) {
      const { relevantRemovals } = this.#removedParents;
      const removalCountBefore = relevantRemovals.length;
      // This also appends to `relevantRemovals`.
      const newChanges = await this.#consumeRelatedLogs();
      const hasNewRemovals = relevantRemovals.length > removalCountBefore;
      const hasNewChanges = newChanges.length > 0 || hasNewRemovals;
      const mustCheckExpiry = timeline?.hasUnverifiedPeriod === true && (isFirstPass || hasNewChanges);
      if (!hasNewChanges && !mustCheckExpiry) return;

      changes.push(...newChanges);
      if (hasNewChanges) await this.#checkChanges(changes);
      if (mustCheckExpiry) await this.#assertNoEffectOfExpiry(timeline);
      isFirstPass = false;
    }
  }

  #checkChanges(changes: readonly RelatedChange[]): Promise<void> {
    if (changes.length === 0) return this.#reapplyRulesWithRemovedParents();
    // One rule can test both a removed parent and another changed row. Its former result is known only if both changes are
    // undone, so here the removals of parents are checked like all other changes.
    return this.#assertNoEffect([...changes, ...this.#removedParents.relevantRemovals]);
  }

  /** Rejects with CursorExpiredError if a related row has expired since the time of the cursor, and that can have shown or hidden a row. */
  async #assertNoEffectOfExpiry(timeline: RuleTimeline): Promise<void> {
    const linkedRows = await timeline.findLinkedRows(this.#sources.scope);
    if (linkedRows.some((linked) => linked !== noRow)) {
      const differences = timeline.listDifferences().map((difference, index) => {
        const linked = linkedRows[index] ?? noRow;
        return linked === noRow ? noRow : intersectFilters([linked, difference]);
      });
      if (await this.#hasRowWithDifference(differences)) throw new CursorExpiredError();
    }
    if (await this.#hasChildOfExpiredParent(timeline)) throw new CursorExpiredError();
  }

  /**
   * A parent can have expired long before its removal, and the changes of its children since then must not be sent. Their removals may,
   * because these reveal only an id that the subscriber has.
   */
  async #hasChildOfExpiredParent(timeline: RuleTimeline): Promise<boolean> {
    const { relevantRemovals } = this.#removedParents;
    if (relevantRemovals.length === 0) return false;
    const { scope, subscribedLog } = this.#sources;
    const writtenRows = subscribedLog.entries.flatMap(({ row }) => row ?? []);
    if (writtenRows.length === 0) return false;

    const { before } = await this.#rewind(
      uniteFilters(timeline.listDifferences()),
      relevantRemovals,
      'original',
    );
    const { space } = this.#subscription;
    const results = await Promise.all(writtenRows.map(async (row) => testRow(space, before, row, scope)));
    return results.includes(true);
  }

  /** Returns the new related changes that can affect the rules. Additions and removals of parents are tracked instead of returned. */
  async #consumeRelatedLogs(): Promise<RelatedChange[]> {
    const { feed, relatedLogs } = this.#sources;
    const changes: RelatedChange[] = [];
    let hasRemovedParent = false;

    for (const log of relatedLogs) {
      let isAtEnd = false;
      while (!isAtEnd) {
        isAtEnd = await log.readToEnd(entriesPerRead);
        for (const entry of log.take()) {
          const change = { ...entry, space: log.space };
          const parentKey = this.#findParentKey(change);
          if (parentKey !== null) {
            this.#trackParent(parentKey, change);
            if (entry.row === null) hasRemovedParent = true;
          } else if (this.#canAffectRules(change)) {
            changes.push(change);
          }
        }

        const backlog = changes.length + this.#removedParents.isRelevantByKey.size;
        if (backlog > maxBacklog) throw new CursorExpiredError();
      }
    }

    if (hasRemovedParent) {
      // Children stop referring to a parent no later than its removal, so their changes are in the subscribed log by now.
      const end = await feed.readLogEnd(this.#subscription.space);
      this.#removedParents.lastChildNumber = end.number;
    }
    return changes;
  }

  #canAffectRules(change: RelatedChange): boolean {
    const { space } = this.#subscription;
    return this.#rules.some((rule) => canAffectFilter(space, rule, change, this.#sources.scope.spaces));
  }

  /** Returns a key for the parent that a change adds or removes, or null for any other change. */
  #findParentKey({ space, previous, row }: RelatedChange): string | null {
    const isUpdate = previous !== null && row !== null;
    if (isUpdate || !this.#parentSpaceNames.has(space.name)) return null;

    const parent = previous ?? row;
    return parent === null ? null : `${space.name} ${parent.id}`;
  }

  /**
   * Handles the addition or removal of a parent, and remembers a removal.
   * @throws CursorExpiredError if the id of a removed parent is reused, so that the children of the two parents could be confused
   */
  #trackParent(key: string, change: RelatedChange): void {
    const { isRelevantByKey, relevantRemovals } = this.#removedParents;
    const isRelevant = this.#canAffectRules(change);
    const wasRelevant = isRelevantByKey.get(key);
    const isIdReused = wasRelevant !== undefined;
    if (isIdReused && (wasRelevant || isRelevant)) throw new CursorExpiredError();

    const isRemoval = change.row === null;
    if (!isRemoval) return;
    isRelevantByKey.set(key, isRelevant);
    if (isRelevant) relevantRemovals.push(change);
  }

  /** Evaluates the rules on all unsent rows again, as if the removed parents still existed. */
  async #reapplyRulesWithRemovedParents(): Promise<void> {
    const { applyRules } = this.#subscription;
    const changes = this.#removedParents.relevantRemovals;
    assertFitsInFilter(changes);

    const isAtEnd = await this.#sources.subscribedLog.readToEnd(maxBacklog);
    if (!isAtEnd) throw new CursorExpiredError();
    if (changes.length === 0) return;

    const rewoundRules = await Promise.all(
      this.#rules.map((rule) => this.#rewind(rule, changes, 'original')),
    );
    const rulesBeforeRemovals = rewoundRules.map(({ before }) => before);
    await Promise.all(this.#listUnsentRows().map((row) => applyRules(row, rulesBeforeRemovals)));
  }

  /**
   * Rejects with CursorExpiredError if a rule has had another result for a row that matches the subscriber's filter, before or between the
   * changes. The client can have loaded rows, and the rules can have been evaluated on unsent rows, in any of these states.
   */
  async #assertNoEffect(changes: readonly RelatedChange[]): Promise<void> {
    assertFitsInFilter(changes);
    const changesSinceStates = listChangesSinceEachTransaction(changes);

    // One test usually clears all states. It fails needlessly if one related row has taken over from another without a gap.
    if (changesSinceStates.length > 1) {
      const canHaveEffect = await this.#hasAffectedRow((rule) => this.#compareAllVersions(rule, changes));
      if (!canHaveEffect) return;
    }
    for (const undoneChanges of changesSinceStates) {
      const hasEffect = await this.#hasAffectedRow((rule) => this.#compareWithOriginals(rule, undoneChanges));
      if (hasEffect) throw new CursorExpiredError();
    }
  }

  /** Resolves to true if the filter that `findDifference` builds for one of the rules matches a row of the subscriber. */
  async #hasAffectedRow(findDifference: (rule: RowFilter) => Promise<RowFilter>): Promise<boolean> {
    return this.#hasRowWithDifference(await Promise.all(this.#rules.map(findDifference)));
  }

  /** `differences` has one filter for each rule. */
  async #hasRowWithDifference(differences: readonly RowFilter[]): Promise<boolean> {
    const { space, filter } = this.#subscription;
    const { scope, subscribedLog } = this.#sources;

    const [rowRule] = this.#rules;
    if (differences.every((difference) => difference === noRow)) return false;
    const relevantDifferences = differences.map((difference, index) => {
      // The rule of a field matters only in visible rows.
      const isFieldRule = index > 0;
      return isFieldRule && difference !== noRow ? intersectFilters([difference, rowRule]) : difference;
    });
    const affectedFilter = intersectFilters([filter, uniteFilters(relevantDifferences)]);

    // Passed as `rule`, because the budget of examined rows applies only to what is in `filter`.
    const affectedRowRead = createFirstRowsRead(
      { space, filter: everyRow, rule: affectedFilter, mode: scope.mode },
      1,
    );
    const { rows } = await scope.source.read(affectedRowRead);
    if (rows.length > 0) return true;

    // An affected row can have been updated or removed before that read. Then its earlier version is in an unsent entry.
    const isAtEnd = await subscribedLog.readToEnd(maxBacklog);
    if (!isAtEnd) throw new CursorExpiredError();
    const results = await Promise.all(
      this.#listUnsentRows().map(async (row) => testRow(space, affectedFilter, row, scope)),
    );
    return results.includes(true);
  }

  /** Builds a filter for the rows on which a rule has another result now than before the changes. */
  async #compareWithOriginals(rule: RowFilter, changes: readonly RelatedChange[]): Promise<RowFilter> {
    const { before, linkedRows } = await this.#rewind(rule, changes, 'original');
    if (linkedRows === noRow) return noRow;
    const becameHidden = intersectFilters([before, negateFilter(rule)]);
    const becameVisible = intersectFilters([rule, negateFilter(before)]);

    // Only rows that are linked to a changed row can differ. This condition is redundant, but lets the node use an index.
    return intersectFilters([linkedRows, uniteFilters([becameHidden, becameVisible])]);
  }

  /** Builds a filter for at least the rows on which a rule has had different results, whatever the order of the changes was. */
  async #compareAllVersions(rule: RowFilter, changes: readonly RelatedChange[]): Promise<RowFilter> {
    const [sometimes, always] = await Promise.all([
      this.#rewind(rule, changes, 'any'),
      this.#rewind(rule, changes, 'every'),
    ]);
    const linkedRows = uniteFilters([sometimes.linkedRows, always.linkedRows]);
    if (linkedRows === noRow) return noRow;
    return intersectFilters([linkedRows, sometimes.before, negateFilter(always.before)]);
  }

  #rewind(
    rule: RowFilter,
    changes: readonly RelatedChange[],
    versions: CountedVersions,
  ): Promise<RewoundFilter> {
    return rewindFilter(this.#subscription.space, rule, { ...this.#sources.scope, changes, versions });
  }

  #listUnsentRows(): readonly Row[] {
    return this.#sources.subscribedLog.entries.flatMap(listRowVersions);
  }
}

/** @throws CursorExpiredError if a filter cannot list the ids of so many changed rows */
function assertFitsInFilter(changes: readonly RelatedChange[]): void {
  if (changes.length > maxListLength) throw new CursorExpiredError();
}
