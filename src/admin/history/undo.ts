import type { UndoRejection } from '../steps/step-results.js';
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
import { groupReversals } from './undo-groups.js';
import type { UndoScope } from './undo-scope.js';
import { tryLargeGroup } from './undo-trial.js';

/*
 * Executes the plan of `employee-gateway undo`. A group of reversals is applied in one transaction, or not at all. A larger group is
 * tried first, and then applied in parts. After an interruption, the next plan has the parts that are missing.
 */

export interface UndoResult {
  readonly restoredCount: number;
  /** The reversals that a leader has refused, with the reasons. */
  readonly refused: ReadonlyMap<Reversal, string>;
  /** How many of these belong to a large group whose other rows are reverted, because they have changed since its trial. */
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

class UndoRun {
  readonly #scope: UndoScope;
  readonly #cluster: ClusterAccess;
  readonly #restored = new Set<Reversal>();
  readonly #refused = new Map<Reversal, UndoRejection>();
  /** The refused reversals of groups that were applied in parts. */
  readonly #unfinished = new Map<Reversal, UndoRejection>();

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
      const isPending = (reversal: Reversal) =>
        !this.#restored.has(reversal) && !this.#unfinished.has(reversal);
      const pending = this.#scope.listReversals().filter(isPending);
      if (pending.length === 0) return;

      const rejections = await this.#applyGroups(
        groupReversals(pending, this.#scope.listLinkedTransactions()),
      );
      // One group can have restored a row that another refers to, so a rejection is final only in a round without progress.
      if (!pending.every(isPending)) continue;
      for (const [reversal, rejection] of rejections) {
        if (rejection.code === heldCode) continue;
        this.#refused.set(reversal, rejection);
        this.#scope.exclude(reversal);
      }
    }
  }

  /** Resolves to the rejections of the groups that stay whole. */
  async #applyGroups(groups: readonly (readonly Reversal[])[]): Promise<Rejections> {
    const rejections = new Map<Reversal, UndoRejection>();
    for (const packedGroups of packGroups(groups.filter(fitsOneBatch))) {
      const batch = packedGroups.flat();
      const refused = await sendBatch(batch, this.#cluster, { groups: packedGroups });
      this.#noteOutcome(batch, refused, rejections);
    }
    for (const group of groups.filter((each) => !fitsOneBatch(each))) {
      const refused = await tryLargeGroup(group, this.#cluster);
      for (const [reversal, rejection] of refused) rejections.set(reversal, rejection);
      if (refused.size === 0) await this.#applyInParts(group);
    }
    return rejections;
  }

  async #applyInParts(reversals: readonly Reversal[]): Promise<void> {
    this.#noteOutcome(reversals, await applyInParts(reversals, this.#cluster), this.#unfinished);
  }

  #noteOutcome(
    sent: readonly Reversal[],
    refused: Rejections,
    rejections: Map<Reversal, UndoRejection>,
  ): void {
    for (const reversal of sent) {
      const rejection = refused.get(reversal);
      if (rejection === undefined) this.#restored.add(reversal);
      else rejections.set(reversal, rejection);
    }
  }
}

/** Applies what `checkUndo` has left in the scope, and excludes what stays. Rejects if a call to a leader or a read fails. */
export const applyUndo = (scope: UndoScope, cluster: ClusterAccess): Promise<UndoResult> =>
  new UndoRun(scope, cluster).apply();
