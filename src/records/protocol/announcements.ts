import { z } from 'zod';
import { NotSetUpError } from '../../replicaset/errors.js';
import type { Reply } from '../../tarantool/reply.js';
import type { StoredValue } from '../values/stored-value.js';
import { parseReplyFields } from './replies.js';

/* The operation `announce`, and the key `announced` of a write: docs/protocol.md#references-across-shards. */

/** The rejection of a write that must be announced and sent again. It is not stored as the outcome. */
export const outdatedFindingsCode = 'FINDINGS_OUTDATED';

/** Names a leader, and the last announcement that this leader had got. */
export interface AnnouncementToken {
  readonly leader: string;
  readonly number: number;
}

export interface EncodedRow {
  readonly space: string;
  readonly id: StoredValue;
}

interface EncodedRows {
  /** The rows to which a write stores a reference. */
  readonly references: readonly EncodedRow[];
  /** The rows that a write removes. */
  readonly removals: readonly EncodedRow[];
}

/** Without rows, the request only asks for a token. */
export interface AnnounceRequest extends EncodedRows {
  readonly op: 'announce';
  /** The hash of the declaration from which the names of the spaces are taken. */
  readonly hash: string | undefined;
}

/** What a write has announced. */
export interface Announced extends EncodedRows {
  /** A token of the shard that gets the write, from before the announcement. Null if the sender had none. */
  readonly token: AnnouncementToken | null;
}

const announceReplySchema = z.compile(
  z.object({
    token: z.object({ leader: z.string(), number: z.number() }),
    /** The buckets for which the shard has accepted the announcement, as ranges. */
    buckets: z.string(),
  }),
);

/** @throws NotSetUpError in select-only mode, and TypeError for a malformed reply */
export function parseAnnounceReply(reply: Reply) {
  if (reply.status === 'rejected' && reply.code === 'NOT_AVAILABLE') throw new NotSetUpError(reply);
  return parseReplyFields(announceReplySchema, reply, 'announce');
}
