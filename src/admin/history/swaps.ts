import { readValidValue } from '../../import-export/import/differences.js';
import { createConditionalKeyBuilder, listKeysWithoutRange } from '../../records/model/conditional-keys.js';
import { createRangeIndexes } from '../../records/model/range-index.js';
import type { Row } from '../../records/model/row.js';
import { listSpaceUniqueKeys, type Space } from '../../records/model/space.js';
import { createRowKeyBuilder } from '../../records/model/values.js';
import type { Reversal } from './reversals.js';

/** Groups the reversals that need each other's unique values or ranges. Only one transaction can restore such a group. */
export function findSwaps(reversals: readonly Reversal[]): readonly (readonly Reversal[])[] {
  const listUniqueValues = createValueLister();
  const valuesByReversal = new Map(reversals.map((reversal) => [reversal, [...listUniqueValues(reversal)]]));
  // Two reversals that need each other's range get a value that only they have.
  for (const [index, pair] of listRangeHandovers(reversals).entries()) {
    for (const reversal of pair) valuesByReversal.get(reversal)?.push(`range ${index}`);
  }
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

const readValues = (row: Row, space: Space) =>
  space.fields.map((field) => readValidValue(row, field) ?? null);

/** Returns the pairs of a reversal that restores a range, and another whose row has a part of that range now. */
function listRangeHandovers(reversals: readonly Reversal[]): readonly (readonly [Reversal, Reversal])[] {
  const pairs: [Reversal, Reversal][] = [];
  for (const [space, members] of Map.groupBy(reversals, (reversal) => reversal.space)) {
    for (const index of createRangeIndexes<Reversal>(space)) {
      for (const member of members)
        if (member.current !== null) index.add(readValues(member.current, space), member);
      for (const member of members) {
        const holders = member.wanted === null ? [] : index.listOverlapping(readValues(member.wanted, space));
        for (const holder of holders) if (holder !== member) pairs.push([member, holder]);
      }
    }
  }
  return pairs;
}

/** Returns a function that lists the unique values of a row before and after its undo, as strings that also name their index. */
function createValueLister(): (reversal: Reversal) => readonly string[] {
  // With a collation, only the strings of the same builder can be compared.
  const buildersBySpace = new Map<Space, readonly ReturnType<typeof createRowKeyBuilder>[]>();
  return ({ space, current, wanted, last }) => {
    const builders = buildersBySpace.getOrInsertComputed(space, () => [
      ...listSpaceUniqueKeys(space).map(createRowKeyBuilder),
      ...listKeysWithoutRange(space).map(createConditionalKeyBuilder),
    ]);
    const rows = [current, wanted].filter((row) => row !== null);
    const versions = rows.map((row) => readValues(row, space));
    return builders.flatMap((buildKey, index) => {
      const values = versions.map(buildKey).filter((value) => value !== null);
      return values.map((value) => `${last.shard} ${space.name} ${index} ${value}`);
    });
  };
}
