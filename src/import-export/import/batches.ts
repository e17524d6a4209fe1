import { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import type { FileRow, Rows } from '../read/row-file.js';

/** One transaction. Other clients wait while the leader applies it. */
const maxRows = 500;
const maxCharacters = 2 ** 18;

/** A batch waits so long for a leader. A failover takes seconds. */
export const batchTimeoutMs = 60_000;

/** One pass over the rows that `keeps` selects. The next batch is read while the nodes work on this one. */
export function batchesOf(
  file: Rows,
  keeps: (row: FileRow) => boolean = () => true,
): AsyncIterable<readonly FileRow[]> {
  async function* cut(): AsyncGenerator<readonly FileRow[]> {
    let [batch, characters]: [FileRow[], number] = [[], 0];
    for await (const chunk of file.rows()) {
      for (const row of chunk) {
        if (!keeps(row)) continue;
        for (const value of row.values) if (typeof value === 'string') characters += value.length;
        if (batch.push(row) < maxRows && characters < maxCharacters) continue;
        yield batch;
        // Other requests, and the one for this batch, go first.
        await setImmediate();
        [batch, characters] = [[], 0];
      }
    }
    if (batch.length > 0) yield batch;
  }
  return Readable.from(cut(), { highWaterMark: 2 });
}
