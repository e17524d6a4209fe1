import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ClusterOptions } from './harness/bench-cluster.js';
import type { Output } from './harness/compare.js';
import type { PagesPlan, PartName } from './pages/arguments.js';
import { generateTables, pickUsualVisit, usualOrgCount } from './pages/dataset.js';
import { startLoadedGateway } from './pages/gateway.js';
import { measureLargeAccounts } from './pages/large-accounts.js';
import { measureOverload } from './pages/overload.js';
import { checkRows, compareData } from './pages/peer/compare-data.js';
import { startPeer } from './pages/peer/postgraphile.js';
import { preparePeerPrograms } from './pages/peer/programs.js';
import type { PageName } from './pages/queries.js';
import { renderComparison, renderPages } from './pages/report.js';
import { type PageServer, runRounds } from './pages/rounds.js';

/** Resolves to its report. */
type Part = (plan: PagesPlan, options: ClusterOptions, output: Output) => Promise<string>;

const parts: Readonly<Record<PartName, Part>> = {
  peer: measureBesidePeer,
  alone: measureAlone,
  growth: measureGrowth,
  large: measureLargeAccounts,
  overload: measureOverload,
  serve,
};

/** `npm run bench -- --pages`. Each part gets new nodes, because its writes change the rows. Resolves to the report. */
export async function measurePages(
  plan: PagesPlan,
  options: ClusterOptions,
  output: Output,
): Promise<string> {
  const reports: string[] = [];
  for (const name of plan.parts) {
    const releases = new AsyncDisposableStack();
    options.releases.defer(() => releases.disposeAsync());
    const directory = join(options.directory, name);
    reports.push(await parts[name](plan, { ...options, directory, releases }, output));
    await releases.disposeAsync();
  }
  return reports.join('\n');
}

async function measureBesidePeer(plan: PagesPlan, options: ClusterOptions, output: Output): Promise<string> {
  const programs = await preparePeerPrograms(process.env, output);
  const gateway = await startLoadedGateway(generateTables(usualOrgCount), options, output);
  const peer = await output.terminal.showProgress(
    'Starting PostgreSQL and PostGraphile',
    startPeer(programs, options),
  );
  const checkPage = (page: PageName) => compareData(page, gateway, peer);
  const results = await runRounds([peer, gateway], { ...plan, checkPage }, output);
  return `${renderComparison(results, peer.target.name)}\nThe compared data was equal. The peer ran on ${programs.versions}.`;
}

async function measureAlone(plan: PagesPlan, options: ClusterOptions, output: Output): Promise<string> {
  const gateway = await startLoadedGateway(generateTables(usualOrgCount), options, output);
  const checkPage = (page: PageName) => checkRows(page, gateway);
  return renderPages(await runRounds([gateway], { ...plan, checkPage }, output));
}

async function measureGrowth(plan: PagesPlan, options: ClusterOptions, output: Output): Promise<string> {
  async function startWith(orgCount: number): Promise<PageServer> {
    const directory = join(options.directory, String(orgCount));
    const gateway = await startLoadedGateway(generateTables(orgCount), { ...options, directory }, output);
    const target = { ...gateway.target, name: `${orgCount} organizations` };
    return { ...gateway, target, pickVisit: (random) => pickUsualVisit(random, orgCount) };
  }
  const grown = await startWith(10 * usualOrgCount);
  const usual = await startWith(usualOrgCount);
  const checkPage = async (page: PageName) => {
    await checkRows(page, usual);
    await checkRows(page, grown);
  };
  return renderComparison(await runRounds([usual, grown], { ...plan, checkPage }, output), usual.target.name);
}

/** Serves the usual rows until the signal aborts. */
async function serve(_plan: PagesPlan, options: ClusterOptions, output: Output): Promise<string> {
  const { terminal, signal } = output;
  const { target, databasePids, tokens, settings } = await startLoadedGateway(
    generateTables(usualOrgCount),
    options,
    output,
  );
  const settingsPath = join(options.directory, 'gateway.env');
  await writeFile(
    settingsPath,
    Object.entries(settings).map(([name, value]) => `${name}=${value}\n`),
  );

  terminal.say(
    `Gateway: ${target.url}/graphql, process ${target.pid}. Leader: process ${databasePids.join()}`,
  );
  terminal.say(`Settings for another gateway: ${settingsPath}`);
  terminal.say(`Token of user 1: ${tokens.sign(1)}`);
  terminal.say('Ready. Ctrl-C stops the gateway and the nodes');
  if (!signal.aborted) await once(signal, 'abort');
  return '';
}
