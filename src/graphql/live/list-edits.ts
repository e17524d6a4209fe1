import { hasItemAt, readValue } from './json-text.js';

/** For each item of the new list, the index of the old item from which it stems. Null for an added item. */
export type Origins = (number | null)[];

/** One step from the old list to the new list. Its indexes count in the list as the earlier steps have left it. */
export type ListEdit =
  | { readonly op: 'remove'; readonly at: number }
  | { readonly op: 'add'; readonly at: number; readonly newIndex: number }
  | { readonly op: 'move'; readonly at: number; readonly from: number };

/** Indexing the old items by their text costs about as much as this many searches through them. */
const maxSearches = 8;

/** Reads the items of a new list in order, and finds an equal old item for each. Uses no old item twice. */
export class ItemMatcher {
  readonly origins: Origins = [];
  /** The old items. A used item is null. */
  readonly #unused: (string | null)[];
  /** Most items follow the same item as before. */
  #expectedIndex = 0;
  #searchCount = 0;
  /** The indexes of each text descend, so that `pop` takes the first. */
  #indexesByText: Map<string | null, number[]> | null = null;

  constructor(oldItems: readonly string[]) {
    this.#unused = [...oldItems];
  }

  /** Returns the item that begins at `start`, and appends its origin. */
  read(text: string, start: number): string {
    const expected = this.#unused[this.#expectedIndex];
    const isExpected = typeof expected === 'string' && hasItemAt(text, start, expected);
    const item = isExpected ? expected : readValue(text, start);
    const origin = isExpected ? this.#expectedIndex : this.#search(item);

    this.origins.push(origin);
    if (origin !== null) {
      this.#unused[origin] = null;
      this.#expectedIndex = origin + 1;
    }
    return item;
  }

  #search(item: string): number | null {
    this.#searchCount += 1;
    if (this.#searchCount <= maxSearches) {
      const index = this.#unused.indexOf(item);
      return index === -1 ? null : index;
    }

    this.#indexesByText ??= indexByText(this.#unused);
    const indexes = this.#indexesByText.get(item) ?? [];
    let index = indexes.pop();
    while (index !== undefined && this.#unused[index] === null) index = indexes.pop();
    return index ?? null;
  }
}

function indexByText(items: readonly (string | null)[]): Map<string | null, number[]> {
  const indexesByText = new Map<string | null, number[]>();
  for (let index = items.length - 1; index >= 0; index -= 1) {
    const text = items[index] ?? null;
    indexesByText.getOrInsertComputed(text, () => []).push(index);
  }
  return indexesByText;
}

/** Returns the ascending indexes of the old items from which no new item stems. */
export function listUnusedIndexes(origins: Origins, oldLength: number): number[] {
  const isUsed = new Uint8Array(oldLength);
  for (const origin of origins) if (origin !== null) isUsed[origin] = 1;

  const unused: number[] = [];
  for (let index = 0; index < oldLength; index += 1) if (isUsed[index] === 0) unused.push(index);
  return unused;
}

/** Yields the fewest steps that put the items into their new places. Each step takes time in proportion to the length of the list. */
export function* planListEdits(origins: Origins, oldLength: number): Generator<ListEdit> {
  for (const at of listUnusedIndexes(origins, oldLength).toReversed()) yield { op: 'remove', at };

  const kept = origins.filter((origin) => origin !== null);
  const moved = findMovedNumbers(kept);
  // The list as the client has it. An old item is named by its old index, and an added item by a higher number.
  const names = moved.size === 0 ? kept : kept.toSorted((first, second) => first - second);
  let previousName: number | null = null;
  for (let newIndex = 0; newIndex < origins.length; newIndex += 1) {
    const origin = origins[newIndex] ?? null;
    const name = origin ?? oldLength + newIndex;
    if (origin === null || moved.has(origin)) {
      const from = origin === null ? null : names.indexOf(name);
      if (from !== null) names.splice(from, 1);
      const at = previousName === null ? 0 : names.indexOf(previousName) + 1;
      names.splice(at, 0, name);
      yield from === null ? { op: 'add', at, newIndex } : { op: 'move', at, from };
    }
    previousName = name;
  }
}

interface Ascent {
  readonly last: number;
  readonly before: Ascent | undefined;
}

/** Returns the numbers outside a longest increasing subsequence, which it finds by patience sorting. */
function findMovedNumbers(numbers: readonly number[]): ReadonlySet<number> {
  const isAscending = numbers.every((number, index) => number < (numbers[index + 1] ?? Infinity));
  if (isAscending) return new Set();

  // For each length, the subsequence that ends with the lowest number.
  const best: Ascent[] = [];
  for (const number of numbers) {
    let low = 0;
    let high = best.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((best[middle]?.last ?? Infinity) < number) low = middle + 1;
      else high = middle;
    }
    best[low] = { last: number, before: low === 0 ? undefined : best[low - 1] };
  }

  const moved = new Set(numbers);
  for (let ascent = best.at(-1); ascent !== undefined; ascent = ascent.before) moved.delete(ascent.last);
  return moved;
}
