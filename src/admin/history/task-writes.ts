import { taskSubject } from '../../records/query/history.js';
import type { VisiblePastChange } from '../../records/store/changes/history.js';
import type { RowChanges } from './reversals.js';
import { isUndo, listReferencedRows } from './selection.js';

/* Finds the writes of tasks that stand in the way of an undo. The log does not say which change has caused a task. */

export const isByTask = ({ author }: VisiblePastChange): boolean => author?.subject === taskSubject;

/**
 * Returns the further transactions in which tasks have changed a row of the `selected` transactions, or added a row that refers to a
 * row which the undo removes. The same holds for the rows that these transactions have added. It does not hold for the other rows
 * that they have updated: a shared counter would lead to the tasks of unrelated rows.
 */
export function findTaskTransactions(
  rows: readonly RowChanges[],
  selected: ReadonlySet<string>,
): ReadonlySet<string> {
  const found = new Set<string>();
  if (!rows.some(({ changes }) => changes.some(isByTask))) return found;
  const removedRows = new Set<string>();

  function visit({ space, id, changes }: RowChanges): void {
    const isUndone = (change: VisiblePastChange): boolean => {
      if (selected.has(change.transaction)) return true;
      if (change.kind !== 'ADDED' || !isByTask(change)) return false;
      return (
        found.has(change.transaction) ||
        listReferencedRows(space, change.row).some((row) => removedRows.has(row))
      );
    };
    const oldestIndex = changes.findLastIndex(isUndone);
    const others = changes
      .slice(0, oldestIndex + 1)
      .filter((change) => !selected.has(change.transaction) && !isUndo(change));
    // A row that a user has changed since stays in any case.
    if (!others.every(isByTask)) return;

    for (const { transaction } of others) found.add(transaction);
    if (changes[oldestIndex]?.kind === 'ADDED') removedRows.add(`${space.name} ${id}`);
  }

  let previousCount: number;
  do {
    previousCount = found.size + removedRows.size;
    for (const row of rows) visit(row);
  } while (found.size + removedRows.size > previousCount);
  return found;
}
