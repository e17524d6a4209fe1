import { estimateFailoverMs } from '../../config/definition.js';
import { type ClusterFacts, listDiagnosedNodes } from './cluster-facts.js';
import { type DeploymentCheck, type CheckVerdict, ok, warning } from './findings.js';

const minPollsPerFailover = 4;

/** The checks of the command `check` about settings that depend on each other or on the configuration of the nodes. */
export const timingChecks: Readonly<Record<string, DeploymentCheck<ClusterFacts>>> = {
  timeout: {
    rule: 'A request can wait for longer than the failover from a frozen leader takes.',
    run: (facts) => {
      const { requestTimeoutMs } = facts.settings;
      const failoverMs = estimateLongestFailoverMs(facts);
      const text = `REQUEST_TIMEOUT_MS is ${requestTimeoutMs}, ${describeFailover(facts)}`;
      const roundedUpMs = Math.ceil(failoverMs / 1000) * 1000;
      return requestTimeoutMs >= failoverMs
        ? ok(text)
        : warning(text, `raise REQUEST_TIMEOUT_MS to ${roundedUpMs}`);
    },
  },
  polling: {
    rule: 'The gateway polls the nodes at least four times during a failover.',
    run: (facts) => {
      const { pollIntervalMs } = facts.settings;
      const failoverMs = estimateLongestFailoverMs(facts);
      const maxIntervalMs = Math.floor(failoverMs / minPollsPerFailover);
      const text = `POLL_INTERVAL_MS is ${pollIntervalMs}, ${describeFailover(facts)}`;
      return pollIntervalMs <= maxIntervalMs
        ? ok(text)
        : warning(text, `lower POLL_INTERVAL_MS to ${maxIntervalMs} or less`);
    },
  },
  'request-queue': {
    rule: 'A node accepts at once as many requests as a gateway can queue.',
    run: (facts) => {
      const { maxWaitingRequests } = facts.settings;
      const nodes = listDiagnosedNodes(facts);
      if (nodes.length === 0) return [];

      const netMsgMax = Math.min(...nodes.map(({ diagnosis }) => diagnosis.netMsgMax));
      const text = `MAX_WAITING_REQUESTS is ${maxWaitingRequests}, iproto.net_msg_max of the nodes ${netMsgMax}`;
      return netMsgMax > maxWaitingRequests
        ? ok(text)
        : warning(text, `raise iproto.net_msg_max in config.yaml above ${maxWaitingRequests}`);
    },
  },
  shutdown: {
    rule: 'A shutdown waits for as long as a request can take.',
    run: ({ settings: { stopTimeoutMs, requestTimeoutMs } }): CheckVerdict => {
      const text = `STOP_TIMEOUT_MS is ${stopTimeoutMs}, REQUEST_TIMEOUT_MS ${requestTimeoutMs}`;
      return stopTimeoutMs >= requestTimeoutMs
        ? ok(text)
        : warning(text, `raise STOP_TIMEOUT_MS to ${requestTimeoutMs}`);
    },
  },
};

function describeFailover(facts: ClusterFacts): string {
  const text = `a failover can take ${Math.round(estimateLongestFailoverMs(facts))} ms`;
  return listDiagnosedNodes(facts).length > 0 ? text : `${text} by CLUSTER_CONFIG; no node examined`;
}

/** Uses the timeouts that the nodes report, or those in CLUSTER_CONFIG if no node has returned its configuration. */
function estimateLongestFailoverMs(facts: ClusterFacts): number {
  const estimatesMs = listDiagnosedNodes(facts).map(({ diagnosis }) =>
    estimateFailoverMs(diagnosis.replicationTimeoutSeconds, diagnosis.electionTimeoutSeconds),
  );
  return estimatesMs.length === 0 ? facts.cluster.timing.failoverMs : Math.max(...estimatesMs);
}
