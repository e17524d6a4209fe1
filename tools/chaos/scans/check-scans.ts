import { asObject } from '../../../src/base/json.js';
import { type Item, colors, createItem } from './dataset.js';

/* Each check compares a result with the stable items that match its scan, and returns the problem, or null. */

export function checkCount(count: unknown, expected: readonly Item[]): string | null {
  return count === expected.length ? null : `counted ${String(count)} rows instead of ${expected.length}`;
}

/** `group` is undefined if the result has no such group. */
export function checkSums(group: unknown, expected: readonly Item[]): string | null {
  const sums = asObject(asObject(group)['sum']);
  for (const field of ['weight', 'amount'] as const) {
    const actual = Number(sums[field] ?? 0);
    const sum = expected.reduce((total, item) => total + Number(item[field]), 0);
    if (actual !== sum) return `the sum of ${field} is ${actual} instead of ${sum}`;
  }
  return null;
}

export function checkGroups(groups: readonly unknown[], expected: readonly Item[]): string | null {
  for (const color of colors) {
    const own = groups.filter((group) => asObject(asObject(group)['by'])['color'] === color);
    if (own.length > 1) return `${color} has ${own.length} groups`;
    const problem = checkSums(
      own[0],
      expected.filter((item) => item.color === color),
    );
    if (problem !== null) return `${color}: ${problem}`;
  }
  return null;
}

/** The stable rows of the result must be `expected`, in that order. */
export function checkSequence(rows: readonly Item[], expected: readonly Item[]): string | null {
  const stable = rows.filter(({ isStable }) => isStable);
  for (let index = 0; index < Math.max(stable.length, expected.length); index++) {
    const actual = describe(stable[index]);
    const wanted = describe(expected[index]);
    if (actual !== wanted) return `stable row ${index + 1} is ${actual} instead of ${wanted}`;
  }
  return null;
}

const describe = (item: Item | undefined): string =>
  item ? `item ${item.serial} with rank ${item.rank}` : 'absent';

export const selectedFields = ['serial', 'ownerId', 'rank', 'label', 'color'] as const;

/** @throws Error if no client has written these values together, as after a read of freed memory */
export function parseItem(value: unknown, ownerCount: number): Item {
  const row = asObject(value);
  const item = createItem(Number(row['serial']), { ownerCount, rank: Number(row['rank']) });
  if (selectedFields.every((field) => String(row[field]) === String(item[field]))) return item;
  throw new Error(`no client has written ${JSON.stringify(row)}`);
}
