const castagnoli = 0x82f63b78;

const table = Uint32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? castagnoli : 0);
  return crc;
});

/** vshard's `bucket_id_strcrc32`: CRC-32C without the final inversion. */
export function bucketOfText(text: string, bucketCount: number): number {
  let crc = -1;
  for (const byte of Buffer.from(text)) {
    crc = (crc >>> 8) ^ (table[(crc ^ byte) & 0xff] ?? 0);
  }
  return ((crc >>> 0) % bucketCount) + 1;
}
