import { Row } from '../../model/row.js';
import type { Space, SpaceField } from '../../model/space.js';
import type { RowFilter } from '../../query/filter.js';
import { toValueCode } from './value-codes.js';
import { buildWatchKeys, codeTerminator, type FieldSpan, type SuffixScheme } from './watch-keys.js';

/** The rows for which an item is found. */
export interface IndexedFilter {
  readonly space: Space;
  /** Has no relations. */
  readonly filter: RowFilter;
  /** A range in which the rows are, besides the filter. */
  readonly span: FieldSpan | null;
  /** The indexes of the only fields whose updates matter. Null if any field can matter. */
  readonly onlyFields: readonly number[] | null;
}

/** The stored items whose keys have the same layout: the encoded value (the code) of each of `equalityFields`, and then a suffix. */
interface KeyTable<T> {
  readonly equalityFields: readonly SpaceField[];
  readonly suffixScheme: SuffixScheme;
  /** The indexes of the only fields whose updates matter to these watches. Null if any field can matter. */
  readonly onlyFields: readonly number[] | null;
  readonly itemsByKey: Map<string, Set<T>>;
}

/**
 * Testing a watch against a row costs about as much as this many lookups in a map. A row with a long string has a suffix to look up
 * for each character, so testing all watches of a small table can be cheaper.
 */
const lookupsPerTest = 20;

/**
 * Finds the watches of one space that a changed row can affect, without testing all of them. Each watch is stored under string keys
 * (watch-keys.ts). A key has the codes of the values that the filter tests for equality, followed by a suffix for a range or a substring.
 * For a changed row, the index builds every key that the row can match, and looks these keys up.
 */
export class WatchIndex<T> {
  readonly #tables = new Map<string, KeyTable<T>>();

  /** Stores an item under the keys of a watch. Returns the function that removes the item. */
  add({ space, filter, span, onlyFields }: IndexedFilter, item: T): () => void {
    const locations = buildWatchKeys(space, filter, span).map(({ equalityFields, suffixScheme, keys }) => {
      const fieldNames = equalityFields.map((field) => field.name);
      const tableId = [fieldNames, suffixScheme.id, onlyFields].join(';');
      const table = this.#tables.getOrInsertComputed(tableId, () => ({
        equalityFields,
        suffixScheme,
        onlyFields,
        itemsByKey: new Map(),
      }));

      for (const key of keys) table.itemsByKey.getOrInsertComputed(key, createSet<T>).add(item);
      return { tableId, keys };
    });

    return () => {
      for (const { tableId, keys } of locations) this.#remove(tableId, keys, item);
    };
  }

  /**
   * Visits the item of each watch that the row can match. It can also visit other items, and an item several times. `changedFields`
   * has the indexes of the updated fields, and is null if the row was added or removed.
   */
  forEachCandidate(row: Row, changedFields: readonly number[] | null, visit: (item: T) => void): void {
    for (const table of this.#tables.values()) {
      if (dependsOnChange(table, changedFields)) visitCandidates(table, row, visit);
    }
  }

  #remove(tableId: string, keys: readonly string[], item: T): void {
    const table = this.#tables.get(tableId);
    if (table === undefined) return;

    for (const key of keys) {
      const items = table.itemsByKey.get(key);
      items?.delete(item);
      if (items?.size === 0) table.itemsByKey.delete(key);
    }
    if (table.itemsByKey.size === 0) this.#tables.delete(tableId);
  }
}

const createSet = <T>(): Set<T> => new Set();

function dependsOnChange(
  { onlyFields }: KeyTable<unknown>,
  changedFields: readonly number[] | null,
): boolean {
  if (onlyFields === null || changedFields === null) return true;
  return changedFields.some((field) => onlyFields.includes(field));
}

/** Visits the items under the keys of a row. If these keys are unknown or too many, visits all items of the table. */
function visitCandidates<T>(table: KeyTable<T>, row: Row, visit: (item: T) => void): void {
  const { equalityFields, suffixScheme, itemsByKey } = table;
  const codes = equalityFields.map((field) => toValueCode(field, Row.readOrDefault(row, field)));
  const maxLookups = lookupsPerTest * itemsByKey.size;
  const suffixes = codes.includes(null) ? null : suffixScheme.listRowSuffixes(row, maxLookups);
  if (suffixes === null) {
    for (const items of itemsByKey.values()) items.forEach(visit);
    return;
  }

  const prefix = codes.map((code) => `${code}${codeTerminator}`).join('');
  for (const suffix of suffixes) itemsByKey.get(prefix + suffix)?.forEach(visit);
}
