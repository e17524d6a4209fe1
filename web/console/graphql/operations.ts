/** Operations about the cluster. Those of declared spaces are in records.ts. */

/** A GraphQL operation with the types of its result and variables. */
export interface Operation<Result, Variables> {
  readonly name: string;
  readonly text: string;
  /** Only for type inference; never set. */
  readonly types?: (variables: Variables) => Result;
}

export interface StreamState {
  readonly status: string;
  readonly lagSeconds: number | null;
  readonly message: string | null;
}

export interface LinkState {
  readonly peer: string;
  readonly upstream: StreamState | null;
  readonly downstream: StreamState | null;
}

export type SicknessReason = 'SLOW_DISK' | 'STARVED';

export interface SicknessState {
  readonly reason: SicknessReason;
  readonly seconds: number;
  /** Why a sick leader does not resign. */
  readonly obstacle: 'ASYNCHRONOUS_WRITES' | 'COOLDOWN' | 'NO_HEALTHY_MAJORITY' | null;
}

export interface NodeState {
  readonly name: string;
  readonly uri: string;
  readonly role: 'CANDIDATE' | 'FOLLOWER' | 'LEADER' | 'UNREACHABLE';
  readonly reachable: boolean;
  /** The node through which the gateway reaches this one. */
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

export interface BucketsState {
  readonly total: number;
  readonly active: number;
  readonly target: number;
  readonly sending: number;
  readonly receiving: number;
  readonly garbage: number;
  readonly isHome: boolean;
  readonly preparing: string | null;
}

export interface TopologyState {
  /** Null without sharding. */
  readonly shard: string | null;
  readonly buckets: BucketsState | null;
  readonly term: number;
  readonly writable: boolean;
  readonly quorum: number;
  readonly leader: { readonly name: string } | null;
  readonly nodes: readonly NodeState[];
  readonly declarationProblems: readonly { readonly path: string; readonly message: string }[];
}

export interface Change {
  readonly shard: string | null;
  readonly sequence: number;
  readonly kind: 'CURRENT' | 'ELECTED' | 'LOST';
  readonly term: number;
  readonly at: string;
  readonly leaderlessMs: number | null;
  /** False for ELECTED if the gateway has only reconnected to the leader, or reaches it another way. */
  readonly isElection: boolean;
  readonly via: string | null;
  /** Why `previousLeader` has resigned. */
  readonly reason: SicknessReason | null;
  readonly leader: { readonly name: string } | null;
  readonly previousLeader: { readonly name: string } | null;
}

/** All that the page shows of the cluster. Its times are of the clock of one gateway. */
export interface Snapshot {
  /** One for each replica set. */
  readonly topologies: readonly TopologyState[];
  /** Oldest first. */
  readonly history: readonly Change[];
  readonly at: string;
}

const stream = '{ status lagSeconds message }';
const topology = `{
  shard buckets { total active target sending receiving garbage isHome preparing }
  term writable quorum leader { name } declarationProblems { path message }
  nodes {
    name uri role reachable writable readOnlyReason term version packageVersion declarationHash uptimeSeconds lastSeenAt
    via health { sickness { reason seconds obstacle } }
    replication { peer upstream ${stream} downstream ${stream} }
  }
}`;
const change =
  '{ shard sequence kind term at leaderlessMs isElection via reason leader { name } previousLeader { name } }';

export const Snapshots: Operation<{ readonly snapshot: Snapshot }, never> = {
  name: 'Snapshots',
  text: `subscription Snapshots { snapshot: topologySnapshots { at topologies ${topology} history ${change} } }`,
};

export const TransferLeadership: Operation<object, { readonly to: string }> = {
  name: 'TransferLeadership',
  text: 'mutation TransferLeadership($to: String!) { transferLeadership(to: $to) { term } }',
};

export const Ping: Operation<object, object> = { name: 'Ping', text: 'query Ping { __typename }' };

/** A subscription as a transport sends it. */
export interface Subscription {
  readonly query: string;
  readonly variables?: Record<string, unknown>;
}
