import { findLastResignation, findSickNodes, type SickNode } from '../../leadership/health.js';
import { quorumOf } from '../../replicaset/leadership.js';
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
  leadershipOf,
  namesOf,
  type ReachableNode,
  reachableNodes,
} from './cluster-facts.js';
import { checkDelays, delaysRule } from './delay-advice.js';
import { type Check, type Finding, error, ok, warning } from './findings.js';

/** A shorter sickness must not fail a deployment. After this time, requests fail with the default REQUEST_TIMEOUT_MS. */
const lastingSeconds = 10;

/** As long as nodes remember their delays. */
const recentSeconds = 3_600;

/** Nodes that run, but cannot serve: they are sick, slow, or hidden from this host. */
export const healthChecks: Readonly<Record<string, Check<ClusterFacts>>> = {
  health: {
    rule: 'No node has a slow disk or too little CPU time, and no leader has resigned in the last hour.',
    run: (facts) => {
      const reporting = reachableNodes(facts).filter(({ status }) => status.health !== undefined);
      if (reporting.length === 0) return [];
      const found = [...checkSickNodes(facts), ...checkResignation(facts)];
      return found.length > 0 ? found : ok(`no sickness on ${namesOf(reporting)}`);
    },
  },
  delays: { rule: delaysRule, run: checkDelays },
  detour: {
    rule: 'This host reaches the leader directly, not only through a follower.',
    run: (facts) => {
      const { leader } = leadershipOf(facts);
      if (leader !== null) return ok(`this host reaches ${leader} directly`);
      const hidden = findHiddenLeader(facts);
      if (hidden === null) return [];
      return warning(
        `a gateway on this host needs a detour to ${hidden.name}, through ${hidden.followers.join(' or ')}`,
        `repair the network between this host and ${hidden.uri}; see GatewayTakesDetour in docs/runbook.md`,
      );
    },
  },
};

const repairs: Readonly<Record<SicknessReason, string>> = {
  'slow-disk': 'repair the disk of its log, or move other load off that disk',
  starved: 'give it more CPU time: look for CPU limits, swapping and other load on its host',
};

const waysOut: Readonly<Record<ResignationObstacle, string>> = {
  'no-healthy-majority': 'start or repair the other nodes, so that they can take over',
  'asynchronous-writes': 'make the spaces that other programs write synchronous, so that it can resign',
  cooldown: 'reduce the load on the leader, or give all nodes more CPU time',
};

/** A sickness is an error if it lasts and holds up writes: those need the leader, and a majority of the nodes. */
function checkSickNodes(facts: ClusterFacts): readonly Finding[] {
  const { leader, views } = leadershipOf(facts);
  const sick = findSickNodes(views);
  const lasting = sick.filter(({ sickness }) => sickness.seconds >= lastingSeconds);
  const hasHealthyMajority = reachableNodes(facts).length - lasting.length >= quorumOf(facts.nodes);
  return sick.map((node) => {
    const holdsUpWrites = node.name === leader || !hasHealthyMajority;
    const report = holdsUpWrites && lasting.includes(node) ? error : warning;
    const { text, fix } = explainSickness(node);
    return report(text, fix);
  });
}

function explainSickness({ name, sickness }: SickNode): { readonly text: string; readonly fix: string } {
  const { reason, seconds, obstacle } = sickness;
  const text = `${name} has had ${describeSicknessReason(reason)} for ${formatDuration(seconds)}`;
  if (obstacle === null) return { text, fix: `${repairs[reason]}; see NodeSick in docs/runbook.md` };
  return {
    text: `${text}, but stays the leader: ${describeObstacle(obstacle)}`,
    fix: `${repairs[reason]}; ${waysOut[obstacle]}; see SickLeaderStays in docs/runbook.md`,
  };
}

function checkResignation(facts: ClusterFacts): readonly Finding[] {
  const resignation = findLastResignation(leadershipOf(facts).views);
  if (resignation === null || resignation.ageSeconds > recentSeconds) return [];
  const { reason, ageSeconds, term } = resignation;
  return [
    warning(
      `${describeResignation(resignation)}, ${formatDuration(ageSeconds)} ago in term ${term}`,
      `${repairs[reason]}; see LeaderResigned in docs/runbook.md`,
    ),
  ];
}

/** Explains why a node does not respond, if another node reports that its join was disturbed. */
export function explainDisturbedJoin(name: string, facts: ClusterFacts): Finding | null {
  const joins = reachableNodes(facts).flatMap(({ status }) => status.disturbedJoins ?? []);
  const join = joins.find(({ node }) => node === name);
  if (join === undefined) return null;
  const attempts = join.attempts === 1 ? 'once' : `${join.attempts} times`;
  return error(
    `${name} has not joined: another program had a write in flight when its copy of the data ended (${attempts})`,
    `pause the programs that write to the leader directly; ${name} starts over by itself, and exits after ten attempts`,
  );
}

/** A leader that this host cannot reach, although other nodes replicate from it. */
export interface HiddenLeader {
  readonly name: string;
  readonly uri: string;
  readonly followers: readonly string[];
}

/** With these errors the node has responded, so the network is not the cause. */
const responses: ReadonlySet<NodeErrorCode> = new Set(['ACCESS_DENIED', 'NOT_READY', 'BAD_REPLY']);

/** Null if this host reaches a leader, or if no node of the highest term replicates from one. */
export function findHiddenLeader(facts: ClusterFacts): HiddenLeader | null {
  const { leader, term } = leadershipOf(facts);
  if (leader !== null) return null;
  for (const { name, uri, result } of facts.nodes) {
    if (result.kind === 'reply' || responses.has(result.reason.code)) continue;
    const followers = reachableNodes(facts).filter(
      (node) => node.status.term >= term && node.status.leader === name && hearsHeartbeats(node, name),
    );
    if (followers.length > 0) return { name, uri, followers: followers.map((node) => node.name) };
  }
  return null;
}

/** The link from a frozen node keeps the status `follow` for four heartbeats, but is idle. */
function hearsHeartbeats({ status, diagnosis }: ReachableNode, peer: string): boolean {
  const upstream = status.replication.find((link) => link.peer === peer)?.upstream;
  if (upstream?.status !== 'follow' || diagnosis instanceof NodeError) return false;
  return (upstream.idleSeconds ?? 0) <= 2 * diagnosis.replicationTimeoutSeconds;
}
