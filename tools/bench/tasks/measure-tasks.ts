import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import { alignColumns } from '../../../src/base/terminal.js';
import { writeOperations } from '../../testkit/private-config.js';
import { waitFor } from '../../testkit/wait-for.js';
import { BenchCluster, type ClusterOptions } from '../harness/bench-cluster.js';
import { type BenchTarget, LoadError, startGateway } from '../harness/bench-targets.js';
import { compare, type ComparePlan, type Output } from '../harness/compare.js';
import { format, formatRatio } from '../harness/format-results.js';
import { median, spreadOf } from '../harness/results.js';
import { mutation } from '../harness/workloads.js';

/* `npm run bench -- --tasks`: how soon a task starts, and how many run in a second, beside plain mutations on the same gateway. */

export interface TasksPlan extends ComparePlan {
  /** The number of tasks that wait for later in the second part. */
  readonly rows: number;
}

const operations = `
import { mutation, query, t, task } from 'employee-gateway';
const delaysMs = [];
export const noteDelay = task({ as: 'task', args: { sentAt: t.float } }, ({ sentAt }) => void delaysMs.push(performance.now() - sentAt));
export const askForDelay = mutation({ returns: t.boolean, writes: [] }, (_args, db) => noteDelay.enqueue(db, { sentAt: performance.now() }), () => true);
export const takeDelays = query({ returns: t.list(t.float, { max: 1000 }) }, () => delaysMs.splice(0));
export const hire = task({ as: 'task', writes: ['employees'], concurrency: 100, maxQueued: 2e6, maxQueuedBytes: 1e9 }, (_args, db) =>
  db.employees.add({ name: 'New Employee', position: 'Newcomer', salary: 4000 }),
);`;

const memoryBytes = 2 ** 30;
const delayProbes = 100;
const tasksPerRound = 2_000;
const tasksPerCall = 2_000;
const dayMs = 86_400_000;

const addTasks = `local count, due_at = ...
  box.atomic(function()
    for _ = 1, count do
      require('records.tasks.queue').add({kind = 'hire', payload = {args = '{}'}, bucket = 1, due_at = due_at})
    end
  end)
  require('records.tasks.storage').changed:broadcast()`;
/** Returns the tasks per second, from their commit until all are complete, or until the call must reply. */
const runTasks = `local storage, clock = require('records.tasks.storage'), require('clock')
  local before = storage.read_kind('hire').rows
  ${addTasks}
  local started_at = clock.monotonic()
  while storage.read_kind('hire').rows > before and clock.monotonic() - started_at < 4 do require('fiber').sleep(0.002) end
  return (before + count - storage.read_kind('hire').rows) / (clock.monotonic() - started_at)`;

interface Setting {
  readonly cluster: BenchCluster;
  readonly gateway: BenchTarget;
  readonly plan: TasksPlan;
  readonly output: Output;
}

/** Resolves to the report. Rejects with LoadError. */
export async function measureTasks(
  plan: TasksPlan,
  options: ClusterOptions,
  output: Output,
): Promise<string> {
  const { terminal } = output;
  const starting = BenchCluster.start(options.tarantool, options.directory, { memoryBytes });
  const cluster = await terminal.showProgress('Starting three nodes', starting);
  options.releases.defer(() => cluster.stop());
  await writeOperations(cluster.configPath, operations);
  const gateway = await startGateway({ ...options, cluster });
  const setting = { cluster, gateway, plan, output };

  const table = [['waiting for later', 'start ms, p50', 'p99', 'mutations/s', 'tasks/s', 'relative']];
  table.push(['0', ...(await measureDelays(setting)), ...(await measureRates(setting))]);
  await terminal.showProgress(`Adding ${format(plan.rows)} tasks`, addLaterTasks(setting));
  table.push([format(plan.rows), ...(await measureDelays(setting)), ...(await measureRates(setting))]);
  const note = 'The start counts from the call of enqueue, so it includes the commit.';
  return ['', ...alignColumns(table), note].join('\n');
}

async function addLaterTasks({ cluster, plan, output }: Setting): Promise<void> {
  for (let added = 0; added < plan.rows; added += tasksPerCall) {
    output.signal.throwIfAborted();
    await cluster.evaluate(addTasks, Math.min(tasksPerCall, plan.rows - added), Date.now() + dayMs);
  }
}

async function ask(url: string, query: string): Promise<unknown> {
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(`${url}/graphql`, {
    method: 'POST',
    headers,
    body: JSON.stringify({ query }),
  });
  const text = await response.text();
  if (text.includes('"errors"')) throw new LoadError(text);
  return JSON.parse(text);
}

const delaysSchema = z.object({ data: z.object({ takeDelays: z.array(z.number()) }) });

/** Enqueues single tasks on an idle gateway. Resolves to the median and the 99th percentile of their delays. */
async function measureDelays({ gateway }: Setting): Promise<string[]> {
  for (let probe = 0; probe < delayProbes; probe += 1) {
    await ask(gateway.url, 'mutation { askForDelay }');
    await delay(20);
  }

  const delaysMs: number[] = [];
  await waitFor('all tasks have started', async () => {
    delaysMs.push(...delaysSchema.parse(await ask(gateway.url, '{ takeDelays }')).data.takeDelays);
    return delaysMs.length >= delayProbes;
  });
  const p99 = delaysMs.toSorted((a, b) => a - b)[Math.floor(0.99 * (delayProbes - 1))] ?? NaN;
  return [median(delaysMs).toFixed(1), p99.toFixed(1)];
}

/** Runs plain mutations and tasks with the same write in turns. Resolves to both rates, and to their ratio. */
async function measureRates({ cluster, gateway, plan, output }: Setting): Promise<string[]> {
  const taskRates: number[] = [];
  const runBoth: BenchTarget['run'] = async (workload, limits) => {
    taskRates.push(Number(await cluster.evaluate(runTasks, tasksPerRound, 0)));
    const isIdle = `return box.space['records.tasks'].index.queue:min({'hire', 'running'}) == nil`;
    await waitFor('no task runs', () => cluster.evaluate(isIdle));
    return gateway.run(workload, limits);
  };
  const measurements = await compare(
    [{ ...gateway, run: runBoth }],
    { ...plan, workloads: [mutation] },
    output,
  );

  const mutationRates = measurements.map(({ perSecond }) => perSecond);
  // The first run was the warm-up.
  const measuredTaskRates = taskRates.slice(1);
  const ratios = measuredTaskRates.map((rate, round) => rate / (mutationRates[round] ?? NaN));
  return [format(median(mutationRates)), format(median(measuredTaskRates)), formatRatio(spreadOf(ratios))];
}
