import { fieldTypes } from '../values/field-types.js';
import type { StoredValue } from '../values/stored-value.js';
import { matchesCondition } from './conditional-keys.js';
import type { ConditionalKey, KeyRange, Space, SpaceField } from './space.js';
import { createRowKeyBuilder, normalizeFieldValue } from './values.js';

/*
 * Compares rows that are not stored by a key with `without_overlaps`, as conditional-keys.ts does for the other keys. The leader
 * enforces such a key in constraints/ranges.lua.
 */

type RowValues = readonly StoredValue[];

/** The range of a row. The end is exclusive, and a null bound is open. */
interface Range<Owner> {
  readonly start: StoredValue;
  readonly end: StoredValue;
  readonly owner: Owner;
}

/** An insertion moves the ranges of one chunk, so that it stays fast in a file with millions of rows in any order. */
const maxChunkLength = 1024;

/** Returns the number of leading items that pass a test, which no item passes after the first that fails it. */
function countLeading<T>(items: readonly T[], passes: (item: T) => boolean): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const item = items[middle];
    if (item !== undefined && passes(item)) low = middle + 1;
    else high = middle;
  }
  return low;
}

const readBound = (row: RowValues, field: SpaceField): StoredValue =>
  normalizeFieldValue(row[field.index] ?? field.default, field);

/** Keeps ranges that do not overlap, each with an owner such as a line number. */
export class RangeIndex<Owner> {
  readonly key: ConditionalKey;
  readonly range: KeyRange;
  readonly #buildGroupKey: (row: RowValues) => string | null;
  /** By the values of the other fields of the key: the ranges in ascending order, in chunks that are not empty. */
  readonly #chunksByGroup = new Map<string, Range<Owner>[][]>();

  constructor(key: ConditionalKey, range: KeyRange) {
    this.key = key;
    this.range = range;
    this.#buildGroupKey = createRowKeyBuilder(range.equalFields);
  }

  /** Adds the range of a row, unless it overlaps ranges of the index. Returns the owner of the last of these, or null. */
  add(row: RowValues, owner: Owner): Owner | null {
    const entry = this.#readRow(row);
    if (entry === null) return null;
    const { chunks, start, end } = entry;

    const { chunkIndex, position } = this.#findPlace(chunks, end);
    const chunk = chunks[chunkIndex];
    const previous = chunk?.[position - 1];
    if (previous !== undefined && this.#isBefore(start, previous.end)) return previous.owner;

    if (chunk === undefined) chunks.push([{ start, end, owner }]);
    else chunk.splice(position, 0, { start, end, owner });
    if (chunk !== undefined && chunk.length > maxChunkLength)
      chunks.splice(chunkIndex + 1, 0, chunk.splice(maxChunkLength / 2));
    return null;
  }

  /** Returns the owners of all ranges of the index that overlap the range of a row. */
  listOverlapping(row: RowValues): readonly Owner[] {
    const entry = this.#readRow(row);
    if (entry === null) return [];

    const owners: Owner[] = [];
    const last = this.#findPlace(entry.chunks, entry.end);
    for (let index = last.chunkIndex; index >= 0; index -= 1) {
      const chunk = entry.chunks[index] ?? [];
      const length = index === last.chunkIndex ? last.position : chunk.length;
      const first = countLeading(chunk, ({ end }) => !this.#isBefore(entry.start, end));
      owners.push(...chunk.slice(first, length).map(({ owner }) => owner));
      if (first > 0) break;
    }
    return owners;
  }

  /** Returns null for a row that the key does not compare. An empty range overlaps nothing. */
  #readRow(row: RowValues) {
    const group = matchesCondition(this.key, row) ? this.#buildGroupKey(row) : null;
    const start = readBound(row, this.range.start);
    const end = readBound(row, this.range.end);
    if (group === null || !this.#isBefore(start, end)) return null;
    return { chunks: this.#chunksByGroup.getOrInsertComputed(group, () => []), start, end };
  }

  /** Returns the place after the last range that starts before `end`. */
  #findPlace(chunks: readonly (readonly Range<Owner>[])[], end: StoredValue) {
    const startsEarlier = (range?: Range<Owner>) => range !== undefined && this.#isBefore(range.start, end);
    const chunkIndex = Math.max(0, countLeading(chunks, ([first]) => startsEarlier(first)) - 1);
    return { chunkIndex, position: countLeading(chunks[chunkIndex] ?? [], startsEarlier) };
  }

  #isBefore(start: StoredValue, end: StoredValue): boolean {
    return start === null || end === null || fieldTypes[this.range.start.type].compare(start, end) < 0;
  }
}

/** Creates an empty index for each key of a space that has a range. */
export const createRangeIndexes = <Owner>({ conditionalKeys }: Space): readonly RangeIndex<Owner>[] =>
  conditionalKeys.flatMap((key) => (key.range === null ? [] : new RangeIndex<Owner>(key, key.range)));
