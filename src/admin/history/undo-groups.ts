import type { Reversal } from './reversals.js';
import { findSwaps } from './swaps.js';

/**
 * Splits reversals into groups that must be applied whole. A group has all rows of its transactions, and all transactions that have
 * changed one of these rows, or have exchanged a unique value with one. `linkedTransactions` has the transactions of each row.
 */
export function groupReversals(
  reversals: readonly Reversal[],
  linkedTransactions: readonly (readonly string[])[],
): readonly (readonly Reversal[])[] {
  // A union-find: each transaction leads to another of its group, and the last of them names the group.
  const parents = new Map<string, string>();
  function findRoot(transaction: string): string {
    const path: string[] = [];
    let root = transaction;
    for (let parent = parents.get(root); parent !== undefined; parent = parents.get(root)) {
      path.push(root);
      root = parent;
    }
    for (const member of path) parents.set(member, root);
    return root;
  }

  const swappedTransactions = findSwaps(reversals).map((swap) => swap.map(({ first }) => first.transaction));
  for (const transactions of [...linkedTransactions, ...swappedTransactions]) {
    const [root = '', ...otherRoots] = new Set(transactions.map(findRoot));
    for (const otherRoot of otherRoots) parents.set(otherRoot, root);
  }

  const groups = new Map<string, Reversal[]>();
  for (const reversal of reversals) {
    const root = findRoot(reversal.first.transaction);
    groups.getOrInsertComputed(root, () => []).push(reversal);
  }
  return [...groups.values()];
}
