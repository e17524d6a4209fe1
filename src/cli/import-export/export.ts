import { open, rename, rm, stat } from 'node:fs/promises';
import { getErrorMessage, OperatorError } from '../../base/errors.js';
import { formatQuantity } from '../../base/quantities.js';
import { Exporter } from '../../import-export/export/export.js';
import type { CommandArguments } from '../command-arguments.js';
import { exitCodes } from '../exit-codes.js';
import { withProgressBar } from '../progress-bar.js';
import type { Shutdown } from '../run-command.js';
import { runOnSpace } from '../space-command.js';
import { chooseFileFormat } from './file-format.js';

/** `employee-gateway export`: writes the rows of a space to the standard output, or to the file of `--output`. */
export function runExportCommand(args: CommandArguments, { signal }: Shutdown): Promise<number> {
  return runOnSpace(args, signal, async (job) => {
    const path = args.getValue('--output');
    const format = chooseFileFormat(path ?? '', args);
    if (format === 'xlsx' && path === undefined && process.stdout.isTTY)
      throw new OperatorError('A workbook cannot be printed on a terminal', ['name a file with --output']);

    const exporter = new Exporter(job, format);
    try {
      // If the rows go to the terminal, a progress bar would stand between them.
      if (path === undefined && process.stdout.isTTY) return await printRows(exporter);

      const writing = path === undefined ? printRows(exporter) : saveRows(exporter, path);
      const exitCode = await showProgress(writing, { exporter, label: `Exporting ${job.space.name}` });
      if (exitCode === exitCodes.success)
        process.stderr.write(`Exported ${formatQuantity(exporter.rowCount, 'row')}\n`);
      return exitCode;
    } catch (error) {
      if (!signal.aborted) throw error;
      throw new OperatorError(`Stopped after ${exporter.rowCount} rows: the file is incomplete`, []);
    }
  });
}

/** Settles as `writing` does, and shows a progress bar meanwhile. */
function showProgress<T>(
  writing: Promise<T>,
  { exporter, label }: { exporter: Exporter; label: string },
): Promise<T> {
  let total: number | null = null;
  async function countRows(): Promise<void> {
    total = await exporter.countMatchingRows();
  }

  // Only the bar needs the total, so the export neither waits for the count nor fails with it.
  if (process.stderr.isTTY) countRows().catch(() => {});
  return withProgressBar(() => ({ label, done: exporter.rowCount, total }), writing);
}

async function printRows(exporter: Exporter): Promise<number> {
  for await (const chunk of exporter.stream()) {
    const error = await new Promise((resolve) => process.stdout.write(chunk, resolve));
    // A reader such as `head` closes the pipe when it has enough. That needs no message.
    const isPipeClosed = error instanceof Error && 'code' in error && error.code === 'EPIPE';
    if (isPipeClosed) return exitCodes.failure;
    if (error) throw new OperatorError('Cannot write the output', [getErrorMessage(error)]);
  }
  return exitCodes.success;
}

/** The file gets its name when it is complete, so a failure leaves an earlier export as it was. */
async function saveRows(exporter: Exporter, path: string): Promise<number> {
  function fail(cause: unknown): never {
    throw new OperatorError(`Cannot write ${path}`, [getErrorMessage(cause)], { cause });
  }

  // The final rename would replace a device or a pipe.
  const existing = await stat(path).catch(() => null);
  if (existing !== null && !existing.isFile()) fail('it is no regular file');

  const partialPath = `${path}.partial`;
  const file = await open(partialPath, 'w').catch(fail);
  try {
    for await (const chunk of exporter.stream()) await file.appendFile(chunk).catch(fail);
    await file.sync().catch(fail);
    await rename(partialPath, path).catch(fail);
    return exitCodes.success;
  } finally {
    await file.close();
    // After a failure, the partial file is kept only if it has rows.
    if (exporter.rowCount === 0) await rm(partialPath, { force: true });
  }
}
