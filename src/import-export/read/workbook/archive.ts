import { crc32 } from 'node:zlib';
import { fromBufferPromise, type Entry, type ZipFile } from 'yauzl';
import { findMarkedEncoding } from '../../../base/byte-order-marks.js';
import { getErrorMessage } from '../../../base/errors.js';
import { createUnreadableError, maxFileBytes, quoteExcerpt, type ByteSource } from '../row-file.js';

/** A workbook has a few parts for each sheet, and one for each picture. */
const maxEntries = 10_000;
const maxChunkBytes = 2 ** 16;

export const createTooLargeError = (): Error =>
  createUnreadableError(
    null,
    `The workbook has more than ${maxFileBytes / 2 ** 20} MiB when it is unpacked: split it, or save the sheet as "CSV UTF-8"`,
  );

export const createDamagedError = (cause: unknown): Error =>
  createUnreadableError(
    null,
    `The workbook is damaged or incomplete (${quoteExcerpt(getErrorMessage(cause))}): save or export it again`,
  );

/** The ZIP archive that a workbook is. Its files are called "parts". Only the packed bytes are kept in memory. */
export class Archive {
  readonly #zip: ZipFile;
  /** By path in lower case, because the paths of parts ignore case. */
  readonly #entries: ReadonlyMap<string, Entry>;
  readonly #readEntries = new Set<Entry>();
  #unpackedBytes = 0;

  private constructor(zip: ZipFile, entries: ReadonlyMap<string, Entry>) {
    this.#zip = zip;
    this.#entries = entries;
  }

  /** Rejects with UnreadableFileError. */
  static async open(source: ByteSource): Promise<Archive> {
    // The directory of an archive is at its end, and a source can only be read from its start.
    const chunks: Uint8Array[] = [];
    for await (const chunk of source()) chunks.push(chunk);

    try {
      // With `validateEntrySizes`, a part fails as soon as it unpacks to more than the directory says.
      const zip = await fromBufferPromise(Buffer.concat(chunks), { validateEntrySizes: true });
      if (zip.entryCount > maxEntries) throw new Error(`more than ${maxEntries} parts`);

      const entries = new Map<string, Entry>();
      for await (const entry of zip.eachEntry()) entries.set(entry.fileName.toLowerCase(), entry);
      return new Archive(zip, entries);
    } catch (error) {
      throw createDamagedError(error);
    }
  }

  has(path: string): boolean {
    return this.#entries.has(path.toLowerCase());
  }

  /** Streams the text of a part. @throws UnreadableFileError, also if the parts read so far exceed the limit of a file together */
  async *readText(path: string): AsyncGenerator<string> {
    const entry = this.#entries.get(path.toLowerCase());
    if (entry === undefined) throw createDamagedError(`${path} is missing`);

    if (!this.#readEntries.has(entry)) this.#unpackedBytes += entry.uncompressedSize;
    this.#readEntries.add(entry);
    if (this.#unpackedBytes > maxFileBytes) throw createTooLargeError();

    try {
      yield* this.#unpack(entry);
    } catch (error) {
      throw createDamagedError(error);
    }
  }

  async *#unpack(entry: Entry): AsyncGenerator<string> {
    let decoder: InstanceType<typeof TextDecoder> | undefined;
    const chunks: AsyncIterable<Buffer> = await this.#zip.openReadStreamPromise(entry);
    let checksum = 0;
    for await (const chunk of chunks) {
      decoder ??= new TextDecoder(findMarkedEncoding(chunk) ?? 'utf-8', { fatal: true });
      checksum = crc32(chunk, checksum);
      // A part that is not compressed arrives in large pieces, which would occupy the event loop for long.
      for (let start = 0; start < chunk.length; start += maxChunkBytes)
        yield decoder.decode(chunk.subarray(start, start + maxChunkBytes), { stream: true });
    }
    if (checksum !== entry.crc32) throw new Error(`${entry.fileName} has a wrong checksum`);
  }
}
