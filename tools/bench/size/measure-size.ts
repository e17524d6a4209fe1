import { setTimeout as delay } from 'node:timers/promises';
import { OperatorError } from '../../../src/base/errors.js';
import { getNodeDirectory } from '../../../src/node-setup/node-command.js';
import { startGateway } from '../../testkit/project-commands.js';
import { Traffic } from '../../testkit/traffic.js';
import type { ClusterOptions } from '../harness/bench-cluster.js';
import { LoadError } from '../harness/bench-targets.js';
import type { Output } from '../harness/compare.js';
import { format } from '../harness/format-results.js';
import type { SizePlan } from './arguments.js';
import { findDifferences, readLeaderCounts, readRestoredCounts } from './comparison.js';
import { createWorkload, firstRelease } from './orders.js';
import { type Site, getRestoreDirectory, keepLogs, loadRows, runCommand, startSite } from './site.js';
import { StepMeter } from './step-meter.js';
import {
  backUp,
  joinNode,
  killLeader,
  killLeaderInRelease,
  planRelease,
  restore,
  restoredNode,
} from './steps.js';

const writesPerSecond = 200;
const maxShownDifferences = 10;

/** `npm run bench -- --size`. Resolves to the report. Rejects with LoadError if a command or a write has failed, or a row differs. */
export async function measureSize(plan: SizePlan, options: ClusterOptions, output: Output): Promise<string> {
  const { tarantool, directory, releases } = options;
  const { terminal } = output;
  if (tarantool.engine !== 'tarantool3')
    throw new LoadError(
      `--size needs Tarantool 3 in TARANTOOL, but ${tarantool.path} is ${tarantool.version}`,
    );

  const site = await terminal.showProgress(
    `Starting three nodes in ${directory}`,
    startSite(plan.rows, options, output),
  );
  try {
    const url = await startGateway(site, { releases, settings: { RATE_LIMIT: '0' } });
    const traffic = new Traffic(createWorkload(plan.rows), [url]);
    releases.defer(() => traffic.stop());
    return await runSteps(plan, site, traffic);
  } catch (error) {
    terminal.say(`The logs are in ${await keepLogs(site)}`);
    throw error;
  }
}

async function runSteps(
  { rows, killsInRelease, warmUpMs }: SizePlan,
  site: Site,
  traffic: Traffic,
): Promise<string> {
  const { cluster } = site;
  const meter = new StepMeter(site, traffic);
  await meter.measure('load', () => loadRows(site));
  if (meter.failedSteps.length > 0) throw new LoadError('the rows were not loaded');

  traffic.setRate(writesPerSecond);
  await meter.measure('warm-up', () => delay(warmUpMs));
  await meter.measure('check --rows', () => runCommand(site, 'check', '--rows'));
  await meter.measure('plan', () => planRelease(site, firstRelease));
  await meter.measure('release', () => runCommand(site, 'release'));
  await meter.measure('killed leader', () => killLeader(site));
  if (killsInRelease) await meter.measure('release with a kill', () => killLeaderInRelease(site));
  await meter.measure('join', () => joinNode(site));
  const backupPeriod = await meter.measure('backup', () => backUp(site));
  await traffic.stop();

  const history = { arrivals: traffic.arrivals, loadedRows: rows };
  await meter.measure('compare the leader', async () => {
    const counts = await readLeaderCounts(cluster, rows);
    const now = performance.now();
    assertNoDifferences(findDifferences(counts, { ...history, startedAt: now, endedAt: now }));
  });
  await cluster.killAll();
  await meter.measure('restore', () => restore(site));
  await meter.measure('compare the restore', async () => {
    const folder = getNodeDirectory(getRestoreDirectory(site), restoredNode);
    const counts = await readRestoredCounts({ tarantool: cluster.tarantool, folder }, rows);
    assertNoDifferences(findDifferences(counts, { ...history, ...backupPeriod }));
  });

  const failures = [...meter.failedSteps.map((name) => `"${name}" has failed`), ...cluster.deaths];
  if (failures.length > 0) throw new LoadError(`${failures.join(', ')}\n${meter.renderTable()}`);
  return `${meter.renderTable()}\n\n${format(rows)} orders and ${format(traffic.arrivals.length)} writes: all rows are correct`;
}

function assertNoDifferences(differences: readonly string[]): void {
  if (differences.length === 0) return;
  throw new OperatorError(`${differences.length} orders differ`, differences.slice(0, maxShownDifferences));
}
