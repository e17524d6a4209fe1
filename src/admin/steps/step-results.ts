import { z } from 'zod';
import { rebuildProgressSchema } from '../../tarantool/rebuild-progress.js';

/*
 * The schemas of the larger results of steps: the Lua functions that commands run on a node, listed in step-table.ts. The keys are
 * spelled as the Lua modules in records/operator send them.
 */

/** One change to the stored spaces that the release of a new config.yaml would make. */
const plannedStepSchema = z.object({
  /** The space or field that changes, such as `employees.email`. */
  subject: z.string(),
  text: z.string(),
  /** When the change may run: a value of `releaseStages`. */
  stage: z.number(),
  /** What the change does with each row. Absent if it touches no rows. */
  work: z.enum(['scan', 'pause', 'rewrite', 'erase', 'words', 'expire', 'drop']).optional(),
  /** The number of rows in the space. With the work `expire`, the number of rows whose time has passed. */
  rows: z.number(),
  /** True if the nodes then refuse some writes that the former config.yaml allowed. */
  refuses_older_gateways: z.boolean().default(false),
  /** The cost, measured on the leader. Present only if writes must wait, and the space is not small. */
  estimate: z
    .object({ seconds: z.number(), temporary_bytes: z.number(), index_bytes: z.number().optional() })
    .optional(),
  /** Only in the step that rebuilds a space: the size of the copy. That step has no `work`. */
  copy_bytes: z.number().optional(),
});
export type PlannedStep = z.output<typeof plannedStepSchema>;

/** How a declared space maps to a space of Tarantool. After a rename in config.yaml, Tarantool keeps the original name: `stored_name`. */
export const spaceLayoutSchema = z.object({
  name: z.string(),
  stored_name: z.string(),
  /** The fields in their stored order. A field that is not declared has no `name`. */
  fields: z.array(
    z.object({ name: z.string().optional(), stored_name: z.string(), type: z.string(), is_new: z.boolean() }),
  ),
});
export type StoredSpaceLayout = z.output<typeof spaceLayoutSchema>;

/** The keys `spaces` and `access` of a stored declaration, not yet parsed. */
const sourceSchema = z.object({ spaces: z.unknown(), access: z.unknown().optional() });

export const storedSourceSchema = sourceSchema.extend({ hash: z.string(), variant: z.string().optional() });
export type StoredSource = z.output<typeof storedSourceSchema>;

/** What a release would do on one shard. */
export const shardPlanSchema = z.object({
  steps: z.array(plannedStepSchema),
  /** The problems that prevent the release. */
  obstacles: z.array(z.string()),
  warnings: z.array(z.string()),
  layouts: z.array(spaceLayoutSchema),
  /** For each added unique key and reference, how the leader's problem begins if rows violate it. */
  added_constraints: z.array(z.string()).default([]),
  /** The declaration from which the release starts. Absent if the shard has none, or if the command has named it. */
  running: sourceSchema.optional(),
});
export type ShardPlan = z.output<typeof shardPlanSchema>;

/** Some of the stored values of one field. Rows without a value are left out. */
export const valuePageSchema = z.object({
  ids: z.array(z.string()),
  /** For each id: the string, or the number of bytes of a varbinary. */
  values: z.array(z.union([z.string(), z.number()])),
  /** Where the next page begins. Absent on the last page. */
  next: z.string().optional(),
});

/** The last write of a node: its replica id, and its log sequence number. */
export const walPositionSchema = z.object({ id: z.number(), lsn: z.number() });
export type WalPosition = z.output<typeof walPositionSchema>;

/** How far a leader has applied its declaration. */
export const releaseProgressSchema = z.object({
  /** Identifies that declaration. Absent if the shard has none. */
  variant: z.string().optional(),
  /** True if the leader has added all spaces, fields and indexes that it can. */
  is_ensured: z.boolean(),
  /** True from the first change of a release to the last. */
  is_changing: z.boolean(),
  /** The latest stage whose changes may run now. */
  stage: z.number(),
  /** The changes that are not done. */
  remaining: z.array(
    z.object({ stage: z.number(), text: z.string(), has_failed: z.boolean().default(false) }),
  ),
  problems: z.array(z.string()),
  /** The problems that keep a space from being served completely. */
  obstacles: z.array(z.string()),
  position: walPositionSchema,
  /** The rows that long changes have processed since the start of the node. */
  processed_rows: z.number().default(0),
  rebuild: rebuildProgressSchema.optional(),
  /** True until the leader has written the snapshot that follows a large rebuild. */
  is_snapshot_due: z.boolean().default(false),
});

/** A node that is registered in a replica set. Tarantool 2.6 knows no `name` for a node that config.yaml lacks. */
export const registeredMemberSchema = z.object({
  id: z.number(),
  uuid: z.string(),
  name: z.string().nullish(),
  /** True if the member replicates with the node that has replied. */
  is_running: z.boolean(),
});
export type ListedMember = z.output<typeof registeredMemberSchema>;

/** A snapshot that a leader has written for a backup. */
export const leaderSnapshotSchema = z.object({
  /** Seconds since 1970, by the clock of the leader. */
  time: z.number(),
  files: z.array(z.string()),
  /** The name or id of the index by which vshard finds the rows of a bucket. */
  shardIndex: z.union([z.string(), z.number()]),
});

/** The fields at fault, always as a list. The node sends nothing, one name, or the names of a unique key. */
const faultyFieldsSchema = z.preprocess((given) => [given ?? []].flat(), z.array(z.string()));

/** Why an undo has left a row as it is. */
export const undoRejectionSchema = z.object({
  code: z.string(),
  field: faultyFieldsSchema,
  /** For a duplicate, the id of the other row. */
  id: z.unknown().optional(),
  /** Further problems of the same kind. */
  others: z.array(z.object({ field: faultyFieldsSchema })).default([]),
  message: z.string().optional(),
  /** The name of the constraint that the row would violate. */
  constraint: z.string().optional(),
  /** The space whose rows refer to the row. */
  referrer: z.string().optional(),
  /** For TASK_QUEUE_FULL: the change task that is behind, and how far it has read the change log. */
  task: z.string().optional(),
  position: z.number().optional(),
});
export type UndoRejection = z.output<typeof undoRejectionSchema>;

/** What an archive must know about a shard. */
export const archivedShardSchema = z.object({
  /** Differs between a replica set and one that was restored from its data. */
  dataId: z.string(),
  replicaSetUuid: z.string(),
  /** `replication.timeout`, in seconds. */
  replicationTimeout: z.number(),
  /** True for the shard with the first bucket, which cannot be removed. Always true without sharding. */
  isHome: z.boolean(),
});
export type ArchivedShard = z.infer<typeof archivedShardSchema>;

/** A confirmed mark of an archive. The log of the node `nodeId` has it, with its confirmation, at `lsn` or before. */
export const archiveMarkSchema = z.object({
  /** Microseconds since 1970. */
  at: z.number(),
  nodeId: z.number(),
  lsn: z.number(),
  hasBuckets: z.boolean(),
  /** The weight of each shard in the config.yaml of the leader, by its name. Absent without sharding. */
  weights: z.record(z.string(), z.number()).optional(),
});
export type ArchiveMark = z.infer<typeof archiveMarkSchema>;
