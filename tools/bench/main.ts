import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { installTarantoolPackage } from '../../src/node-setup/debian-package.js';
import { findTarantool } from '../../src/node-setup/tarantool-binary.js';
import { readOrReport, runCommand } from '../../src/cli/run-command.js';
import { openTerminal } from '../../src/base/terminal.js';
import { measureArchive } from './archive/measure-archive.js';
import { type BenchArguments, parseArguments, usage } from './arguments.js';
import { BenchCluster, type ClusterOptions } from './harness/bench-cluster.js';
import { LoadError, type TargetOptions, baselineName, startTargets } from './harness/bench-targets.js';
import { measureDelivery } from './changes/delivery.js';
import { type ChangesPlan, measureLive } from './changes/live.js';
import { measureWriteCost } from './changes/write-cost.js';
import { measureChat } from './chat/measure-chat.js';
import { clients } from './harness/clients.js';
import { type ComparePlan, type Output, compare } from './harness/compare.js';
import { describeEnvironment } from './environment.js';
import { measureFanOut } from './changes/fan-out.js';
import { filterSpaces, measureFilters } from './filters.js';
import { renderClusters } from './harness/format-results.js';
import { measurePages } from './measure-pages.js';
import { measureMemory } from './memory/measure-memory.js';
import { measureOrders } from './orders/measure-orders.js';
import {
  renderByWorkload,
  renderDelivery,
  renderFanOut,
  renderFilters,
  renderLive,
  renderResults,
  renderSoak,
  renderSummary,
} from './report.js';
import { summarize } from './harness/results.js';
import { measureScans } from './scans/measure-scans.js';
import { measureShards } from './shards.js';
import { measureSize } from './size/measure-size.js';
import { growthOf, maxGrowth, soak } from './soak.js';
import { measureSpaces } from './spaces/measure-spaces.js';
import { measureTasks } from './tasks/measure-tasks.js';
import { measureTransfers } from './transfers/measure-transfers.js';
import { workloads } from './harness/workloads.js';
import { measureEach } from './writes/each.js';
import { fileSpaces, measureFiles } from './writes/files.js';
import { measureLeaderCost } from './writes/leader-cost.js';
import { measureLoops } from './writes/loops.js';
import { measureWrites, writeSpaces } from './writes/write-kinds.js';

/** The exit code of a command that Ctrl-C has ended. */
const interrupted = 130;

const spacesByMode: Partial<Record<BenchArguments['kind'], object>> = {
  files: fileSpaces,
  filters: filterSpaces,
  writes: writeSpaces,
};

/** `npm run bench` */
await runCommand(async ({ signal }) => {
  const terminal = openTerminal(process.stdout, process.env);
  const wanted = await readOrReport(() => parseArguments(process.argv.slice(2)));
  if (wanted === null) return 2;
  if (wanted.kind === 'help') {
    terminal.say(usage);
    return 0;
  }
  const environment = await describeEnvironment();
  const tarantool = await findTarantool({
    wanted: process.env['TARANTOOL'] ?? null,
    searchPath: process.env['PATH'] ?? '',
    install: () => installTarantoolPackage(terminal, signal),
  });
  const directory = await mkdtemp(join(tmpdir(), 'bench-'));
  const releases = new AsyncDisposableStack();
  releases.defer(() => rm(directory, { recursive: true, force: true }));
  try {
    const options = { tarantool, directory, releases };
    const output = { terminal, signal };
    const report = await measure(wanted, options, output);
    await terminal.showProgress('Stopping', releases.disposeAsync());
    terminal.say(`${environment}, Tarantool ${tarantool.version}`);
    terminal.say(report);
    return 0;
  } catch (error) {
    await terminal.showProgress('Stopping', releases.disposeAsync());
    if (signal.aborted) {
      terminal.say('Interrupted: no results');
      return interrupted;
    }
    if (!(error instanceof LoadError)) throw error;
    terminal.say(terminal.paint('red', `No results: ${error.message}`));
    return 1;
  }
});

/** Resolves to the report. */
function measure(
  plan: Exclude<BenchArguments, { kind: 'help' }>,
  options: ClusterOptions,
  output: Output,
): Promise<string> {
  if (plan.kind === 'pages') return measurePages(plan, options, output);
  if (plan.kind === 'chat') return measureChat(plan, options, output);
  if (plan.kind === 'orders') return measureOrders(plan, options, output);
  if (plan.kind === 'scans') return measureScans(plan, options, output);
  if (plan.kind === 'archive') return measureArchive(plan, options, output);
  if (plan.kind === 'size') return measureSize(plan, options, output);
  if (plan.kind === 'spaces') return measureSpaces(plan, options, output);
  if (plan.kind === 'tasks') return measureTasks(plan, options, output);
  if (plan.kind === 'transfers') return measureTransfers(plan, options, output);
  if (plan.kind === 'memory') return measureMemory(options, output);
  return measureOnCluster(plan, options, output);
}

/** For the modes that begin with one cluster of employees. Resolves to the report. */
async function measureOnCluster(
  plan: Exclude<
    BenchArguments,
    {
      kind:
        | 'help'
        | 'chat'
        | 'orders'
        | 'pages'
        | 'scans'
        | 'archive'
        | 'memory'
        | 'size'
        | 'spaces'
        | 'tasks'
        | 'transfers';
    }
  >,
  { tarantool, directory, releases }: ClusterOptions,
  output: Output,
): Promise<string> {
  const starting = BenchCluster.start(tarantool, directory, { spaces: spacesByMode[plan.kind] ?? {} });
  const cluster = await output.terminal.showProgress(
    `Starting three nodes of Tarantool ${tarantool.version}`,
    starting,
  );
  releases.defer(() => cluster.stop());
  output.signal.throwIfAborted();

  const options = { cluster, directory, releases };
  if (plan.kind === 'changes') return measureChanges(plan, options, output);
  if (plan.kind === 'fan-out') return renderFanOut(await measureFanOut(options, plan, output));
  if (plan.kind === 'files') return measureFiles(options, plan.rows, output);
  if (plan.kind === 'filters') return renderFilters(await measureFilters(options, plan.rounds, output));
  if (plan.kind === 'live') return renderLive(await measureLive(options, plan, output));
  if (plan.kind === 'shards') return renderByWorkload(await measureShards(options, plan, output));
  if (plan.kind === 'writes') {
    const kindsReport = renderByWorkload(await measureWrites(options, plan, output));
    const loopsReport = await measureLoops(options, plan, output);
    const eachReport = await measureEach(options, plan, output);
    const costReport = await measureLeaderCost({ tarantool, directory, releases }, plan, output);
    return [kindsReport, loopsReport, eachReport, costReport].join('\n');
  }
  if (plan.kind === 'soak') {
    const results = await soak(options, plan.minutes * 60_000, output);
    const report = renderSoak(results);
    if (growthOf(results) > maxGrowth) throw new LoadError(`the heap of the gateway grows${report}`);
    return report;
  }
  const report = await runPart(options, (own) => compareServers(plan, own, output));
  return plan.changes === null ? report : `${report}\n${await measureChanges(plan.changes, options, output)}`;
}

/** Stops the processes of a part at its end, so that they do not affect the next one. */
async function runPart<T>(options: TargetOptions, part: (own: TargetOptions) => Promise<T>): Promise<T> {
  await using releases = new AsyncDisposableStack();
  return await part({ ...options, releases });
}

async function measureChanges(plan: ChangesPlan, options: TargetOptions, output: Output): Promise<string> {
  const costs = await runPart(options, (own) => measureWriteCost(own, plan, output));
  return `${renderClusters('writes', costs)}\n${renderDelivery(await measureDelivery(options, plan, output))}`;
}

async function compareServers(plan: ComparePlan, options: TargetOptions, output: Output): Promise<string> {
  const { terminal } = output;
  const names = clients.map(({ name }) => name).join(', ');
  terminal.say(`Requests have the headers of ${names}, in turn`);
  const targets = await terminal.showProgress('Starting the servers', startTargets(options));
  const results = summarize(await compare(targets, { ...plan, workloads }, output), baselineName);
  return `${renderResults(results, terminal.paint)}\n\n${renderSummary(results)}`;
}
