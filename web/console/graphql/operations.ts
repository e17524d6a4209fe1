/* The GraphQL operations about the database cluster, and the types of their results. The operations on rows are in records.ts. */

/** A GraphQL operation with the types of its result and variables. */
export interface TypedOperation<Result, Variables> {
  readonly name: string;
  readonly text: string;
  /** Carries the type parameters for inference. Never set at run time. */
  readonly types?: (variables: Variables) => Result;
}

/** One direction of the replication between two nodes. */
export interface StreamState {
  readonly status: string;
  readonly lagSeconds: number | null;
  readonly message: string | null;
}

/** The replication of a node with one peer. The node receives `upstream`, and sends `downstream`. Null if it reports no such stream. */
export interface LinkState {
  readonly peer: string;
  readonly upstream: StreamState | null;
  readonly downstream: StreamState | null;
}

/** Why a node is sick, which means running but too slow. `STARVED` is a lack of CPU time. */
export type NodeSicknessReason = 'SLOW_DISK' | 'STARVED';

export interface SicknessState {
  readonly reason: NodeSicknessReason;
  /** How long the node has been sick. */
  readonly seconds: number;
  /** What keeps a sick leader from resigning; null if nothing does. */
  readonly obstacle: 'ASYNCHRONOUS_WRITES' | 'COOLDOWN' | 'NO_HEALTHY_MAJORITY' | null;
}

export interface NodeState {
  readonly name: string;
  readonly uri: string;
  readonly role: 'CANDIDATE' | 'FOLLOWER' | 'LEADER' | 'UNREACHABLE';
  readonly reachable: boolean;
  /** The node through which the gateway reaches this node; null for a direct connection. */
  readonly via: string | null;
  readonly health: { readonly sickness: SicknessState | null } | null;
  readonly writable: boolean;
  readonly readOnlyReason: string | null;
  readonly term: number | null;
  readonly version: string | null;
  readonly packageVersion: string | null;
  readonly declarationHash: string | null;
  readonly uptimeSeconds: number | null;
  readonly lastSeenAt: string | null;
  readonly replication: readonly LinkState[];
}

/** The bucket counts of one shard. */
export interface BucketsState {
  /** The number of buckets in the whole cluster. */
  readonly total: number;
  readonly active: number;
  /** The number of buckets that the shard should have after rebalancing. */
  readonly target: number;
  readonly sending: number;
  readonly receiving: number;
  /** The number of buckets that have moved away, and whose rows are not deleted yet. */
  readonly garbage: number;
  /** True for the shard that stores the data without a sharding key. */
  readonly isHome: boolean;
  /** What the shard must finish before buckets can move; null if it is ready. */
  readonly preparing: string | null;
}

/** The state of the continuous backup. */
export interface ArchiveState {
  /** The time since the newest moment that the archive has. */
  readonly ageSeconds: number;
  readonly isRunning: boolean;
}

/** The state of one replica set. */
export interface TopologyState {
  /** The name of the shard; null without sharding. */
  readonly shard: string | null;
  readonly buckets: BucketsState | null;
  readonly term: number;
  readonly writable: boolean;
  readonly quorum: number;
  readonly leader: { readonly name: string } | null;
  readonly nodes: readonly NodeState[];
  readonly declarationProblems: readonly { readonly path: string; readonly message: string }[];
  /** Null without an archive, and while there is no leader. */
  readonly archive: ArchiveState | null;
}

/** Why a node has stopped leading. */
export type LossCause = 'DIED' | 'SILENT' | 'QUORUM_LOST' | 'RESIGNED' | 'SHUT_DOWN' | 'TRANSFERRED';

/** A change of leadership in a replica set, as the gateway has observed it. */
export interface LeadershipHistoryEntry {
  readonly shard: string | null;
  readonly sequence: number;
  readonly kind: 'CURRENT' | 'ELECTED' | 'LOST';
  readonly term: number;
  readonly at: string;
  readonly leaderlessMs: number | null;
  /** For how long `previousLeader` had served no write before a LOST entry; null in other entries. */
  readonly unnoticedMs: number | null;
  /** False in an ELECTED entry if the gateway has only reconnected to the same leader, or reaches it by another route. */
  readonly isElection: boolean;
  /** The node through which the gateway reaches the leader; null for a direct connection. */
  readonly via: string | null;
  /** Why `previousLeader` has stopped leading; null for the first leader, and for a new route. */
  readonly cause: LossCause | null;
  /** The sickness that made `previousLeader` resign; null if the change had another cause. */
  readonly reason: NodeSicknessReason | null;
  readonly leader: { readonly name: string } | null;
  readonly previousLeader: { readonly name: string } | null;
}

/** Everything that the page shows about the cluster. All times come from the clock of one gateway. */
export interface Snapshot {
  /** The state of each replica set. */
  readonly topologies: readonly TopologyState[];
  /** The changes of leadership, oldest first. */
  readonly history: readonly LeadershipHistoryEntry[];
  readonly at: string;
}

const streamSelection = '{ status lagSeconds message }';
const topologySelection = `{
  shard buckets { total active target sending receiving garbage isHome preparing }
  term writable quorum leader { name } declarationProblems { path message } archive { ageSeconds isRunning }
  nodes {
    name uri role reachable writable readOnlyReason term version packageVersion declarationHash uptimeSeconds lastSeenAt
    via health { sickness { reason seconds obstacle } }
    replication { peer upstream ${streamSelection} downstream ${streamSelection} }
  }
}`;
const changeSelection =
  '{ shard sequence kind term at leaderlessMs unnoticedMs isElection via cause reason leader { name } previousLeader { name } }';

export const Snapshots: TypedOperation<{ readonly snapshot: Snapshot }, never> = {
  name: 'Snapshots',
  text: `subscription Snapshots { snapshot: topologySnapshots { at topologies ${topologySelection} history ${changeSelection} } }`,
};

/** The gateway keeps at most 1,000 changes of each replica set. */
export const LeadershipHistory: TypedOperation<
  Pick<Snapshot, 'history'>,
  { readonly shard: string | null }
> = {
  name: 'LeadershipHistory',
  text: `query LeadershipHistory($shard: String) { history: leadershipHistory(last: 1000, shard: $shard) ${changeSelection} }`,
};

export const TransferLeadership: TypedOperation<object, { readonly to: string }> = {
  name: 'TransferLeadership',
  text: 'mutation TransferLeadership($to: String!) { transferLeadership(to: $to) { term } }',
};

export const Ping: TypedOperation<object, object> = { name: 'Ping', text: 'query Ping { __typename }' };

/** The request that starts a subscription over a WebSocket or an event stream. */
export interface SubscriptionPayload {
  readonly query: string;
  readonly variables?: Record<string, unknown>;
}
