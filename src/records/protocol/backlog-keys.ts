import { z } from 'zod';
import type { ReplicaSet } from '../../replicaset/replica-set.js';
import { parseReplyFields } from './replies.js';

/* The call of `records.write` with the key `backlog_key`: write/backlog_keys.lua. */

const replySchema = z.object({ is_new: z.boolean() });

/** Resolves to false if the leader has got this idempotency key before, from any gateway. Rejects like a read; older nodes refuse. */
export async function addBacklogKey(
  replicaSet: Pick<ReplicaSet, 'read'>,
  key: string,
  deadlineAt: number,
): Promise<boolean> {
  const options = { deadlineAt, signal: null, target: { kind: 'leader' } } as const;
  const reply = await replicaSet.read('records.write', [{ backlog_key: key }], options);
  return parseReplyFields(replySchema, reply, 'records.write').is_new;
}
