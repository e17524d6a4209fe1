import type { FileHandle } from 'node:fs/promises';
import type { Source } from '../read/row-file.js';

/** About one batch, which is parsed while the nodes work on the one before. */
const chunkBytes = 2 ** 14;

/** Reads by position: a stream of the handle would close it at the end of the first pass. */
export const sourceOf = (handle: FileHandle): Source =>
  async function* () {
    for (let position = 0; ;) {
      const { buffer, bytesRead } = await handle.read({ buffer: Buffer.allocUnsafe(chunkBytes), position });
      if (bytesRead === 0) return;
      position += bytesRead;
      yield buffer.subarray(0, bytesRead);
    }
  };
