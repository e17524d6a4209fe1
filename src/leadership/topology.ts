import { bucketStatusOf, type NodeView, type ReplicaSetView } from '../replicaset/view.js';
import { isHomeShard } from '../shards/bucket-report.js';
import type { ReplicationStream as StreamStatus } from '../tarantool/node-status.js';
import { toClusterNodeHealth } from './health.js';
import type { NodeRole, ClusterNode, ReplicationStream, Topology } from './topology.type.js';

const roles = { leader: 'LEADER', follower: 'FOLLOWER', candidate: 'CANDIDATE' } as const;

export function topologyOf(view: ReplicaSetView, shard: string | null = null): Topology {
  const nodes = view.nodes.map((node) => nodeOf(node, view));
  const buckets = bucketStatusOf(view);
  return {
    shard,
    buckets: buckets && { ...buckets, total: buckets.count, isHome: isHomeShard(buckets) },
    term: view.term,
    leader: nodes.find(({ name }) => name === view.leader) ?? null,
    writable: view.leader !== null,
    quorum: view.quorum,
    nodes,
    declarationProblems: view.declarationProblems ?? [],
    observedAt: view.observedAt,
  };
}

/** The node of this name, or null when there is none. */
export function nodeNamed(name: string | null, view: ReplicaSetView): ClusterNode | null {
  const node = view.nodes.find((candidate) => candidate.name === name);
  return node === undefined ? null : nodeOf(node, view);
}

/** Equal for views that differ only in what changes with every poll: log positions, lag, delays, durations and times of day. */
export function digestOf({ term, leader, nodes, declarationProblems, buckets }: Topology): string {
  const facts = nodes.map((node) => [
    node.name,
    node.uri,
    node.role,
    node.writable,
    node.readOnlyReason,
    node.version,
    node.packageVersion,
    node.declarationHash,
    node.term,
    node.via,
    node.health?.sickness?.reason,
    node.health?.sickness?.obstacle,
    node.health?.resignation?.term,
    node.replication.map(({ peer, upstream, downstream }) => [peer, upstream?.status, downstream?.status]),
  ]);
  return JSON.stringify([term, leader?.name, facts, declarationProblems, buckets]);
}

function nodeOf({ name, uri, reach, status, via, lastSeenAt }: NodeView, view: ReplicaSetView): ClusterNode {
  const heard = reach === 'reachable' ? status : null;
  const role: NodeRole = heard === null ? 'UNREACHABLE' : roles[heard.role];
  return {
    name,
    uri,
    role,
    reachable: heard !== null,
    via: heard === null ? null : (via ?? null),
    health: heard?.health === undefined ? null : toClusterNodeHealth(heard.health),
    writable: name === view.leader,
    readOnlyReason: heard?.readOnlyReason ?? null,
    term: status?.term ?? null,
    // Negative before the node has joined.
    lsn: status === null || status.lsn < 0 ? null : status.lsn,
    version: status?.version ?? null,
    packageVersion: status?.packageVersion ?? null,
    declarationHash: status?.declaration?.hash ?? null,
    uptimeSeconds: heard?.uptimeSeconds ?? null,
    lastSeenAt,
    replication: (heard?.replication ?? []).map(({ peer, upstream, downstream }) => ({
      peer,
      upstream: withDeprecatedNames(upstream),
      downstream: withDeprecatedNames(downstream),
    })),
  };
}

/** Those of version 0.1.0. */
const withDeprecatedNames = (stream: StreamStatus | null): ReplicationStream | null =>
  stream && { ...stream, lag: stream.lagSeconds, idle: stream.idleSeconds };
