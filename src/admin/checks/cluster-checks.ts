import { findExposedNodeHost } from '../../config/access-mode.js';
import { joinItemNames } from '../../config/instances.js';
import {
  isBelowMinTarantool,
  minTarantoolVersion,
  upgradeTarantoolAdvice,
} from '../../config/options/versions.js';
import { computeQuorum } from '../../replicaset/leadership.js';
import { explainUnlistedMembers, getMembership } from '../../replicaset/members.js';
import type { PrivilegeGrant } from '../../tarantool/node-diagnosis.js';
import { isReplicating, isUnknownLag, type FiberFailure } from '../../tarantool/node-status.js';
import { explainNotWritable } from '../../replicaset/view.js';
import {
  type ClusterFacts,
  type ReachableNode,
  listDiagnosedNodes,
  deriveLeadership,
  listReachableNodes,
} from './cluster-facts.js';
import { type DeploymentCheck, type CheckVerdict, error, ok, unexamined, warning } from './findings.js';
import { findUnreachableLeader } from './health-checks.js';
import { nodesCheck } from './nodes-check.js';

/** The tolerated replication lag. A node that lags more serves stale reads, and cannot take over the leadership. */
const maxLagSeconds = 5;

/** A background fiber recovers from a failure by itself. So a failure within this time is an error, and an older one a warning. */
const recentFailureSeconds = 60;

const seeReplicationStopped = 'see ReplicationStopped in docs/runbook.md';

/**
 * The checks of the command `check` about the current state of one replica set. The facts are what each node has returned: its
 * status, and its "diagnosis" (the configuration and privileges that it runs with). A check returns an empty list if no node has
 * returned the facts that the check needs.
 */
export const clusterChecks: Readonly<Record<string, DeploymentCheck<ClusterFacts>>> = {
  nodes: nodesCheck,
  leader: {
    rule: 'There is one leader, and it is writable.',
    run: checkLeader,
  },
  quorum: {
    rule: 'A majority replicates from the leader, also with one of several nodes less. All nodes use the same quorum.',
    run: (facts) => [checkMajority(facts), ...findDifferentQuorums(facts), ...findUnlistedMembers(facts)],
  },
  replication: {
    rule: `Every node replicates from every other, with a lag of at most ${maxLagSeconds} s.`,
    run: checkReplication,
  },
  version: {
    rule: `All nodes run the same version of Tarantool: ${minTarantoolVersion} or later. Its system spaces are upgraded.`,
    run: checkNodeVersions,
  },
  fibers: {
    rule: 'No background job (fiber) of a node has failed since its start.',
    run: checkFibers,
  },
  'public-rights': {
    rule: 'The role `public`, which every user has, gives no access to data or code.',
    run: checkPublicRights,
  },
};

function checkLeader(facts: ClusterFacts): CheckVerdict {
  const unreachableLeader = findUnreachableLeader(facts);
  if (unreachableLeader !== null) {
    const { name, followers } = unreachableLeader;
    return error(
      `this host cannot reach ${name}, the leader of ${followers.join(', ')}`,
      'see GatewayTakesDetour in docs/runbook.md',
    );
  }

  const { state, term, leader, views } = deriveLeadership(facts);
  const reason = explainNotWritable({ state, nodes: views, quorum: computeQuorum(views) });
  if (reason !== null) return error(reason, 'see NoLeader in docs/runbook.md');
  return ok(`${leader} is the leader of term ${term}`);
}

/** Reports how many more nodes can fail before the quorum is lost. */
function checkMajority(facts: ClusterFacts): CheckVerdict {
  const nodeCount = facts.nodes.length;
  const reachable = listReachableNodes(facts);
  const { leader, views } = deriveLeadership(facts);
  // A node that does not replicate from the leader confirms no write and cannot be elected, so it does not count.
  const cutOffNodes = reachable.filter((node) => isCutOffFromLeader(node, leader));
  const configuredQuorum = computeQuorum(facts.nodes);
  // The quorum that the nodes report is preferred, because it includes registered members that config.yaml no longer lists.
  // Nodes on Tarantool 2.6 report no quorum.
  const quorum = getMembership({ leader, nodes: views }).quorum ?? configuredQuorum;
  const spareCount = reachable.length - cutOffNodes.length - quorum;

  let text = `${reachable.length} of ${nodeCount} nodes are reachable, ${quorum} are needed`;
  if (cutOffNodes.length > 0)
    text += `; ${joinItemNames(cutOffNodes)} cannot help: no replication from the leader`;
  const fix = cutOffNodes.length > 0 ? seeReplicationStopped : adviseOnMissingNodes(facts);

  if (spareCount < 0) return error(text, fix);
  if (spareCount > 0) return ok(`${text}; ${spareCount} more can fail`);
  // A single node is a choice, and a warning that never ends would hide the others.
  if (nodeCount === 1) return ok('the only node is reachable; there is no failover');
  const needsEveryNode = nodeCount === configuredQuorum;
  return warning(`${text}; no more can fail`, needsEveryNode ? 'use three or five nodes' : fix);
}

function adviseOnMissingNodes(facts: ClusterFacts): string {
  const { views } = deriveLeadership(facts);
  if (views.some((node) => node.refusesPassword)) return 'correct the password';

  const unreachableLeader = findUnreachableLeader(facts);
  if (unreachableLeader !== null) return `${unreachableLeader.name} runs: repair the network to it`;
  return 'start the missing nodes';
}

/** True if another node is the leader, and this node does not replicate from it. */
export function isCutOffFromLeader({ name, status }: ReachableNode, leader: string | null): boolean {
  if (leader === null || name === leader) return false;
  const link = status.replication.find(({ peer }) => peer === leader);
  return !isReplicating(link?.upstream);
}

/** Warns of registered members of the replica set that config.yaml does not list. */
function findUnlistedMembers(facts: ClusterFacts): readonly CheckVerdict[] {
  const { leader, views } = deriveLeadership(facts);
  return explainUnlistedMembers({ leader, nodes: views }).map(({ text, fix }) => warning(text, fix));
}

/**
 * Reports the nodes whose quorum is not the majority of the nodes in config.yaml. Such a node knows other members, or is configured
 * with a fixed number in place of the formula `N / 2 + 1`.
 */
function findDifferentQuorums(facts: ClusterFacts): readonly CheckVerdict[] {
  const majority = computeQuorum(facts.nodes);
  return listDiagnosedNodes(facts)
    .filter(({ diagnosis }) => diagnosis.quorum !== null && diagnosis.quorum !== majority)
    .map(({ name, diagnosis }) =>
      error(
        `${name} has a quorum of ${diagnosis.quorum}, but ${majority} of the ${facts.nodes.length} nodes in CLUSTER_CONFIG are a majority`,
        'use the same config.yaml for nodes and gateway, with replication.synchro_quorum: N / 2 + 1, and run employee-gateway expel for removed members',
      ),
    );
}

/** Checks the links between the reachable nodes. An unreachable node is reported by the check `nodes`. */
function checkReplication(facts: ClusterFacts): CheckVerdict | readonly CheckVerdict[] {
  const nodes = listReachableNodes(facts);
  if (nodes.length === 0) return [];

  if (facts.nodes.length === 1) return unexamined('there is only one node');
  if (nodes.length === 1) return unexamined(`only ${joinItemNames(nodes)} is reachable`);

  const { leader } = deriveLeadership(facts);
  const problems = nodes.flatMap((node) => {
    const peers = nodes.filter(({ name }) => name !== node.name);
    return peers.flatMap((peer) => findLinkProblem(node, peer, leader) ?? []);
  });
  if (problems.length > 0) return problems;

  const links = nodes.flatMap(({ status }) => status.replication);
  const lagsSeconds = links.map(({ upstream }) => upstream?.lagSeconds ?? 0);
  const longestLagMs = 1000 * Math.max(0, ...lagsSeconds);
  return ok(`all reachable nodes replicate, maximum lag ${longestLagMs.toFixed(1)} ms`);
}

/** Checks that `node` replicates from `peer` without a long lag. Returns null if there is nothing to report. */
function findLinkProblem(
  node: ReachableNode,
  peer: ReachableNode,
  leader: string | null,
): CheckVerdict | null {
  const link = node.status.replication.find((candidate) => candidate.peer === peer.name);
  if (link === undefined)
    return error(`${node.name} does not know ${peer.name}`, 'use the same config.yaml for all nodes');

  const { upstream } = link;
  if (upstream === null || !isReplicating(upstream)) {
    // If the peer is cut off from the leader, the peer is at fault. It is reported once, for its link to the leader.
    if (isCutOffFromLeader(peer, leader)) return null;
    const reason = upstream === null ? 'no connection' : (upstream.message ?? upstream.status);
    return error(
      `${node.name} does not replicate from ${peer.name}: ${reason}`,
      adviseOnBrokenLink(node, peer, leader),
    );
  }

  // Tarantool measures the lag with the clocks of both nodes, so a node whose clock is ahead seems to lag by that much more.
  const lagSeconds = (upstream.lagSeconds ?? 0) - computeClockLeadSeconds(node, peer);
  if (lagSeconds <= maxLagSeconds) return null;
  const state = isUnknownLag(lagSeconds)
    ? 'has not caught up with'
    : `lags ${Math.round(lagSeconds)} s behind`;
  return warning(`${node.name} ${state} ${peer.name}`, 'see ReplicationLags in docs/runbook.md');
}

function adviseOnBrokenLink(node: ReachableNode, peer: ReachableNode, leader: string | null): string {
  // A sick node has a slow disk or too little CPU time, which also breaks its links.
  const isEitherSick = [node, peer].some(({ status }) => status.health?.sickness != null);
  if (isEitherSick) return 'see NodeSick in docs/runbook.md';
  return peer.name === leader ? seeReplicationStopped : 'see ReplicationLinkDown in docs/runbook.md';
}

/** Returns how far the clock of `node` is ahead of the clock of `peer`; 0 if it is behind, or if that is unknown. */
function computeClockLeadSeconds(node: ReachableNode, peer: ReachableNode): number {
  if (node.skew === null || peer.skew === null) return 0;
  return Math.max(0, node.skew.aheadMs - peer.skew.aheadMs) / 1000;
}

function checkNodeVersions(facts: ClusterFacts): readonly CheckVerdict[] {
  const nodesByVersion = Map.groupBy(listReachableNodes(facts), ({ status }) =>
    removeBuildSuffix(status.version),
  );
  const exposedHost = findExposedNodeHost(facts.cluster);
  const findings = [...nodesByVersion.keys()].map((version) => checkVersion(version, exposedHost));
  if (nodesByVersion.size <= 1) return [...findings, ...warnOfOldSystemSpaces(facts)];

  const versions = [...nodesByVersion].map(([version, nodes]) => `${version} on ${joinItemNames(nodes)}`);
  const mixedVersions = warning(`Tarantool ${versions.join(', ')}`, 'finish the upgrade, one node at a time');
  return [mixedVersions, ...findings.filter(({ level }) => level !== 'ok')];
}

function warnOfOldSystemSpaces(facts: ClusterFacts): readonly CheckVerdict[] {
  if (!listDiagnosedNodes(facts).some(({ diagnosis }) => diagnosis.needsSchemaUpgrade === true)) return [];
  return [
    warning(
      'the system spaces are still those of an earlier Tarantool',
      'once all nodes have this version and you will not go back, run box.schema.upgrade() on the leader: docs/upgrading.md',
    ),
  ];
}

/** Turns `3.7.1-0-gabc123` into `3.7.1`. */
const removeBuildSuffix = (version: string): string => version.replace(/-.*$/, '');

/** Reports a version of Tarantool that is not fit for production. `exposedHost` is where other machines can reach a node. */
export function checkVersion(version: string, exposedHost?: string): CheckVerdict {
  if (version.startsWith('2.')) {
    const text = `Tarantool ${version} is for development only`;
    if (exposedHost === undefined) return warning(text, 'use Tarantool 3 in production');
    return error(
      `${text}, and other machines can reach ${exposedHost}`,
      'use Tarantool 3, or let the nodes listen on 127.0.0.1',
    );
  }

  if (!isBelowMinTarantool(version)) return ok(`Tarantool ${version}`);
  return error(`Tarantool ${version} is too old for this package`, upgradeTarantoolAdvice);
}

function checkFibers(facts: ClusterFacts): CheckVerdict | readonly CheckVerdict[] {
  const reportingNodes = listReachableNodes(facts).filter(({ status }) => status.fiberFailures !== undefined);
  if (reportingNodes.length === 0) return [];

  const problems = reportingNodes.flatMap(({ name, status }) => {
    const failures = status.fiberFailures ?? [];
    return failures.map((failure) => explainFiberFailure(name, failure));
  });
  return problems.length > 0 ? problems : ok('none has failed');
}

function explainFiberFailure(
  node: string,
  { fiber, count, message, ageSeconds }: FiberFailure,
): CheckVerdict {
  const times = count === 1 ? 'once,' : `${count} times, last`;
  const text = `${node}: the fiber ${fiber} has failed ${times} ${Math.round(ageSeconds)} s ago: ${message}`;
  const fix = 'see NodeFiberFailed in docs/runbook.md';
  return ageSeconds < recentFailureSeconds ? error(text, fix) : warning(text, fix);
}

function checkPublicRights(facts: ClusterFacts): CheckVerdict | readonly CheckVerdict[] {
  const nodes = listDiagnosedNodes(facts);
  if (nodes.length === 0) return [];

  // The nodes report only those privileges of `public` that are too wide.
  const reportedRights = nodes.flatMap(({ diagnosis }) => diagnosis.publicRights).filter(grantsAnything);
  const rights = new Set(reportedRights.map(formatAsLuaTable));
  if (rights.size === 0) return ok('none that is too wide');

  const list = [...rights].join(', ');
  // An "existing" space belongs to another application, which may need these privileges.
  const hasOtherApplication = facts.cluster.spaces.some(({ isExisting }) => isExisting);
  if (hasOtherApplication) {
    return warning(
      `every user has these privileges: ${list}`,
      'keep those that the application of the existing spaces needs',
    );
  }
  // The advice is a Lua loop rather than one statement per privilege, because Tarantool 2.6 gives the role about 70 privileges.
  return warning(
    `every user has ${rights.size} privileges that this application does not need`,
    'if no other application needs them, run on the console of the leader: ' +
      `for _, right in ipairs({${list}}) do box.schema.role.revoke("public", unpack(right)) end`,
  );
}

/** False for `read` on a function, which allows nothing, and which Tarantool 3 refuses to revoke. */
const grantsAnything = ({ privileges, object }: PrivilegeGrant): boolean =>
  object !== 'function' || privileges !== 'read';

/** Returns, for example, `{"execute", "function", "f"}`. The object `universe` has an empty name, which is omitted. */
function formatAsLuaTable({ privileges, object, name }: PrivilegeGrant): string {
  const parts = [privileges, object, name].filter((part) => part !== '');
  const luaStrings = parts.map((part) => JSON.stringify(part));
  return `{${luaStrings.join(', ')}}`;
}
