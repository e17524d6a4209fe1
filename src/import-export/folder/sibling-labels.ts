import type { SpaceField } from '../../records/model/space.js';
import { idLimits } from '../../records/values/number-types.js';
import type { StoredValue } from '../../records/values/stored-value.js';
import { createKeyNormalizer } from '../import/stored-rows.js';
import { UnreadableFileError, type FileRow, type RowSequence } from '../read/row-file.js';

type IdFinder = (value: StoredValue) => StoredValue | undefined;

interface SiblingFile {
  readonly keyField: SpaceField;
  /** Opens the rows as the file has them. Resolving their own labels could lead back to the file that asks. */
  readonly openRows: () => Promise<RowSequence>;
  /** True for a line that the check has refused. */
  readonly isInvalid: (line: number) => boolean;
}

/**
 * Finds the rows of one file of a folder by a unique field, for other files that refer to them by labels such as `category.name`.
 *
 * A row without an id gets a "stand-in": an id that no stored row has. A stand-in only lets the check of the referring file go on.
 * When that file is written, the row is stored, and the label finds its real id.
 */
export class SiblingLabels {
  readonly #file: SiblingFile;
  readonly #finders = new Map<SpaceField, Promise<IdFinder>>();
  readonly #standIns = new Set<StoredValue>();

  constructor(file: SiblingFile) {
    this.#file = file;
  }

  get hasStandIns(): boolean {
    return this.#standIns.size > 0;
  }

  isStandIn(id: StoredValue): boolean {
    return this.#standIns.has(id);
  }

  /** Resolves to undefined if no row of the file has this value. */
  async findId(field: SpaceField, value: StoredValue): Promise<StoredValue | undefined> {
    const finder = this.#finders.get(field) ?? this.#indexField(field);
    this.#finders.set(field, finder);
    return (await finder)(value);
  }

  async #indexField(field: SpaceField): Promise<IdFinder> {
    const { keyField, openRows, isInvalid } = this.#file;
    const normalize = createKeyNormalizer(field);
    const ids = new Map<string | null, StoredValue>();
    try {
      const file = await openRows();
      for await (const rows of file.rows()) {
        for (const row of rows) {
          const value = row.values[field.index] ?? null;
          if (value === null || isInvalid(row.line)) continue;
          ids.set(normalize([value]), row.values[keyField.index] ?? this.#createStandIn(row));
        }
      }
    } catch (error) {
      // The import of that file reports its problem.
      if (!(error instanceof UnreadableFileError)) throw error;
    }
    return (value) => ids.get(normalize([value]));
  }

  /** Only keys of whole numbers and UUIDs are generated. */
  #createStandIn({ line }: FileRow): StoredValue {
    const isUuid = this.#file.keyField.type === 'uuid';
    const id = isUuid ? `ffffffff-ffff-4fff-bfff-${String(line).padStart(12, '0')}` : idLimits.max - line;
    this.#standIns.add(id);
    return id;
  }
}
