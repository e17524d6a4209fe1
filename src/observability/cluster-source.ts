/** The shards as metrics and traces read them. */
export interface ClusterSource<R> {
  /** Calls `attach` for each shard, also for later ones, and its result when that is removed. Returns a function that detaches all. */
  attach(attach: (replicaSet: R, label: ShardLabel) => () => void): () => void;
  /** Null without `sharding`. */
  readonly readBuckets: (() => ObservedBuckets) | null;
}

/** Empty without `sharding`. */
export type ShardLabel = { readonly shard?: string };

export interface ObservedBuckets {
  readonly shards: readonly {
    readonly name: string;
    readonly buckets: Counts<'active' | 'sending' | 'receiving' | 'garbage'> | null;
  }[];
  readonly missing: Counts<'size'>;
  readonly duplicated: Counts<'size'>;
  readonly toMove: number;
}

export interface ReplicaSetSource {
  readonly view: {
    readonly term: number;
    readonly leader: string | null;
    readonly nodes: readonly ObservedNode[];
    readonly declarationProblems?: readonly unknown[] | undefined;
  };
  readonly counts: {
    readonly requests: Counts<'completed' | 'expired' | 'cancelled' | 'failed' | 'refused' | 'inFlight'>;
    readonly buffer: Counts<
      'drained' | 'expired' | 'cancelled' | 'aborted' | 'refused' | 'waiting' | 'waitingBytes'
    >;
  };
  /** Each of these returns a function that removes the listener. */
  onLeadership(
    listener: (event: ObservedLeadershipEvent) => void,
    options: { readonly isBackground: boolean },
  ): () => void;
  onView(listener: () => void, options: { readonly isBackground: boolean }): () => void;
  onCall(listener: (call: FinishedCall) => void): () => void;
  onWait(listener: (wait: FinishedWait) => void): () => void;
}

type Counts<Name extends string> = Readonly<Record<Name, number>>;

export const sicknessReasons = ['slow-disk', 'starved'] as const;
type SicknessReason = (typeof sicknessReasons)[number];

export interface ObservedLeadershipEvent {
  readonly kind: 'ELECTED' | 'LOST';
  /** Why the previous leader has resigned. */
  readonly reason?: SicknessReason | undefined;
}

export interface ObservedHealth {
  readonly sickness: { readonly reason: SicknessReason; readonly obstacle: string | null } | null;
  readonly resignation: {
    readonly leader: string;
    readonly term: number;
    readonly reason: SicknessReason;
    readonly ageSeconds: number;
  } | null;
  readonly delays: Counts<'pauseSeconds' | 'diskSeconds' | 'longPauses'>;
}

export interface ObservedNode {
  readonly name: string;
  readonly reach: 'unknown' | 'reachable' | 'unreachable';
  readonly via?: string | undefined;
  readonly status: {
    readonly memory: {
      readonly used: number;
      readonly limit: number;
      readonly reserved?: number | undefined;
      readonly outcomes?: number | undefined;
    } | null;
    readonly disk?: Counts<'free' | 'needed'> | undefined;
    readonly handoverTerm?: number | undefined;
    readonly packageVersion?: string | undefined;
    readonly declaration?: { readonly hash: string; readonly ofGateways: readonly string[] } | undefined;
    readonly fiberFailures?: readonly { readonly count: number }[] | undefined;
    readonly health?: ObservedHealth | undefined;
    readonly replication: readonly {
      readonly peer: string;
      readonly upstream: { readonly status: string; readonly lagSeconds: number | null } | null;
    }[];
  } | null;
  readonly clocksAhead: { readonly wallMs: number } | null;
}

/** One call of a function on a node. */
export interface FinishedCall {
  readonly node: string;
  readonly fn: string;
  /** Counts the calls of one request from 1. */
  readonly attempt: number;
  readonly durationMs: number;
  readonly failure: { readonly code: string; readonly outcome: string } | null;
}

/** The time that a request waited because no node could serve it. */
export interface FinishedWait {
  readonly target: string;
  readonly durationMs: number;
  readonly result: string;
}
