import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { alignColumns } from '../../../src/base/terminal.js';
import { BareCluster } from '../../testkit/bare-cluster.js';
import { Tokens } from '../../testkit/tokens.js';
import { BenchCluster, type ClusterOptions } from '../harness/bench-cluster.js';
import { type BenchTarget, type LoadLimits, startGateway } from '../harness/bench-targets.js';
import { type ComparePlan, type Output, compare } from '../harness/compare.js';
import { format, formatRatio } from '../harness/format-results.js';
import type { LoadReport } from '../harness/load.js';
import { readMainThreadCpuMs } from '../harness/process-usage.js';
import { median, spreadOf } from '../harness/results.js';
import { many, mutation } from '../harness/workloads.js';
import { requestOf } from './write-kinds.js';

/* What one update costs the main thread of the leader, beside bare nodes that store only the row, its reply and its log entry. */

const rowCount = 1_000;
/** As many as a gateway gets from its load process. */
const bareClientCount = 32;
const bareMemoryBytes = 2 ** 30;
const owner = 'ada';

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'owner', type: 'string' },
  { name: 'balance', type: 'integer' },
];
const isOwner = { owner: { claim: 'sub' } };
const spaces = { accounts: { fields }, wallets: { read: isOwner, write: isOwner, fields } };

const defineBareUpdate = `
  local function create(name, parts)
    local space = box.schema.space.create(name, {is_sync = true})
    space:create_index('id', {parts = parts})
    return space
  end
  local replies, entries = create('replies', {1, 'string'}), create('entries', {1, 'unsigned'})
  local number = 0
  function update(key, id, balance)
    number = number + 1
    box.begin()
    local previous = box.space.rows:get(id)
    local row = box.space.rows:replace({id, '${owner}', balance})
    replies:insert({key, row})
    entries:insert({number, previous, row})
    box.commit()
    return {status = 'ok', value = row}
  end`;

const countStoredRows = `local stat = box.stat()
  return stat.INSERT.total + stat.REPLACE.total + stat.UPDATE.total`;
/** Tarantool 2.6 has no such counter. */
const countAllocatedBytes = `return rawget(_G, 'misc') and misc.getmetrics().gc_allocated or 'unknown'`;

interface Leader {
  readonly pid: number;
  readonly run: (chunk: string) => Promise<unknown>;
}

interface Cost {
  readonly cpuMicros: number;
  readonly storedRows: number;
  readonly garbageKb: number;
}

/** A way to update a row, and what an update has cost its leader in each run. */
interface Side extends BenchTarget {
  readonly costs: readonly Cost[];
}

/** Resolves to the report. Rejects like `compare`. */
export async function measureLeaderCost(
  options: ClusterOptions,
  plan: ComparePlan,
  output: Output,
): Promise<string> {
  const site = { ...options, directory: join(options.directory, 'leader-cost') };
  const sides = await startOwnSides(site);
  const limit = options.tarantool.engine === 'tarantool2' ? null : await startBareSide(site);
  if (limit !== null) sides.push(limit);
  await compare(sides, { ...plan, workloads: [mutation] }, output);

  const header = ['one update', 'main thread of the leader, µs', 'relative', 'WAL rows', 'Lua garbage, kB'];
  return ['', ...alignColumns([header, ...sides.map((side) => toCells(side, limit))])].join('\n');
}

async function startOwnSides({ tarantool, directory, releases }: ClusterOptions): Promise<Side[]> {
  const cluster = await BenchCluster.start(tarantool, directory, { spaces });
  releases.defer(() => cluster.stop());
  for (const space of Object.keys(spaces)) await cluster.addRows(space, rowCount, `{id, '${owner}', 0}`);

  const tokens = new Tokens();
  const headers = { authorization: `Bearer ${tokens.sign(owner)}` };
  const createUpdate = (name: string, index: number) => ({
    ...requestOf(name, { id: (index % rowCount) + 1, balance: index }),
    headers,
  });
  const gateway = await startGateway(
    { cluster, directory, releases, probe: createUpdate('updateAccount', 0) },
    {
      ...(await tokens.writeKey(directory)),
      RATE_LIMIT: '0',
      JWT_ROLE_PERMISSIONS: 'user=accounts:read,accounts:write,wallets:read,wallets:write',
    },
  );

  const leader = { pid: cluster.leaderPids[0] ?? 0, run: (chunk: string) => cluster.evaluate(chunk) };
  function createOwnSide(name: string, mutationName: string): Side {
    const requests = many((index) => createUpdate(mutationName, index), 2 * rowCount);
    return createSide(name, leader, (limits) => gateway.run({ name, requests }, limits));
  }
  return [createOwnSide('plain', 'updateAccount'), createOwnSide('under rules', 'updateWallet')];
}

async function startBareSide(site: ClusterOptions): Promise<Side> {
  const { leader } = await BareCluster.start({ ...site, memoryBytes: bareMemoryBytes });
  await leader.run(defineBareUpdate);

  return createSide('the limit: bare nodes', leader, async ({ durationMs, maxResponses }) => {
    const startedAt = performance.now();
    const latenciesMs: number[] = [];
    let sentCount = 0;
    async function runClient(): Promise<void> {
      while (performance.now() - startedAt < durationMs && sentCount < maxResponses) {
        const sentAt = performance.now();
        sentCount += 1;
        await leader.call('update', [randomUUID(), sentCount % rowCount, sentCount]);
        latenciesMs.push(performance.now() - sentAt);
      }
    }
    await Promise.all(Array.from({ length: bareClientCount }, runClient));
    const elapsedMs = performance.now() - startedAt;
    return { elapsedMs, latenciesMs: Float64Array.from(latenciesMs), problems: [] };
  });
}

function createSide(name: string, leader: Leader, load: (limits: LoadLimits) => Promise<LoadReport>): Side {
  const costs: Cost[] = [];
  const run: BenchTarget['run'] = async (_, limits) => {
    const before = await readTotals(leader);
    const report = await load(limits);
    const after = await readTotals(leader);
    const perUpdate = (key: keyof Cost) => (after[key] - before[key]) / report.latenciesMs.length;
    costs.push({
      cpuMicros: perUpdate('cpuMicros'),
      storedRows: perUpdate('storedRows'),
      garbageKb: perUpdate('garbageKb'),
    });
    return report;
  };
  return { name, pid: leader.pid, url: '', run, costs };
}

async function readTotals(leader: Leader): Promise<Cost> {
  const storedRows = Number(await leader.run(countStoredRows));
  const garbageBytes = Number(await leader.run(countAllocatedBytes));
  return {
    cpuMicros: 1_000 * (await readMainThreadCpuMs(leader.pid)),
    storedRows,
    garbageKb: garbageBytes / 1_000,
  };
}

function toCells({ name, costs }: Side, limit: Side | null): string[] {
  // The first run was the warm-up.
  const medianOf = (key: keyof Cost) => median(costs.slice(1).map((cost) => cost[key]));
  const ratios = costs.map((cost, run) => cost.cpuMicros / (limit?.costs[run]?.cpuMicros ?? NaN)).slice(1);
  return [
    name,
    format(medianOf('cpuMicros')),
    limit === null ? '' : formatRatio(spreadOf(ratios)),
    medianOf('storedRows').toFixed(1),
    Number.isNaN(medianOf('garbageKb')) ? '' : medianOf('garbageKb').toFixed(1),
  ];
}
