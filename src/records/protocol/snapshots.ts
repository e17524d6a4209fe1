import { z } from 'zod';
import type { ReplicaSet, ReplicaSetRequestOptions } from '../../replicaset/replica-set.js';
import { replyTooLargeCode } from '../../tarantool/connection.js';
import { isRejected, type Reply } from '../../tarantool/reply.js';
import { BytesExceededError, ReadNotRepeatableError } from '../model/errors.js';
import type { Space } from '../model/space.js';
import { answerSchema, type DryRunAnswer } from './dry-runs.js';
import { parseRejection } from './rejection.js';
import { parseReplyFields } from './replies.js';

/* The operation `read_snapshot`: read/snapshots.lua. */

interface SnapshotRequest {
  /** Any of the spaces, for the hash of the declaration. */
  readonly space: Space | undefined;
  /** Encoded like the reads of a write. */
  readonly snapshot: readonly object[];
  readonly bucket?: number;
}

const replySchema = z.compile(z.object({ answers: z.array(answerSchema) }));

export function callSnapshot(
  replicaSet: Pick<ReplicaSet, 'read'>,
  { space, snapshot: reads, ...placement }: SnapshotRequest,
  { deadlineAt, signal = null }: ReplicaSetRequestOptions,
): Promise<Reply> {
  const hash = space?.declarationHash;
  const request = { op: 'read_snapshot', hash, reads, consistency: 'leader', ...placement } as const;
  return replicaSet.read(request, { deadlineAt, signal, target: { kind: 'leader' } });
}

/** Returns an answer for each read. Throws the error for a rejection, or a TypeError for a malformed reply. */
export function parseSnapshotReply(reply: Reply): readonly DryRunAnswer[] {
  if (isRejected(reply, replyTooLargeCode))
    throw new BytesExceededError('replyBytes', parseRejection(reply).max);
  if (isRejected(reply, 'READ_NOT_REPEATABLE'))
    throw new ReadNotRepeatableError({ ...parseRejection(reply), followsWrites: false, codeKind: 'query' });
  return parseReplyFields(replySchema, reply, 'read_snapshot').answers;
}
