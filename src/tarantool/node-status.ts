import { z } from 'zod';
import { nodeHealth, type NodeHealth } from './node-health.js';

/** The result of the Lua function `replicaset.status`. */
export interface NodeStatus {
  readonly name: string;
  readonly instanceUuid: string;
  /** Changes with every start of the process. */
  readonly bootId: string;
  readonly version: string;
  /** Null from a node without the role. */
  readonly uptimeSeconds: number | null;
  /** Null from older nodes. */
  readonly pid: number | null;
  readonly role: 'leader' | 'follower' | 'candidate';
  /** The Raft term that the node knows. */
  readonly term: number;
  /** The leader that the node knows. */
  readonly leader: string | null;
  /** A new leader is read-only until it owns the synchronous queue. */
  readonly writable: boolean;
  readonly readOnlyReason: string | null;
  readonly lsn: number;
  /** The last migration; null before the first one, and from older nodes. */
  readonly schemaVersion: number | null;
  /** True while the gateway's user lacks a grant that the node's config.yaml has; absent from older nodes. */
  readonly awaitsGrants?: boolean | undefined;
  /** Null from older nodes. */
  readonly clocks: NodeClocks | null;
  /** Null from older nodes. */
  readonly memory: NodeMemory | null;
  /** Bytes in its fullest data directory; `needed` until old files are removed. Only from newer nodes on Linux. */
  readonly disk?: { readonly directory: string; readonly free: number; readonly needed: number } | undefined;
  /** Absent from older nodes. The quorum is null on Tarantool 2.6, where only config.yaml decides it. */
  readonly membership?:
    { readonly members: readonly RegisteredMember[]; readonly quorum: number | null } | undefined;
  /** The term whose leader has just announced a transfer or its shutdown to this node. */
  readonly handoverTerm?: number | undefined;
  /** Of the Lua application; absent from older nodes, like the next. */
  readonly packageVersion?: string | undefined;
  readonly declaration?: DeclarationStatus | undefined;
  /** True if it opens tunnels to other members; absent from older nodes. */
  readonly canRelay?: boolean | undefined;
  /** In the order of their paths; absent when there are none, and from older nodes. Leaders know most. */
  readonly declarationProblems?: readonly DeclarationProblem[] | undefined;
  /** Absent without `sharding`. */
  readonly buckets?: BucketStatus | undefined;
  /** Since the start of the node; absent from older nodes. */
  readonly fiberFailures?: readonly FiberFailure[] | undefined;
  /** Absent from older nodes, on Tarantool 2.6, and without `roles.failover`. */
  readonly health?: NodeHealth | undefined;
  /** Only from the node that was joined, while there are any. */
  readonly disturbedJoins?: readonly DisturbedJoin[] | undefined;
  readonly replication: readonly ReplicationLink[];
}

/** Bytes of `memtx.memory`. Older nodes report only the first two. */
export interface NodeMemory {
  readonly used: number;
  readonly limit: number;
  /** Includes freed memory, which can be too fragmented for large rows. */
  readonly reserved?: number | undefined;
  /** The stored results of writes, as a share of their own limit. */
  readonly outcomes?: number | undefined;
}

/** A row of the space `_cluster`. */
export interface RegisteredMember {
  readonly id: number;
  readonly uuid: string;
  readonly name: string | null;
}

/** The declared spaces in the config.yaml that a node has loaded. */
export interface DeclarationStatus {
  readonly hash: string;
  /** Since it has loaded them. */
  readonly ageSeconds: number;
  /** The hashes of the gateways that have called it in the last second with another declaration. */
  readonly ofGateways: readonly string[];
  /** True if a gateway has the same declaration as the node. Nodes before version 0.6 do not report it. */
  readonly hasGateways?: boolean | undefined;
  /** What `employee-gateway release` has completed last. */
  readonly release: { readonly id: string; readonly hash: string } | null;
  /** True if it does not know the declaration of the gateway that polls it. */
  readonly needsOutline: boolean;
}

/** A node that has not joined yet, because another program had a write in flight when its copy of the data ended. */
export interface DisturbedJoin {
  readonly node: string;
  readonly attempts: number;
}

/** The uncaught errors in the fibers of one name. */
export interface FiberFailure {
  readonly fiber: string;
  readonly count: number;
  /** Of the last error. */
  readonly message: string;
  readonly ageSeconds: number;
}

/** The buckets of a shard, as one of its nodes knows them. */
export interface BucketStatus {
  /** Ranges, such as `1-1500,1502`. */
  readonly readable: string;
  /** Of the whole cluster: `sharding.bucket_count`. */
  readonly count: number;
  readonly active: number;
  readonly sending: number;
  readonly receiving: number;
  /** Moved to another shard; their rows are not removed yet. */
  readonly garbage: number;
  /** The share of this shard, by its weight. */
  readonly target: number;
  /** What the shard must finish before buckets can move. */
  readonly preparing: string | null;
  /** Describes the sharding key of each space that has one. Absent from a node without the role. */
  readonly keys?: readonly { readonly space: string; readonly text: string }[] | undefined;
}

/** What keeps a space from being as config.yaml declares it. Everything else is served. */
export interface DeclarationProblem {
  /** The space whose requests it concerns. */
  readonly space: string;
  /** Of the entry in config.yaml, such as `spaces.employees.fields[4]`. */
  readonly path: string;
  /** Completes a sentence that begins with the path, and names the rows that are the cause. */
  readonly message: string;
}

export const describeDeclarationProblem = ({ path, message }: DeclarationProblem): string =>
  `${path}: ${message}`;

/** Nodes send no more. */
const maxDeclarationProblems = 20;

/** A list in the one order that it always has, so that two lists can be compared; undefined instead of an empty one. */
export function listDeclarationProblems(
  problems: readonly DeclarationProblem[],
): readonly DeclarationProblem[] | undefined {
  const sorted = problems.toSorted((a, b) =>
    describeDeclarationProblem(a) < describeDeclarationProblem(b) ? -1 : 1,
  );
  return sorted.length === 0 ? undefined : sorted.slice(0, maxDeclarationProblems);
}

export interface NodeClocks {
  /** Since an arbitrary time. Never adjusted, so it is used for deadlines. */
  readonly monotonicMs: number;
  /** Since 1970; can be wrong. */
  readonly wallMs: number;
}

/** Replication between this node and one peer, as this node sees it. */
export interface ReplicationLink {
  readonly peer: string;
  /** From the peer to this node. */
  readonly upstream: ReplicationStream | null;
  /** From this node to the peer. */
  readonly downstream: ReplicationStream | null;
}

export interface ReplicationStream {
  /** As in `box.info.replication`: `follow`, `sync`, `connecting`, `disconnected`, `stopped`, ... */
  readonly status: string;
  readonly lagSeconds: number | null;
  readonly idleSeconds: number | null;
  readonly message: string | null;
}

const count = z.number().int().min(0);
/** The maximum of GraphQL's `Int`. */
const term = count.max(2 ** 31 - 1);
const text = z.string().transform((value) => value.slice(0, 500));
/** A Lua table has no field for nil. */
export const orNull = <T extends z.ZodType>(type: T) => type.nullish().transform((value) => value ?? null);

const stream = z
  .object({
    status: text,
    lag: orNull(z.number()),
    idle: orNull(z.number()),
    message: orNull(text),
  })
  .transform(({ status, lag, idle, message }) => ({ status, lagSeconds: lag, idleSeconds: idle, message }));

const declarationProblems = z
  .array(z.object({ space: text, path: text, message: text }))
  .transform(listDeclarationProblems);

const fiberFailure = z
  .object({ fiber: text, count, message: text, age: z.number() })
  .transform(({ age, ...same }) => ({ ...same, ageSeconds: age }));

const declarationStatus = z
  .object({
    hash: text,
    age: z.number(),
    of_gateways: z.array(text).max(100).default([]),
    has_gateways: z.boolean().optional(),
    release: orNull(z.object({ id: text, hash: text })),
    needs_outline: z.boolean().default(false),
  })
  .transform(({ age, of_gateways, has_gateways, needs_outline, ...same }) => ({
    ...same,
    ageSeconds: age,
    ofGateways: of_gateways,
    hasGateways: has_gateways,
    needsOutline: needs_outline,
  }));

const bucketStatus = z.object({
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

const memory = z.object({
  used: z.number(),
  limit: z.number().positive(),
  reserved: z.number().optional(),
  outcomes: z.number().optional(),
});

const member = z.object({ id: count, uuid: text, name: orNull(text) });

const nodeStatus = z
  .object({
    name: z.string().min(1).max(500),
    instance_uuid: z.string().min(1).max(500),
    boot_id: z.string().min(1).max(500),
    version: text,
    uptime: z.number().min(0).nullable(),
    pid: orNull(count),
    role: z.enum(['leader', 'follower', 'candidate']),
    term,
    leader: orNull(text),
    writable: z.boolean(),
    read_only_reason: orNull(text),
    /** -1 before the node has joined. */
    lsn: z.number().int().min(-1),
    schema_version: orNull(count),
    awaits_grants: z.boolean().optional(),
    monotonic_time: orNull(z.number()),
    wall_time: orNull(z.number()),
    memory: orNull(memory),
    disk: z.object({ directory: text, free: z.number(), needed: z.number() }).optional(),
    membership: z.object({ members: z.array(member).max(100), quorum: orNull(count) }).optional(),
    handover_term: term.optional(),
    package_version: text.optional(),
    can_relay: z.boolean().optional(),
    declaration: declarationStatus.optional(),
    declaration_problems: declarationProblems.nullish(),
    buckets: bucketStatus.nullish(),
    fiber_failures: z.array(fiberFailure).optional(),
    health: nodeHealth.optional(),
    disturbed_joins: z.array(z.object({ node: text, attempts: count })).optional(),
    replication: z
      .array(z.object({ peer: text, upstream: orNull(stream), downstream: orNull(stream) }))
      .max(100),
  })
  .transform(
    ({
      instance_uuid,
      boot_id,
      uptime,
      read_only_reason,
      schema_version,
      awaits_grants,
      monotonic_time,
      wall_time,
      package_version,
      can_relay,
      declaration_problems,
      buckets,
      fiber_failures,
      handover_term,
      disturbed_joins,
      ...same
    }): NodeStatus => ({
      ...same,
      packageVersion: package_version,
      canRelay: can_relay,
      declarationProblems: declaration_problems ?? undefined,
      buckets: buckets ?? undefined,
      fiberFailures: fiber_failures,
      handoverTerm: handover_term,
      disturbedJoins: disturbed_joins,
      clocks:
        monotonic_time === null || wall_time === null
          ? null
          : { monotonicMs: 1000 * monotonic_time, wallMs: 1000 * wall_time },
      instanceUuid: instance_uuid,
      bootId: boot_id,
      uptimeSeconds: uptime,
      readOnlyReason: read_only_reason,
      schemaVersion: schema_version,
      awaitsGrants: awaits_grants,
    }),
  );

const compiledStatus = z.compile(nodeStatus);

export const parseNodeStatus = (reply: unknown): NodeStatus =>
  parseAs(compiledStatus, reply, 'a node status');

/** Throws an error that names every missing or invalid field. Unknown fields are ignored: nodes are upgraded before gateways. */
export function parseAs<T>(type: z.ZodType<T>, reply: unknown, what: string): T {
  const result = type.safeParse(reply);
  if (result.success) return result.data;
  const problems = result.error.issues.map(({ path, message }) => `${path.join('.') || 'reply'}: ${message}`);
  throw new TypeError(`Not ${what}: ${problems.join('; ')}`, { cause: result.error });
}
