/*
 * What metrics and traces read from the cluster. These types repeat parts of types in src/shards, src/replicaset and src/tarantool,
 * because this folder must not import those folders. A cluster without sharding has one shard.
 */

export interface ClusterSource<ReplicaSet> {
  /**
   * Calls `onShard` for each current and future shard. `onShard` returns a cleanup function, which runs when its shard is removed.
   * Returns a function that detaches from all shards.
   */
  attach(onShard: (replicaSet: ReplicaSet, label: ShardLabel) => () => void): () => void;
  /** Returns the current distribution of the buckets. Null unless the cluster is sharded. */
  readonly readBuckets: (() => ObservedBuckets) | null;
}

/** The label that names a shard in metrics and spans. Empty unless the cluster is sharded. */
export type ShardLabel = { readonly shard?: string };

/** The distribution of the buckets: numbered sets of rows, each of which moves between shards as a whole. */
export interface ObservedBuckets {
  readonly shards: readonly {
    readonly name: string;
    /** The number of buckets in each state; null if the shard is unreachable. */
    readonly buckets: NumberFields<'active' | 'sending' | 'receiving' | 'garbage'> | null;
  }[];
  /** The buckets that no reachable shard reports. */
  readonly missing: { readonly size: number };
  /** The buckets that several shards report. */
  readonly duplicated: { readonly size: number };
  /** The number of buckets that must move until every shard has its share. */
  readonly toMove: number;
}

/**
 * The state and the events of one replica set. Each `on…` method returns a function that removes the listener. An idle gateway
 * polls the nodes less often. A listener with `isBackground` does not count as activity.
 */
export interface ReplicaSetSource {
  /** The current state of the replica set, as the gateway knows it from polling the nodes. */
  readonly view: {
    readonly term: number;
    /** The name of the writable leader; null if there is none. */
    readonly leader: string | null;
    readonly nodes: readonly ObservedNode[];
    /** The problems that keep the leader from altering the spaces to match config.yaml. */
    readonly declarationProblems?: readonly unknown[] | undefined;
  };
  readonly counts: {
    readonly requests: NumberFields<
      'completed' | 'expired' | 'cancelled' | 'failed' | 'refused' | 'inFlight'
    >;
    /** The queue of requests that wait for a node to become available. */
    readonly buffer: NumberFields<
      'drained' | 'expired' | 'cancelled' | 'aborted' | 'refused' | 'waiting' | 'waitingBytes'
    >;
  };
  onLeadership(
    listener: (event: ObservedLeadershipEvent) => void,
    options: { readonly isBackground: boolean },
  ): () => void;
  onView(listener: () => void, options: { readonly isBackground: boolean }): () => void;
  onCall(listener: (call: FinishedCall) => void): () => void;
  onWait(listener: (wait: FinishedWait) => void): () => void;
}

type NumberFields<Name extends string> = Readonly<Record<Name, number>>;

/** Why a running node can be sick: its disk is slow, or it lacks CPU time. A sick leader resigns. */
export const sicknessReasons = ['slow-disk', 'starved'] as const;
type SicknessReason = (typeof sicknessReasons)[number];

/** Why a node has stopped leading. src/leadership/cause.type.ts describes each cause. */
export const leadershipChangeCauses = [
  'died',
  'silent',
  'quorum-lost',
  'resigned',
  'shut-down',
  'transferred',
] as const;
export type LeadershipChangeCause = (typeof leadershipChangeCauses)[number];

/** True if an operator has asked for the change, which is then no failure. */
export const isPlannedCause = (cause: LeadershipChangeCause): boolean =>
  cause === 'transferred' || cause === 'shut-down';

/** See `LeadershipEvent` in src/replicaset/view.ts. */
export interface ObservedLeadershipEvent {
  readonly kind: 'ELECTED' | 'LOST';
  readonly term: number;
  readonly leader: string | null;
  readonly leaderlessMs: number | null;
  readonly unnoticedMs?: number | undefined;
  readonly cause?: LeadershipChangeCause | undefined;
}

/** See `NodeHealth` in src/tarantool/node-health.ts. */
export interface ObservedHealth {
  /** Null while the node is healthy. `obstacle` says what keeps a sick leader from resigning. */
  readonly sickness: { readonly reason: SicknessReason; readonly obstacle: string | null } | null;
  /** The last resignation that the node knows of. */
  readonly resignation: {
    readonly leader: string;
    readonly term: number;
    readonly reason: SicknessReason;
    readonly ageSeconds: number;
  } | null;
  readonly delays: NumberFields<'pauseSeconds' | 'diskSeconds' | 'longPauses'>;
}

/** See `ArchiveStatus` in src/tarantool/archive-status.ts. */
export interface ObservedArchive {
  readonly ageSeconds: number;
  readonly isRunning: boolean;
}

export interface ObservedNode {
  readonly name: string;
  readonly reach: 'unknown' | 'reachable' | 'unreachable';
  /** The node through which the gateway reaches this node; absent for a direct connection. */
  readonly via?: string | undefined;
  /** What the node has last reported; null if nothing is known. `NodeStatus` in src/tarantool/node-status.ts describes the fields. */
  readonly status: {
    readonly memory: {
      readonly used: number;
      readonly limit: number;
      readonly reserved?: number | undefined;
      readonly outcomes?: number | undefined;
    } | null;
    readonly disk?: NumberFields<'free' | 'needed'> | undefined;
    readonly archive?: ObservedArchive | undefined;
    readonly packageVersion?: string | undefined;
    readonly declaration?:
      | {
          readonly hash: string;
          readonly isPreparing?: boolean | undefined;
          readonly ofGateways: readonly string[];
          readonly ofCommands?: readonly string[] | undefined;
        }
      | undefined;
    readonly fiberFailures?: readonly { readonly count: number }[] | undefined;
    readonly health?: ObservedHealth | undefined;
    readonly replication: readonly {
      readonly peer: string;
      readonly upstream: { readonly status: string; readonly lagSeconds: number | null } | null;
    }[];
  } | null;
  /** How far the node's clock is ahead of the gateway's; null if unknown. */
  readonly clocksAhead: { readonly wallMs: number } | null;
}

/** One call of a function on a node. */
export interface FinishedCall {
  readonly node: string;
  readonly fn: string;
  /** 1 for the first call of a request, 2 for its first retry, and so on. */
  readonly attempt: number;
  readonly durationMs: number;
  /** Null if the call has not failed. `outcome` tells whether a failed call may have taken effect. */
  readonly failure: { readonly code: string; readonly outcome: string } | null;
}

/** One period in which a request waited because no node could serve it. */
export interface FinishedWait {
  /** The kind of node that the request needed, such as the leader. */
  readonly target: string;
  readonly durationMs: number;
  /** How the wait ended. */
  readonly result: string;
}
