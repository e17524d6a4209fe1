/*
 * The status that the gateway polls from each Tarantool node, and its parser. In select-only mode, the gateway assembles the status
 * itself, without the figures that only our Lua role knows.
 */
import { z } from 'zod';
import { type ArchiveStatus, archiveStatusSchema } from './archive-status.js';
import { nodeHealthSchema, type NodeHealth } from './node-health.js';
import { describeTooOld, minProtocolVersion } from './protocol-version.js';
import { type TasksStatus, tasksStatusSchema } from './tasks-status.js';

const handoverCauses = ['transferred', 'shut-down', 'resigned'] as const;

/** The result of the Lua function `replicaset.status`. */
export interface NodeStatus {
  readonly name: string;
  readonly instanceUuid: string;
  /** Changes with every start of the process. */
  readonly bootId: string;
  /** The version of Tarantool. */
  readonly version: string;
  /** The protocol of the Lua application: protocol-version.ts. */
  readonly protocol: number;
  /** Null for a select-only node. */
  readonly uptimeSeconds: number | null;
  /** The process id; null for a select-only node. */
  readonly pid: number | null;
  readonly role: 'leader' | 'follower' | 'candidate';
  /** The Raft term that the node knows. */
  readonly term: number;
  /** The name of the leader; null if the node knows no leader. */
  readonly leader: string | null;
  /** True if the node accepts writes. A new leader is read-only until it owns Tarantool's queue of synchronous transactions. */
  readonly writable: boolean;
  readonly readOnlyReason: string | null;
  /** The log sequence number; -1 before the node has joined its replica set. */
  readonly lsn: number;
  /** The number of the last migration; null before the first migration, and for a select-only node. */
  readonly schemaVersion: number | null;
  /** True until the node can serve rows: it needs a declaration, and the spaces of the first one. Otherwise absent. */
  readonly isStarting?: boolean | undefined;
  /** True while the gateway's user lacks a grant that the node's config.yaml has. */
  readonly awaitsGrants?: boolean | undefined;
  /** Null for a select-only node. */
  readonly clocks: NodeClocks | null;
  /** How far the time of day that the node trusts is ahead of its monotonic clock. Absent if the node does not report that time. */
  readonly trustedTimeAheadMs?: number | undefined;
  /** Null for a select-only node. */
  readonly memory: NodeMemory | null;
  /**
   * The fullest data directory of the node, its free bytes, and the bytes needed for the next snapshot and the logs until then.
   * Absent on systems other than Linux.
   */
  readonly disk?: { readonly directory: string; readonly free: number; readonly needed: number } | undefined;
  /** Absent if the cluster has no archive. */
  readonly archive?: ArchiveStatus | undefined;
  /** Absent if the shard has no tasks and is not paused. */
  readonly tasks?: TasksStatus | undefined;
  /** The members of the replica set. The quorum is null on Tarantool 2.6, where only config.yaml decides it. */
  readonly membership?:
    { readonly members: readonly RegisteredMember[]; readonly quorum: number | null } | undefined;
  /** For how long the node, as the last leader, has at least been unable to confirm a write. Absent for a select-only node. */
  readonly stalledMs?: number | undefined;
  /** The term whose leader has just announced that it gives up its leadership, and why. */
  readonly handover?: { readonly term: number; readonly cause: (typeof handoverCauses)[number] } | undefined;
  /** The version of the Lua application; absent for a select-only node. */
  readonly packageVersion?: string | undefined;
  /** Absent for a select-only node, and until the node has a declaration. */
  readonly declaration?: DeclarationStatus | undefined;
  /** Present while the cluster has no declaration that the node can load: what an operator must do. */
  readonly lacksDeclaration?: string | undefined;
  /** Sorted by path; absent if there are no problems. The list of the leader is the most complete. */
  readonly declarationProblems?: readonly ReportedDeclarationProblem[] | undefined;
  /** Absent unless the cluster is sharded. */
  readonly buckets?: BucketStatus | undefined;
  /** Uncaught errors since the start of the node. */
  readonly fiberFailures?: readonly FiberFailure[] | undefined;
  /** Absent on Tarantool 2.6, and without `roles.failover`. */
  readonly health?: NodeHealth | undefined;
  /** The nodes whose attempts to join through this node have failed; absent if there are no such nodes. */
  readonly disturbedJoins?: readonly DisturbedJoin[] | undefined;
  readonly replication: readonly ReplicationLinkStatus[];
}

/** The use of the node's memory for rows (`memtx.memory`), in bytes. */
export interface NodeMemory {
  readonly used: number;
  readonly limit: number;
  /** Used memory plus freed memory, which can be too fragmented for large rows. */
  readonly reserved?: number | undefined;
  /** How full the store of write results is, which the node keeps for retries. A fraction of its size limit, not bytes. */
  readonly outcomes?: number | undefined;
}

/** A member of the replica set: a row of Tarantool's system space `_cluster`. */
export interface RegisteredMember {
  readonly id: number;
  readonly uuid: string;
  readonly name: string | null;
}

/** The stored declaration that a node serves as its own. */
export interface DeclarationStatus {
  readonly hash: string;
  /** Tells apart the declarations with that hash. */
  readonly variant?: string | undefined;
  /** Also changes with the settings of the role and the initial rows. Absent for a node of the previous release. */
  readonly digest?: string | undefined;
  /** The time since the node loaded the declaration. */
  readonly ageSeconds: number;
  /** True while the node works through rows to prepare its declaration for the gateways. Otherwise absent. */
  readonly isPreparing?: boolean | undefined;
  /** The hashes of other declarations with which gateways have called the node in the last second. */
  readonly ofGateways: readonly string[];
  /** The declarations that only commands such as `export` use. They also count as those of gateways. Absent if there are none. */
  readonly ofCommands?: readonly string[] | undefined;
  /** True if a gateway has the same declaration as the node. */
  readonly hasGateways?: boolean | undefined;
  /** The recent gateways with another version than the node. Absent if there are none. */
  readonly gatewayVersions?: readonly { readonly host: string; readonly version: string }[] | undefined;
  /** The custom code of the recent gateways. Absent if there are none. */
  readonly gatewayCode?: readonly GatewayCode[] | undefined;
  /** The last release that the command `employee-gateway release` has completed; null before the first. */
  readonly release: {
    readonly id: string;
    readonly hash: string;
    readonly variant?: string | undefined;
  } | null;
  /** True if the node does not know the declaration of the gateway that polls it, and asks for a summary (the outline). */
  readonly needsOutline: boolean;
  /** The variant with which this gateway has polled, if a complete release has replaced its rules or permissions. */
  readonly refused?: string | undefined;
}

/** The gateways that run the same custom code, and have followed the same release. */
export interface GatewayCode {
  /** The digest of the code. */
  readonly code: string;
  /** The id of the last release for which they have loaded their files; empty before the first. Absent if they follow no releases. */
  readonly release?: string | undefined;
  readonly hosts: readonly string[];
}

/** A new node whose attempts to join have failed: each time it finished copying the data, another program had a write in flight. */
export interface DisturbedJoin {
  readonly node: string;
  readonly attempts: number;
}

/** The uncaught errors in the fibers of one name. */
export interface FiberFailure {
  readonly fiber: string;
  readonly count: number;
  /** The message of the last error. */
  readonly message: string;
  /** The time since the last error. */
  readonly ageSeconds: number;
}

/** The buckets of a shard, as one of its nodes knows them. */
export interface BucketStatus {
  /** The buckets that the shard can read, as ranges such as `1-1500,1502`. */
  readonly readable: string;
  /** The number of buckets in the whole cluster: `sharding.bucket_count`. */
  readonly count: number;
  readonly active: number;
  readonly sending: number;
  readonly receiving: number;
  /** The number of buckets that have moved to another shard, and whose rows are not removed yet. */
  readonly garbage: number;
  /** The number of buckets that this shard should have, by its weight. */
  readonly target: number;
  /** What the shard must finish before buckets can move; null if it is ready. */
  readonly preparing: string | null;
  /** Describes the sharding key of each space that has one. Absent for a select-only node. */
  readonly keys?: readonly { readonly space: string; readonly text: string }[] | undefined;
}

/** A reason why a stored space cannot be made to match its declaration in config.yaml. The rest of the declaration still works. */
export interface ReportedDeclarationProblem {
  /** The space whose requests are affected. */
  readonly space: string;
  /** The path of the entry in config.yaml, such as `spaces.employees.fields[4]`. */
  readonly path: string;
  /** Completes a sentence that begins with the path, and names the rows that are the cause. */
  readonly message: string;
}

export const describeDeclarationProblem = ({ path, message }: ReportedDeclarationProblem): string =>
  `${path}: ${message}`;

/** Nodes apply the same limit to the problems that they send. */
export const maxDeclarationProblems = 20;

/** Sorts and truncates the problems, so that two lists can be compared. Returns undefined if there are no problems. */
export function normalizeDeclarationProblems(
  problems: readonly ReportedDeclarationProblem[],
): readonly ReportedDeclarationProblem[] | undefined {
  const sorted = problems.toSorted((a, b) =>
    describeDeclarationProblem(a) < describeDeclarationProblem(b) ? -1 : 1,
  );
  return sorted.length === 0 ? undefined : sorted.slice(0, maxDeclarationProblems);
}

export interface NodeClocks {
  /** The time since an arbitrary moment. Never adjusted, so it is used for deadlines. */
  readonly monotonicMs: number;
  /** The time since 1970 by the node's system clock, which can be wrong. */
  readonly wallMs: number;
}

/** Replication between this node and one peer, as this node sees it. */
export interface ReplicationLinkStatus {
  readonly peer: string;
  /** Replication from the peer to this node; null if the node reports none. */
  readonly upstream: ReplicationStreamStatus | null;
  /** Replication from this node to the peer; null if the node reports none. */
  readonly downstream: ReplicationStreamStatus | null;
}

export interface ReplicationStreamStatus {
  /** As in `box.info.replication`: `follow`, `sync`, `connecting`, `disconnected`, `stopped`, ... */
  readonly status: string;
  readonly lagSeconds: number | null;
  readonly idleSeconds: number | null;
  readonly message: string | null;
}

/** True if a stream carries rows. Tarantool reports `sync` while a replica catches up, and `follow` afterward. */
export const isReplicating = (stream: Pick<ReplicationStreamStatus, 'status'> | null | undefined): boolean =>
  stream?.status === 'follow' || stream?.status === 'sync';

const yearSeconds = 365 * 24 * 3600;

/** Tarantool reports a lag of 100 years until the first row has arrived. */
export const isUnknownLag = (lagSeconds: number): boolean => lagSeconds > 50 * yearSeconds;

const count = z.number().int().min(0);
/** A term must fit into GraphQL's `Int`. */
const term = count.max(2 ** 31 - 1);
/** A string, truncated to a length that is safe to keep and to log. */
const text = z.string().transform((value) => value.slice(0, 500));
/** Makes a schema read a missing field as null, because a Lua table has no field for nil. */
export const orNull = <T extends z.ZodType>(type: T) => type.nullish().transform((value) => value ?? null);

const streamSchema = z
  .object({
    status: text,
    lag: orNull(z.number()),
    idle: orNull(z.number()),
    message: orNull(text),
  })
  .transform(({ status, lag, idle, message }) => ({ status, lagSeconds: lag, idleSeconds: idle, message }));

const problemsSchema = z
  .array(z.object({ space: text, path: text, message: text }))
  .transform(normalizeDeclarationProblems);

const fiberFailureSchema = z
  .object({ fiber: text, count, message: text, age: z.number() })
  .transform(({ age, ...otherFields }) => ({ ...otherFields, ageSeconds: age }));

const declarationSchema = z
  .object({
    hash: text,
    variant: text.optional(),
    digest: text.optional(),
    age: z.number(),
    is_preparing: z.boolean().optional(),
    of_gateways: z.array(text).max(100).default([]),
    of_commands: z.array(text).max(100).optional(),
    has_gateways: z.boolean().optional(),
    gateway_versions: z
      .array(z.object({ host: text, version: text }))
      .max(100)
      .optional(),
    gateway_code: z
      .array(z.object({ code: text, release: z.string().optional(), hosts: z.array(text).max(100) }))
      .max(100)
      .optional(),
    release: orNull(z.object({ id: text, hash: text, variant: text.optional() })),
    needs_outline: z.boolean().default(false),
    refused: text.optional(),
  })
  .transform(
    ({
      age,
      is_preparing,
      of_gateways,
      of_commands,
      has_gateways,
      gateway_versions,
      gateway_code,
      needs_outline,
      ...otherFields
    }) => ({
      ...otherFields,
      ageSeconds: age,
      isPreparing: is_preparing,
      ofGateways: of_gateways,
      ofCommands: of_commands,
      hasGateways: has_gateways,
      gatewayVersions: gateway_versions,
      gatewayCode: gateway_code,
      needsOutline: needs_outline,
    }),
  );

const bucketsSchema = z.object({
  readable: z.string().regex(/^[\d,-]*$/),
  count,
  active: count,
  sending: count,
  receiving: count,
  garbage: count,
  target: count,
  preparing: orNull(text),
  keys: z.array(z.object({ space: z.string(), text: z.string() })).optional(),
});

const memorySchema = z.object({
  used: z.number(),
  limit: z.number().positive(),
  reserved: z.number().optional(),
  outcomes: z.number().optional(),
});

const memberSchema = z.object({ id: count, uuid: text, name: orNull(text) });

/** Validates the reply, and converts its snake_case names. */
const statusSchema = z
  .object({
    name: z.string().min(1).max(500),
    instance_uuid: z.string().min(1).max(500),
    boot_id: z.string().min(1).max(500),
    version: text,
    // A node without a number is refused as too old, which says more than a missing field.
    protocol: count.default(0),
    uptime: z.number().min(0).nullable(),
    pid: orNull(count),
    role: z.enum(['leader', 'follower', 'candidate']),
    term,
    leader: orNull(text),
    writable: z.boolean(),
    read_only_reason: orNull(text),
    lsn: z.number().int().min(-1),
    schema_version: orNull(count),
    is_starting: z.boolean().optional(),
    awaits_grants: z.boolean().optional(),
    monotonic_time: orNull(z.number()),
    wall_time: orNull(z.number()),
    trusted_time: z.number().optional(),
    memory: orNull(memorySchema),
    disk: z.object({ directory: text, free: z.number(), needed: z.number() }).optional(),
    archive: archiveStatusSchema.optional(),
    tasks: tasksStatusSchema.optional(),
    membership: z.object({ members: z.array(memberSchema).max(100), quorum: orNull(count) }).optional(),
    stalled_seconds: z.number().optional(),
    handover_term: term.optional(),
    // A newer node can know more causes.
    handover_cause: z.enum(handoverCauses).optional().catch(undefined),
    package_version: text.optional(),
    declaration: declarationSchema.optional(),
    lacks_declaration: text.optional(),
    declaration_problems: problemsSchema.nullish(),
    buckets: bucketsSchema.nullish(),
    fiber_failures: z.array(fiberFailureSchema).optional(),
    health: nodeHealthSchema.optional(),
    disturbed_joins: z.array(z.object({ node: text, attempts: count })).optional(),
    replication: z
      .array(z.object({ peer: text, upstream: orNull(streamSchema), downstream: orNull(streamSchema) }))
      .max(100),
  })
  .transform(
    ({
      instance_uuid,
      boot_id,
      uptime,
      read_only_reason,
      schema_version,
      is_starting,
      awaits_grants,
      monotonic_time,
      wall_time,
      trusted_time,
      package_version,
      lacks_declaration,
      declaration_problems,
      buckets,
      fiber_failures,
      stalled_seconds,
      handover_term,
      handover_cause,
      disturbed_joins,
      ...otherFields
    }): NodeStatus => ({
      ...otherFields,
      packageVersion: package_version,
      lacksDeclaration: lacks_declaration,
      declarationProblems: declaration_problems ?? undefined,
      buckets: buckets ?? undefined,
      fiberFailures: fiber_failures,
      stalledMs: stalled_seconds === undefined ? undefined : 1000 * stalled_seconds,
      handover: handover_cause && { term: handover_term ?? 0, cause: handover_cause },
      disturbedJoins: disturbed_joins,
      clocks: convertClocks(monotonic_time, wall_time),
      ...(trusted_time !== undefined &&
        monotonic_time !== null && { trustedTimeAheadMs: 1000 * (trusted_time - monotonic_time) }),
      instanceUuid: instance_uuid,
      bootId: boot_id,
      uptimeSeconds: uptime,
      readOnlyReason: read_only_reason,
      schemaVersion: schema_version,
      isStarting: is_starting,
      awaitsGrants: awaits_grants,
    }),
  );

function convertClocks(monotonicSeconds: number | null, wallSeconds: number | null): NodeClocks | null {
  if (monotonicSeconds === null || wallSeconds === null) return null;
  return { monotonicMs: 1000 * monotonicSeconds, wallMs: 1000 * wallSeconds };
}

const compiledStatusSchema = z.compile(statusSchema);

/** Throws like `parseAs`, and also for a node that is too old to be used. */
export function parseNodeStatus(reply: unknown): NodeStatus {
  const status = parseAs(compiledStatusSchema, reply, 'a node status');
  if (status.protocol < minProtocolVersion) throw new Error(describeTooOld(status.name));
  return status;
}

/**
 * Parses a reply of a node. Throws an error that names every missing or invalid field, and says what was expected: `description`,
 * such as "a node status". Unknown fields are ignored, because nodes are upgraded before gateways.
 */
export function parseAs<T>(schema: z.ZodType<T>, reply: unknown, description: string): T {
  const result = schema.safeParse(reply);
  if (result.success) return result.data;
  const problems = result.error.issues.map(({ path, message }) => `${path.join('.') || 'reply'}: ${message}`);
  throw new TypeError(`Not ${description}: ${problems.join('; ')}`, { cause: result.error });
}
