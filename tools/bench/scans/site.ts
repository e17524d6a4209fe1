import { writeTable } from '../../testkit/generated-table.js';
import { type Project, runToEnd, startCommand, waitForSuccess } from '../../testkit/project-commands.js';
import { repeatUntilAborted } from '../../testkit/repeat-until-aborted.js';
import { Tokens } from '../../testkit/tokens.js';
import { BenchCluster, type ClusterOptions } from '../harness/bench-cluster.js';
import { type TargetOptions, startGateway } from '../harness/bench-targets.js';
import type { Output } from '../harness/compare.js';
import { readTotalCpuMs, readUsage } from '../harness/process-usage.js';
import type { ScansPlan } from './arguments.js';
import { generateOrderTables, orderSpaces } from './orders.js';
import type { Ask } from './rounds.js';
import type { SqlSession } from './sql-session.js';

/** Three nodes, and a gateway without authentication, to whose requests no rule applies. */
export interface Site extends Project, TargetOptions {
  readonly url: string;
}

/** What all parts of a run share. */
export interface Run extends ScansPlan {
  readonly site: Site;
  readonly sql: SqlSession;
  readonly askPostgres: Ask;
  readonly output: Output;
}

/** What the import of the orders took. */
export interface ImportCost {
  readonly elapsedMs: number;
  readonly commandCpuMs: number;
  readonly leaderCpuMs: number;
  /** The CPU time of the leader and its followers together. */
  readonly nodesCpuMs: number;
  /** The resident memory of the command and its children. */
  readonly peakBytes: number;
}

/** A slow scan is a result, and must not end the run. */
const gatewaySettings = { REQUEST_TIMEOUT_MS: '120000', RATE_LIMIT: '0' };
/** Enough for all parts with a million orders. A node takes only what it needs. */
const memoryBytes = 2 ** 31;
const samplePauseMs = 50;

/** Resolves when the gateway serves the empty spaces of the orders. */
export async function startSite(
  { tarantool, directory, releases }: ClusterOptions,
  { terminal, signal }: Output,
): Promise<Site> {
  const starting = BenchCluster.start(tarantool, directory, { spaces: orderSpaces, memoryBytes });
  const cluster = await terminal.showProgress(
    `Starting three nodes of Tarantool ${tarantool.version}`,
    starting,
  );
  releases.defer(() => cluster.stop());
  const { url } = await startGateway({ cluster, directory, releases }, gatewaySettings);
  return { cluster, directory, releases, url, signal, configPath: cluster.configPath };
}

/** Starts a second gateway, which applies the rules to the same rows. Resolves to the function that signs a user in. */
export async function startGatewayWithTokens(site: Site, permissions: string) {
  const tokens = new Tokens();
  const settings = {
    ...gatewaySettings,
    ...(await tokens.writeKey(site.directory)),
    JWT_ROLE_PERMISSIONS: `user=${permissions}`,
    // For the request that tells when the gateway is ready.
    ANONYMOUS_PERMISSIONS: 'employees:read,salaries:read',
  };
  const { url } = await startGateway(site, settings);
  return (user: number) => ({ url, headers: { authorization: `Bearer ${tokens.sign(user)}` } });
}

/** Leaves customers.csv and orders.csv in the directory of the site. */
export async function importOrders(site: Site, orderCount: number): Promise<ImportCost> {
  const { customers, orders } = generateOrderTables(orderCount);
  await runToEnd(site, ['import', customers.name, await writeTable(site.directory, customers)]);
  const path = await writeTable(site.directory, orders);

  const [leaderPid = 0] = site.cluster.leaderPids;
  const leaderBefore = await readUsage(leaderPid);
  const { nodes } = site.cluster;
  const nodePids = nodes.names.map((name) => nodes.process(name).pid);
  const nodesBeforeMs = await readTotalCpuMs(nodePids);
  const startedAt = performance.now();
  const command = await startCommand(site, ['import', orders.name, path]);
  const ended = new AbortController();
  let commandCpuMs = 0;
  let peakBytes = 0;
  const sampling = repeatUntilAborted(ended.signal, samplePauseMs, async () => {
    // The command can exit at any time, and has no memory then.
    const usage = await readUsage(command.pid).catch(() => null);
    if (usage === null) return;
    commandCpuMs = usage.cpuMs;
    if (usage.residentBytes > peakBytes) peakBytes = usage.residentBytes;
  });
  await waitForSuccess(command, site.signal).finally(() => ended.abort());
  const elapsedMs = performance.now() - startedAt;
  await sampling;
  const leaderAfter = await readUsage(leaderPid);
  const leaderCpuMs = leaderAfter.cpuMs - leaderBefore.cpuMs;
  const nodesCpuMs = (await readTotalCpuMs(nodePids)) - nodesBeforeMs;
  return { elapsedMs, commandCpuMs, peakBytes, leaderCpuMs, nodesCpuMs };
}
