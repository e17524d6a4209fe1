import { z } from 'zod';
import { NotSetUpError } from '../../replicaset/errors.js';
import type { ReplicaSet, ReplicaSetRequestOptions } from '../../replicaset/replica-set.js';
import type { Reply } from '../../tarantool/reply.js';
import type { Id } from '../model/ids.js';
import type { NewTask, NewTracking, QueueLimits, TaskCompletion, TaskProgress } from '../query/tasks.js';
import { columnsSchema, listSchema, parseReplyFields } from './replies.js';
import {
  type AdminArguments,
  adminReplySchemas,
  forwardedRecordsSchema,
  rowCountsSchema,
} from './task-admin-calls.js';

/* The operation `tasks`, with the requests about the queue of tasks: records/tasks/calls.lua. */

export const encodeQueueLimits = ({ maxQueued, maxQueuedBytes }: QueueLimits) => ({
  max_rows: maxQueued,
  ...(maxQueuedBytes !== undefined && { max_bytes: maxQueuedBytes }),
});

const encodeTracking = ({ id, owner, lifetimeMs }: NewTracking) => ({ id, owner, lifetime_ms: lifetimeMs });

const encodeNewTask = (task: NewTask) => ({
  kind: task.kind,
  args: task.argsJson,
  ...(task.hasEach && { has_each: true }),
  ...(task.tracking && { tracking: encodeTracking(task.tracking) }),
  ...(task.dueAtMs !== undefined && { due_at: task.dueAtMs }),
  ...encodeQueueLimits(task),
});

const encodeCompletion = ({
  id,
  attempt,
  depth,
  isForwarded,
  batch,
  progress,
  isSkipped,
}: TaskCompletion) => ({
  id,
  attempt,
  depth,
  is_forwarded: isForwarded,
  ...(batch !== undefined && { batch }),
  ...(progress && { progress }),
  ...(isSkipped && { is_skipped: true }),
});

/** Builds the key `tasks` of a write. */
export const encodeWriteTasks = (enqueued: readonly NewTask[], completion: TaskCompletion | undefined) => ({
  enqueued: enqueued.map(encodeNewTask),
  ...(completion && { completed: encodeCompletion(completion) }),
});

/** Builds `task_starts` of a write: `GivenStart` in records/tasks/in_write.lua. */
export const encodeTaskStarts = (enqueued: readonly NewTask[]) =>
  enqueued.flatMap(({ start }, index) => {
    if (start === undefined) return [];
    const { space, positions = {} } = start;
    return [{ index, hash: space.declarationHash ?? null, space: space.name, positions }];
  });

const logPositionSchema = z.tuple([z.number(), z.number()]);

/** `EachStart` in records/tasks/later_rows.lua. */
const eachStartSchema = z.object({ at: z.number(), positions: z.record(z.string(), logPositionSchema) });

const progressSchema = z.object({ version: z.number(), position: z.string(), counts: rowCountsSchema });

/** The row of a task with `each` that has become a task of its own. */
const taskRowSchema = z.object({ id: z.string(), key: z.string() });

/** Where an attempt has sent its writes: records/tasks/forwarding.lua. */
const forwardingSchema = z.object({
  attempt: z.number(),
  bucket: z.number(),
  is_applied: z.boolean(),
  batch: z.number().optional(),
  progress: progressSchema.optional(),
});
export type Forwarding = z.infer<typeof forwardingSchema>;

/** A task has one of `args`, `each`, `at` and `change`, or none if the node could not keep or convert its change. */
const claimedTaskSchema = z.object({
  id: z.string(),
  kind: z.string(),
  attempt: z.number(),
  depth: z.number(),
  bucket: z.number(),
  forwarded: forwardingSchema.nullish(),
  is_tracked: z.boolean().optional(),
  /** Why the function of a tracked task must not be called any more. */
  obstacle: z.enum(['canceled', 'expired']).optional(),
  /** JSON. */
  args: z.string().optional(),
  /** `EachPayload` in records/tasks/progress.lua. */
  each: z
    .object({
      args: z.string(),
      progress: progressSchema.optional(),
      earlier_attempts: z.number().optional(),
      row: taskRowSchema.optional(),
      traversal_id: z.string().optional(),
      start: eachStartSchema.optional(),
    })
    .optional(),
  /** The time of a schedule, in milliseconds. */
  at: z.number().optional(),
  change: z
    .object({
      space: z.string(),
      kind: z.enum(['ADDED', 'UPDATED', 'REMOVED']),
      at: z.number(),
      before: listSchema.nullish(),
      after: listSchema.nullish(),
      columns: columnsSchema,
      subject: z.string().nullish(),
      operation: z.string().nullish(),
      /** True if `erase` has left only the primary key of the rows. */
      is_erased: z.boolean().optional(),
    })
    .optional(),
});
export type ClaimedTask = z.infer<typeof claimedTaskSchema>;

/** What a node knows about a task with `tracked: true`: records/tasks/tracked_calls.lua. */
const trackedTaskSchema = z.object({
  id: z.string(),
  bucket: z.number(),
  owner: z.object({ digest: z.string(), claims: z.array(z.string()) }),
  state: z.enum(['waiting', 'running', 'finished', 'canceled', 'failed', 'expired']),
  total: z.number().optional(),
  done: z.number(),
  failed: z.number(),
});
export type TrackedTask = z.infer<typeof trackedTaskSchema>;

/** The kinds of tasks that a gateway runs: `KindsRequest` in records/tasks/declared_kinds.lua. */
export interface KindsRequest {
  readonly hash: string | null;
  readonly kinds: readonly object[];
}

interface AttemptId {
  readonly id: string;
  readonly attempt: number;
}

export interface TaskFailure {
  readonly code: string;
  readonly message: string;
}

interface SetAsideRow {
  readonly id: string;
  readonly row: z.infer<typeof taskRowSchema>;
  readonly failure: TaskFailure;
  readonly retry_for_ms: number;
}

export interface AdvanceRequest extends AttemptId {
  readonly progress: TaskProgress;
  readonly set_aside: readonly SetAsideRow[];
  readonly next: 'continue' | 'yield' | 'complete';
}

interface ForwardingRecord extends AttemptId {
  readonly bucket: number;
  readonly batch?: number | undefined;
}

interface DeclaredSpace {
  readonly hash: string | null;
  readonly space: string;
}

/** `LaterRowsRequest` in records/tasks/later_rows.lua. */
interface LaterRowsRequest extends DeclaredSpace {
  readonly id: string;
  readonly rows: readonly Id[];
  readonly max_id?: number;
  readonly start?: z.infer<typeof eachStartSchema>;
}

interface QueueArguments extends AdminArguments {
  wait: KindsRequest;
  claim: KindsRequest & { readonly claim_id: string };
  renew: AttemptId;
  fail: AttemptId & {
    readonly failure: TaskFailure;
    readonly retry_for_ms: number;
    readonly awaited?: readonly string[];
  };
  schedule: {
    readonly kind: string;
    readonly cron: string;
    readonly is_first: boolean;
    readonly at?: number;
  };
  note_forwarding: AttemptId & { readonly forwarded: Forwarding };
  resolve: ForwardingRecord;
  forget: ForwardingRecord;
  advance: AdvanceRequest;
  finish: { readonly id: string };
  release_turn: { readonly id: string };
  find_log_end: DeclaredSpace;
  find_later_rows: LaterRowsRequest;
  release_later_rows: { readonly id: string };
  find_tracked: { readonly ids: readonly string[] };
  cancel_tracked: { readonly id: string };
  confirm_canceled: { readonly id: string; readonly refused: number };
}

const replySchemas = {
  wait: z.object({ has_work: z.boolean() }),
  claim: z.object({ tasks: z.array(claimedTaskSchema), has_read_changes: z.boolean() }),
  renew: z.object({ has_lease: z.boolean(), is_removed: z.boolean().optional() }),
  fail: z.object({ has_lease: z.boolean(), has_given_up: z.boolean() }),
  schedule: z.object({ last_at: z.number(), now: z.number() }),
  note_forwarding: z.object({ has_lease: z.boolean() }),
  resolve: z.object({ is_applied: z.boolean(), refused: z.number().default(0) }),
  forget: z.object({}),
  advance: z.object({ has_lease: z.boolean(), is_full: z.boolean().default(false) }),
  finish: z.object({}),
  release_turn: z.object({}),
  find_log_end: z.object({ shard: z.string(), position: logPositionSchema.optional() }),
  find_later_rows: z.object({
    later: z.array(z.number()),
    is_behind: z.boolean(),
    is_recorded: z.boolean(),
    has_new_gap: z.boolean(),
    is_lost: z.boolean().default(false),
    has_marks: z.boolean(),
  }),
  release_later_rows: z.object({}),
  find_tracked: z.object({ tasks: z.array(trackedTaskSchema), buckets: z.string().optional() }),
  cancel_tracked: z.object({ forwarded: forwardedRecordsSchema }),
  confirm_canceled: z.object({}),
  ...adminReplySchemas,
} satisfies Record<keyof QueueArguments, z.ZodType>;

export type QueueOperation = keyof QueueArguments;
export type QueueReply<Name extends QueueOperation> = z.output<(typeof replySchemas)[Name]>;

export interface QueueRequest<Name extends QueueOperation> {
  readonly queue: Name;
  readonly arguments: QueueArguments[Name];
  /** If set, a shard without this bucket rejects the request with WRONG_BUCKET. */
  readonly bucket?: number;
}

/** Sends a request to the leader. All requests are idempotent, so they are repeated like reads. Rejects like `ReplicaSet.read`. */
export function sendQueueRequest<Name extends QueueOperation>(
  replicaSet: Pick<ReplicaSet, 'read'>,
  request: QueueRequest<Name>,
  options: ReplicaSetRequestOptions,
): Promise<Reply> {
  return replicaSet.read(
    { op: 'tasks', ...request },
    {
      ...options,
      target: { kind: 'leader' },
      isBackground: true,
    },
  );
}

/** `replySchemas` under a mapped type, with which the compiler can infer the reply for a generic name. */
const parsers: { [Name in QueueOperation]: z.ZodType<QueueReply<Name>> } = replySchemas;

/** @throws NotSetUpError if the node cannot have tasks, or TypeError for a malformed reply */
export function parseQueueReply<Name extends QueueOperation>(name: Name, reply: Reply): QueueReply<Name> {
  if (reply.status === 'rejected') throw new NotSetUpError(reply);
  return parseReplyFields(parsers[name], reply, 'tasks');
}
