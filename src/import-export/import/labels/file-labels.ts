import type { StoredValue } from '../../../records/values/stored-value.js';
import type { FileRow, LabelTarget, RowSequence } from '../../read/row-file.js';
import { createKeyNormalizer } from '../stored-rows.js';

/** Returns the value that a row has in a column of labels, or undefined if it has no such label. */
export const findLabelValue = ({ labels }: FileRow, target: LabelTarget): StoredValue | undefined =>
  labels?.find((label) => label.target === target)?.value;

/** Returns the id that the file gives to the row with this label. Null if that row has no id, and undefined if the file has no such row. */
export type FileLabels = (value: StoredValue) => StoredValue | undefined;

/**
 * Finds the rows of a file that its own labels refer to, such as a manager in a later line. Reads the file twice, so that only the
 * labels in use are kept in memory. Rejects with UnreadableFileError.
 */
export async function indexFileLabels(
  file: RowSequence,
  target: LabelTarget,
  signal: AbortSignal,
): Promise<FileLabels> {
  const normalize = createKeyNormalizer(target.field);
  async function forEachRow(visit: (row: FileRow) => void): Promise<void> {
    for await (const rows of file.rows()) {
      signal.throwIfAborted();
      for (const row of rows) visit(row);
    }
  }

  const ids = new Map<string | null, StoredValue | undefined>();
  await forEachRow((row) => {
    const value = findLabelValue(row, target);
    if (value !== undefined) ids.set(normalize([value]), undefined);
  });

  await forEachRow(({ values }) => {
    const ownValue = values[target.field.index] ?? null;
    if (ownValue === null) return;

    const key = normalize([ownValue]);
    // A later row with the same value is refused as a duplicate.
    const isFirstMatch = ids.has(key) && ids.get(key) === undefined;
    if (isFirstMatch) ids.set(key, values[target.space.key[0].index] ?? null);
  });
  return (value) => ids.get(normalize([value]));
}
