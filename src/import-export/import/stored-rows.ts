import type { Id } from '../../records/model/ids.js';
import { Row } from '../../records/model/row.js';
import type { Fields, Space, SpaceField } from '../../records/model/space.js';
import { keyMakerOf } from '../../records/model/values.js';
import { everyRow, type RowFilter } from '../../records/query/filter.js';
import { leaderMode } from '../../records/query/read-mode.js';
import { firstRows, rowById } from '../../records/query/read.js';
import type { MaskedRow } from '../../records/store/masks.js';
import type { Store } from '../../records/store/store.js';
import { maxListLength } from '../../records/values/filter-operators.js';
import type { StoredValue } from '../../records/values/stored-value.js';

/** The values of a row in the fields of a key. Null if one is missing: such a row equals no other. */
export type KeyParts = readonly StoredValue[] | null;

const idOfParts = (parts: readonly StoredValue[]): Id => (parts.length > 1 ? parts : (parts[0] ?? null));

/** The rows of a space that a caller can see, by their unique keys. The store batches the reads. */
export class StoredRows {
  readonly #store: Store;
  readonly #space: Space;

  constructor(store: Store, space: Space) {
    this.#store = store;
    this.#space = space;
  }

  async isEmpty(): Promise<boolean> {
    return (await this.#read(everyRow, 1)).length === 0;
  }

  /** The row that has each of the values, or null. */
  async find(key: Fields, wanted: readonly KeyParts[]): Promise<readonly (MaskedRow | null)[]> {
    if (key.length > 1 || key === this.#space.key || key[0].type === 'boolean')
      return Promise.all(wanted.map(async (parts) => parts && this.#findOne(key, parts)));
    const [field] = key;
    const found = await this.withValues(
      field,
      wanted.flatMap((parts) => parts ?? []),
    );
    const keyOf = keyMakerOf([{ ...field, index: 0 }]);
    const rows = new Map(found.map((row) => [keyOf([Row.idPart(row, field)]), row]));
    return wanted.map((parts) => (parts && rows.size > 0 ? (rows.get(keyOf(parts)) ?? null) : null));
  }

  /** The rows with one of the values in a field. Together with the conditions of `filter`, that field must be unique. */
  async withValues(
    field: SpaceField,
    values: readonly StoredValue[],
    filter: RowFilter = {},
  ): Promise<readonly MaskedRow[]> {
    const pages: Promise<readonly MaskedRow[]>[] = [];
    for (let at = 0; at < values.length; at += maxListLength)
      pages.push(
        this.#read({ ...filter, [field.name]: { in: values.slice(at, at + maxListLength) } }, maxListLength),
      );
    return (await Promise.all(pages)).flat();
  }

  async #findOne(key: Fields, parts: readonly StoredValue[]): Promise<MaskedRow | null> {
    if (key === this.#space.key) {
      const row = await this.#store.read(rowById(this.#space, idOfParts(parts), leaderMode));
      return row && this.#store.reveal(this.#space, row);
    }
    const filter = Object.fromEntries(key.map(({ name }, at) => [name, { eq: parts[at] ?? null }]));
    return (await this.#read(filter, 1))[0] ?? null;
  }

  async #read(filter: RowFilter, limit: number): Promise<readonly MaskedRow[]> {
    const { rows } = await this.#store.read(
      firstRows({ space: this.#space, filter, mode: leaderMode }, limit),
    );
    return this.#store.revealAll(this.#space, rows);
  }
}
