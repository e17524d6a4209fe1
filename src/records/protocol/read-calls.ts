import type { z } from 'zod';
import { BadInputError } from '../../base/errors.js';
import { NotSetUpError } from '../../replicaset/errors.js';
import type { ReplicaSet, ReplicaSetRequestOptions } from '../../replicaset/replica-set.js';
import { replyTooLargeCode } from '../../tarantool/connection.js';
import type { Reply } from '../../tarantool/reply.js';
import { BytesExceededError, MomentLostError, NodeLimitError } from '../model/errors.js';
import type { Space } from '../model/space.js';
import type { ReadMode } from '../query/read-mode.js';
import type { ExaminedRowsTally } from '../query/read.js';
import { batchFields, workFields } from './read-replies.js';
import type { BatchRequest } from './reads.js';
import { parseReplyFields } from './replies.js';

export interface ReadCall extends ReplicaSetRequestOptions {
  readonly mode: ReadMode;
  /** Lets the node scan for up to this time. Without it, the node stops each read after a few milliseconds. */
  readonly timeoutMs?: number;
}

interface Batch {
  /** The space of any of the reads: it supplies the hash of the declaration, which all spaces share. */
  readonly space: Space;
  readonly reads: readonly object[];
  /** Receives the number of examined rows if the node rejects the call. */
  readonly tally?: ExaminedRowsTally | undefined;
  /** Set if a read asks for a mark: the time for which further reads can use it. */
  readonly holdMs?: number | undefined;
}

export interface BatchReply {
  readonly fields: z.output<typeof batchFields>;
  readonly answeredBy: string;
}

/**
 * Sends several reads, of any kinds and spaces, in one call. A node that runs out of time or bytes answers only the first reads.
 * Rejects like `ReplicaSet.read`, with the error for a rejection by the node, or with a TypeError for a malformed reply.
 */
export async function getBatch(replicaSet: ReplicaSet, batch: Batch, call: ReadCall): Promise<BatchReply> {
  const { mode, deadlineAt, signal = null } = call;
  let answeredBy = '';
  const onAnsweredBy = (node: string) => (answeredBy = node);
  const options = { target: mode.target, deadlineAt, signal, onAnsweredBy };
  const reply = await replicaSet.read(buildBatchRequest(batch, call), options);
  if (reply.status === 'ok') return { fields: parseReplyFields(batchFields, reply, 'read'), answeredBy };

  const work = parseReplyFields(workFields, reply, 'read');
  batch.tally?.add(batch.space, work.examined, work);
  throw toReadError(reply);
}

function buildBatchRequest({ space, reads, holdMs }: Batch, { mode, timeoutMs }: ReadCall): BatchRequest {
  const { assurance, bookmark, hasDigests, logs } = mode;
  const request: BatchRequest = { op: 'read', hash: space.declarationHash, reads, consistency: assurance };
  if (bookmark !== null)
    request.bookmark = { request_id: bookmark.requestId, applied_at: bookmark.appliedAt };
  if (logs !== undefined) request.logs = logs.names;
  if (hasDigests) request.digests = true;
  if (timeoutMs !== undefined) request.timeout = timeoutMs / 1_000;
  if (holdMs !== undefined) request.hold = holdMs / 1_000;
  return request;
}

function toReadError(reply: Extract<Reply, { status: 'rejected' }>): Error {
  if (reply.code === 'BOOKMARK_UNKNOWN')
    return new BadInputError('read.bookmark', 'must be a bookmark of this cluster');
  if (reply.code === 'NOT_AVAILABLE') return new NotSetUpError(reply);
  if (reply.code === 'LIMIT_EXCEEDED') return new NodeLimitError(reply);
  if (reply.code === 'MOMENT_LOST') return new MomentLostError();
  if (reply.code === replyTooLargeCode) return new BytesExceededError('replyBytes', Number(reply['max']));
  return new Error(`A read was rejected: ${reply.code}`);
}
