/* The part of the command `check` that reports whether each node responds, and explains why a connection failed. */
import { explainOpenFileLimit } from '../../base/open-files.js';
import type { NodeError, NodeErrorCode } from '../../tarantool/errors.js';
import type { ClusterFacts, NodeFacts } from './cluster-facts.js';
import { type DeploymentCheck, type CheckVerdict, error, ok } from './findings.js';
import { explainDisturbedJoin } from './health-checks.js';

export const nodesCheck: DeploymentCheck<ClusterFacts> = {
  rule: 'Every node is reachable and accepts the login of the gateway.',
  run: (facts) => facts.nodes.map((node) => checkConnection(node, facts)),
};

function checkConnection({ name, uri, result }: NodeFacts, facts: ClusterFacts): CheckVerdict {
  if (result.kind === 'reply') return ok(`${name} at ${uri} responds in ${result.roundTripMs.toFixed(1)} ms`);

  // A new node does not respond until it has joined the replica set, and the other nodes may know what delays it.
  const joinFailure = explainDisturbedJoin(name, facts);
  if (joinFailure !== null) return joinFailure;

  const { afterMs, reason } = result;
  const { text, fix } = explainFailure(reason, { uri, user: facts.login.user });
  return error(`${name} at ${uri} ${text} (after ${Math.round(afterMs)} ms: ${reason.message})`, fix);
}

interface Explanation {
  /** Completes the sentence "<node> at <address> …". */
  readonly text: string;
  readonly fix: string;
}

interface ConnectionAttempt {
  readonly uri: string;
  readonly user: string;
}

function explainFailure(reason: NodeError, attempt: ConnectionAttempt): Explanation {
  const openFilesAdvice = explainOpenFileLimit(reason);
  if (openFilesAdvice !== null) return { text: 'cannot be checked', fix: openFilesAdvice };

  const { cause } = reason;
  const systemCode = cause instanceof Error && 'code' in cause ? String(cause.code) : '';
  return explanationsBySystemCode[systemCode] ?? explainNodeError(reason.code, attempt);
}

const correctAddress = 'correct its address in CLUSTER_CONFIG';

const explanationsBySystemCode: Readonly<Record<string, Explanation>> = {
  ECONNREFUSED: { text: 'is not running', fix: `start it, or ${correctAddress}` },
  ENOTFOUND: { text: 'has an unknown host name', fix: `${correctAddress}, or the DNS entry` },
  EAI_AGAIN: {
    text: 'has a host name that cannot be resolved',
    fix: 'repair the DNS server: it does not respond',
  },
  EHOSTUNREACH: { text: 'is unreachable', fix: `repair the network, or ${correctAddress}` },
  ENETUNREACH: { text: 'is unreachable', fix: `repair the network, or ${correctAddress}` },
};

function explainNodeError(code: NodeErrorCode, { uri, user }: ConnectionAttempt): Explanation {
  const explanations: Partial<Record<NodeErrorCode, Explanation>> = {
    ACCESS_DENIED: {
      text: `rejects user ${user}: password refused`,
      fix: 'set TARANTOOL_PASSWORD_FILE or TARANTOOL_PASSWORD to the password of this user on the nodes; if they lack this user, follow docs/existing-data.md',
    },
    NOT_READY: {
      text: 'is not set up',
      fix: `if it has just started, wait; else add roles.records to its config.yaml, and allow ${user} to call replicaset.status`,
    },
    BAD_REPLY: { text: 'is not a node of this application', fix: `${correctAddress}, or upgrade it` },
    TIMEOUT: {
      text: 'does not respond',
      fix: `check its host, whether its process is frozen, and firewalls on the way to ${uri}`,
    },
  };
  return explanations[code] ?? { text: 'does not respond', fix: 'read its log' };
}
