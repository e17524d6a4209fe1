import type { SpaceField } from '../../records/model/space.js';
import { idLimits } from '../../records/values/number-types.js';
import type { StoredValue } from '../../records/values/stored-value.js';
import { indexFileBy, type FileLookup } from '../import/file-lookup.js';
import type { FileRow, RowSequence } from '../read/row-file.js';

interface SiblingFile {
  readonly keyField: SpaceField;
  /** Reads the rows as the file has them. Resolving their own labels could lead back to the file that asks. */
  readonly readRows: RowSequence['rows'];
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
  readonly #finders = new Map<SpaceField, Promise<FileLookup<StoredValue>>>();
  readonly #standIns = new Set<StoredValue>();

  constructor(file: SiblingFile) {
    this.#file = file;
  }

  isStandIn(id: StoredValue): boolean {
    return this.#standIns.has(id);
  }

  /** Resolves to undefined if no row of the file has this value. */
  async findId(field: SpaceField, value: StoredValue): Promise<StoredValue | undefined> {
    const finder = this.#finders.getOrInsertComputed(field, () => this.#indexField(field));
    return (await finder)(value);
  }

  #indexField(field: SpaceField): Promise<FileLookup<StoredValue>> {
    const { keyField, readRows, isInvalid } = this.#file;
    return indexFileBy(field, readRows(), (row) =>
      isInvalid(row.line) ? undefined : (row.values[keyField.index] ?? this.#createStandIn(row)),
    );
  }

  /** Only keys of whole numbers and UUIDs are generated. */
  #createStandIn({ line }: FileRow): StoredValue {
    const isUuid = this.#file.keyField.type === 'uuid';
    const id = isUuid ? `ffffffff-ffff-4fff-bfff-${String(line).padStart(12, '0')}` : idLimits.max - line;
    this.#standIns.add(id);
    return id;
  }
}
