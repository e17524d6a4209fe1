import { failoverMsOf } from '../../config/definition.js';
import { type ClusterFacts, diagnosedNodes } from './cluster-facts.js';
import { type Check, type Finding, ok, warning } from './findings.js';

/** Settings of the gateway that depend on each other or on the configuration of the nodes. */
export const timingChecks: Readonly<Record<string, Check<ClusterFacts>>> = {
  timeout: {
    rule: 'A request can wait for longer than the failover from a frozen leader takes.',
    run: (facts) => {
      const { requestTimeoutMs } = facts.settings;
      const failoverMs = maxFailoverMs(facts);
      const text = `REQUEST_TIMEOUT_MS is ${requestTimeoutMs}, a failover can take ${Math.round(failoverMs)} ms`;
      const enough = Math.ceil(failoverMs / 1000) * 1000;
      return requestTimeoutMs >= failoverMs
        ? ok(text)
        : warning(text, `raise REQUEST_TIMEOUT_MS to ${enough}`);
    },
  },
  polling: {
    rule: 'The gateway polls the nodes at least four times during a failover.',
    run: (facts) => {
      const { pollIntervalMs } = facts.settings;
      const failoverMs = maxFailoverMs(facts);
      const max = Math.floor(failoverMs / 4);
      const text = `POLL_INTERVAL_MS is ${pollIntervalMs}, a failover can take ${Math.round(failoverMs)} ms`;
      return pollIntervalMs <= max ? ok(text) : warning(text, `lower POLL_INTERVAL_MS to ${max} or less`);
    },
  },
  'request-queue': {
    rule: 'A node accepts at once as many requests as a gateway can queue.',
    run: (facts) => {
      const { maxWaitingRequests } = facts.settings;
      const netMsgMax = Math.min(...diagnosedNodes(facts).map(({ diagnosis }) => diagnosis.netMsgMax));
      if (!Number.isFinite(netMsgMax)) return [];
      const text = `MAX_WAITING_REQUESTS is ${maxWaitingRequests}, iproto.net_msg_max of the nodes ${netMsgMax}`;
      return netMsgMax > maxWaitingRequests
        ? ok(text)
        : warning(text, `raise iproto.net_msg_max in config.yaml above ${maxWaitingRequests}`);
    },
  },
  shutdown: {
    rule: 'A shutdown waits for as long as a request can take.',
    run: ({ settings: { stopTimeoutMs, requestTimeoutMs } }): Finding => {
      const text = `STOP_TIMEOUT_MS is ${stopTimeoutMs}, REQUEST_TIMEOUT_MS ${requestTimeoutMs}`;
      return stopTimeoutMs >= requestTimeoutMs
        ? ok(text)
        : warning(text, `raise STOP_TIMEOUT_MS to ${requestTimeoutMs}`);
    },
  },
};

/** As configured on the nodes; as in CLUSTER_CONFIG if no node returned it. */
function maxFailoverMs(facts: ClusterFacts): number {
  const configured = diagnosedNodes(facts).map(({ diagnosis }) =>
    failoverMsOf(diagnosis.replicationTimeoutSeconds, diagnosis.electionTimeoutSeconds),
  );
  return configured.length === 0 ? facts.cluster.timing.failoverMs : Math.max(...configured);
}
