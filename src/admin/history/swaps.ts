import { readValidValue } from '../../import-export/import/differences.js';
import { createConditionalKeyBuilder } from '../../records/model/conditional-keys.js';
import { listSpaceUniqueKeys, type Space } from '../../records/model/space.js';
import { createRowKeyBuilder } from '../../records/model/values.js';
import type { Reversal } from './reversals.js';

/** Groups the reversals that need each other's unique values. Only one transaction can restore such a group. */
export function findSwaps(reversals: readonly Reversal[]): readonly (readonly Reversal[])[] {
  const listUniqueValues = createValueLister();
  const valuesByReversal = new Map(reversals.map((reversal) => [reversal, listUniqueValues(reversal)]));
  const reversalsByValue = new Map<string, Reversal[]>();
  for (const [reversal, values] of valuesByReversal) {
    for (const value of values) {
      reversalsByValue.getOrInsertComputed(value, () => []).push(reversal);
    }
  }

  const swaps: Reversal[][] = [];
  for (const reversal of reversals) {
    const group = new Set([reversal]);
    // The loop also visits the members that it adds. Each value is followed once, so no reversal is in two swaps.
    for (const member of group) {
      for (const value of valuesByReversal.get(member) ?? []) {
        for (const sharer of reversalsByValue.get(value) ?? []) group.add(sharer);
        reversalsByValue.delete(value);
      }
    }
    if (group.size > 1) swaps.push([...group]);
  }
  return swaps;
}

/** Returns a function that lists the unique values of a row before and after its undo, as strings that also name their index. */
function createValueLister(): (reversal: Reversal) => readonly string[] {
  // With a collation, only the strings of the same builder can be compared.
  const buildersBySpace = new Map<Space, readonly ReturnType<typeof createRowKeyBuilder>[]>();
  return ({ space, current, wanted, last }) => {
    const builders = buildersBySpace.getOrInsertComputed(space, () => [
      ...listSpaceUniqueKeys(space).map(createRowKeyBuilder),
      ...space.conditionalKeys.map(createConditionalKeyBuilder),
    ]);
    const rows = [current, wanted].filter((row) => row !== null);
    const versions = rows.map((row) => space.fields.map((field) => readValidValue(row, field) ?? null));
    return builders.flatMap((buildKey, index) => {
      const values = versions.map(buildKey).filter((value) => value !== null);
      return values.map((value) => `${last.shard} ${space.name} ${index} ${value}`);
    });
  };
}
