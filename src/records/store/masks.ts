import { findMaskedField } from '../model/derived.js';
import { Row, getRowClass } from '../model/row.js';
import type { Space, SpaceField } from '../model/space.js';
import { everyRow, type RowFilter } from '../query/filter.js';
import type { ReadSelection } from '../query/read.js';
import type { CommittedWrite } from '../query/write.js';
import { withTestedFields } from './tested-fields.js';

/*
 * Masks rows: makes copies without the values that a caller may not see. A field can have a read rule, a filter
 * that a row must match for the field to be visible. Only this file can get from a masked copy back to the stored
 * row.
 */

declare const isMasked: unique symbol;

/**
 * A row without the values that rules hide from its caller. Evaluating a rule can cost a read, so a field with a
 * rule has no value until `Store.reveal` has evaluated the rule. The `permission` of a field is not handled here:
 * GraphQL checks it before the execution, and private-fields.ts for custom code.
 */
export type MaskedRow = Row & { readonly [isMasked]: true };

/** The result of a write, as its caller may see it. */
export interface MaskedWritten extends CommittedWrite {
  readonly rows: readonly MaskedRow[] | null;
}

/** The source of a masked copy. */
interface MaskOrigin {
  readonly stored: Row;
  /** True if the copy is final: no rule is evaluated for it again, and each field that it lacks stays hidden. */
  readonly isFinal: boolean;
  /** Fields that stay hidden even if their rules match. */
  readonly keptHidden?: readonly SpaceField[] | undefined;
}

const origins = new WeakMap<Row, MaskOrigin>();

/** Changes only the type of a row. */
function markAsMasked(row: Row): MaskedRow;
function markAsMasked(row: Row): Row {
  return row;
}

/** Returns the unmasked row. Use it only to evaluate rules: its values must not reach the caller. */
export const unmaskRow = (row: Row): Row => origins.get(row)?.stored ?? row;

/** Lists the fields of a row whose rules were evaluated, and did not match. */
export const listFinallyHidden = (space: Space, row: Row): readonly SpaceField[] =>
  origins.get(row)?.isFinal === true ? space.fields.filter((field) => Row.hides(row, field)) : [];

function copyWithout(space: Space, hidden: readonly SpaceField[], origin: MaskOrigin): MaskedRow {
  const copy = Row.without(space, origin.stored, hidden);
  origins.set(copy, origin);
  return markAsMasked(copy);
}

/** Masks a row whose rules were evaluated. `hidden` is null if no rule of a field applies to the caller. */
export const hideFields = (space: Space, stored: Row, hidden: readonly SpaceField[] | null): MaskedRow =>
  hidden === null ? markAsMasked(stored) : copyWithout(space, hidden, { stored, isFinal: true });

/**
 * Masks a row that custom code has made from `original`, by hiding the same fields. The rules are not evaluated
 * again, because the code can have changed the values that the rules test.
 */
export function maskLike(space: Space, copy: Row, original: MaskedRow): MaskedRow {
  const hidden = space.fields.filter((field) => Row.hides(original, field));
  const stored = unmaskRow(original);
  const values = space.fields.map((field) => {
    const source = hidden.includes(field) ? stored : copy;
    return Row.raw(source, field);
  });

  const SpaceRow = getRowClass(space);
  return hideFields(space, new SpaceRow(values), hidden);
}

export type TestRule = (rule: RowFilter, stored: Row) => boolean | Promise<boolean>;

interface RuleSource {
  getRuleFilter(space: Space, path: string): RowFilter;
}

/** The rules of the fields of one space for one caller. */
export class FieldMask {
  /** The filter of each field that is not visible in all rows. */
  readonly rules = new Map<SpaceField, RowFilter>();
  readonly #space: Space;
  readonly #fieldsWithRules: readonly SpaceField[];

  /** `access` is null if no rules apply. @throws NotAvailableError if the rules of the space are invalid */
  constructor(space: Space, access: RuleSource | null) {
    this.#space = space;
    for (const field of space.fields) {
      if (access === null || field.readRule === null) continue;
      const rule = access.getRuleFilter(space, field.readRule);
      if (rule !== everyRow) this.rules.set(field, rule);
    }
    this.#fieldsWithRules = [...this.rules.keys()];
  }

  /** Returns a read whose rows also have the values that `reveal` needs. */
  withRuleFields<T extends ReadSelection>(read: T): T {
    let extended = read;
    for (const rule of this.rules.values()) extended = withTestedFields(extended, rule);
    return extended;
  }

  /** Returns the row without the values of all fields that have a rule. Evaluates no rule. */
  withhold(stored: Row, keptHidden?: readonly SpaceField[]): MaskedRow {
    if (this.#fieldsWithRules.length === 0) return markAsMasked(stored);
    return copyWithout(this.#space, this.#fieldsWithRules, { stored, isFinal: false, keptHidden });
  }

  /**
   * Returns a masked row that shows each of the `wanted` fields whose rule matches. All other fields that have a rule are
   * hidden. The result is final: revealing it again evaluates no rule, and can only hide further fields. Returns a promise only
   * if `testRule` does.
   */
  reveal(row: Row, wanted: readonly SpaceField[], testRule: TestRule): MaskedRow | Promise<MaskedRow> {
    const stored = unmaskRow(row);
    if (this.#fieldsWithRules.length === 0) return markAsMasked(stored);

    const { isFinal = false, keptHidden = [] } = origins.get(row) ?? {};
    const visibilities = [...this.rules].map(([field, rule]) => {
      if (!wanted.includes(field) || keptHidden.includes(field)) return false;
      if (isFinal) return !Row.hides(row, field);
      return this.#wasShownByNode(stored, field) || testRule(rule, stored);
    });

    const applyMask = (isVisible: readonly boolean[]) => {
      const hidden = this.#fieldsWithRules.filter((_, index) => isVisible[index] !== true);
      return hideFields(this.#space, stored, hidden);
    };
    if (visibilities.every((visibility) => typeof visibility === 'boolean')) return applyMask(visibilities);

    const promises = visibilities.map(async (visibility) => visibility);
    return Promise.all(promises).then(applyMask);
  }

  /** True if the row has a value in the masked field, so that the node has already found the rule to match. */
  #wasShownByNode(stored: Row, field: SpaceField): boolean {
    const masked = findMaskedField(this.#space, field);
    return masked !== undefined && Row.hasDerived(stored, masked) && Row.raw(stored, masked) !== null;
  }
}
