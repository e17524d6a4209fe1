import type { UndoRejection } from '../steps/step-results.js';
import { findFormerValueProblem } from './former-values.js';
import type { Reversal } from './reversals.js';
import { findSwaps } from './swaps.js';
import {
  explainRejection,
  fitsOneBatch,
  packGroups,
  sendBatch,
  splitIntoBatches,
  type ClusterAccess,
  type Rejections,
} from './undo-batches.js';
import { groupReversals, listTransactions, splitGroup, type UndoGroup } from './undo-groups.js';
import type { UndoScope } from './undo-scope.js';
import { tryLargeTransaction } from './undo-trial.js';

/*
 * Executes the plan of `employee-gateway undo`. Each commit takes back whole transactions, so readers, other writers and an interruption
 * never meet half of one. A group that exceeds a batch is split between its transactions. Only a single transaction that exceeds a batch
 * is tried first, and then applied in parts. After an interruption, the next plan has what is missing.
 */

export interface UndoResult {
  readonly restoredCount: number;
  /** The reversals that a leader has refused, with the reasons. */
  readonly refused: ReadonlyMap<Reversal, string>;
  /** How many of these belong to a large transaction whose other rows are reverted, because they have changed since its trial. */
  readonly unfinishedCount: number;
}

/** The code for a row that a leader has left alone only because of another row of its group. */
const heldCode = 'HELD';

/** Applies reversals one by one, as far as they allow that. Resolves to those that were refused. */
async function applyInParts(reversals: readonly Reversal[], cluster: ClusterAccess): Promise<Rejections> {
  const refused = new Map<Reversal, UndoRejection>();
  async function applyBatch(batch: readonly Reversal[]): Promise<void> {
    const rejections = await sendBatch(batch, cluster);
    for (const reversal of batch) refused.delete(reversal);
    for (const [reversal, rejection] of rejections) refused.set(reversal, rejection);
  }

  for (const batch of splitIntoBatches(reversals)) await applyBatch(batch);
  // The rows of a swap can have been in different batches.
  for (const swap of findSwaps([...refused.keys()]).filter(fitsOneBatch)) await applyBatch(swap);

  // The refused reversals are tried again, because a later batch can have restored a row that they refer to, or freed a unique value.
  // This repeats until a round restores no row: all of its reversals were refused, or there were no reversals left.
  const hasMadeProgress = refused.size < reversals.length;
  return hasMadeProgress ? applyInParts([...refused.keys()], cluster) : refused;
}

function findFormerValueRejections(reversals: readonly Reversal[]): Rejections {
  const rejections = new Map<Reversal, UndoRejection>();
  for (const reversal of reversals) {
    const message = findFormerValueProblem(reversal);
    if (message !== null)
      rejections.set(reversal, { code: 'BAD_USER_INPUT', message, field: [], others: [] });
  }
  return rejections;
}

class UndoRun {
  readonly #scope: UndoScope;
  readonly #cluster: ClusterAccess;
  /** The rows that were written, each by its `Reversal.last`. */
  readonly #restored = new Set<Reversal['last']>();
  readonly #refused = new Map<Reversal, UndoRejection>();
  /** The refused reversals of transactions that were applied in parts. */
  readonly #unfinished = new Map<Reversal, UndoRejection>();
  #undoneCount = 0;

  constructor(scope: UndoScope, cluster: ClusterAccess) {
    this.#scope = scope;
    this.#cluster = cluster;
  }

  async apply(): Promise<UndoResult> {
    if (this.#scope.isPartial) await this.#applyInParts(this.#scope.listReversals());
    else await this.#applyWhole();

    const rejections = [...this.#refused, ...this.#unfinished];
    return {
      restoredCount: this.#restored.size,
      refused: new Map(rejections.map(([reversal, rejection]) => [reversal, explainRejection(rejection)])),
      unfinishedCount: this.#unfinished.size,
    };
  }

  async #applyWhole(): Promise<void> {
    for (;;) {
      const groups = groupReversals(this.#scope.listReversals(), this.#scope.listPendingChanges());
      if (groups.length === 0) return;

      const undoneBefore = this.#undoneCount;
      const rejections = await this.#applyGroups(groups);
      // One group can have restored a row that another refers to, so a rejection is final only in a round without progress.
      if (this.#undoneCount > undoneBefore) continue;
      for (const [reversal, rejection] of rejections) {
        if (rejection.code === heldCode) continue;
        this.#refused.set(reversal, rejection);
        this.#scope.exclude(reversal);
      }
    }
  }

  /** Resolves to the rejections of the transactions that stay whole. */
  async #applyGroups(groups: readonly UndoGroup[]): Promise<Rejections> {
    const { small = [], large = [] } = Object.groupBy(groups, ({ reversals }) =>
      fitsOneBatch(reversals) ? 'small' : 'large',
    );
    const rejections: Rejections[] = [];
    for (const packedGroups of packGroups(small)) {
      const members = packedGroups.map(({ reversals }) => reversals);
      const refused = await sendBatch(members.flat(), this.#cluster, { groups: members });
      rejections.push(refused);
      for (const group of packedGroups) {
        const isApplied = !group.reversals.some((reversal) => refused.has(reversal));
        if (isApplied) this.#noteUndone(listTransactions(group), group.reversals);
      }
    }
    for (const group of large) rejections.push(await this.#applyLargeGroup(group));
    return new Map(rejections.flatMap((refused) => [...refused]));
  }

  /** Takes back the newest transactions first, up to a part that is refused. Resolves to the rejections of that part. */
  async #applyLargeGroup(group: UndoGroup): Promise<Rejections> {
    for (const transactions of splitGroup(group)) {
      const reversals = this.#scope.listReversalsOf(transactions);
      // `checkUndo` has seen only the values that the rows get in the end.
      const invalid = findFormerValueRejections(reversals);
      if (invalid.size > 0) return invalid;

      if (fitsOneBatch(reversals)) {
        const refused = await sendBatch(reversals, this.#cluster, { groups: [reversals] });
        if (refused.size > 0) return refused;
        this.#noteUndone(transactions, reversals);
        continue;
      }

      const refusedInTrial = await tryLargeTransaction(reversals, this.#cluster);
      if (refusedInTrial.size > 0) return refusedInTrial;
      const unfinished = await this.#applyInParts(reversals);
      this.#noteUndone(
        transactions,
        reversals.filter((reversal) => !unfinished.has(reversal)),
      );
      // The older transactions of these rows stay, so the rest of the group must be split anew.
      for (const reversal of unfinished.keys()) this.#scope.exclude(reversal);
      if (unfinished.size > 0) break;
    }
    return new Map();
  }

  async #applyInParts(reversals: readonly Reversal[]): Promise<Rejections> {
    const refused = await applyInParts(reversals, this.#cluster);
    for (const reversal of reversals) {
      const rejection = refused.get(reversal);
      if (rejection === undefined) this.#restored.add(reversal.last);
      else this.#unfinished.set(reversal, rejection);
    }
    return refused;
  }

  #noteUndone(transactions: readonly string[], reversals: readonly Reversal[]): void {
    this.#scope.noteUndone(transactions, reversals);
    this.#undoneCount += transactions.length;
    for (const { last } of reversals) this.#restored.add(last);
  }
}

/** Applies what `checkUndo` has left in the scope, and excludes what stays. Rejects if a call to a leader or a read fails. */
export const applyUndo = (scope: UndoScope, cluster: ClusterAccess): Promise<UndoResult> =>
  new UndoRun(scope, cluster).apply();
