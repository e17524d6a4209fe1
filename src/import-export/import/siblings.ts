import type { SpaceField, Space } from '../../records/model/space.js';
import type { StoredValue } from '../../records/values/stored-value.js';
import type { RowSequence } from '../read/row-file.js';

/** Another file of the folder that is imported. All files are checked before any is written, so its rows may not be stored yet. */
export interface Sibling {
  readonly name: string;
  /** True if the file is written after the file that refers to it. That happens only in a cycle of references. */
  readonly isLater: boolean;
  /** True if the file has a row with this id, or could not be read completely. */
  mayHaveId(id: StoredValue): boolean;
  /** Undefined if the file is unreadable. */
  getRows(): { readonly space: Space; readonly file: RowSequence } | undefined;
}

/** For each reference of a file, the sibling with the rows of the referenced space, if there is one. */
export type Siblings = ReadonlyMap<SpaceField, Sibling>;
