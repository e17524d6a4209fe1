import type { FileHandle } from 'node:fs/promises';
import type { ByteSource } from '../read/row-file.js';

/** A chunk holds about one batch of rows, so it can be parsed while the database writes the previous batch. */
const chunkBytes = 2 ** 14;

/**
 * Returns a function that streams an open file from its start, as often as it is called. It reads by position, because a read stream
 * would close the handle at the end of the first pass.
 */
export function createFileSource(handle: FileHandle): ByteSource {
  return async function* readChunks() {
    let position = 0;
    while (true) {
      const { buffer, bytesRead } = await handle.read({ buffer: Buffer.allocUnsafe(chunkBytes), position });
      if (bytesRead === 0) return;

      position += bytesRead;
      yield buffer.subarray(0, bytesRead);
    }
  };
}
