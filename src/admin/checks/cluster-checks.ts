import { upgradeFor } from '../../config/options/versions.js';
import { explainOpenFileLimit } from '../../base/open-files.js';
import { quorumOf } from '../../replicaset/leadership.js';
import { explainUnlistedMembers, membershipOf } from '../../replicaset/members.js';
import type { NodeErrorCode } from '../../tarantool/errors.js';
import type { Right } from '../../tarantool/node-diagnosis.js';
import type { FiberFailure, ReplicationStream } from '../../tarantool/node-status.js';
import { explainNotWritable } from '../../replicaset/view.js';
import {
  type ClusterFacts,
  type ConnectionFailure,
  type NodeFacts,
  type ReachableNode,
  diagnosedNodes,
  groupBy,
  leadershipOf,
  namesOf,
  reachableNodes,
} from './cluster-facts.js';
import { type Check, type Finding, error, ok, warning } from './findings.js';
import { explainDisturbedJoin, findHiddenLeader } from './health-checks.js';

/** Reads of replicas are as old as the lag, and leadership cannot be transferred to such a node. */
const maxLagSeconds = 5;

/** The first release of each series whose leader is not writable too early (gh-12333). 3.4 has none; 3.7 and later all have the fix. */
const minVersions = ['3.3.5', '3.5.2', '3.6.3'];

export const nodesCheck: Check<ClusterFacts> = {
  rule: 'Every node is reachable and accepts the login of the gateway.',
  run: (facts) =>
    facts.nodes.map((node) =>
      node.result.kind === 'reply'
        ? ok(`${node.name} at ${node.uri} responds in ${node.result.roundTripMs.toFixed(1)} ms`)
        : (explainDisturbedJoin(node.name, facts) ??
          explainConnectionFailure(node, node.result, facts.login.user)),
    ),
};

/** The current state of the nodes. A check has no finding when no node returned what it needs. */
export const clusterChecks: Readonly<Record<string, Check<ClusterFacts>>> = {
  nodes: nodesCheck,
  leader: {
    rule: 'There is one leader, and it is writable.',
    run: (facts) => {
      const hidden = findHiddenLeader(facts);
      if (hidden !== null)
        return error(
          `this host cannot reach ${hidden.name}, the leader of ${hidden.followers.join(', ')}`,
          'see GatewayTakesDetour in docs/runbook.md',
        );
      const { state, term, leader, views } = leadershipOf(facts);
      const reason = explainNotWritable({ state, nodes: views, quorum: quorumOf(views) });
      return reason === null
        ? ok(`${leader} is the leader of term ${term}`)
        : error(reason, 'see NoLeader in docs/runbook.md');
    },
  },
  quorum: {
    rule: 'A majority replicates from the leader, also with one node less. All nodes use the same quorum.',
    run: (facts) => [checkMajority(facts), ...differentQuorums(facts), ...unlistedMembers(facts)],
  },
  replication: {
    rule: `Every node replicates from every other, with a lag of at most ${maxLagSeconds} s.`,
    run: (facts) => {
      const nodes = reachableNodes(facts);
      const { leader } = leadershipOf(facts);
      const found = nodes.flatMap((node) => checkReplication(node, nodes, leader));
      if (found.length > 0 || nodes.length === 0) return found;
      const lags = nodes.flatMap(({ status }) =>
        status.replication.flatMap(({ upstream }) => upstream?.lagSeconds ?? []),
      );
      return ok(`all reachable nodes replicate, maximum lag ${(1000 * Math.max(0, ...lags)).toFixed(1)} ms`);
    },
  },
  version: {
    rule: `All nodes run the same version of Tarantool: at least ${minVersions.join(', ')} in its series, or 3.7.`,
    run: (facts) => {
      const versions = groupBy(reachableNodes(facts), ({ status }) => status.version.replace(/-.*$/, ''));
      const each = [...versions.keys()].map(checkVersion);
      if (versions.size <= 1) return each;
      const list = [...versions].map(([version, nodes]) => `${version} on ${namesOf(nodes)}`).join(', ');
      const mixed = warning(`Tarantool ${list}`, 'finish the upgrade, one node at a time');
      return [mixed, ...each.filter(({ level }) => level !== 'ok')];
    },
  },
  fibers: {
    rule: 'No background fiber of a node has failed since its start.',
    run: (facts) => {
      const nodes = reachableNodes(facts).filter(({ status }) => status.fiberFailures !== undefined);
      const found = nodes.flatMap(({ name, status }) =>
        (status.fiberFailures ?? []).map((failure) => explainFiberFailure(name, failure)),
      );
      return found.length > 0 || nodes.length === 0 ? found : ok('none has failed');
    },
  },
  'public-rights': {
    rule: 'The role `public`, which every user has, gives no access to data or code.',
    run: (facts) => {
      const nodes = diagnosedNodes(facts);
      const rights = new Set(
        nodes.flatMap(({ diagnosis }) => diagnosis.publicRights.filter(isMeaningful).map(luaTableOf)),
      );
      if (rights.size === 0) return nodes.length === 0 ? [] : ok('none that is too wide');
      // One statement for all: Tarantool 2.6 gives the role about 70 rights.
      const list = [...rights].join(', ');
      if (facts.cluster.spaces.some(({ isExisting }) => isExisting))
        return warning(
          `every user has these rights: ${list}`,
          'keep those that the application of the existing spaces needs',
        );
      return warning(
        `every user has ${rights.size} rights that this application does not need`,
        'if no other application needs them, run on the console of the leader: ' +
          `for _, right in ipairs({${list}}) do box.schema.role.revoke("public", unpack(right)) end`,
      );
    },
  },
};

/** The fiber continues, so only a recent failure can still be a fault. */
function explainFiberFailure(node: string, { fiber, count, message, ageSeconds }: FiberFailure): Finding {
  const times = count === 1 ? 'once,' : `${count} times, last`;
  const text = `${node}: the fiber ${fiber} has failed ${times} ${Math.round(ageSeconds)} s ago: ${message}`;
  return (ageSeconds < 60 ? error : warning)(text, 'see NodeFiberFailed in docs/runbook.md');
}

/** Warns about a version of Tarantool that is not fit for production. */
export function checkVersion(version: string): Finding {
  if (version.startsWith('2.'))
    return warning(`Tarantool ${version} is for development only`, 'use Tarantool 3 in production');
  const needed = upgradeFor(version, minVersions);
  return needed !== undefined
    ? warning(`Tarantool ${version} has defects in elections`, `upgrade to ${needed}, or to 3.7 or later`)
    : ok(`Tarantool ${version}`);
}

/** Tarantool 3 has `read` on a function, which allows nothing, and which it refuses to revoke. */
const isMeaningful = ({ privileges, object }: Right): boolean =>
  object !== 'function' || privileges !== 'read';

/** Strings in Lua are written as in JSON. The universe has no name. */
const luaTableOf = ({ privileges, object, name }: Right): string =>
  `{${[privileges, object, name]
    .filter((part) => part !== '')
    .map((part) => JSON.stringify(part))
    .join(', ')}}`;

/** A node that does not replicate from the leader confirms no write and cannot be elected, so it does not count. */
function checkMajority(facts: ClusterFacts): Finding {
  const all = facts.nodes.length;
  const reachable = reachableNodes(facts);
  const { leader, views } = leadershipOf(facts);
  const stopped = reachable.filter((node) => leader !== null && !replicatesFrom(node, leader));
  const needed = membershipOf({ leader, nodes: views }).quorum ?? quorumOf(facts.nodes);
  const spare = reachable.length - stopped.length - needed;
  const text =
    `${reachable.length} of ${all} nodes are reachable, ${needed} are needed` +
    (stopped.length === 0 ? '' : `; ${namesOf(stopped)} cannot help: no replication from the leader`);
  const fix = stopped.length === 0 ? adviseOnMissingNodes(facts) : seeReplicationStopped;
  if (spare < 0) return error(text, fix);
  if (spare > 0) return ok(`${text}; ${spare} more can fail`);
  return warning(
    `${text}; no more can fail`,
    all === quorumOf(facts.nodes) ? 'use three or five nodes' : fix,
  );
}

function adviseOnMissingNodes(facts: ClusterFacts): string {
  if (leadershipOf(facts).views.some((node) => node.refusesPassword)) return 'correct the password';
  const hidden = findHiddenLeader(facts);
  return hidden === null ? 'start the missing nodes' : `${hidden.name} runs: repair the network to it`;
}

function replicatesFrom({ name, status }: ReachableNode, leader: string): boolean {
  return name === leader || isFollowing(status.replication.find(({ peer }) => peer === leader)?.upstream);
}

const isFollowing = (upstream: ReplicationStream | null | undefined): boolean =>
  upstream?.status === 'follow' || upstream?.status === 'sync';

const seeReplicationStopped = 'see ReplicationStopped in docs/runbook.md';

function unlistedMembers(facts: ClusterFacts): readonly Finding[] {
  const { leader, views } = leadershipOf(facts);
  return explainUnlistedMembers({ leader, nodes: views }).map(({ text, fix }) => warning(text, fix));
}

/** A node has another quorum if it has other members, or a number in place of `N / 2 + 1`. */
function differentQuorums(facts: ClusterFacts): readonly Finding[] {
  const needed = quorumOf(facts.nodes);
  return diagnosedNodes(facts)
    .filter(({ diagnosis: { quorum } }) => quorum !== null && quorum !== needed)
    .map(({ name, diagnosis: { quorum } }) =>
      error(
        `${name} has a quorum of ${quorum}, but ${needed} of the ${facts.nodes.length} nodes in CLUSTER_CONFIG are a majority`,
        'use the same config.yaml for nodes and gateway, with replication.synchro_quorum: N / 2 + 1, and run employee-gateway expel for removed members',
      ),
    );
}

/** A peer that is unreachable, or cut off from the leader, has a finding of its own: it is not the fault of this node. */
function checkReplication(
  { name, status, skew }: ReachableNode,
  all: readonly ReachableNode[],
  leader: string | null,
): readonly Finding[] {
  return all.flatMap((peer): readonly Finding[] => {
    if (peer.name === name) return [];
    const link = status.replication.find((candidate) => candidate.peer === peer.name);
    if (link === undefined)
      return [error(`${name} does not know ${peer.name}`, 'use the same config.yaml for all nodes')];
    const { upstream } = link;
    if (upstream === null || !isFollowing(upstream)) {
      if (leader !== null && !replicatesFrom(peer, leader)) return [];
      const isEitherSick = [status, peer.status].some(({ health }) => health?.sickness != null);
      const linkFix =
        peer.name === leader ? seeReplicationStopped : 'see ReplicationLinkDown in docs/runbook.md';
      const fix = isEitherSick ? 'see NodeSick in docs/runbook.md' : linkFix;
      const reason = upstream === null ? 'no connection' : (upstream.message ?? upstream.status);
      return [error(`${name} does not replicate from ${peer.name}: ${reason}`, fix)];
    }
    // Tarantool's lag includes the difference between the two clocks.
    const aheadMs = skew === null || peer.skew === null ? 0 : skew.aheadMs - peer.skew.aheadMs;
    const lag = (upstream.lagSeconds ?? 0) - Math.max(0, aheadMs) / 1000;
    return lag > maxLagSeconds
      ? [
          warning(
            `${name} lags ${Math.round(lag)} s behind ${peer.name}`,
            'see ReplicationLags in docs/runbook.md',
          ),
        ]
      : [];
  });
}

type Explanation = readonly [text: string, fix: string];

function explainConnectionFailure(
  { name, uri }: Pick<NodeFacts, 'name' | 'uri'>,
  { afterMs, reason }: ConnectionFailure,
  user: string,
): Finding {
  const { cause } = reason;
  const systemCode = cause instanceof Error && 'code' in cause ? String(cause.code) : '';
  const limit = explainOpenFileLimit(reason);
  const [text, fix] = (limit === null ? bySystemCode[systemCode] : ['cannot be checked', limit]) ??
    byCode(uri, user)[reason.code] ?? ['does not respond', 'read its log'];
  return error(`${name} at ${uri} ${text} (after ${Math.round(afterMs)} ms: ${reason.message})`, fix);
}

const correctAddress = 'correct its address in CLUSTER_CONFIG';

const bySystemCode: Readonly<Record<string, Explanation>> = {
  ECONNREFUSED: ['is not running', `start it, or ${correctAddress}`],
  ENOTFOUND: ['has an unknown host name', `${correctAddress}, or the DNS entry`],
  EAI_AGAIN: ['has a host name that cannot be resolved', 'repair the DNS server: it does not respond'],
  EHOSTUNREACH: ['is unreachable', `repair the network, or ${correctAddress}`],
  ENETUNREACH: ['is unreachable', `repair the network, or ${correctAddress}`],
};

const byCode = (uri: string, user: string): Partial<Record<NodeErrorCode, Explanation>> => ({
  ACCESS_DENIED: [
    `rejects user ${user}: password refused`,
    'set TARANTOOL_PASSWORD_FILE or TARANTOOL_PASSWORD to the password of this user on the nodes',
  ],
  NOT_READY: [
    'is not set up',
    `if it has just started, wait; else add roles.records to its config.yaml, and allow ${user} to call replicaset.status`,
  ],
  BAD_REPLY: ['is not a node of this application', `${correctAddress}, or upgrade it`],
  TIMEOUT: [
    'does not respond',
    `check its host, whether its process is frozen, and firewalls on the way to ${uri}`,
  ],
});
