import { createHash } from 'node:crypto';

/** Returns the same UUID of version 8 (RFC 9562) for the same text. The UUID is as hard to guess as the text. */
export function deriveUuid(text: string): string {
  const hex = createHash('sha256').update(text).digest('hex');
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-8${hex.slice(13, 16)}-8${hex.slice(17, 20)}-${hex.slice(20, 32)}`;
}
