import { isDeepStrictEqual } from 'node:util';
import { Row } from '../../model/row.js';
import type { Permissions } from '../../model/rule.js';
import type { Space, SpaceField } from '../../model/space.js';
import type { Entry } from '../../protocol/changes.js';
import { everyRow, type RowFilter } from '../../query/filter.js';
import type { Access } from '../access.js';
import { hideFields, type MaskedRow } from '../masks.js';
import { testRow, type TestScope } from '../row-tests.js';
import { rowMatcherOf, type PrepareRow, type RowMatcher } from './row-matcher.js';

export type ChangeKind = 'ADDED' | 'UPDATED' | 'REMOVED';
/** `GONE` is REMOVED with only the id: a row that a rule hides now looks like one that was removed. */
export type Variant = ChangeKind | 'GONE';

export interface Viewer {
  readonly permissions: Permissions;
  /** Null if the declaration has no rules. */
  readonly access: Access | null;
}

/** What one caller sees of the entries of a change log. With rules, a row is hidden until their results for it are known. */
export class CallerView {
  readonly space: Space;
  /** The rule of the rows, then those of the fields. */
  readonly rules: readonly [RowFilter, ...RowFilter[]];
  readonly hasRules: boolean;
  readonly #matcher: RowMatcher;
  /** The fields for which the caller has the permission. */
  readonly #permitted: readonly SpaceField[];
  readonly #ruled: readonly SpaceField[];
  /** The hidden fields of each row that exists for the caller. */
  readonly #hidden = new WeakMap<Row, readonly SpaceField[]>();

  /** Throws like `Access`. */
  constructor(space: Space, filter: RowFilter, { permissions, access }: Viewer) {
    const fieldRules = access?.maskFor(space).rules ?? new Map<SpaceField, RowFilter>();
    this.space = space;
    this.rules = [access?.rowsOf(space) ?? everyRow, ...fieldRules.values()];
    this.hasRules = this.rules.some((rule) => rule !== everyRow);
    this.#matcher = rowMatcherOf(space, filter);
    this.#permitted = space.fields.filter(
      ({ permission }) => permission === null || permissions.has(permission),
    );
    this.#ruled = [...fieldRules.keys()];
  }

  /** Makes the function that tests the filter and the rules on a row, with the related rows of now. Undefined if no row needs it. */
  createPreparer(scope: TestScope): PrepareRow | undefined {
    const { prepare } = this.#matcher;
    if (!this.hasRules) return prepare;
    return async (row, testText) => {
      await prepare?.(row, testText);
      await this.applyRules(row, this.rules, scope);
    };
  }

  /** Tests these filters on a row, in place of `rules`. Rejects like a read. */
  async applyRules(row: Row, rules: readonly RowFilter[], scope: TestScope): Promise<void> {
    const results = await Promise.all(rules.map(async (rule) => testRow(this.space, rule, row, scope)));
    this.setResults(row, results);
  }

  /** Records whether a row matches each of `rules`. */
  setResults(row: Row, [exists, ...shown]: readonly boolean[]): void {
    const hidden = this.#ruled.filter((_, at) => shown[at] !== true);
    if (exists === true) this.#hidden.set(row, hidden);
    else this.#hidden.delete(row);
  }

  /** Null if nothing has changed that the caller sees. */
  classify({ previous, row }: Entry): Variant | null {
    const before = this.#isListed(previous) ? previous : null;
    const after = this.#isListed(row) ? row : null;
    if (before === null) return after === null ? null : 'ADDED';
    if (after === null) return this.rules[0] !== everyRow && !this.#exists(row) ? 'GONE' : 'REMOVED';
    const differs = (field: SpaceField) =>
      !isDeepStrictEqual(this.#shownValue(before, field), this.#shownValue(after, field));
    return this.#permitted.some(differs) ? 'UPDATED' : null;
  }

  mask(row: Row | null): MaskedRow | null {
    return row && hideFields(this.space, row, this.#findHidden(row));
  }

  /** Equal for callers from whom the same fields of an entry are hidden. */
  maskKey({ previous, row }: Entry): string {
    if (this.#ruled.length === 0) return '';
    const indexesIn = (each: Row | null) => each && this.#findHidden(each)?.map(({ index }) => index);
    return JSON.stringify([indexesIn(previous), indexesIn(row)]);
  }

  #findHidden(row: Row): readonly SpaceField[] | null {
    return this.#ruled.length === 0 ? null : (this.#hidden.get(row) ?? this.#ruled);
  }

  #exists(row: Row | null): row is Row {
    return row !== null && (!this.hasRules || this.#hidden.has(row));
  }

  #isListed(row: Row | null): boolean {
    return this.#exists(row) && this.#matcher.matches(row);
  }

  #shownValue(row: Row, field: SpaceField): unknown {
    return this.#findHidden(row)?.includes(field) === true ? null : Row.readOrDefault(row, field);
  }
}
