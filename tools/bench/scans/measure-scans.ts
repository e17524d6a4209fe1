import { join } from 'node:path';
import { writeTable } from '../../testkit/generated-table.js';
import { releaseSpaces, runToEnd } from '../../testkit/project-commands.js';
import type { ClusterOptions } from '../harness/bench-cluster.js';
import { gatewayName } from '../harness/bench-targets.js';
import type { Output } from '../harness/compare.js';
import { format } from '../harness/format-results.js';
import { readTotalCpuMs } from '../harness/process-usage.js';
import type { Question } from './answers.js';
import type { PartName, ScansPlan } from './arguments.js';
import { measureImportLimit } from './import-limit.js';
import { measureFirm } from './measure-firm.js';
import {
  createOrderTables,
  generateOrderTables,
  member,
  orderQuestions,
  restrictToMember,
  spacesWithRules,
} from './orders.js';
import { renderImport, renderSlowdowns, renderSpeeds } from './report.js';
import { compareSides, createReader } from './rounds.js';
import { type Run, importOrders, startGatewayWithTokens, startSite } from './site.js';
import { startSqlSession } from './sql-session.js';
import { generateVariedQueries, generateVariedSpaces } from './varied-queries.js';
import { loadWideTable, wideQuestions } from './wide-table.js';

/** Resolves to its report. `releases` stops what only this part needs. */
type Part = (run: Run, releases: AsyncDisposableStack) => Promise<string>;

const parts: Readonly<Record<PartName, Part>> = {
  peer: (run) => measureBesidePostgres(run, orderQuestions),
  growth: measureGrowth,
  rule: measureRule,
  lasting: measureLasting,
  wide: measureWide,
  firm: measureFirm,
};

/** The targets for the relative time of each question. */
const maxSlowdowns = { growth: 12, rule: 2, lasting: 1.3 };

/** `npm run bench -- --scans`. All parts share one cluster and one import of the orders. Resolves to the report. */
export async function measureScans(
  plan: ScansPlan,
  options: ClusterOptions,
  output: Output,
): Promise<string> {
  const sql = await output.terminal.showProgress('Starting PostgreSQL', startSqlSession(options));
  const site = await startSite(options, output);
  const run: Run = { ...plan, site, sql, output, askPostgres: (question) => sql.query(question.sql) };
  const version = await sql.query('show server_version');
  const reports = [`PostgreSQL ${version.join()}, ${format(plan.rows)} orders, ${plan.rounds} rounds`];
  if (plan.parts.some((name) => name !== 'wide' && name !== 'firm'))
    reports.push(await output.terminal.showProgress('Importing the orders', measureImport(run)));
  for (const name of plan.parts) {
    const releases = new AsyncDisposableStack();
    options.releases.defer(() => releases.disposeAsync());
    reports.push(await parts[name](run, releases));
    await releases.disposeAsync();
  }
  return [...reports, '', 'The compared answers were equal.'].join('\n');
}

async function measureImport({ site, sql, rows }: Run): Promise<string> {
  const cost = await importOrders(site, rows);
  await sql.query(createOrderTables);
  await sql.copy('customers', join(site.directory, 'customers.csv'));
  const cpuBeforeMs = await readTotalCpuMs([sql.serverPid]);
  const startedAt = performance.now();
  await sql.copy('orders', join(site.directory, 'orders.csv'));
  const elapsedMs = performance.now() - startedAt;
  const cpuMs = (await readTotalCpuMs([sql.serverPid])) - cpuBeforeMs;
  // Leaves PostgreSQL no background work for the rounds.
  await sql.query('vacuum analyze; checkpoint');

  const { tarantool } = site.cluster;
  const limitCpuMs =
    tarantool.engine === 'tarantool2' ? null : await measureImportLimit({ ...site, tarantool }, rows);
  return renderImport(cost, { copy: { elapsedMs, cpuMs }, limitCpuMs });
}

async function measureBesidePostgres(
  { site, askPostgres, rounds, output }: Run,
  questions: readonly Question[],
): Promise<string> {
  const subject = { name: gatewayName, ask: createReader(site), reference: askPostgres };
  const baseline = { name: 'PostgreSQL', ask: askPostgres };
  return renderSpeeds(await compareSides({ questions, subject, baseline, rounds }, output));
}

async function measureGrowth(
  { site, askPostgres, rows, rounds, output }: Run,
  releases: AsyncDisposableStack,
): Promise<string> {
  const tenth = Math.round(rows / 10);
  const directory = join(site.directory, 'tenth');
  const small = await startSite({ tarantool: site.cluster.tarantool, directory, releases }, output);
  await output.terminal.showProgress('Importing a tenth of the orders', importOrders(small, tenth));

  const subject = { name: `${format(rows)} rows`, ask: createReader(site), reference: askPostgres };
  const baseline = { name: `${format(tenth)} rows`, ask: createReader(small) };
  const timings = await compareSides({ questions: orderQuestions, subject, baseline, rounds }, output);
  return renderSlowdowns(timings, maxSlowdowns.growth);
}

async function measureRule(
  { site, sql, askPostgres, rows, rounds, output }: Run,
  releases: AsyncDisposableStack,
): Promise<string> {
  await output.terminal.showProgress('Releasing the rules', releaseSpaces(site, spacesWithRules));
  const { memberships } = generateOrderTables(rows);
  await runToEnd(site, ['import', memberships.name, await writeTable(site.directory, memberships)]);
  const signIn = await startGatewayWithTokens({ ...site, releases }, 'orders:read,customers:read');
  const { url, headers } = signIn(member);

  const subject = {
    name: 'with the rule',
    ask: createReader({ ...site, url }, { headers }),
    reference: (question: Question) => sql.query(restrictToMember(question.sql)),
  };
  const baseline = { name: 'without a rule', ask: createReader(site), reference: askPostgres };
  const timings = await compareSides({ questions: orderQuestions, subject, baseline, rounds }, output);
  return renderSlowdowns(timings, maxSlowdowns.rule);
}

/** Compares the two followers, which have served no reads yet. Unlike "before" and "after" on one node, they can take turns. */
async function measureLasting({ site, askPostgres, rows, rounds, output }: Run): Promise<string> {
  const { terminal } = output;
  const spaces = generateVariedSpaces(Math.round(rows / 25));
  const folder = join(site.directory, 'varied');
  for (const space of spaces) await writeTable(folder, space);
  await releaseSpaces(site, Object.fromEntries(spaces.map(({ name, declaration }) => [name, declaration])));
  await terminal.showProgress(`Importing ${spaces.length} spaces`, runToEnd(site, ['import', folder]));

  const [usedNode = '', freshNode = ''] = site.cluster.followers;
  const askUsed = createReader(site, { node: usedNode });
  const queries = generateVariedQueries(spaces);
  const sendQueries = async () => {
    for (const query of queries) await askUsed(query);
  };
  await terminal.showProgress('Sending other queries', sendQueries());

  const subject = { name: `after ${format(queries.length)} queries`, ask: askUsed, reference: askPostgres };
  const baseline = {
    name: 'fresh node',
    ask: createReader(site, { node: freshNode }),
    reference: askPostgres,
  };
  const timings = await compareSides({ questions: orderQuestions, subject, baseline, rounds }, output);
  return renderSlowdowns(timings, maxSlowdowns.lasting);
}

async function measureWide(run: Run): Promise<string> {
  const rowCount = Math.round(run.rows / 5);
  await run.output.terminal.showProgress(
    'Importing the wide table',
    loadWideTable(run.site, run.sql, { rowCount }),
  );
  return `\nThe wide table, ${format(rowCount)} rows:${await measureBesidePostgres(run, wideQuestions)}`;
}
