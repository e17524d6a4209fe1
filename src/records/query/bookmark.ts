import { BadInputError } from '../../base/errors.js';
import { decodeList, encodeList } from './cursor.js';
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

export const encodeBookmark = ({ requestId, appliedAt, shard }: Bookmark): string =>
  encodeList(shard === undefined ? [version, appliedAt, requestId] : [version, appliedAt, requestId, shard]);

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
  const [, appliedAt, requestId, shard] = decodeList(text);
  const isTime = typeof appliedAt === 'number' && Number.isSafeInteger(appliedAt) && appliedAt >= 0;
  if (!isTime || !isIdempotencyKey(requestId)) return null;
  return typeof shard === 'string' ? { requestId, appliedAt, shard } : { requestId, appliedAt };
}
