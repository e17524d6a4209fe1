import type { FileRow } from '../read/row-file.js';
import type { Transfer } from '../file-job.js';
import { BatchWriter } from './batch-writer.js';
import { batchesOf } from './batches.js';
import type { Advance, Check } from './check.js';
import type { ImportCounts } from './report.js';
import { isIn, passes, type Checkpoint, type Pass, type Run } from './run.js';

/**
 * Writes the valid rows of a checked file, from the last checkpoint on. One batch is in flight at a time: rows can then refer to
 * earlier ones, generated ids have the order of the file, and one batch at most is in doubt. Rejects like `BatchWriter.write`.
 */
export async function* writeFile(
  { plan, file, work, invalidLines, hasCompared }: Check,
  { transfer, run }: { readonly transfer: Transfer; readonly run: Run },
): AsyncGenerator<Advance, ImportCounts> {
  const total = passes.reduce((sum, pass) => sum + work[pass], 0);
  const reached: Record<Pass, number> = { withIds: 0, withoutIds: 0, references: 0 };
  const counts = { added: 0, updated: 0 };
  let done = 0;
  function count({ pass, to, added, updated, refused }: Checkpoint): void {
    reached[pass] = to;
    done += added + updated + refused.length;
    if (pass === 'references') return;
    counts.added += added;
    counts.updated += updated;
    for (const line of refused) invalidLines.add(line);
  }

  if (!run.hasBegun) await run.begin();
  for (const checkpoint of run.checkpoints ?? []) {
    count(checkpoint);
    const message = 'The nodes refused this row before the import was interrupted';
    const problems = checkpoint.refused.map((line) => ({ line, column: null, message }));
    yield { problems, progress: { phase: 'write', rows: done, total } };
  }
  for (const pass of passes.filter((each) => work[each] > 0)) {
    const isOpen = (row: FileRow) =>
      row.line > reached[pass] && !invalidLines.has(row.line) && isIn(pass, plan, row);
    for await (const rows of batchesOf(file, isOpen)) {
      const batch = { pass, from: rows[0]?.line ?? 0, to: rows.at(-1)?.line ?? 0 };
      const writer = new BatchWriter(batch, { transfer, plan, run });
      const { problems, ...written } = await writer.write(rows, { hasCompared });
      const checkpoint = {
        ...batch,
        ...written,
        refused: [...new Set(problems.map(({ line }) => line ?? 0))],
      };
      run.onWritten?.(checkpoint);
      count(checkpoint);
      yield { problems, progress: { phase: 'write', rows: done, total } };
    }
  }
  return { ...counts, skipped: invalidLines.size };
}
