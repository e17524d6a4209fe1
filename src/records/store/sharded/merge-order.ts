import { Row } from '../../model/row.js';
import type { SpaceField } from '../../model/space.js';
import { hasType } from '../../model/values.js';
import type { Read } from '../../query/read.js';
import { compareBytes } from '../../values/collation.js';
import { isFloat, fieldTypes } from '../../values/field-types.js';

type SortKey = readonly unknown[];

type Compare = (a: unknown, b: unknown) => number;

/** Null if only a node knows the order. The versions of ICU in Node.js and in Tarantool differ in a few characters. */
function comparisonOf({ type, collation }: SpaceField): Compare | null {
  if (collation !== null) return null;
  if (type === 'uuid' || type === 'boolean') return (a, b) => compareBytes(String(a), String(b));
  return fieldTypes[type].operators.includes('range') ? fieldTypes[type].compare : null;
}

/** The order of a scan, as in read/plans.lua and read/sorting.lua. */
export class MergeOrder {
  readonly #parts: readonly { field: SpaceField; sign: number; compare: Compare | null }[];

  constructor({ order: { parts, thenBy }, descending }: Read<'page'>) {
    this.#parts = parts.map((field, at) => ({
      field,
      sign: descending === (thenBy?.[at - 1]?.isReversed ?? false) ? 1 : -1,
      compare: comparisonOf(field),
    }));
  }

  keyOf(row: Row): SortKey {
    return this.parseKey(this.#parts.map(({ field }) => Row.raw(row, field)));
  }

  /** For a key as a node has sent it. */
  parseKey(values: readonly unknown[] | null): SortKey {
    return this.#parts.map(({ field }, at): unknown => {
      const value: unknown = values?.[at] ?? field.default;
      if (typeof value !== 'bigint') return value;
      return field.type === 'number' && !field.isExisting && !field.isKey ? Number(value) : String(value);
    });
  }

  /** The places of the keys, in this order. Null if only a node can compare them. */
  placesOf(keys: readonly SortKey[]): readonly number[] | null {
    if (!keys.every((key) => this.#canCompare(key))) return null;
    return keys.map((_, place) => place).toSorted((a, b) => this.#compare(keys[a] ?? [], keys[b] ?? []));
  }

  /** True if `a` comes before `b`; false also if only a node can tell. */
  isKnownBefore(a: SortKey, b: SortKey): boolean {
    return this.#canCompare(a) && this.#canCompare(b) && this.#compare(a, b) < 0;
  }

  /** An existing space can have values of another type, and any space NaN. */
  #canCompare(key: SortKey): boolean {
    return this.#parts.every(
      ({ field, compare }, at) =>
        compare !== null &&
        (key[at] === null || (!field.isExisting && !isFloat(field.type)) || hasType(key[at], field.type)),
    );
  }

  /** Nulls are the smallest values. */
  #compare(a: SortKey, b: SortKey): number {
    let at = 0;
    for (const { sign, compare } of this.#parts) {
      const x = a[at];
      const y = b[at++];
      if (x === y) continue;
      const difference = x === null ? -1 : y === null ? 1 : (compare?.(x, y) ?? 0);
      if (difference !== 0) return sign * difference;
    }
    return 0;
  }
}
