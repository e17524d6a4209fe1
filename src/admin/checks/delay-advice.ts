import { quorumOf } from '../../replicaset/leadership.js';
import type { NodeHealth } from '../../tarantool/node-health.js';
import { formatDuration } from '../../base/format-duration.js';
import { type ClusterFacts, diagnosedNodes, namesOf } from './cluster-facts.js';
import { type Finding, ok, warning } from './findings.js';

export const delaysRule =
  'No node pauses repeatedly for more than twice `replication.timeout`, and most disks respond within that time.';

/** One or two long pauses in an hour are an incident, such as a drill or a suspended machine, and no reason to change a setting. */
const minLongPauses = 3;

/** The next delay can be a little longer than the last ones. */
const margin = 1.25;

/** An advised timeout is a multiple of the default. */
const stepSeconds = 0.25;

/** With a longer timeout, the failover from a frozen leader would outlast the default REQUEST_TIMEOUT_MS. */
const maxTimeoutSeconds = 2;

interface ReportingNode extends NodeHealth {
  readonly name: string;
  readonly timeoutSeconds: number;
}

/**
 * Advises a longer `replication.timeout` if a majority of the nodes is slow, and names the slow nodes otherwise. A leader steps down
 * after two heartbeats without a majority, and a node is sick after two heartbeats without its disk.
 */
export function checkDelays(facts: ClusterFacts): readonly Finding[] {
  const nodes = diagnosedNodes(facts).flatMap(({ name, status, diagnosis }) =>
    status.health === undefined
      ? []
      : { name, timeoutSeconds: diagnosis.replicationTimeoutSeconds, ...status.health },
  );
  if (nodes.length === 0) return [];
  const quorum = quorumOf(facts.nodes);
  const found = [...checkPauses(nodes, quorum), ...checkDisks(nodes, quorum)];
  if (found.length > 0) return found;
  const pause = formatDuration(Math.max(...nodes.map(({ delays }) => delays.pauseSeconds)));
  const disk = formatDuration(Math.max(...nodes.map(({ delays }) => delays.diskSeconds)));
  return [ok(`in the last hour, the longest pause was ${pause}, and the longest wait for a disk ${disk}`)];
}

function checkPauses(nodes: readonly ReportingNode[], quorum: number): readonly Finding[] {
  // The count can be from before the timeout was raised.
  const pausing = nodes.filter(
    ({ delays, timeoutSeconds }) =>
      delays.longPauses >= minLongPauses && delays.pauseSeconds > 2 * timeoutSeconds,
  );
  const repair = 'look for expensive requests, and for CPU limits, swapping and other load';
  if (pausing.length < quorum) {
    return pausing.map(({ name, delays }) =>
      warning(
        `${name} has paused ${delays.longPauses} times in the last hour, for up to ${formatDuration(delays.pauseSeconds)}`,
        `${repair} on its host; see NodeSick in docs/runbook.md`,
      ),
    );
  }
  const pauses = pausing.map(({ delays }) => delays.pauseSeconds);
  const longest = formatDuration(Math.max(...pauses));
  const text = `${namesOf(pausing)} have paused repeatedly in the last hour, for up to ${longest}: that causes elections`;
  return [warning(text, `${repair} on the hosts${adviseTimeout(pausing, pauses)}`)];
}

/** Nodes do not count the waits for their disks, so only a present sickness tells a slow disk from a single stall. */
function checkDisks(nodes: readonly ReportingNode[], quorum: number): readonly Finding[] {
  const waiting = nodes.filter(
    ({ delays, timeoutSeconds, sickness }) =>
      sickness?.reason === 'slow-disk' && delays.diskSeconds > 2 * timeoutSeconds,
  );
  if (waiting.length < quorum) return [];
  const waits = waiting.map(({ delays }) => delays.diskSeconds);
  const longest = formatDuration(Math.max(...waits));
  const text = `${namesOf(waiting)} have waited for their disks in the last hour, for up to ${longest}`;
  const hasHung = waits.every((wait) => timeoutFor(wait) > maxTimeoutSeconds);
  const fix = hasHung ? 'repair these disks' : `give the nodes faster disks${adviseTimeout(waiting, waits)}`;
  return [warning(text, fix)];
}

/** The shortest advisable timeout that tolerates a delay. */
const timeoutFor = (delaySeconds: number): number =>
  stepSeconds * Math.ceil((margin * delaySeconds) / 2 / stepSeconds);

/** Continues a fix with the timeout that tolerates the longest delay of each node. */
function adviseTimeout(nodes: readonly ReportingNode[], delaysSeconds: readonly number[]): string {
  const present = Math.max(...nodes.map(({ timeoutSeconds }) => timeoutSeconds));
  const needed = delaysSeconds.map(timeoutFor);
  // A delay that no timeout can tolerate is an incident, which hides the usual delays of that node.
  const tolerable = needed.filter((timeout) => timeout <= maxTimeoutSeconds);
  const advised = tolerable.length > 0 ? Math.max(...tolerable) : 2 * present;
  if (advised > maxTimeoutSeconds) return '; a longer replication.timeout would make failovers too slow';
  const price = `a frozen leader is then noticed after ${4 * advised} s instead of ${4 * present} s`;
  return `, or set replication.timeout: ${advised} in config.yaml; ${price}`;
}
