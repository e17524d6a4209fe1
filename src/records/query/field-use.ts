import { Row, type RowObserver } from '../model/row.js';
import type { Space } from '../model/space.js';

/** The indexes of some fields of a space. `all` also stands for the existence and the order of rows. */
export type FieldSet = ReadonlySet<number> | 'all';

export function uniteFields(first: FieldSet, second: FieldSet): FieldSet {
  return first === 'all' || second === 'all' ? 'all' : new Set([...first, ...second]);
}

export function haveCommonField(first: FieldSet, second: FieldSet): boolean {
  if (first === 'all') return second === 'all' || second.size > 0;
  for (const index of first) {
    if (second === 'all' || second.has(index)) return true;
  }
  return false;
}

/** Returns what records the use of a row's fields, if anything does. */
export function findFieldUse(row: Row): FieldUse | undefined {
  const observer = Row.observerOf(row);
  return observer instanceof FieldUse ? observer : undefined;
}

/**
 * Records which fields of the rows of one read are used, by custom code or by a rule that the gateway evaluates. A change of any other
 * field is no conflict. The filter and the order of the read need no record, because the commit repeats the read.
 */
export class FieldUse implements RowObserver {
  /** The rows as they were read. Reading their fields is no use. */
  readonly rows: readonly Row[];
  /** The copies of `rows` whose use is recorded. */
  readonly observedRows: readonly Row[];
  /** True while custom code has got the rows, but has used no field. It can have read them as a lock, so any change is a conflict. */
  isLock = false;
  readonly #indexes: Set<number>;

  constructor(space: Space, rows: readonly Row[]) {
    this.#indexes = new Set(space.key.map(({ index }) => index));
    this.rows = rows;
    this.observedRows = rows.map((row) => Row.observed(space, row, this));
  }

  add(index: number): void {
    this.#indexes.add(index);
  }

  /** The fields that were used so far, and the primary key. */
  get fields(): FieldSet {
    return this.isLock ? 'all' : this.#indexes;
  }
}
