import type { SpaceField } from '../../records/model/space.js';
import type { VisiblePastChange } from '../../records/store/changes/history.js';
import { changesField, haveSameValue, type FieldHistories, type RowChanges } from './reversals.js';
import { compareTransactions, isUndo } from './selection.js';

/*
 * Finds the selected changes that no earlier undo has taken back. The log does not name what an undo has taken back, so values tell:
 *
 * 1. An undo cancels the changes of a field back to the last one that had written the value of the undo.
 * 2. That misses changes which together have no effect, such as a deposit and a withdrawal of the same amount. But an undo takes back
 *    whole transactions. So if one change of a transaction is canceled, its changes of other fields are looked at again.
 *
 * Without the second step, a repeated command could take such a withdrawal for a whole transaction, and revert it a second time.
 */

type IsSelected = (change: VisiblePastChange) => boolean;

interface FieldLog {
  readonly field: SpaceField;
  /** What the first step leaves, the newest first. */
  readonly changes: readonly VisiblePastChange[];
  /** Those of `changes` that the second step cancels. */
  readonly canceled: Set<VisiblePastChange>;
}

/** By a transaction that an earlier undo has taken back: the transaction of that undo. */
type EarlierUndos = Map<string, string>;

/** The first step. Adds its findings to `undos`. */
function cancelByValue(
  field: SpaceField,
  { changes }: RowChanges,
  { isSelected, undos }: { readonly isSelected: IsSelected; readonly undos: EarlierUndos },
): FieldLog {
  const inEffect: VisiblePastChange[] = [];
  let laterUndo: VisiblePastChange | null = null;
  for (const change of changes) {
    if (!changesField(change, field)) continue;
    if (laterUndo !== null && !haveSameValue(field, change.row, laterUndo.row)) {
      undos.set(change.transaction, laterUndo.transaction);
      continue;
    }
    laterUndo = isUndo(change) && !isSelected(change) ? change : null;
    if (laterUndo === null) inEffect.push(change);
  }
  return { field, changes: inEffect, canceled: new Set() };
}

/**
 * Returns the changes that an undo has taken back together with the one at `index`: those between it and the undo, and older ones until
 * the field has the same value again. Returns none if it never has: an undo in parts has then not reached this field.
 */
function findRunWithoutEffect(
  { field, changes, canceled }: FieldLog,
  index: number,
  { isSelected, undo }: { readonly isSelected: IsSelected; readonly undo: string },
): readonly VisiblePastChange[] {
  const canBelong = (change: VisiblePastChange | undefined) =>
    change !== undefined && isSelected(change) && compareTransactions(change.transaction, undo) < 0;
  const isOpen = (change: VisiblePastChange | undefined) =>
    change !== undefined && canBelong(change) && !canceled.has(change);
  if (!isOpen(changes[index])) return [];

  let newest = index;
  while (isOpen(changes[newest - 1])) newest -= 1;
  const rowAtUndo = changes[newest]?.row ?? null;
  for (let oldest = index; canBelong(changes[oldest]); oldest += 1) {
    if (haveSameValue(field, changes[oldest]?.previous ?? null, rowAtUndo))
      return changes.slice(newest, oldest + 1);
  }
  return [];
}

/** The second step. */
function cancelByTransaction(logs: readonly FieldLog[], undos: EarlierUndos, isSelected: IsSelected): void {
  const places = new Map<string, { readonly log: FieldLog; readonly index: number }[]>();
  for (const log of logs) {
    for (const [index, { transaction }] of log.changes.entries())
      places.getOrInsertComputed(transaction, () => []).push({ log, index });
  }

  // The loop also visits the entries that it adds.
  for (const [transaction, undo] of undos) {
    for (const { log, index } of places.get(transaction) ?? []) {
      for (const change of findRunWithoutEffect(log, index, { isSelected, undo })) {
        log.canceled.add(change);
        undos.getOrInsert(change.transaction, undo);
      }
    }
  }
}

/**
 * Returns the rows in which a change of `transactions` is in effect. Each history ends with such a change. A row that these transactions
 * have added, and that is gone again, is left out.
 */
export function listFieldHistories(
  rows: readonly RowChanges[],
  transactions: ReadonlySet<string>,
): ReadonlyMap<RowChanges, FieldHistories> {
  const isSelected: IsSelected = (change) => transactions.has(change.transaction);
  const undos: EarlierUndos = new Map();
  const logsByRow = new Map<RowChanges, readonly FieldLog[]>();
  for (const row of rows) {
    const oldest = row.changes.findLast(isSelected);
    if (oldest === undefined) continue;
    const fields = row.space.fields.filter(({ isSetOnUpdate }) => !isSetOnUpdate);
    const logs = fields.map((field) => cancelByValue(field, row, { isSelected, undos }));
    const isGoneAgain = oldest.previous === null && row.changes[0]?.row === null;
    if (!isGoneAgain)
      logsByRow.set(
        row,
        logs.filter(({ changes }) => changes.length > 0),
      );
  }
  if (undos.size > 0) cancelByTransaction([...logsByRow.values()].flat(), undos, isSelected);

  const historiesByRow = new Map<RowChanges, FieldHistories>();
  for (const [row, logs] of logsByRow) {
    const histories = new Map<SpaceField, readonly VisiblePastChange[]>();
    for (const { field, changes, canceled } of logs) {
      const inEffect = changes.filter((change) => !canceled.has(change));
      const history = inEffect.slice(0, inEffect.findLastIndex(isSelected) + 1);
      if (history.length > 0) histories.set(field, history);
    }
    if (histories.size > 0) historiesByRow.set(row, histories);
  }
  return historiesByRow;
}
