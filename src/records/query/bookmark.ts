import { BadInputError } from '../../errors.js';
import { isIdempotencyKey } from './idempotency-keys.js';

/*
 * A bookmark identifies a write that a later read must include. It has the id of the stored outcome, and the position of the write
 * in the commit order, which is used after the outcome has expired. A retry returns the same bookmark. Opaque to clients.
 */

/** The write that a read must include. */
export interface Bookmark {
  readonly requestId: string;
  /** Increases with each write, also across a failover. A position, not a time. */
  readonly appliedAt: number;
  /** The shard that has applied it. Absent for the home shard's own spaces, and without sharding. */
  readonly shard?: string | undefined;
}

const version = 1;

export function encodeBookmark({ requestId, appliedAt, shard }: Bookmark): string {
  const parts = [version, appliedAt, requestId];
  if (shard !== undefined) parts.push(shard);
  return Buffer.from(JSON.stringify(parts)).toString('base64url');
}

/** @throws BadInputError for anything that `encodeBookmark` did not make. */
export function decodeBookmark(text: string, field: string): Bookmark {
  const bookmark = parseBookmark(text);
  // Base64 and JSON can encode one value in several ways. Only our encoding is accepted.
  if (bookmark === null || encodeBookmark(bookmark) !== text) {
    throw new BadInputError(field, 'must be a bookmark from the answer of a mutation');
  }
  return bookmark;
}

function parseBookmark(text: string): Bookmark | null {
  try {
    const value: unknown = JSON.parse(Buffer.from(text, 'base64url').toString());
    const [, appliedAt, requestId, shard]: readonly unknown[] = Array.isArray(value) ? value : [];
    const isTime = typeof appliedAt === 'number' && Number.isSafeInteger(appliedAt) && appliedAt >= 0;
    if (!isTime || !isIdempotencyKey(requestId)) return null;
    return typeof shard === 'string' ? { requestId, appliedAt, shard } : { requestId, appliedAt };
  } catch {
    return null;
  }
}
