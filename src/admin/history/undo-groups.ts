import type { VisiblePastChange } from '../../records/store/changes/history.js';
import type { Reversal } from './reversals.js';
import { compareTransactions } from './selection.js';
import { findSwaps } from './swaps.js';
import { isWithinPreferredSize } from './undo-batches.js';

/* Decides which transactions `employee-gateway undo` takes back in one commit. */

/** Transactions that have changed the same rows, or have exchanged a unique value, directly or through others. */
export interface UndoGroup {
  readonly reversals: readonly Reversal[];
  /** The changes that are undone: a list for each row, the newest first. */
  readonly changesByRow: readonly (readonly VisiblePastChange[])[];
}

/** Splits reversals into groups, of which each has all rows of its transactions. `changesByRow` includes rows that need no write. */
export function groupReversals(
  reversals: readonly Reversal[],
  changesByRow: UndoGroup['changesByRow'],
): readonly UndoGroup[] {
  // A union-find: each transaction leads to another of its group, and the last of them names the group.
  const parents = new Map<string, string>();
  function findRoot({ transaction }: VisiblePastChange): string {
    const path: string[] = [];
    let root = transaction;
    for (let parent = parents.get(root); parent !== undefined; parent = parents.get(root)) {
      path.push(root);
      root = parent;
    }
    for (const member of path) parents.set(member, root);
    return root;
  }

  const swappedChanges = findSwaps(reversals).map((swap) => swap.map(({ first }) => first));
  for (const changes of [...changesByRow, ...swappedChanges]) {
    const [root = '', ...otherRoots] = new Set(changes.map(findRoot));
    for (const otherRoot of otherRoots) parents.set(otherRoot, root);
  }

  const changesByRoot = Map.groupBy(changesByRow, ([newest]) => newest && findRoot(newest));
  return Array.from(
    Map.groupBy(reversals, ({ first }) => findRoot(first)),
    ([root, members]) => ({ reversals: members, changesByRow: changesByRoot.get(root) ?? [] }),
  );
}

export const listTransactions = ({ changesByRow }: UndoGroup): readonly string[] => [
  ...new Set(changesByRow.flat().map(({ transaction }) => transaction)),
];

/** Lists the newest transaction first. The order of the changes of a row outranks the times, because a clock can step back. */
function orderTransactions(group: UndoGroup): readonly string[] {
  const olderOnes = new Map<string, string[]>();
  const newerCounts = new Map<string, number>();
  for (const changes of group.changesByRow) {
    for (const [index, { transaction }] of changes.entries()) {
      const newer = changes[index - 1]?.transaction;
      if (newer === undefined || newer === transaction) continue;
      olderOnes.getOrInsertComputed(newer, () => []).push(transaction);
      newerCounts.set(transaction, (newerCounts.get(transaction) ?? 0) + 1);
    }
  }

  const ordered: string[] = [];
  const postponed = new Set<string>();
  for (const transaction of listTransactions(group).toSorted((a, b) => compareTransactions(b, a))) {
    if ((newerCounts.get(transaction) ?? 0) > 0) {
      postponed.add(transaction);
      continue;
    }
    const ready = [transaction];
    // The loop also visits the transactions that it adds.
    for (const next of ready) {
      ordered.push(next);
      for (const older of olderOnes.get(next) ?? []) {
        const newerCount = (newerCounts.get(older) ?? 0) - 1;
        newerCounts.set(older, newerCount);
        if (newerCount === 0 && postponed.delete(older)) ready.push(older);
      }
    }
  }
  // Other programs can interleave their transactions so that no order fits. The leader then refuses what does not match its rows.
  return [...ordered, ...postponed];
}

/**
 * Splits a group between its transactions, and yields the transactions of each part, the newest first. After each part, the rows are as
 * they were before its transactions. Only a part with a single transaction can be too large for a batch.
 */
export function* splitGroup(group: UndoGroup): Iterable<readonly string[]> {
  /** By a transaction: the bytes of its oldest change of each row, by the index of the row. */
  const rowsByTransaction = new Map<string, Map<number, number>>();
  for (const [row, changes] of group.changesByRow.entries()) {
    for (const { transaction, bytes } of changes)
      rowsByTransaction.getOrInsertComputed(transaction, () => new Map()).set(row, bytes);
  }

  let part: string[] = [];
  let bytesByRow = new Map<number, number>();
  let bytes = 0;
  for (const transaction of orderTransactions(group)) {
    const rows = rowsByTransaction.get(transaction) ?? new Map<number, number>();
    for (const [row, rowBytes] of rows) {
      bytes += rowBytes - (bytesByRow.get(row) ?? 0);
      bytesByRow.set(row, rowBytes);
    }
    if (part.length > 0 && !isWithinPreferredSize({ rows: bytesByRow.size, bytes })) {
      yield part;
      part = [];
      bytesByRow = new Map(rows);
      bytes = rows.values().reduce((sum, rowBytes) => sum + rowBytes, 0);
    }
    part.push(transaction);
  }
  yield part;
}
