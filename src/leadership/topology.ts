/** Converts a view, which is what the gateway knows about a replica set from its status polls, to the values of the GraphQL API. */
import {
  findArchiveStatus,
  findBucketStatus,
  type NodeView,
  type ReplicaSetView,
} from '../replicaset/view.js';
import { isHomeShard } from '../shards/bucket-report.js';
import { toClusterNodeHealth } from './health.js';
import type { NodeRole, ClusterNode, Topology } from './topology.type.js';

const roleEnumValues = { leader: 'LEADER', follower: 'FOLLOWER', candidate: 'CANDIDATE' } as const;

/** Converts a view to a `Topology`. `shard` is the name of the replica set, or null without sharding. */
export function toTopology(view: ReplicaSetView, shard: string | null = null): Topology {
  const nodes = view.nodes.map((node) => toClusterNode(node, view));
  const buckets = findBucketStatus(view);
  return {
    shard,
    buckets: buckets && { ...buckets, total: buckets.count, isHome: isHomeShard(buckets) },
    term: view.term,
    leader: nodes.find(({ name }) => name === view.leader) ?? null,
    // A view names a leader only while that node accepts writes.
    writable: view.leader !== null,
    quorum: view.quorum,
    nodes,
    declarationProblems: view.declarationProblems ?? [],
    archive: findArchiveStatus(view),
    observedAt: view.observedAt,
  };
}

/** Returns the GraphQL value of the named node; null if the view has no such node. */
export function findClusterNode(name: string | null, view: ReplicaSetView): ClusterNode | null {
  const node = view.nodes.find((candidate) => candidate.name === name);
  return node === undefined ? null : toClusterNode(node, view);
}

/**
 * Returns a string by which topologies are compared; it is never parsed. It omits what changes with every poll: log positions, lag,
 * delays, durations and times of day.
 */
export function computeTopologyDigest({
  term,
  leader,
  nodes,
  declarationProblems,
  buckets,
  archive,
}: Topology): string {
  const nodeFacts = nodes.map((node) => [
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
  return JSON.stringify([term, leader?.name, nodeFacts, declarationProblems, buckets, archive?.isRunning]);
}

function toClusterNode(
  { name, uri, reach, status, via, lastSeenAt }: NodeView,
  view: ReplicaSetView,
): ClusterNode {
  // `status` is the last known status. The fields that use `currentStatus` are empty while the node is unreachable.
  const currentStatus = reach === 'reachable' ? status : null;
  const role: NodeRole = currentStatus === null ? 'UNREACHABLE' : roleEnumValues[currentStatus.role];
  return {
    name,
    uri,
    role,
    reachable: currentStatus !== null,
    via: currentStatus === null ? null : (via ?? null),
    health: currentStatus?.health === undefined ? null : toClusterNodeHealth(currentStatus.health),
    writable: name === view.leader,
    readOnlyReason: currentStatus?.readOnlyReason ?? null,
    term: status?.term ?? null,
    // A node reports a negative LSN until it has joined the replica set.
    lsn: status === null || status.lsn < 0 ? null : status.lsn,
    version: status?.version ?? null,
    packageVersion: status?.packageVersion ?? null,
    declarationHash: status?.declaration?.hash ?? null,
    uptimeSeconds: currentStatus?.uptimeSeconds ?? null,
    lastSeenAt,
    replication: currentStatus?.replication ?? [],
  };
}
