import { findFormerValueProblem } from './former-values.js';
import type { Reversal } from './reversals.js';
import { listReferencedRows } from './selection.js';
import {
  type ClusterAccess,
  encodeReversal,
  explainRejection,
  findShard,
  splitIntoBatches,
} from './undo-batches.js';
import type { UndoScope } from './undo-scope.js';

export interface UndoCheck {
  /** The reversals that cannot be applied, with the reasons. */
  readonly refused: ReadonlyMap<Reversal, string>;
  /** The reversals whose rows expire when the pause of expiry ends. */
  readonly due: readonly Reversal[];
}

/** Excludes the rows whose former values cannot be written, and changes no row. Rejects if a call to a leader fails. */
export async function checkUndo(scope: UndoScope, cluster: ClusterAccess): Promise<UndoCheck> {
  const refused = new Map<Reversal, string>();
  const checked = new Set<Reversal>();
  const due = new Set<Reversal>();
  // After an exclusion, a row can go back to another of its versions.
  for (;;) {
    const reversals = scope.listReversals();
    const unchecked = reversals.filter((reversal) => !checked.has(reversal));
    if (unchecked.length === 0) return { refused, due: reversals.filter((reversal) => due.has(reversal)) };

    const check = await checkReversals(unchecked, cluster);
    for (const reversal of unchecked) checked.add(reversal);
    for (const reversal of check.due) due.add(reversal);
    for (const [reversal, reason] of check.refused) {
      refused.set(reversal, reason);
      scope.exclude(reversal);
    }
  }
}

async function checkReversals(
  reversals: readonly Reversal[],
  { nodes, source }: ClusterAccess,
): Promise<UndoCheck> {
  const refused = new Map<Reversal, string>();
  const due: Reversal[] = [];
  for (const reversal of reversals) {
    const problem = findFormerValueProblem(reversal);
    if (problem !== null) refused.set(reversal, problem);
  }

  for (const batch of splitIntoBatches(reversals.filter((reversal) => !refused.has(reversal)))) {
    const shard = findShard(batch, nodes.shards);
    const request = {
      hash: source.space.declarationHash,
      rows: batch.map((reversal) => encodeReversal(reversal)),
    };
    const { result } = await nodes.runOnLeader(shard, 'undo.check', request);
    for (const [index, reversal] of batch.entries()) {
      const { rejection, is_due } = result[index] ?? {};
      if (rejection !== undefined) refused.set(reversal, explainRejection(rejection));
      if (is_due === true) due.push(reversal);
    }
  }

  refuseOrphans(reversals, refused);
  return { refused, due };
}

/** Adds to `refused` the reversals that would refer to a row which stays removed. */
function refuseOrphans(reversals: readonly Reversal[], refused: Map<Reversal, string>): void {
  if (refused.size === 0) return;
  const childrenByParent = new Map<string, Reversal[]>();
  for (const child of reversals) {
    for (const parent of listReferencedRows(child.space, child.wanted)) {
      childrenByParent.getOrInsertComputed(parent, () => []).push(child);
    }
  }

  // The loop also visits the entries that it adds.
  for (const { space, last } of refused.keys()) {
    if (last.row !== null) continue;
    for (const child of childrenByParent.get(`${space.name} ${last.id}`) ?? []) {
      if (!refused.has(child))
        refused.set(child, `it would refer to a row of ${space.name} that stays removed`);
    }
  }
}
