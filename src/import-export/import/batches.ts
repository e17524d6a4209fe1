import { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import type { FileRow, RowSequence } from '../read/row-file.js';

// A batch is one transaction. It is kept small, because other clients wait while the leader applies it.
export const maxRows = 500;
const maxCharacters = 2 ** 18;

/** How long a batch may wait for a leader. A failover takes only seconds. */
export const batchTimeoutMs = 60_000;

interface BatchOptions {
  readonly isSelected?: (row: FileRow) => boolean;
  /** True if a row must not be in the batch that begins with `first`. */
  readonly mustWait?: (row: FileRow, first: FileRow) => boolean;
}

/** Yields the selected rows of a file in batches. Reads one batch ahead, so that parsing goes on while the database works. */
export function readBatches(
  file: RowSequence,
  options: BatchOptions = {},
): AsyncIterable<readonly FileRow[]> {
  return Readable.from(cutIntoBatches(file, options), { highWaterMark: 1 });
}

async function* cutIntoBatches(
  file: RowSequence,
  { isSelected = () => true, mustWait }: BatchOptions,
): AsyncGenerator<readonly FileRow[]> {
  let batch: FileRow[] = [];
  let characterCount = 0;

  for await (const chunk of file.rows()) {
    for (const row of chunk) {
      if (!isSelected(row)) continue;
      const isFull = batch.length >= maxRows || characterCount >= maxCharacters;
      if (isFull || (batch[0] !== undefined && mustWait?.(row, batch[0]))) {
        yield batch;
        // Lets the event loop serve other requests before more rows are parsed. A call leaves only at the end of an iteration
        // (base/waves.ts), so without the second one, the database would be idle during the parsing.
        await setImmediate();
        await setImmediate();
        batch = [];
        characterCount = 0;
      }
      batch.push(row);
      characterCount += countCharacters(row);
    }
  }
  if (batch.length > 0) yield batch;
}

function countCharacters({ values }: FileRow): number {
  let count = 0;
  for (const value of values) {
    if (typeof value === 'string') count += value.length;
  }
  return count;
}
