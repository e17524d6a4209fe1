import { z } from 'zod';
import type { ReplicaSet, ReplicaSetRequestOptions } from '../../replicaset/replica-set.js';
import type { Reply } from '../../tarantool/reply.js';
import { partialGroupsSchema } from './groups.js';
import { columnsSchema, listSchema, parseReplyFields } from './replies.js';
import type { WriteRequest } from './writes.js';

/* A write with the key `dry_run`: write/dry_runs.lua. */

export const answerSchema = z.object({
  /** What the commit compares: a count or a digest. */
  result: z.union([z.number(), z.string()]),
  rows: listSchema.optional(),
  digests: z.array(z.string()).optional(),
  columns: columnsSchema,
  groups: partialGroupsSchema.default([]),
  examined: z.number(),
  bytes: z.number(),
});

const replySchema = z.compile(
  z.object({
    answers: z.array(answerSchema),
    new_ids: listSchema,
    issuer: z.string(),
    now: z.number(),
    /** True if the run has all steps so far, and stays open. Absent if the node keeps no run open. */
    is_open: z.boolean().optional(),
  }),
);

export type DryRunAnswer = z.output<typeof answerSchema>;
export type DryRunReply = z.output<typeof replySchema>;

/** A dry run changes nothing, so it is retried like a read, and its outcome is never unknown. */
export const callDryRun = (
  replicaSet: Pick<ReplicaSet, 'read'>,
  request: WriteRequest,
  { deadlineAt, signal = null }: ReplicaSetRequestOptions,
): Promise<Reply> =>
  replicaSet.read(request, { deadlineAt, signal, target: { kind: 'leader' }, isDryRun: true });

/** Parses a reply with the status `ok`. @throws TypeError for a malformed reply */
export const parseDryRunReply = (reply: Reply): DryRunReply => parseReplyFields(replySchema, reply, 'write');
