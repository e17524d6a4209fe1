import { alignColumns } from '../../../src/base/terminal.js';
import { GraphQLClient } from '../../testkit/graphql-client.js';
import { writeOperations } from '../../testkit/private-config.js';
import { waitFor } from '../../testkit/wait-for.js';
import { type BenchTarget, LoadError, startGateway, type TargetOptions } from '../harness/bench-targets.js';
import { compare, type Output, type ScalablePlan } from '../harness/compare.js';
import { format, formatRatio } from '../harness/format-results.js';
import { median, spreadOf } from '../harness/results.js';
import { many } from '../harness/workloads.js';
import { requestOf } from './write-kinds.js';

/* How many rows a serializable task with `each` updates in a second, beside plain mutations on the same gateway. */

/** No fewer than the accounts of `measureWrites`. */
const rowCounts = { full: 20_000, quick: 2_000 };
const mutatedRows = 1_000;

const operations = `
import { mutation, t, task } from 'employee-gateway';
export const payInterest = task(
  { as: 'task', each: { space: 'accounts' }, writes: ['accounts'], isolation: 'serializable', readOwnWrites: true },
  ({ row }, db) => db.accounts.update(row.id, { balance: row.balance + 1 }),
);
export const startInterest = mutation({ returns: t.boolean, writes: [] }, (_args, db) => {
  payInterest.enqueue(db, {});
  return true;
});`;

const isDone = `return require('records.tasks.storage').read_kind('payInterest').rows == 0`;
const sumBalances = `return box.space.accounts:pairs():map(function(row) return row.balance end):sum()`;

/** Resolves to the report. The cluster must have `writeSpaces`. Rejects with LoadError. */
export async function measureEach(
  options: TargetOptions,
  plan: ScalablePlan,
  output: Output,
): Promise<string> {
  const { cluster } = options;
  const rowCount = plan.isQuick ? rowCounts.quick : rowCounts.full;
  await cluster.addRows('accounts', rowCount, `{id, id .. '@a.org', 0}`);
  await writeOperations(cluster.configPath, operations);
  const gateway = await startGateway(options);
  const client = new GraphQLClient(gateway.url);

  async function measureRowRate(): Promise<number> {
    const sumBefore = Number(await cluster.evaluate(sumBalances));
    const startedAt = performance.now();
    await client.ask({ query: 'mutation { startInterest }' });
    await waitFor('the task is done', () => cluster.evaluate(isDone), { timeoutMs: 60_000 });
    const seconds = (performance.now() - startedAt) / 1_000;
    const updated = Number(await cluster.evaluate(sumBalances)) - sumBefore;
    if (updated !== rowCount) throw new LoadError(`each has updated ${updated} of ${rowCount} rows`);
    return rowCount / seconds;
  }

  const rowRates: number[] = [];
  const runBoth: BenchTarget['run'] = async (workload, limits) => {
    rowRates.push(await measureRowRate());
    return gateway.run(workload, limits);
  };
  const update = (index: number) =>
    requestOf('updateAccount', { id: (index % mutatedRows) + 1, balance: index });
  const workloads = [{ name: 'beside each', requests: many(update, 2 * mutatedRows) }];
  const measurements = await compare([{ ...gateway, run: runBoth }], { ...plan, workloads }, output);

  const mutationRates = measurements.map(({ perSecond }) => perSecond);
  // The first run was the warm-up.
  const measuredRates = rowRates.slice(1);
  const ratios = measuredRates.map((rate, round) => rate / (mutationRates[round] ?? NaN));
  const figures = [
    format(median(mutationRates)),
    format(median(measuredRates)),
    formatRatio(spreadOf(ratios)),
  ];
  return ['', ...alignColumns([['updates/s', 'rows/s with each', 'relative'], figures])].join('\n');
}
