import type { VisiblePastChange } from '../../records/store/changes/history.js';
import {
  buildReversal,
  hasFormerValues,
  listFieldHistories,
  type FieldHistories,
  type Reversal,
  type RowChanges,
} from './reversals.js';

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
  /** The unit of each selected change that is in effect. */
  readonly units: Map<VisiblePastChange, Unit>;
  later?: VisiblePastChange | undefined;
  /** Undefined until it is built, and after one of the units is excluded. */
  reversal?: Reversal | null | undefined;
}

interface Unit {
  readonly rows: Set<SelectedRow>;
  /** The units that can be undone only together with this one. */
  readonly older: Unit[];
  isExcluded: boolean;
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
    for (const row of rows) {
      const histories = listFieldHistories(row, transactions);
      if (histories.size === 0) continue;
      const selected: SelectedRow = { row, histories, units: new Map() };
      this.#rows.set(row.changes[0], selected);
      for (const history of histories.values())
        overtakenUnits.push(...this.#linkUnits(selected, history, transactions));
    }
    this.#excludeUnits(overtakenUnits);
  }

  /** Notes that each selected change of a field needs the next one. Returns the units whose next change is not selected. */
  #linkUnits(
    selected: SelectedRow,
    history: readonly VisiblePastChange[],
    transactions: ReadonlySet<string>,
  ): readonly Unit[] {
    const overtakenUnits: Unit[] = [];
    for (const [index, change] of history.entries()) {
      if (!transactions.has(change.transaction)) continue;
      const unit = this.#findOrAddUnit(selected, change);
      const next = history[index - 1];
      if (next === undefined) continue;

      const nextUnit = selected.units.get(next);
      if (nextUnit !== undefined) {
        nextUnit.older.push(unit);
      } else {
        selected.later ??= next;
        overtakenUnits.push(unit);
      }
    }
    return overtakenUnits;
  }

  #findOrAddUnit(selected: SelectedRow, change: VisiblePastChange): Unit {
    const { space, id } = selected.row;
    const name = this.isPartial ? `${change.transaction} ${space.name} ${id}` : change.transaction;
    const unit = this.#units.getOrInsertComputed(name, () => ({
      rows: new Set(),
      older: [],
      isExcluded: false,
    }));
    unit.rows.add(selected);
    selected.units.set(change, unit);
    return unit;
  }

  #excludeUnits(units: Iterable<Unit>): void {
    const reached = new Set(units);
    // The loop also visits the units that it adds.
    for (const unit of reached) {
      if (unit.isExcluded) continue;
      unit.isExcluded = true;
      for (const selected of unit.rows) selected.reversal = undefined;
      for (const older of unit.older) reached.add(older);
    }
  }

  /** Leaves the row of a reversal as it is, with all units that have changed it. */
  exclude({ last }: Reversal): void {
    const selected = this.#rows.get(last);
    if (selected === undefined) return;
    this.#refusedRows.add(selected);
    this.#excludeUnits(selected.units.values());
  }

  /** Has no effect with `--partial`. */
  excludeTransaction(transaction: string): void {
    const unit = this.#units.get(transaction);
    if (unit !== undefined) this.#excludeUnits([unit]);
  }

  isExcluded(transaction: string): boolean {
    return this.#units.get(transaction)?.isExcluded === true;
  }

  /** Lists the newest transaction first. A reversal stays the same object until one of its units is excluded. */
  listReversals(): readonly Reversal[] {
    const reversals: Reversal[] = [];
    for (const selected of this.#rows.values()) {
      if (selected.reversal === undefined)
        selected.reversal = buildReversal(selected.row, selected.histories, listUndoneChanges(selected));
      if (selected.reversal !== null) reversals.push(selected.reversal);
    }
    return reversals.toSorted(compareNewestFirst);
  }

  /** Lists sets of transactions that must be undone together, because they have changed the same row. */
  listLinkedTransactions(): readonly (readonly string[])[] {
    return Array.from(this.#rows.values(), (selected) =>
      Array.from(listUndoneChanges(selected), ({ transaction }) => transaction),
    );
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
    for (const { rows, isExcluded } of this.#units.values()) {
      if (!isExcluded || [...rows].every(({ row, histories }) => hasFormerValues(row, histories))) continue;
      for (const selected of rows) remaining.add(selected);
    }
    return [...remaining];
  }
}

const listUndoneChanges = ({ units }: SelectedRow): ReadonlySet<VisiblePastChange> =>
  new Set([...units].flatMap(([change, { isExcluded }]) => (isExcluded ? [] : change)));

/** Orders by the id of the transaction, which begins with its time. The rows of one transaction thus stay together. */
function compareNewestFirst(a: Reversal, b: Reversal): number {
  if (a.first.transaction === b.first.transaction) return 0;
  return a.first.transaction > b.first.transaction ? -1 : 1;
}
