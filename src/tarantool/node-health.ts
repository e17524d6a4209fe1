/*
 * The part of a node's status that describes its health. A node is sick if it runs, but its disk is slow or it lacks CPU time.
 * A sick leader resigns, so that a healthy node is elected.
 */
import { z } from 'zod';

/**
 * Why a node is sick.
 *
 * | reason | meaning |
 * | --- | --- |
 * | `slow-disk` | a write to the write-ahead log has waited for two heartbeats (`replication.timeout`), or slow writes took most of the last eight heartbeats |
 * | `starved` | the process got too little CPU time, or was stopped, for most of the last eight heartbeats |
 */
const sicknessReasons = ['slow-disk', 'starved'] as const;
export type SicknessReason = (typeof sicknessReasons)[number];

/**
 * Why a sick leader does not resign.
 *
 * | obstacle | meaning |
 * | --- | --- |
 * | `no-healthy-majority` | the other nodes that are healthy and replicate with each other are no majority |
 * | `asynchronous-writes` | another program has an asynchronous write in flight, which would cause a split brain |
 * | `cooldown` | the previous leader has just resigned as `starved` too, so the load would probably starve any leader |
 */
const resignationObstacles = ['no-healthy-majority', 'asynchronous-writes', 'cooldown'] as const;
export type ResignationObstacle = (typeof resignationObstacles)[number];

export interface Sickness {
  readonly reason: SicknessReason;
  /** For how long the node has been sick. */
  readonly seconds: number;
  /** What keeps the node from resigning. Null unless the node is the leader, and has tried to resign. */
  readonly obstacle: ResignationObstacle | null;
}

/** A sick leader has given up its leadership in this Raft term. */
export interface Resignation {
  readonly leader: string;
  readonly term: number;
  readonly reason: SicknessReason;
  /** The time since the resignation. */
  readonly ageSeconds: number;
}

/** The longest delays that a node has had in the last hour. */
export interface NodeDelays {
  /** The longest time in which the node ran no code, and so answered nothing. */
  readonly pauseSeconds: number;
  /** The longest time that a write to the write-ahead log waited for the disk. */
  readonly diskSeconds: number;
  /** The number of pauses that were longer than two heartbeats, after which a leader can be deposed. */
  readonly longPauses: number;
}

/** What a node of Tarantool 3 with `roles.failover` knows about its own disk and CPU time. */
export interface NodeHealth {
  /** Null while the node is healthy. Followers can be sick too. */
  readonly sickness: Sickness | null;
  /** The last resignation that the node has made, or that a leader has announced to it; null if there is none. */
  readonly resignation: Resignation | null;
  readonly delays: NodeDelays;
}

const reasonSchema = z.enum(sicknessReasons);

const sicknessSchema = z.object({
  reason: reasonSchema,
  seconds: z.number(),
  obstacle: z.enum(resignationObstacles).nullable().default(null),
});

const resignationSchema = z
  .object({ leader: z.string().max(500), term: z.number().int(), reason: reasonSchema, age: z.number() })
  .transform(({ age, ...otherFields }) => ({ ...otherFields, ageSeconds: age }));

const delaysSchema = z
  .object({ pause: z.number(), disk: z.number(), long_pauses: z.number() })
  .transform(({ pause, disk, long_pauses }) => ({
    pauseSeconds: pause,
    diskSeconds: disk,
    longPauses: long_pauses,
  }));

/**
 * An invalid sickness or resignation becomes null: a reason or an obstacle that only a newer node knows must not make the whole
 * status of that node invalid.
 */
export const nodeHealthSchema: z.ZodType<NodeHealth> = z.object({
  sickness: sicknessSchema.nullable().default(null).catch(null),
  resignation: resignationSchema.nullable().default(null).catch(null),
  delays: delaysSchema,
});
