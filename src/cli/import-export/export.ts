import { open, rename, rm, stat } from 'node:fs/promises';
import { messageOf, OperatorError } from '../../base/errors.js';
import { Export } from '../../import-export/export/export.js';
import type { Transfer } from '../../import-export/file-job.js';
import { withProgressBar } from '../progress-bar.js';
import type { Arguments } from '../command.js';
import { formatOf, withTransfer } from './open-file-job.js';

/** `employee-gateway export SPACE`. Resolves to the exit code. */
export const exportSpace = (signal: AbortSignal, args: Arguments): Promise<number> =>
  withTransfer(signal, args, async (transfer) => {
    const path = transfer.parameters.get('output');
    const file = new Export(transfer, formatOf(path ?? '', transfer));
    try {
      // A bar would stand between the rows.
      if (path === undefined && process.stdout.isTTY) return await print(file);
      return await withBar(transfer, file, path === undefined ? print(file) : save(file, path));
    } catch (error) {
      throw signal.aborted
        ? new OperatorError(`Stopped after ${file.rows} rows: the file is incomplete`, [])
        : error;
    }
  });

async function withBar(transfer: Transfer, file: Export, work: Promise<number>): Promise<number> {
  let total: number | null = null;
  // The export does not wait for the count, and can do without it.
  if (process.stderr.isTTY)
    file.count().then(
      (count) => (total = count),
      () => {},
    );
  const label = `Exporting ${transfer.space.name}`;
  const code = await withProgressBar(() => ({ label, done: file.rows, total }), work);
  if (code === 0)
    process.stderr.write(
      `Exported ${file.rows.toLocaleString('en-US')} ${file.rows === 1 ? 'row' : 'rows'}\n`,
    );
  return code;
}

async function print(file: Export): Promise<number> {
  for await (const text of file.text()) {
    const error = await new Promise((resolve) => process.stdout.write(text, resolve));
    // `head` has read enough.
    if (error instanceof Error && 'code' in error && error.code === 'EPIPE') return 1;
    if (error) throw new OperatorError('Cannot write the output', [messageOf(error)]);
  }
  return 0;
}

/** The file gets its name when it is complete, so a failure leaves an earlier export as it was. */
async function save(file: Export, path: string): Promise<number> {
  const partial = `${path}.partial`;
  const fail = (cause: unknown): never => {
    throw new OperatorError(`Cannot write ${path}`, [messageOf(cause)], { cause });
  };
  // The rename would replace a device or a pipe.
  if ((await stat(path).catch(() => null))?.isFile() === false) fail('it is no regular file');
  const handle = await open(partial, 'w').catch(fail);
  try {
    for await (const text of file.text()) await handle.appendFile(text).catch(fail);
    await handle.sync().catch(fail);
    await rename(partial, path).catch(fail);
    return 0;
  } finally {
    await handle.close();
    if (file.rows === 0) await rm(partial, { force: true });
  }
}
