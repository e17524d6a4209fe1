import { join } from 'node:path';
import { alignColumns } from '../../../src/base/terminal.js';
import { assertCanArchive, startArchive, waitForBase } from '../../testkit/archive/commands.js';
import { percentile } from '../../testkit/percentile.js';
import { BenchCluster, type ClusterOptions } from '../harness/bench-cluster.js';
import { startGateway } from '../harness/bench-targets.js';
import { type ComparePlan, type Output, compare } from '../harness/compare.js';
import { LeaderCpu } from '../harness/leader-cpu.js';
import { readMainThreadCpuMs } from '../harness/process-usage.js';
import { renderClusters } from '../harness/format-results.js';
import { summarize } from '../harness/results.js';
import { mutation } from '../harness/workloads.js';
import { measureLag } from './lag.js';
import { type RestoreResults, measureRestore } from './restore-time.js';

export type ArchivePlan = ComparePlan & { readonly rows: number };

/** Without a terminal, a command repeats its progress line every ten seconds. A longer silence is a phase that shows no progress. */
const maxSilenceMs = 11_000;

/** Measures what an archive costs the leader, its lag, and a restore. Resolves to the report. Rejects like `compare`. */
export async function measureArchive(
  plan: ArchivePlan,
  options: ClusterOptions,
  output: Output,
): Promise<string> {
  assertCanArchive(options.tarantool);
  const writeClusters = new AsyncDisposableStack();
  options.releases.defer(() => writeClusters.disposeAsync());
  const writesReport = await measureWrites(plan, { ...options, releases: writeClusters }, output);
  await writeClusters.disposeAsync();

  const directory = join(options.directory, 'restore');
  const restore = await measureRestore({ ...options, directory }, plan.rows, output);
  return `${writesReport}\n\n${renderRestore(restore)}`;
}

async function measureWrites(plan: ComparePlan, options: ClusterOptions, output: Output): Promise<string> {
  const { terminal, signal } = output;
  const cpu = { process: new LeaderCpu(), mainThread: new LeaderCpu(readMainThreadCpuMs) };
  const start = (name: string) =>
    terminal.showProgress(`Starting a cluster (${name})`, startVariant(name, cpu, options));
  const plain = await start('no archive');
  const archived = await start('with archive');
  const archive = await startArchive(archived.site);
  options.releases.defer(async () => {
    archive.signal('SIGKILL');
    await archive.exited;
  });
  await terminal.showProgress('Starting the archive', waitForBase(archive, signal));

  const measurements = await compare(
    [plain.target, archived.target],
    { ...plan, workloads: [mutation] },
    output,
  );
  const costs = summarize(measurements, plain.target.name).map((results) => cpu.process.complete(results));
  const mainThreadCosts = costs.map((results) => {
    const [micros = 0] = cpu.mainThread.complete(results).leaderCpuMicros;
    return `${results.target} ${micros.toFixed(0)} µs`;
  });

  const probing = measureLag(archived.target, archived.site, plan.rounds * plan.measureMs);
  const lagsMs = await terminal.showProgress('Measuring the lag', probing);
  return [
    renderClusters('writes', costs),
    `Of that, the thread that runs the leader's transactions: ${mainThreadCosts.join(', ')}`,
    'The archive shares the cores of this machine. On a host of its own, it costs the leader only the CPU time.',
    '',
    `Acknowledgment to the log of the archive under that load, ${lagsMs.length} writes: median ${percentile(lagsMs, 0.5)} ms, maximum ${percentile(lagsMs, 1)} ms`,
  ].join('\n');
}

async function startVariant(
  name: string,
  cpu: Readonly<Record<'process' | 'mainThread', LeaderCpu>>,
  { tarantool, releases, ...options }: ClusterOptions,
) {
  const directory = join(options.directory, name.replaceAll(' ', '-'));
  const cluster = await BenchCluster.start(tarantool, directory);
  releases.defer(() => cluster.stop());
  const gateway = await startGateway({ cluster, directory, releases });
  const watched = cpu.process.watch({ ...gateway, name }, cluster.leaderPids);
  return {
    target: cpu.mainThread.watch(watched, cluster.leaderPids),
    site: { configPath: cluster.configPath, directory, tarantool },
  };
}

function renderRestore({ rows, elapsedMs, output }: RestoreResults): string {
  const count = rows.toLocaleString('en-US');
  const times = [...output.map(({ afterMs }) => afterMs), elapsedMs];
  const silenceMs = Math.max(...times.map((time, index) => time - (times[index - 1] ?? 0)));
  const verdict =
    silenceMs <= maxSilenceMs ? 'Progress was visible in all long phases' : 'A long phase showed no progress';
  const lines = output.filter(({ text }) => text !== '');
  return [
    `Restore of one node with ${count} rows and ${count} changes: ${formatSeconds(elapsedMs)}`,
    ...alignColumns(lines.map(({ afterMs, text }) => ['', formatSeconds(afterMs), text])),
    `${verdict}: the longest time without output was ${formatSeconds(silenceMs)}`,
  ].join('\n');
}

const formatSeconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
