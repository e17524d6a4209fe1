import { join } from 'node:path';
import { getNodeDirectory } from '../../../src/node-setup/node-command.js';
import {
  type TimedLine,
  restoreArchive,
  startArchive,
  waitForBase,
  waitUntilArchived,
} from '../../testkit/archive/commands.js';
import { evaluateInFiles } from '../../testkit/archive/read-restored.js';
import { BenchCluster, type ClusterOptions } from '../harness/bench-cluster.js';
import { LoadError } from '../harness/bench-targets.js';
import type { Output } from '../harness/compare.js';

export interface RestoreResults {
  readonly rows: number;
  readonly elapsedMs: number;
  readonly output: readonly TimedLine[];
}

const spaces = {
  customers: {
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'name', type: 'string' },
      { name: 'email', type: 'string', unique: true },
      { name: 'visits', type: 'unsigned' },
    ],
  },
};
const customerRow = `{id, 'Customer ' .. id, 'c' .. id .. '@example.com', 0}`;
const restoredNode = 'instance001';

/** Few enough for the time limit of a call. */
const changesPerCall = 1_000;
/** Updates each row of a range in a transaction of its own. They run in fibers, so that they wait for the quorum together. */
const visitCustomers = `local first, last = ...
  local fibers = {}
  for id = first, last do
    local fiber = require('fiber').new(box.atomic, function() box.space.customers:update(id, {{'+', 4, 1}}) end)
    fiber:set_joinable(true)
    table.insert(fibers, fiber)
  end
  for _, fiber in ipairs(fibers) do assert(fiber:join()) end`;
const countVisited = 'box.space.customers:pairs():filter(function(row) return row[4] == 1 end):length()';

/** Times the restore of one node from an archive with `rows` rows in its base, and one change of each in its log. */
export async function measureRestore(
  { tarantool, directory, releases }: ClusterOptions,
  rows: number,
  { terminal, signal }: Output,
): Promise<RestoreResults> {
  const starting = BenchCluster.start(tarantool, directory, { spaces });
  const cluster = await terminal.showProgress('Starting a cluster to restore', starting);
  releases.defer(() => cluster.stop());
  await terminal.showProgress('Adding the rows', cluster.addRows('customers', rows, customerRow));

  const site = { configPath: cluster.configPath, directory, tarantool };
  const archive = await startArchive(site);
  const stopArchive = async (how: NodeJS.Signals) => {
    archive.signal(how);
    await archive.exited;
  };
  releases.defer(() => stopArchive('SIGKILL'));
  await terminal.showProgress('Copying the base', waitForBase(archive, signal));
  await terminal.showProgress('Changing the rows', changeRows(cluster, rows, signal));
  await stopArchive('SIGTERM');
  await cluster.stop();

  const dataDir = join(directory, 'restored');
  const startedAt = performance.now();
  const restoring = restoreArchive(site, { dataDir, nodes: [restoredNode], signal });
  const output = await terminal.showProgress('Restoring', restoring);
  const elapsedMs = performance.now() - startedAt;

  const counting = evaluateInFiles(tarantool, getNodeDirectory(dataDir, restoredNode), countVisited);
  const visited = await terminal.showProgress('Checking the restored rows', counting);
  if (visited !== rows) throw new LoadError(`the restored node has ${String(visited)} of ${rows} changes`);
  return { rows, elapsedMs, output };
}

/** Resolves when the archive has the changes. */
async function changeRows(cluster: BenchCluster, rows: number, signal: AbortSignal): Promise<void> {
  for (let changed = 0; changed < rows; changed += changesPerCall) {
    signal.throwIfAborted();
    await cluster.evaluate(visitCustomers, changed + 1, Math.min(rows, changed + changesPerCall));
  }
  await waitUntilArchived((...call) => cluster.evaluate(...call));
}
