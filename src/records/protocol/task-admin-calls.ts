import { z } from 'zod';

/* The requests of operators about tasks: records/tasks/inspection.lua and records/tasks/admin.lua. task-calls.ts sends them. */

/** records/tasks/queue.lua explains the states. */
export const storedTaskStates = ['failed', 'running', 'waiting', 'blocked'] as const;
export type StoredTaskState = (typeof storedTaskStates)[number];

export type TaskAction = 'retry' | 'cancel';

/** The place of a task in a list. */
export const taskPositionSchema = z.object({
  kind: z.string(),
  state: z.enum(storedTaskStates),
  due_at: z.number(),
  id: z.string(),
});
export type TaskPosition = z.infer<typeof taskPositionSchema>;

export interface StoredTaskSelection {
  /** Absent for all kinds. */
  readonly kind?: string;
  /** In the order in which they are visited. */
  readonly states: readonly StoredTaskState[];
  readonly after?: TaskPosition;
}

export interface AdminArguments {
  summarize: Record<string, never>;
  list: StoredTaskSelection & { readonly limit: number };
  find: { readonly id: string };
  start: {
    readonly id: string;
    readonly kind: string;
    readonly args: string;
    readonly has_each: boolean;
    readonly is_schedule: boolean;
    readonly skips_tasks: boolean;
  };
  watch: { readonly id: string };
  find_unrecorded: { readonly hash: string | null; readonly spaces: readonly string[] };
  change_one: { readonly action: TaskAction; readonly id: string };
  change_batch: StoredTaskSelection & { readonly action: TaskAction; readonly began_at?: number };
  set_pause: { readonly is_paused: boolean };
  list_followers: { readonly hash: string | null; readonly awaited?: Readonly<Record<string, true>> };
  skip_backlog: { readonly kind: string };
}

/** The ranges of the buckets that a shard had when it replied. Absent without sharding. */
const buckets = z.string().optional();

const kindSummarySchema = z.object({
  name: z.string(),
  waiting: z.number(),
  running: z.number(),
  failed: z.number(),
  overdue_ms: z.number(),
  is_declared: z.boolean(),
  is_full: z.boolean().default(false),
  backlog: z.number().optional(),
  backlog_share: z.number().default(0),
  unrecorded_space: z.string().optional(),
});

export const rowCountsSchema = z.object({
  done: z.number(),
  failed: z.number(),
  retried: z.number(),
  total: z.number().optional(),
});

const storedTaskSchema = taskPositionSchema.extend({
  attempts: z.number(),
  created_at: z.number(),
  bucket: z.number(),
  failure: z.object({ code: z.string(), message: z.string() }).nullish(),
  counts: rowCountsSchema.optional(),
  row_id: z.string().optional(),
});
export type StoredTask = z.infer<typeof storedTaskSchema>;

const taskListSchema = z.object({ tasks: z.array(storedTaskSchema), buckets });

/** The records that canceled tasks leave on other shards: records/tasks/forwarding.lua. */
export const forwardedRecordsSchema = z.array(
  z.object({
    id: z.string(),
    attempt: z.number(),
    batch: z.number().optional(),
    bucket: z.number(),
    /** The bucket of the task, if the task is tracked. */
    tracked_bucket: z.number().optional(),
  }),
);

/** A kind that follows the changes of a space: records/tasks/followers.lua. */
const followerSchema = z.object({
  name: z.string(),
  space: z.string(),
  backlog: z.number(),
  /** The kinds of changes that make tasks. Absent if no running gateway has the follower. */
  kinds: z.record(z.string(), z.boolean()).optional(),
});
export type Follower = z.infer<typeof followerSchema>;

export const adminReplySchemas = {
  summarize: z.object({ kinds: z.array(kindSummarySchema), is_paused: z.boolean(), buckets }),
  list: taskListSchema,
  find: taskListSchema,
  start: z.object({ is_full: z.boolean() }),
  watch: z.object({
    has_succeeded: z.boolean(),
    task: storedTaskSchema.optional(),
    counts: rowCountsSchema.optional(),
  }),
  find_unrecorded: z.object({ spaces: z.array(z.string()) }),
  change_one: z.object({
    outcome: z.enum(['changed', 'missing', 'running', 'blocked', 'no_input']),
    forwarded: forwardedRecordsSchema,
  }),
  change_batch: z.object({
    changed: z.number(),
    /** The tasks that were left because their bucket is being sent. */
    moving: z.number(),
    without_input: z.number(),
    forwarded: forwardedRecordsSchema,
    began_at: z.number(),
    after: taskPositionSchema.optional(),
    buckets,
  }),
  set_pause: z.object({}),
  list_followers: z.object({ followers: z.array(followerSchema) }),
  skip_backlog: z.object({ is_follower: z.boolean(), skipped: z.number() }),
} satisfies Record<keyof AdminArguments, z.ZodType>;
