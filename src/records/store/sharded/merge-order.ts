import { Row } from '../../model/row.js';
import type { SpaceField } from '../../model/space.js';
import { hasType } from '../../model/values.js';
import { getMisfitSortValue, hasMisfitValue } from '../../query/misfits.js';
import type { Read } from '../../query/read.js';
import { compareBytes, compareIfPortable } from '../../values/collation.js';
import { isFloat, fieldTypes } from '../../values/field-types.js';

/** The values of the sort fields of one row. */
export type SortKey = readonly unknown[];

/** In a sort key, stands for a value that only a node could compute. */
export const unknownValue = Symbol('unknown value');

type Compare = (a: unknown, b: unknown) => number;

/** Returns the comparison for the values of a field, or null if only a node knows their order. */
function findComparison({ type, collation }: SpaceField): Compare | null {
  // The versions of ICU in Node.js and in Tarantool sort a few characters differently.
  if (collation !== null) return null;
  if (type === 'uuid' || type === 'boolean') return (a, b) => compareBytes(String(a), String(b));
  return fieldTypes[type].operators.includes('range') ? fieldTypes[type].compare : null;
}

interface SortField {
  readonly field: SpaceField;
  /** 1 for ascending, -1 for descending. */
  readonly sign: number;
  readonly compare: Compare | null;
  readonly isUnindexed: boolean;
}

/**
 * Reproduces the order in which nodes return the rows of a page, so that the gateway can merge the pages of several
 * shards.
 */
export class MergeOrder {
  readonly #sortFields: readonly SortField[];

  constructor({ order, descending }: Read<'page'>) {
    this.#sortFields = order.parts.map((field, index) => {
      // `thenBy` describes the fields after the first. Each can reverse the direction of the page.
      const isReversed = order.thenBy?.[index - 1]?.isReversed ?? false;
      const isDescending = isReversed ? !descending : descending;
      const isUnindexed = order.unindexed?.includes(field) ?? false;
      return { field, sign: isDescending ? -1 : 1, compare: findComparison(field), isUnindexed };
    });
  }

  /** Returns the sort key of a row. In an unindexed field, a stored value of a wrong type (a misfit) becomes a placeholder. */
  readSortKey(row: Row): SortKey {
    const values = this.#sortFields.map(({ field, isUnindexed }) =>
      isUnindexed && hasMisfitValue(row, field) ? getMisfitSortValue(field) : Row.raw(row, field),
    );
    return this.parseKey(values);
  }

  /** Converts key values as a node has sent them to comparable values: fills in defaults, and replaces bigints. */
  parseKey(values: readonly unknown[] | null): SortKey {
    return this.#sortFields.map(({ field }, index): unknown => {
      const value: unknown = values?.[index] ?? field.default;
      if (typeof value !== 'bigint') return value;

      // A bigint normally becomes a string, because a JavaScript number would round it. But a `number` field that is no key, and
      // that no other program writes (`isExisting`), holds only doubles, even if the node sends them as integers.
      const holdsOnlyDoubles = field.type === 'number' && !field.isExisting && !field.isKey;
      return holdsOnlyDoubles ? Number(value) : String(value);
    });
  }

  /** Returns the indexes of the keys in sorted order, or null if only a node can compare the keys. */
  sortIndexes(keys: readonly SortKey[]): readonly number[] | null {
    if (!keys.every((key) => this.#canCompare(key))) return null;
    const indexes = keys.map((_, index) => index);
    return indexes.toSorted((a, b) => this.#compare(keys[a] ?? [], keys[b] ?? []));
  }

  /** True if `a` comes before `b`. False if it does not, or if only a node can tell. */
  isKnownBefore(a: SortKey, b: SortKey): boolean {
    const difference = this.#compareIfKnown(a, b);
    return difference !== null && difference < 0;
  }

  /** Like `isKnownBefore`, but also true for equal keys. */
  isKnownAtOrBefore(a: SortKey, b: SortKey): boolean {
    const difference = this.#compareIfKnown(a, b);
    return difference !== null && difference <= 0;
  }

  #canCompare(key: SortKey): boolean {
    return this.#sortFields.every(
      ({ field, compare }, index) => compare !== null && isValid(key[index], field),
    );
  }

  /** The first field in which the keys differ decides, so the gateway need not know the later ones. */
  #compareIfKnown(a: SortKey, b: SortKey): number | null {
    for (const [index, sortField] of this.#sortFields.entries()) {
      const difference = compareValuesIfKnown(a[index], b[index], sortField);
      if (difference === null) return null;
      if (difference !== 0) return sortField.sign * difference;
    }
    return 0;
  }

  #compare(a: SortKey, b: SortKey): number {
    let index = 0;
    for (const { sign, compare } of this.#sortFields) {
      const difference = compareNullsFirst(a[index], b[index], compare);
      if (difference !== 0) return sign * difference;
      index += 1;
    }
    return 0;
  }
}

function isValid(value: unknown, field: SpaceField): boolean {
  if (value === unknownValue) return false;
  // A space that another application has created can hold values of another type, and a float can be NaN.
  const canBeInvalid = field.isExisting || isFloat(field.type);
  return value === null || !canBeInvalid || hasType(value, field.type);
}

function compareValuesIfKnown(a: unknown, b: unknown, { field, compare }: SortField): number | null {
  if (!isValid(a, field) || !isValid(b, field)) return null;
  if (field.collation !== null && typeof a === 'string' && typeof b === 'string')
    return compareIfPortable(a, b);

  const needsComparison = a !== null && b !== null;
  return needsComparison && compare === null ? null : compareNullsFirst(a, b, compare);
}

function compareNullsFirst(a: unknown, b: unknown, compare: Compare | null): number {
  if (a === b) return 0;
  if (a === null) return -1;
  if (b === null) return 1;
  return compare?.(a, b) ?? 0;
}
