import { systemClock, timeoutSignal } from '../clock.js';
import { readConfiguration } from '../config/configuration.js';
import { silentLog } from '../observability/log.js';
import { nodeOpenerOf } from '../plain/plain-node.js';
import { openReplicaSet } from '../replicaset/open-replica-set.js';
import { explainNotWritable, type ReplicaSetView } from '../replicaset/view.js';
import { waitForView } from '../replicaset/replica-set.js';
import { openTerminal } from '../terminal.js';
import { readEnvironment } from './environment-file.js';
import { renderSummaryLine, renderTopology } from './topology-text.js';

/** Healthy nodes respond in milliseconds; a frozen one is detected after a second. */
const timeoutMs = 2_000;

const isComplete = ({ state, nodes }: ReplicaSetView) =>
  state === 'led' && nodes.every(({ reach }) => reach !== 'unknown');

/** `employee-gateway topology`: queries the nodes directly. Resolves to the exit code. */
export async function topology(
  signal: AbortSignal,
  options: readonly string[],
  environmentFile?: string,
): Promise<number> {
  const { settings, cluster, login } = await readConfiguration(await readEnvironment(environmentFile));
  const { nodes } = cluster;
  const replicaSet = openReplicaSet({
    ...settings,
    ...login,
    nodes,
    openNode: nodeOpenerOf(cluster),
    clock: systemClock,
    log: silentLog,
  });
  try {
    replicaSet.start();
    await waitForView(replicaSet, isComplete, timeoutSignal(timeoutMs, signal)).catch(() => {});
  } finally {
    await replicaSet.stop();
  }
  const { view } = replicaSet;
  const terminal = openTerminal(process.stdout, process.env);
  if (options.includes('--json')) {
    terminal.say(JSON.stringify({ name: cluster.name, ...view }, null, 2));
  } else {
    terminal.say(`${renderTopology(cluster.name, view, terminal.paint)}\n`);
    terminal.say(renderSummaryLine(view, terminal.paint));
  }
  return explainNotWritable(view) === null ? 0 : 1;
}
