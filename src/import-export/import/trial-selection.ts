import type { SpaceField } from '../../records/model/space.js';
import type { TypeName } from '../../records/values/field-types.js';
import { exceedsScale } from '../../records/values/scale.js';
import type { StoredValue } from '../../records/values/stored-value.js';
import type { FileRow } from '../read/row-file.js';
import type { ImportPlan } from './plan.js';

/** Each version of Tarantool stores all valid values of these types. */
const portableTypes = new Set<TypeName>([
  'string',
  'boolean',
  'unsigned',
  'integer',
  'number',
  'double',
  'date',
]);

/** For other types, the "ordinary" values: a node that stores one of them stores them all. */
const ordinaryValues: Partial<Record<TypeName, RegExp>> = {
  decimal: /^-?[\d.]{1,38}$/,
  // Times that are stored as strings have the years 0 to 9999 in UTC.
  datetime: /^[1-8]\d{3}-/,
  // Some versions have no UUIDs whose fourth group begins with e or f.
  uuid: /^.{19}[^ef]/i,
};

/** Bounds the memory to about 10 MB. A row with a further id is tried each time. */
const maxKnownIds = 100_000;

interface TriedColumn {
  readonly field: SpaceField;
  /** True if any value of the field has passed a trial. */
  hasPassed: boolean;
  /** For a reference, the ids that the nodes have found. */
  readonly knownIds: Set<StoredValue>;
}

/**
 * Selects the rows for which a trial (trial.ts) can find something new. In an empty space without rules and constraints, the nodes
 * judge each value by itself. So a referenced id needs only one trial, and so do all ordinary values of a field together.
 */
export class TrialSelection {
  readonly #plan: ImportPlan;
  readonly #triesAllRows: boolean;
  /** The fields with values that the nodes can refuse, and what has passed a trial in each. */
  readonly #columns: readonly TriedColumn[];
  #knownIdCount = 0;

  /** `isEmpty` is true if the space had no rows when the check began. */
  constructor(plan: ImportPlan, { isEmpty }: { readonly isEmpty: boolean }) {
    const { space } = plan;
    this.#plan = plan;
    // In an empty space, the file alone decides whether its rows form a tree. A scale concerns one value.
    const hasConstraints = space.constraints.some(({ kind }) => kind !== 'tree' && kind !== 'scale');
    this.#triesAllRows = !isEmpty || space.isExisting || space.isRestricted || hasConstraints;
    this.#columns = space.fields
      .filter(({ type, references }) => references !== null || !portableTypes.has(type))
      .map((field) => ({ field, hasPassed: false, knownIds: new Set() }));
  }

  needsTrial(row: FileRow): boolean {
    return this.#triesAllRows || this.#columns.some((column) => this.#canBeRefused(row, column));
  }

  /** Records that the nodes have accepted a row. */
  recordPassed(row: FileRow): void {
    if (this.#triesAllRows) return;

    const unsentFields = this.#plan.listPlaceholders(row);
    for (const column of this.#columns) {
      const { field, knownIds } = column;
      const value = this.#plan.getValueOrFallback(row, field);
      if (value === null || unsentFields.includes(field)) continue;

      column.hasPassed = true;
      if (field.references === null || knownIds.has(value) || this.#knownIdCount === maxKnownIds) continue;
      // A string is copied, because a cell keeps its whole line in memory.
      knownIds.add(typeof value === 'string' ? Buffer.from(value).toString() : value);
      this.#knownIdCount += 1;
    }
  }

  #canBeRefused(row: FileRow, { field, hasPassed, knownIds }: TriedColumn): boolean {
    const value = this.#plan.getValueOrFallback(row, field);
    if (value === null || (field.references !== null && knownIds.has(value))) return false;
    if (field.references !== null && !this.#plan.writesReferencedRow(row, field)) return true;
    if (portableTypes.has(field.type)) return false;
    if (exceedsScale(value, field)) return true;
    return !(hasPassed && ordinaryValues[field.type]?.test(String(value)));
  }
}
