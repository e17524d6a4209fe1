import type { SpaceField } from '../../records/model/space.js';
import type { StoredValue } from '../../records/values/stored-value.js';
import { UnreadableFileError, type FileRow } from '../read/row-file.js';
import { createKeyNormalizer } from './stored-rows.js';

/** Returns what was kept of the row with this value. Undefined if the file has no such row. */
export type FileLookup<Kept> = (value: StoredValue) => Kept | undefined;

/**
 * Reads a file, to find its rows by a unique field before they are stored. `keep` returns undefined to leave a row out.
 * An unreadable file counts up to its problem, which the check of that file reports.
 */
export async function indexFileBy<Kept>(
  field: SpaceField,
  chunks: AsyncIterable<readonly FileRow[]>,
  keep: (row: FileRow) => Kept | undefined,
): Promise<FileLookup<Kept>> {
  const normalize = createKeyNormalizer(field);
  const keptByKey = new Map<string | null, Kept | undefined>();
  try {
    for await (const rows of chunks) {
      for (const row of rows) {
        const value = row.values[field.index] ?? null;
        const key = normalize([value]);
        // A later row with the same value is refused as a duplicate.
        if (value !== null && keptByKey.get(key) === undefined) keptByKey.set(key, keep(row));
      }
    }
  } catch (error) {
    if (!(error instanceof UnreadableFileError)) throw error;
  }
  return (value) => keptByKey.get(normalize([value]));
}
