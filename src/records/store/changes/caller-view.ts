import { isDeepStrictEqual } from 'node:util';
import { Row } from '../../model/row.js';
import type { Permissions } from '../../model/rule.js';
import type { Space, SpaceField } from '../../model/space.js';
import type { ChangeLogEntry } from '../../protocol/changes.js';
import { everyRow, type RowFilter } from '../../query/filter.js';
import type { RuleStamp } from '../../query/rule-stamps.js';
import type { Access } from '../access.js';
import { hideFields, type MaskedRow } from '../masks.js';
import { testRow, type RowTestScope } from '../row-tests.js';
import { createSubscriptionMatcher, type PrepareRow, type SubscriptionMatcher } from './row-matcher.js';

export type ChangeKind = 'ADDED' | 'UPDATED' | 'REMOVED';
/**
 * `GONE` means that a row has left the sight of a caller who has a rule for whole rows: the row was removed, or the rule now hides it.
 * Both cases are sent as REMOVED with only the id, so that the caller cannot tell them apart.
 */
export type ChangeVariant = ChangeKind | 'GONE';

/** The rule for whole rows, followed by the rules for single fields. */
export type ReadRules = readonly [RowFilter, ...RowFilter[]];

/** Throws if `Access` cannot build the caller's rules. */
export function listReadRules(space: Space, access: Access | null): ReadRules {
  if (access === null) return [everyRow];
  return [access.getReadFilter(space), ...access.getFieldMask(space).rules.values()];
}

interface Viewer {
  readonly permissions: Permissions;
  /** The caller's row-level rules. Null if the declaration has no rules. */
  readonly access: Access | null;
}

/**
 * Decides what one caller sees of the entries of a change log, given the caller's filter, permissions and rules. A rule is a filter
 * that a row must match for the row, or one of its fields, to be visible. Evaluating rules can need reads, so it is a separate step:
 * if there are rules, a row stays hidden until `applyRules` or `setRuleResults` was called for it.
 */
export class CallerView {
  readonly space: Space;
  readonly rules: ReadRules;
  /** See `Access.time`. */
  readonly ruleTime: number | undefined;
  readonly hasRules: boolean;
  readonly ruleStamp: RuleStamp;
  /** Equal for equal stamps. */
  readonly ruleStampKey: string;
  readonly #matcher: SubscriptionMatcher;
  /** The fields for which the caller has the permission. */
  readonly #permittedFields: readonly SpaceField[];
  /** The fields that have a rule, in the order of their rules in `rules`. */
  readonly #fieldsWithRules: readonly SpaceField[];
  /** The hidden fields of each row that has passed the rule for whole rows. Other rows have no entry. */
  readonly #hiddenFieldsByVisibleRow = new WeakMap<Row, readonly SpaceField[]>();

  /** Throws if `Access` cannot build the caller's rules. */
  constructor(space: Space, filter: RowFilter, { permissions, access }: Viewer) {
    const fieldRules = access?.getFieldMask(space).rules ?? new Map<SpaceField, RowFilter>();
    this.space = space;
    this.rules = listReadRules(space, access);
    this.ruleTime = access?.time;
    this.hasRules = this.rules.some((rule) => rule !== everyRow);
    this.ruleStamp = access?.getRuleStamp(space) ?? new Map();
    this.ruleStampKey = JSON.stringify([...this.ruleStamp]);
    this.#matcher = createSubscriptionMatcher(space, filter);
    this.#permittedFields = space.fields.filter(
      ({ permission }) => permission === null || permissions.has(permission),
    );
    this.#fieldsWithRules = [...fieldRules.keys()];
  }

  /**
   * Creates the function that must be awaited for each row before `classify`. That function evaluates the filter and the rules,
   * against the current related rows. `getRules` returns the rules for the present time. Returns undefined if rows need no preparation.
   */
  createPreparer(scope: RowTestScope, getRules: () => ReadRules): PrepareRow | undefined {
    const { prepare } = this.#matcher;
    if (!this.hasRules) return prepare;
    return async (row, testText) => {
      await prepare?.(row, testText);
      await this.applyRules(row, getRules(), scope);
    };
  }

  /** Evaluates rules on a row, and records the results. `rules` has one filter for each of `this.rules`. Rejects if a read fails. */
  async applyRules(row: Row, rules: readonly RowFilter[], scope: RowTestScope): Promise<void> {
    const results = await Promise.all(rules.map(async (rule) => testRow(this.space, rule, row, scope)));
    this.setRuleResults(row, results);
  }

  /** Records whether a row matches each of `rules`. */
  setRuleResults(row: Row, results: readonly boolean[]): void {
    const [isRowVisible, ...fieldResults] = results;
    const hiddenFields = this.#fieldsWithRules.filter((_, index) => fieldResults[index] !== true);
    if (isRowVisible === true) this.#hiddenFieldsByVisibleRow.set(row, hiddenFields);
    else this.#hiddenFieldsByVisibleRow.delete(row);
  }

  /** Returns what an entry does to the caller's filtered list of rows, or null if the caller sees no change. `erasedField` counts as changed. */
  classify({ previous, row }: ChangeLogEntry, erasedField?: string): ChangeVariant | null {
    const before = this.#isListed(previous) ? previous : null;
    const after = this.#isListed(row) ? row : null;
    if (before === null) return after === null ? null : 'ADDED';

    if (after === null) {
      const hasRowRule = this.rules[0] !== everyRow;
      return hasRowRule && !this.#isVisible(row) ? 'GONE' : 'REMOVED';
    }

    const differs = (field: SpaceField) =>
      (field.name === erasedField && this.#findHiddenFields(after)?.includes(field) !== true) ||
      !isDeepStrictEqual(this.#readVisibleValue(before, field), this.#readVisibleValue(after, field));
    return this.#permittedFields.some(differs) ? 'UPDATED' : null;
  }

  /** Returns the row without the values that rules hide from the caller. */
  mask(row: Row | null): MaskedRow | null {
    if (row === null) return null;
    return hideFields(this.space, row, this.#findHiddenFields(row));
  }

  /** Like `mask`, for a version that is no longer current. */
  maskPast(row: Row | null): MaskedRow | null {
    if (row === null) return null;
    return hideFields(this.space, Row.asPastVersion(this.space, row), this.#findHiddenFields(row));
  }

  /** Returns a key that is equal for all callers from whom the same fields of an entry are hidden. */
  buildMaskKey({ previous, row }: ChangeLogEntry): string {
    if (this.#fieldsWithRules.length === 0) return '';
    const listHiddenIndexes = (version: Row | null) =>
      version && this.#findHiddenFields(version)?.map(({ index }) => index);
    return JSON.stringify([listHiddenIndexes(previous), listHiddenIndexes(row)]);
  }

  /** Returns null if no field has a rule. Without recorded results, every field that has a rule is hidden. */
  #findHiddenFields(row: Row): readonly SpaceField[] | null {
    if (this.#fieldsWithRules.length === 0) return null;
    return this.#hiddenFieldsByVisibleRow.get(row) ?? this.#fieldsWithRules;
  }

  #isVisible(row: Row | null): row is Row {
    if (row === null) return false;
    return !this.hasRules || this.#hiddenFieldsByVisibleRow.has(row);
  }

  /** True if the row is visible and matches the caller's filter. */
  #isListed(row: Row | null): boolean {
    return this.#isVisible(row) && this.#matcher.matches(row);
  }

  #readVisibleValue(row: Row, field: SpaceField): unknown {
    const isHidden = this.#findHiddenFields(row)?.includes(field) ?? false;
    return isHidden ? null : Row.readOrDefault(row, field);
  }
}
