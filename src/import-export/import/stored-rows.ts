import type { Id } from '../../records/model/ids.js';
import { Row } from '../../records/model/row.js';
import type { NonEmptyFields, Space, SpaceField } from '../../records/model/space.js';
import { createRowKeyBuilder } from '../../records/model/values.js';
import { everyRow, type RowFilter } from '../../records/query/filter.js';
import { leaderMode } from '../../records/query/read-mode.js';
import { createFirstRowsRead, createRowRead } from '../../records/query/read.js';
import type { MaskedRow } from '../../records/store/masks.js';
import type { Store } from '../../records/store/store.js';
import { maxListLength } from '../../records/values/filter-operators.js';
import type { StoredValue } from '../../records/values/stored-value.js';
import type { FileJob } from '../file-job.js';

/** The values of a row in the fields of a key. Null if any value is missing: such a row matches no other row. */
export type KeyParts = readonly StoredValue[] | null;

/** A composite id is the list of its parts. Any other id is its only part. */
const toId = (parts: readonly StoredValue[]): Id => (parts.length > 1 ? parts : (parts[0] ?? null));

/** For a key of one field, returns a function that maps `[value]` to a string. Values that the database treats as equal get equal strings. */
export function createKeyNormalizer(field: SpaceField): (parts: readonly StoredValue[]) => string | null {
  // The builder reads a field from a whole row, at `field.index`. With the index 0, `[value]` can serve as that row.
  return createRowKeyBuilder([{ ...field, index: 0 }]);
}

/** Looks up rows of a space by unique keys, on the leader. It finds only rows that the caller may read. The store batches concurrent reads. */
export class StoredRows {
  readonly #store: Store;
  readonly #space: Space;

  constructor(store: Store, space: Space) {
    this.#store = store;
    this.#space = space;
  }

  async isEmpty(): Promise<boolean> {
    const rows = await this.#read(everyRow, 1);
    return rows.length === 0;
  }

  /** Resolves to the row for each entry of `lookups`, in the same order. Null if there is no such row, or the entry is null. */
  async find(key: NonEmptyFields, lookups: readonly KeyParts[]): Promise<readonly (MaskedRow | null)[]> {
    const [field] = key;
    // A filter with the operator `in` finds many rows in one read. But it tests only one field, and does not exist for booleans.
    // The primary key needs no filter, because rows can be read by id. In these cases each row is looked up separately.
    const usesInFilter = key.length === 1 && key !== this.#space.key && field.type !== 'boolean';
    if (!usesInFilter)
      return Promise.all(lookups.map(async (parts) => (parts === null ? null : this.#findOne(key, parts))));

    const values = lookups.flatMap((parts) => parts ?? []);
    const rows = await this.findByValues(field, values);
    if (rows.length === 0) return lookups.map(() => null);

    const normalize = createKeyNormalizer(field);
    const rowsByKey = new Map<string | null, MaskedRow>();
    for (const row of rows) rowsByKey.set(normalize([Row.idPart(row, field)]), row);

    return lookups.map((parts) => {
      if (parts === null) return null;
      return rowsByKey.get(normalize(parts)) ?? null;
    });
  }

  /** Resolves to the rows that match `filter` and have one of the values in a field. Each value must match one row at most. */
  async findByValues(
    field: SpaceField,
    values: readonly StoredValue[],
    filter: RowFilter = {},
  ): Promise<readonly MaskedRow[]> {
    // The operator `in` takes only `maxListLength` values at once.
    const reads: Promise<readonly MaskedRow[]>[] = [];
    for (let start = 0; start < values.length; start += maxListLength) {
      const condition = { in: values.slice(start, start + maxListLength) };
      reads.push(this.#read({ ...filter, [field.name]: condition }, maxListLength));
    }

    const pages = await Promise.all(reads);
    return pages.flat();
  }

  async #findOne(key: NonEmptyFields, parts: readonly StoredValue[]): Promise<MaskedRow | null> {
    if (key === this.#space.key) {
      const row = await this.#store.read(createRowRead(this.#space, toId(parts), leaderMode));
      return row === null ? null : this.#store.reveal(this.#space, row);
    }

    const filter = Object.fromEntries(key.map(({ name }, index) => [name, { eq: parts[index] ?? null }]));
    const [row] = await this.#read(filter, 1);
    return row ?? null;
  }

  async #read(filter: RowFilter, limit: number): Promise<readonly MaskedRow[]> {
    const query = createFirstRowsRead({ space: this.#space, filter, mode: leaderMode }, limit);
    const { rows } = await this.#store.read(query);
    // A field with a read rule stays masked until the store has evaluated that rule for the caller.
    return this.#store.revealAll(this.#space, rows);
  }
}

export async function isSpaceEmpty(job: FileJob): Promise<boolean> {
  const store = await job.beginBatch();
  return new StoredRows(store, job.space).isEmpty();
}
