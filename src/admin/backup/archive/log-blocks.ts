/*
 * Splits a write-ahead log (.xlog) of Tarantool without decoding its rows. Such a file has a text header that ends with an empty line,
 * and then blocks of whole transactions. So the header with any of the blocks is a valid log, too.
 */

const headerEnd = '\n\n';
/** A block begins with one of these: uncompressed, or compressed. */
const blockMarkers: readonly number[] = [0xd5ba0bab, 0xd5ba0bba];
const markerBytes = 4;
/** The marker, the length of the rows as a MessagePack number, two checksums, and padding. */
const blockHeaderBytes = 19;
/** The size of an unsigned MessagePack number after its first byte, by that byte. Any other first byte is the number itself. */
const numberSizes: Readonly<Record<number, number>> = { 0xcc: 1, 0xcd: 2, 0xce: 4 };

/** Returns the offset of the first block, or null if the header is not complete yet. */
export function findFirstBlock(log: Buffer): number | null {
  const index = log.indexOf(headerEnd);
  return index === -1 ? null : index + headerEnd.length;
}

/** Returns the offset after the last complete block. `start` is the offset of a block. The last block can still be being written. */
export function findEndOfBlocks(log: Buffer, start: number): number {
  let offset = start;
  while (offset + blockHeaderBytes <= log.length && blockMarkers.includes(log.readUInt32BE(offset))) {
    const next = offset + blockHeaderBytes + readNumber(log, offset + markerBytes);
    if (next > log.length) break;
    offset = next;
  }
  return offset;
}

function readNumber(log: Buffer, offset: number): number {
  const firstByte = log.readUInt8(offset);
  const size = numberSizes[firstByte];
  return size === undefined ? firstByte : log.readUIntBE(offset + 1, size);
}
