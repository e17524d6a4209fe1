/** The polynomial of CRC-32C, in reversed bit order. */
const castagnoliPolynomial = 0x82f63b78;

/** The CRC of each byte value, so that the hash needs one lookup per byte. */
const crcTable = Uint32Array.from({ length: 256 }, (_, byte) => computeByteCrc(byte));

function computeByteCrc(byte: number): number {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) {
    const isLowBitSet = (crc & 1) === 1;
    crc >>>= 1;
    if (isLowBitSet) crc ^= castagnoliPolynomial;
  }
  return crc;
}

/**
 * Hashes a sharding key to the number of its bucket, from 1 to `bucketCount`. The result must equal that of `bucket_id_strcrc32` in
 * vshard, Tarantool's sharding module: CRC-32C without the final inversion.
 */
export function hashToBucket(text: string, bucketCount: number): number {
  // The CRC starts with all 32 bits set.
  let crc = -1;
  for (const byte of Buffer.from(text)) {
    const tableIndex = (crc ^ byte) & 0xff;
    crc = (crc >>> 8) ^ (crcTable[tableIndex] ?? 0);
  }

  const unsignedCrc = crc >>> 0;
  return (unsignedCrc % bucketCount) + 1;
}
