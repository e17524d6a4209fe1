import type { SpaceField } from '../../records/model/space.js';
import type { VisiblePastChange } from '../../records/store/changes/history.js';
import { listFieldHistories } from './field-histories.js';
import {
  buildReversal,
  hasFormerValues,
  type FieldHistories,
  type Reversal,
  type RowChanges,
  type UndoneChanges,
} from './reversals.js';
import { compareTransactions } from './selection.js';

/*
 * Decides which of the selected changes `employee-gateway undo` takes back. A "unit" is undone whole or not at all: a transaction, or with
 * `--partial` its changes of one row. A change can be undone only together with all later changes of the same fields. So a unit that
 * stays also keeps the older units that have changed one of its fields.
 */

/** A row whose selected change is not undone, because a transaction that is not selected has made a `later` change of its fields. */
export interface OvertakenRow {
  readonly row: RowChanges;
  readonly later: VisiblePastChange;
}

interface ScopeOptions {
  readonly transactions: ReadonlySet<string>;
  readonly isPartial: boolean;
}

interface SelectedRow {
  readonly row: RowChanges;
  readonly histories: FieldHistories;
  /** The selected changes that are in effect, the newest first. */
  readonly changes: Map<VisiblePastChange, SelectedChange>;
  later?: VisiblePastChange | undefined;
  /** Undefined until it is built, and after one of the units has changed its state. */
  reversal?: Reversal | null | undefined;
  /** The last reversal that this run has applied to the row. */
  applied?: Reversal | undefined;
}

interface SelectedChange {
  readonly unit: Unit;
  /** The fields in which the change is in effect. */
  readonly fields: readonly SpaceField[];
}

interface Unit {
  /** The changes of each row, the newest first. */
  readonly rows: Map<SelectedRow, VisiblePastChange[]>;
  /** The units that can be undone only together with this one. */
  readonly older: Unit[];
  state: 'pending' | 'excluded' | 'undone';
}

export class UndoScope {
  readonly isPartial: boolean;
  /** By the newest change of the row. */
  readonly #rows = new Map<VisiblePastChange | undefined, SelectedRow>();
  readonly #units = new Map<string, Unit>();
  /** The rows that stay for a reason of their own, other than a later change. */
  readonly #refusedRows = new Set<SelectedRow>();

  constructor(rows: readonly RowChanges[], { transactions, isPartial }: ScopeOptions) {
    this.isPartial = isPartial;
    const overtakenUnits: Unit[] = [];
    for (const [row, histories] of listFieldHistories(rows, transactions)) {
      const selected: SelectedRow = { row, histories, changes: new Map() };
      this.#rows.set(row.changes[0], selected);
      this.#addChanges(selected, transactions);
      for (const history of histories.values()) {
        for (const unit of linkUnits(selected, history)) overtakenUnits.push(unit);
      }
    }
    this.#excludeUnits(overtakenUnits);
  }

  #addChanges(selected: SelectedRow, transactions: ReadonlySet<string>): void {
    const fieldsByChange = new Map<VisiblePastChange, SpaceField[]>();
    for (const [field, history] of selected.histories) {
      for (const change of history) fieldsByChange.getOrInsertComputed(change, () => []).push(field);
    }

    const { space, id, changes } = selected.row;
    for (const change of changes) {
      const fields = fieldsByChange.get(change);
      if (fields === undefined || !transactions.has(change.transaction)) continue;
      const name = this.isPartial ? `${change.transaction} ${space.name} ${id}` : change.transaction;
      const unit = this.#units.getOrInsertComputed(name, () => ({
        rows: new Map(),
        older: [],
        state: 'pending',
      }));
      unit.rows.getOrInsertComputed(selected, () => []).push(change);
      selected.changes.set(change, { unit, fields });
    }
  }

  #excludeUnits(units: Iterable<Unit>): void {
    const reached = new Set(units);
    // The loop also visits the units that it adds.
    for (const unit of reached) {
      if (unit.state !== 'pending') continue;
      endUnit(unit, 'excluded');
      for (const older of unit.older) reached.add(older);
    }
  }

  /** Leaves the row of a reversal as it is, with all pending units that have changed it. */
  exclude({ last }: Reversal): void {
    const selected = this.#rows.get(last);
    if (selected === undefined) return;
    this.#refusedRows.add(selected);
    this.#excludeUnits(selected.changes.values().map(({ unit }) => unit));
  }

  /** Has no effect with `--partial`. */
  excludeTransaction(transaction: string): void {
    const unit = this.#units.get(transaction);
    if (unit !== undefined) this.#excludeUnits([unit]);
  }

  isExcluded(transaction: string): boolean {
    return this.#units.get(transaction)?.state === 'excluded';
  }

  /** Lists what is left to do, the newest transaction first. A reversal stays the same object while its units stay pending. */
  listReversals(): readonly Reversal[] {
    const reversals: Reversal[] = [];
    for (const selected of this.#rows.values()) {
      if (selected.reversal === undefined)
        selected.reversal = buildReversal(selected.row, listPendingChanges(selected), selected.applied);
      if (selected.reversal !== null) reversals.push(selected.reversal);
    }
    return reversals.toSorted((a, b) => compareTransactions(b.first.transaction, a.first.transaction));
  }

  /** Like `listReversals`, for only some pending transactions. They must be the newest on their rows, and begin with the newest. */
  listReversalsOf(transactions: readonly string[]): readonly Reversal[] {
    const undoneByRow = new Map<SelectedRow, Map<VisiblePastChange, readonly SpaceField[]>>();
    for (const transaction of transactions) {
      for (const [selected, changes] of this.#units.get(transaction)?.rows ?? []) {
        const undone = undoneByRow.getOrInsertComputed(selected, () => new Map());
        for (const change of changes) undone.set(change, selected.changes.get(change)?.fields ?? []);
      }
    }
    return [...undoneByRow].flatMap(
      ([{ row, applied }, undone]) => buildReversal(row, undone, applied) ?? [],
    );
  }

  /** Notes that `reversals` have taken back these transactions. */
  noteUndone(transactions: readonly string[], reversals: readonly Reversal[]): void {
    for (const transaction of transactions) {
      const unit = this.#units.get(transaction);
      if (unit !== undefined) endUnit(unit, 'undone');
    }
    for (const reversal of reversals) {
      const selected = this.#rows.get(reversal.last);
      if (selected !== undefined) selected.applied = reversal;
    }
  }

  /** Lists the pending changes of each row, the newest first. */
  listPendingChanges(): readonly (readonly VisiblePastChange[])[] {
    return Array.from(this.#rows.values(), (selected) => [...listPendingChanges(selected).keys()]);
  }

  listOvertakenRows(): readonly OvertakenRow[] {
    return this.#listRemainingRows().flatMap(({ row, later }) => (later === undefined ? [] : { row, later }));
  }

  /** Lists the rows that stay only because of other rows. */
  listHeldRows(): readonly RowChanges[] {
    const isHeld = (selected: SelectedRow) =>
      selected.later === undefined && !this.#refusedRows.has(selected);
    return this.#listRemainingRows()
      .filter(isHeld)
      .map(({ row }) => row);
  }

  /** Counts the rows that keep a selected change. */
  countRemainingRows(): number {
    return this.#listRemainingRows().length;
  }

  /** A unit whose rows all have their former values again needs no undo. */
  #listRemainingRows(): readonly SelectedRow[] {
    const remaining = new Set<SelectedRow>();
    for (const { rows, state } of this.#units.values()) {
      if (state !== 'excluded' || rows.keys().every(({ row, histories }) => hasFormerValues(row, histories)))
        continue;
      for (const selected of rows.keys()) remaining.add(selected);
    }
    return [...remaining];
  }
}

/** Notes that each selected change of a field needs the next one. Returns the units whose next change is not selected. */
function linkUnits(selected: SelectedRow, history: readonly VisiblePastChange[]): readonly Unit[] {
  const overtakenUnits: Unit[] = [];
  for (const [index, change] of history.entries()) {
    const unit = selected.changes.get(change)?.unit;
    const next = history[index - 1];
    if (unit === undefined || next === undefined) continue;

    const nextUnit = selected.changes.get(next)?.unit;
    if (nextUnit !== undefined) {
      nextUnit.older.push(unit);
    } else {
      selected.later ??= next;
      overtakenUnits.push(unit);
    }
  }
  return overtakenUnits;
}

function endUnit(unit: Unit, state: 'excluded' | 'undone'): void {
  unit.state = state;
  for (const selected of unit.rows.keys()) selected.reversal = undefined;
}

function listPendingChanges({ changes }: SelectedRow): UndoneChanges {
  const pending = changes.entries().filter(([, { unit }]) => unit.state === 'pending');
  return new Map(pending.map(([change, { fields }]) => [change, fields]));
}
