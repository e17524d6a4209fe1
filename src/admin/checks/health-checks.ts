import { joinItemNames } from '../../config/instances.js';
import { findLastResignation, findSickNodes, type SickNode } from '../../leadership/health.js';
import { computeQuorum } from '../../replicaset/leadership.js';
import { NodeError, type NodeErrorCode } from '../../tarantool/errors.js';
import {
  describeObstacle,
  describeResignation,
  describeSicknessReason,
} from '../../tarantool/health-text.js';
import type { ResignationObstacle, SicknessReason } from '../../tarantool/node-health.js';
import { formatDuration } from '../../base/format-duration.js';
import {
  type ClusterFacts,
  deriveLeadership,
  type ReachableNode,
  listReachableNodes,
} from './cluster-facts.js';
import { checkDelays, delaysRule } from './delay-advice.js';
import { type DeploymentCheck, type CheckVerdict, error, ok, warning } from './findings.js';

/**
 * How long a node must have been sick (a slow disk, or too little CPU time) before that can be an error. After this time, requests
 * with the default REQUEST_TIMEOUT_MS fail. A shorter sickness is only a warning, so that it does not fail a deployment.
 */
const lastingSeconds = 10;

/** How long the resignation of a sick leader is reported: an hour, like the delays in the check `delays`. */
const recentSeconds = 3_600;

/**
 * The checks of the command `check` about nodes that run, but cannot serve. A node reports itself "sick" if it has
 * a slow disk or too little CPU time, and a sick leader resigns if it can. A "detour" is a connection from the
 * gateway to the leader through a follower.
 */
export const healthChecks: Readonly<Record<string, DeploymentCheck<ClusterFacts>>> = {
  health: {
    rule: 'No node has a slow disk or too little CPU time, and no leader has resigned in the last hour.',
    // A sickness of 10 s is an error if the sick node is the leader, or if the healthy nodes are not a majority.
    run: (facts) => {
      const reportingNodes = listReachableNodes(facts).filter(({ status }) => status.health !== undefined);
      if (reportingNodes.length === 0) return [];
      const problems = [...checkSickNodes(facts), ...checkResignation(facts)];
      return problems.length > 0 ? problems : ok(`no sickness on ${joinItemNames(reportingNodes)}`);
    },
  },
  delays: { rule: delaysRule, run: checkDelays },
  detour: {
    rule: 'This host reaches the leader directly, not only through a follower.',
    run: (facts) => {
      const { leader } = deriveLeadership(facts);
      if (leader !== null) return ok(`this host reaches ${leader} directly`);
      const unreachableLeader = findUnreachableLeader(facts);
      if (unreachableLeader === null) return [];
      return warning(
        `a gateway on this host needs a detour to ${unreachableLeader.name}, through ${unreachableLeader.followers.join(' or ')}`,
        `repair the network between this host and ${unreachableLeader.uri}; see GatewayTakesDetour in docs/runbook.md`,
      );
    },
  },
};

const sicknessFixes: Readonly<Record<SicknessReason, string>> = {
  'slow-disk': 'repair the disk of its log, or move other load off that disk',
  starved: 'give it more CPU time: look for CPU limits, swapping and other load on its host',
};

/** What to do about each reason for which a sick leader cannot resign. */
const obstacleFixes: Readonly<Record<ResignationObstacle, string>> = {
  'no-healthy-majority': 'start or repair the other nodes, so that they can take over',
  'asynchronous-writes': 'make the spaces that other programs write synchronous, so that it can resign',
  cooldown: 'reduce the load on the leader, or give all nodes more CPU time',
};

/** A sickness is an error if it lasts and holds up writes, which need the leader and a majority of the nodes. */
function checkSickNodes(facts: ClusterFacts): readonly CheckVerdict[] {
  const { leader, views } = deriveLeadership(facts);
  const sickNodes = findSickNodes(views);
  const healthyCount = listReachableNodes(facts).length - sickNodes.filter(hasLastingSickness).length;
  const hasHealthyMajority = healthyCount >= computeQuorum(facts.nodes);

  return sickNodes.map((node) => {
    const holdsUpWrites = node.name === leader || !hasHealthyMajority;
    const { text, fix } = explainSickness(node, facts);
    return holdsUpWrites && hasLastingSickness(node) ? error(text, fix) : warning(text, fix);
  });
}

const hasLastingSickness = ({ sickness }: SickNode): boolean => sickness.seconds >= lastingSeconds;

function explainSickness(
  { name, sickness }: SickNode,
  { nodes }: ClusterFacts,
): { readonly text: string; readonly fix: string } {
  const { reason, seconds, obstacle } = sickness;
  const text = `${name} has had ${describeSicknessReason(reason)} for ${formatDuration(seconds)}`;
  // A single node has no successor, so its obstacle cannot be removed.
  if (obstacle === null || nodes.length === 1)
    return { text, fix: `${sicknessFixes[reason]}; see NodeSick in docs/runbook.md` };
  return {
    text: `${text}, but stays the leader: ${describeObstacle(obstacle)}`,
    fix: `${sicknessFixes[reason]}; ${obstacleFixes[obstacle]}; see SickLeaderStays in docs/runbook.md`,
  };
}

function checkResignation(facts: ClusterFacts): readonly CheckVerdict[] {
  const resignation = findLastResignation(deriveLeadership(facts).views);
  if (resignation === null || resignation.ageSeconds > recentSeconds) return [];
  const { reason, ageSeconds, term } = resignation;
  return [
    warning(
      `${describeResignation(resignation)}, ${formatDuration(ageSeconds)} ago in term ${term}`,
      `${sicknessFixes[reason]}; see LeaderResigned in docs/runbook.md`,
    ),
  ];
}

/**
 * Explains why a new node does not respond, if another node reports that writes have disturbed its join: the initial
 * copy of the data. Returns null without such a report.
 */
export function explainDisturbedJoin(name: string, facts: ClusterFacts): CheckVerdict | null {
  const joins = listReachableNodes(facts).flatMap(({ status }) => status.disturbedJoins ?? []);
  const join = joins.find(({ node }) => node === name);
  if (join === undefined) return null;
  const attempts = join.attempts === 1 ? 'once' : `${join.attempts} times`;
  return error(
    `${name} has not joined: another program had a write in flight when its copy of the data ended (${attempts})`,
    `pause the programs that write to the leader directly; ${name} starts over by itself, and exits after ten attempts`,
  );
}

/** A leader that this host cannot reach, although other nodes replicate from it. */
export interface UnreachableLeader {
  readonly name: string;
  readonly uri: string;
  readonly followers: readonly string[];
}

/** The errors that prove that a node has responded, so that the network to that node works. */
const responseErrorCodes: ReadonlySet<NodeErrorCode> = new Set(['ACCESS_DENIED', 'NOT_READY', 'BAD_REPLY']);

/**
 * Finds a leader that only the other nodes can reach: it does not respond to this host, but nodes of the highest term name it as
 * their leader and receive its heartbeats. Returns null if this host reaches a leader, or if there is no such node.
 */
export function findUnreachableLeader(facts: ClusterFacts): UnreachableLeader | null {
  const { leader, term } = deriveLeadership(facts);
  if (leader !== null) return null;

  const nodesInTerm = listReachableNodes(facts).filter(({ status }) => status.term >= term);
  for (const { name, uri, result } of facts.nodes) {
    const hasResponded = result.kind === 'reply' || responseErrorCodes.has(result.reason.code);
    if (hasResponded) continue;

    const followers = nodesInTerm.filter(
      (node) => node.status.leader === name && receivesHeartbeats(node, name),
    );
    if (followers.length > 0) return { name, uri, followers: followers.map((node) => node.name) };
  }
  return null;
}

/** A peer counts as silent if nothing has arrived from it for more than this many heartbeat intervals. */
const maxIdleHeartbeats = 2;

/**
 * True if the node has recently heard from the peer. The status `follow` alone does not prove that: the link from a
 * frozen peer keeps that status for four heartbeats.
 */
function receivesHeartbeats({ status, diagnosis }: ReachableNode, peer: string): boolean {
  const upstream = status.replication.find((link) => link.peer === peer)?.upstream;
  // Without a diagnosis (the configuration that the node reports), the interval between heartbeats is unknown.
  if (upstream?.status !== 'follow' || diagnosis instanceof NodeError) return false;

  const heartbeatSeconds = diagnosis.replicationTimeoutSeconds;
  return (upstream.idleSeconds ?? 0) <= maxIdleHeartbeats * heartbeatSeconds;
}
