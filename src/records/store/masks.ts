import { Row, rowClassOf } from '../model/row.js';
import type { Space, SpaceField } from '../model/space.js';
import { everyRow, type RowFilter } from '../query/filter.js';
import type { Written } from '../query/write.js';

/* Removes the values that the rules of fields hide from a caller. Only this file keeps the way back to a stored row. */

declare const isMasked: unique symbol;

/**
 * A row that has no value which a rule hides from its caller. A rule can cost a read, so a field with a rule has no value until
 * `Store.reveal` has tested it. The `permission` of a field is no rule: GraphQL checks it before the execution.
 */
export type MaskedRow = Row & { readonly [isMasked]: true };

/** The result of a write, as its caller may see it. */
export interface MaskedWritten extends Written {
  readonly rows: readonly MaskedRow[] | null;
}

interface Origin {
  readonly stored: Row;
  /** True if the rules were tested, so that the fields which the copy lacks stay hidden. */
  readonly isDecided: boolean;
}

const origins = new WeakMap<Row, Origin>();

function markAsMasked(row: Row): MaskedRow;
function markAsMasked(row: Row): Row {
  return row;
}

/** For tests of rules, whose results are no values. */
export const storedRowBehind = (row: Row): Row => origins.get(row)?.stored ?? row;

function copyWithout(space: Space, hidden: readonly SpaceField[], origin: Origin): MaskedRow {
  const copy = Row.without(space, origin.stored, hidden);
  origins.set(copy, origin);
  return markAsMasked(copy);
}

/** Masks a row whose rules were tested. `hidden` is null if no rule of a field applies to the caller. */
export const hideFields = (space: Space, stored: Row, hidden: readonly SpaceField[] | null): MaskedRow =>
  hidden === null ? markAsMasked(stored) : copyWithout(space, hidden, { stored, isDecided: true });

/** Masks a row that custom code has made from `original`. The rules are not tested again: the code can have changed what they read. */
export function maskLike(space: Space, copy: Row, original: MaskedRow): MaskedRow {
  const hidden = space.fields.filter((field) => Row.hides(original, field));
  const stored = storedRowBehind(original);
  const values = space.fields.map((field) => Row.raw(hidden.includes(field) ? stored : copy, field));
  return hideFields(space, new (rowClassOf(space))(values), hidden);
}

export type TestRule = (rule: RowFilter, stored: Row) => boolean | Promise<boolean>;

interface Rules {
  filterOf(space: Space, path: string): RowFilter;
}

/** The rules of the fields of one space for one caller. */
export class FieldMask {
  /** The filter of each field that is not visible in all rows. */
  readonly rules = new Map<SpaceField, RowFilter>();
  readonly #space: Space;
  readonly #ruled: readonly SpaceField[];

  /** Throws like `Access`. */
  constructor(space: Space, access: Rules | null) {
    this.#space = space;
    for (const field of space.fields) {
      const rule = field.readRule === null ? undefined : access?.filterOf(space, field.readRule);
      if (rule !== undefined && rule !== everyRow) this.rules.set(field, rule);
    }
    this.#ruled = [...this.rules.keys()];
  }

  /** Removes the values of all fields with a rule, without testing it. */
  withhold(stored: Row): MaskedRow {
    if (this.#ruled.length === 0) return markAsMasked(stored);
    return copyWithout(this.#space, this.#ruled, { stored, isDecided: false });
  }

  /** The row with each of the `wanted` fields that its rule shows. A promise only if `test` returns one. */
  reveal(row: Row, wanted: readonly SpaceField[], test: TestRule): MaskedRow | Promise<MaskedRow> {
    const stored = storedRowBehind(row);
    if (this.#ruled.length === 0) return markAsMasked(stored);
    const isDecided = origins.get(row)?.isDecided === true;
    const results = [...this.rules].map(([field, rule]) => {
      if (!wanted.includes(field)) return false;
      return isDecided ? !Row.hides(row, field) : test(rule, stored);
    });
    const mask = (shown: readonly boolean[]) => {
      const hidden = this.#ruled.filter((_, at) => shown[at] !== true);
      return hideFields(this.#space, stored, hidden);
    };
    if (results.every((result) => typeof result === 'boolean')) return mask(results);
    return Promise.all(results.map(async (result) => result)).then(mask);
  }
}
