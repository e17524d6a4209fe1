import type {
  LeadershipHistoryEntry,
  NodeState,
  StreamState,
  TopologyState,
} from '../../../../web/console/graphql/operations.js';

/** Data as the gateway sends it. Times are in seconds after 2030-01-01T12:00:00Z. */

export const at = (second: number): string =>
  new Date(Date.UTC(2030, 0, 1, 12, 0, 0) + second * 1_000).toISOString();
export const instant = (second: number): number => Date.parse(at(second));

const named = (name: string | null) => (name === null ? null : { name });

export const lost = (
  sequence: number,
  name: string,
  { second = sequence, term = 1 } = {},
): LeadershipHistoryEntry => ({
  shard: null,
  sequence,
  kind: 'LOST',
  term,
  at: at(second),
  leaderlessMs: null,
  unnoticedMs: 0,
  isElection: false,
  cause: 'DIED',
  via: null,
  reason: null,
  leader: null,
  previousLeader: { name },
});

interface Elected {
  readonly second?: number;
  readonly term?: number;
  readonly after?: string | null;
  readonly ms?: number | null;
}

export const elected = (
  sequence: number,
  name: string,
  { second = sequence, term = sequence, after = null, ms = null }: Elected = {},
): LeadershipHistoryEntry => ({
  shard: null,
  sequence,
  kind: 'ELECTED',
  term,
  at: at(second),
  leaderlessMs: ms,
  unnoticedMs: null,
  isElection: true,
  cause: after === null ? null : 'DIED',
  via: null,
  reason: null,
  leader: { name },
  previousLeader: named(after),
});

export const follow = (lagSeconds = 0): StreamState => ({ status: 'follow', lagSeconds, message: null });

/** A follower that replicates with each of `peers`. */
export function node(name: string, peers: readonly string[], changes: Partial<NodeState> = {}): NodeState {
  return {
    name,
    uri: `${name}:3301`,
    role: 'FOLLOWER',
    reachable: true,
    via: null,
    health: null,
    writable: false,
    readOnlyReason: 'election',
    term: 1,
    version: '3.3.0',
    packageVersion: '0.5.0',
    declarationHash: 'aaaaaaaaaaaa',
    uptimeSeconds: 1,
    lastSeenAt: at(0),
    replication: peers.map((peer) => ({ peer, upstream: follow(0.001), downstream: follow() })),
    ...changes,
  };
}

/** A healthy cluster whose leader is the first node. */
export function topology(names: readonly string[], changes: Partial<TopologyState> = {}): TopologyState {
  const nodes = names.map((name, index) =>
    node(
      name,
      names.filter((peer) => peer !== name),
      index === 0 ? { role: 'LEADER', writable: true, readOnlyReason: null } : {},
    ),
  );
  return {
    term: 1,
    writable: true,
    shard: null,
    buckets: null,
    quorum: Math.floor(names.length / 2) + 1,
    declarationProblems: [],
    archive: null,
    leader: named(names[0] ?? null),
    nodes,
    ...changes,
  };
}
