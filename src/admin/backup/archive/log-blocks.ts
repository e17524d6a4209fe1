/*
 * Splits a write-ahead log (.xlog) of Tarantool without decoding its rows. Such a file has a text header that ends with an empty line,
 * and then blocks of whole transactions. So the header with any of the blocks is a valid log, too.
 *
 * Tarantool's reader of logs skips a damaged block in silence, so each block is checked here.
 */

const headerEnd = '\n\n';
/** A block begins with one of these: uncompressed, or compressed. */
const blockMarkers: readonly number[] = [0xd5ba0bab, 0xd5ba0bba];
const markerBytes = 4;
/** What both markers begin with. */
const markerPrefix = Buffer.from('d5ba0b', 'hex');
/** Follows the last block of a closed log. */
const endMarker = Buffer.from('d510aded', 'hex');
/** The marker, and then in MessagePack: the length of the rows, an unused number, their checksum, and a string as padding. */
const blockHeaderBytes = 19;
/** The size of an unsigned MessagePack number after its first byte, by that byte. */
const numberSizes: Readonly<Record<number, number>> = { 0xcc: 1, 0xcd: 2, 0xce: 4 };
/** In MessagePack, a byte up to this one is the number itself. */
const maxShortNumber = 0x7f;
/** The first byte of a short MessagePack string is this plus its length. */
const shortStringTag = 0xa0;

export interface BlockScan {
  /** The offset after the last block that is complete and intact, like all before it. */
  readonly end: number;
  /** False if the log ends there, or with a block that has not been written completely. */
  readonly isDamaged: boolean;
}

/** Returns the offset of the first block, or null if the header is not complete yet. */
export function findFirstBlock(log: Buffer): number | null {
  const index = log.indexOf(headerEnd);
  return index === -1 ? null : index + headerEnd.length;
}

/** Checks the blocks of a log, from the block at the offset `start`, or from the first. */
export function scanBlocks(log: Buffer, start = 0): BlockScan {
  const firstBlock = findFirstBlock(log);
  const hasBlockInHeader = log.subarray(0, firstBlock ?? log.length).includes(markerPrefix);
  if (firstBlock === null || hasBlockInHeader) return { end: 0, isDamaged: hasBlockInHeader };

  let end = Math.max(firstBlock, start);
  for (let next = findEndOfBlock(log, end); next !== null; next = findEndOfBlock(log, end)) end = next;
  return { end, isDamaged: !isUnfinished(log.subarray(end)) };
}

/** Returns null unless a complete and intact block begins at the offset. */
function findEndOfBlock(log: Buffer, offset: number): number | null {
  const header = parseBlockHeader(log.subarray(offset, offset + blockHeaderBytes));
  if (header === null) return null;
  const rowsStart = offset + blockHeaderBytes;
  const end = rowsStart + header.rowBytes;
  return end <= log.length && computeCrc(log.subarray(rowsStart, end)) === header.crc ? end : null;
}

/** True if the bytes after the last intact block are what an interrupted write leaves. */
function isUnfinished(rest: Buffer): boolean {
  // After a power failure, a file can end with zeros.
  if (rest.length < blockHeaderBytes || rest.every((byte) => byte === 0)) return true;

  const header = parseBlockHeader(rest.subarray(0, blockHeaderBytes));
  const rows = rest.subarray(blockHeaderBytes);
  if (header === null || header.rowBytes <= rows.length) return false;

  // A damaged length also makes a block look incomplete.
  const isClosed = rows.subarray(-endMarker.length).equals(endMarker);
  const hasAllRows = rows.length > 0 && computeCrc(rows) === header.crc;
  return !isClosed && !hasAllRows && !containsBlock(rows);
}

function containsBlock(bytes: Buffer): boolean {
  for (let at = bytes.indexOf(markerPrefix); at !== -1; at = bytes.indexOf(markerPrefix, at + 1))
    if (findEndOfBlock(bytes, at) !== null) return true;
  return false;
}

/** Returns null for a header that is incomplete, or that Tarantool would refuse. */
function parseBlockHeader(header: Buffer): { rowBytes: number; crc: number } | null {
  if (header.length < blockHeaderBytes || !blockMarkers.includes(header.readUInt32BE())) return null;
  const length = readNumber(header, markerBytes);
  const unused = length && readNumber(header, length.end);
  const crc = unused && readNumber(header, unused.end);
  if (length === null || crc === null) return null;

  const paddingLength = blockHeaderBytes - crc.end - 1;
  return header[crc.end] === shortStringTag + paddingLength
    ? { rowBytes: length.value, crc: crc.value }
    : null;
}

function readNumber(header: Buffer, offset: number): { value: number; end: number } | null {
  const firstByte = header.readUInt8(offset);
  if (firstByte <= maxShortNumber) return { value: firstByte, end: offset + 1 };
  const size = numberSizes[firstByte];
  return size === undefined ? null : { value: header.readUIntBE(offset + 1, size), end: offset + 1 + size };
}

const castagnoliPolynomial = 0x82f63b78;
const crcTable = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit += 1) crc = crc & 1 ? (crc >>> 1) ^ castagnoliPolynomial : crc >>> 1;
  return crc;
});

/** CRC-32C as Tarantool computes it: unlike the standard, it inverts neither the initial value nor the result. */
export function computeCrc(bytes: Buffer): number {
  let crc = 0;
  for (let at = 0; at < bytes.length; at += 1)
    crc = (crcTable[(crc ^ (bytes[at] ?? 0)) & 0xff] ?? 0) ^ (crc >>> 8);
  return crc >>> 0;
}
