/* The part of a node's status that concerns tasks. It has no counts, because the status is polled many times a second. */
import { z } from 'zod';

export interface TasksStatus {
  /** True while tasks, schedules and expiry are paused. A restore pauses every project, even one that has none of these. */
  readonly isPaused: boolean;
  /** True if a gateway has ever run or stored tasks on this shard. */
  readonly hasQueue: boolean;
}

export const tasksStatusSchema: z.ZodType<TasksStatus> = z
  .object({ is_paused: z.boolean(), has_queue: z.boolean() })
  .transform(({ is_paused, has_queue }) => ({ isPaused: is_paused, hasQueue: has_queue }));
