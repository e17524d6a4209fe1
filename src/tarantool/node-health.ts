import { z } from 'zod';

/**
 * | reason | meaning |
 * | --- | --- |
 * | `slow-disk` | a write to the log has waited for two heartbeats (`replication.timeout`), or slow writes took most of the last eight |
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
 * | `cooldown` | it is starved just after its starved predecessor, so the cause is probably the load of a leader |
 */
const resignationObstacles = ['no-healthy-majority', 'asynchronous-writes', 'cooldown'] as const;
export type ResignationObstacle = (typeof resignationObstacles)[number];

export interface Sickness {
  readonly reason: SicknessReason;
  /** For how long the node has been sick. */
  readonly seconds: number;
  /** Null unless the node is the leader, and has tried to resign. */
  readonly obstacle: ResignationObstacle | null;
}

/** A sick leader has given up its term. */
export interface Resignation {
  readonly leader: string;
  readonly term: number;
  readonly reason: SicknessReason;
  readonly ageSeconds: number;
}

/** The longest delays that a node has had in the last hour. */
export interface NodeDelays {
  /** The node ran no fiber, and so answered nothing. */
  readonly pauseSeconds: number;
  /** A write to the log waited for the disk. */
  readonly diskSeconds: number;
  /** The number of pauses that were longer than two heartbeats, after which a leader can be deposed. */
  readonly longPauses: number;
}

/** What a node of Tarantool 3 with `roles.failover` knows about its own disk and CPU time. */
export interface NodeHealth {
  /** Null while the node is healthy. Followers can be sick too. */
  readonly sickness: Sickness | null;
  /** The last resignation that the node has made, or that a leader has announced to it. */
  readonly resignation: Resignation | null;
  readonly delays: NodeDelays;
}

const reason = z.enum(sicknessReasons);

const sickness = z.object({
  reason,
  seconds: z.number(),
  obstacle: z.enum(resignationObstacles).nullable().default(null),
});

const resignation = z
  .object({ leader: z.string().max(500), term: z.number().int(), reason, age: z.number() })
  .transform(({ age, ...same }) => ({ ...same, ageSeconds: age }));

const delays = z
  .object({ pause: z.number(), disk: z.number(), long_pauses: z.number() })
  .transform(({ pause, disk, long_pauses }) => ({
    pauseSeconds: pause,
    diskSeconds: disk,
    longPauses: long_pauses,
  }));

/** A reason or an obstacle that only a newer node knows must not make its whole status invalid. */
export const nodeHealth: z.ZodType<NodeHealth> = z.object({
  sickness: sickness.nullable().default(null).catch(null),
  resignation: resignation.nullable().default(null).catch(null),
  delays,
});
