import { constants } from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import { getErrorMessage, OperatorError } from '../../base/errors.js';
import type { ByteSource } from '../read/row-file.js';
import { describeSqlDump, detectSqlDump } from '../read/sql-dumps.js';
import { maxFileBytes, tooLargeMessage } from './options.js';

/** A chunk holds about one batch of rows, so it can be parsed while the database writes the previous batch. */
const chunkBytes = 2 ** 14;
/** The command reads several chunks at once, because each read costs two round trips to the thread pool. */
const blockBytes = 4 * chunkBytes;

/**
 * Returns a function that streams an open file from its start, as often as it is called. It reads by position, because a read stream
 * would close the handle at the end of the first pass.
 */
export function createFileSource(handle: FileHandle, bytesPerRead = chunkBytes): ByteSource {
  return async function* readChunks() {
    let position = 0;
    while (true) {
      const { buffer, bytesRead } = await handle.read({ buffer: Buffer.allocUnsafe(bytesPerRead), position });
      if (bytesRead === 0) return;

      position += bytesRead;
      yield buffer.subarray(0, bytesRead);
    }
  };
}

/**
 * Opens a file until `resources` are released. Each call of the source reads the file from its start, and fails if it has changed.
 * Rejects with OperatorError.
 */
export async function openUnchangedFile(path: string, resources: AsyncDisposableStack): Promise<ByteSource> {
  function fail(cause: unknown): never {
    throw new OperatorError(`Cannot import ${path}`, [getErrorMessage(cause)], { cause });
  }

  // Without O_NONBLOCK, opening a named pipe would block.
  const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK).catch(fail);
  resources.defer(() => file.close());

  const initialStats = await file.stat();
  if (!initialStats.isFile()) fail('it is read several times, so it must be a regular file');
  if (initialStats.size > maxFileBytes) {
    // Splitting a dump would not help.
    const dump = await detectSqlDump(createFileSource(file));
    fail(dump === null ? tooLargeMessage : describeSqlDump(dump));
  }

  return async function* readUnchangedFile() {
    const readBlocks = createFileSource(file, blockBytes);
    for await (const block of readBlocks()) {
      const { mtimeMs } = await file.stat();
      if (mtimeMs !== initialStats.mtimeMs) fail('it has changed during the import');
      for (let start = 0; start < block.length; start += chunkBytes)
        yield block.subarray(start, start + chunkBytes);
    }
  };
}
