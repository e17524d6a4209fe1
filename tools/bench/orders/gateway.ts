import { cp } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { packageRoot } from '../../../src/base/package-root.js';
import type { PrivateCluster } from '../../testkit/private-cluster.js';
import { BenchCluster, type ClusterOptions } from '../harness/bench-cluster.js';
import { type TargetOptions, comparisonFlags, startGateway } from '../harness/bench-targets.js';
import type { TableReader } from './conditions.js';
import { countTo, generateTables } from './dataset.js';
import type { OrderSystem } from './rounds.js';
import { ordersFolder, readSpaces } from './spaces.js';

const memoryBytes = 2 ** 30;
const rowsPerRead = 5_000;

const selectRows = `local name, columns, offset, limit = ...
  local rows = {}
  for i, tuple in ipairs(box.space[name]:select({}, {offset = offset, limit = limit, fullscan = true})) do
    rows[i] = {}
    for _, column in ipairs(columns) do
      local value = tuple[column]
      if value == nil then
        value = box.NULL
      elseif type(value) ~= 'number' then
        value = tostring(value)
      end
      rows[i][column] = value
    end
  end
  return rows`;

/** Resolves when the nodes have the first rows, and the operations are beside their configuration. */
export async function startLoadedCluster(
  nodeCount: number,
  { tarantool, directory, releases }: ClusterOptions,
): Promise<BenchCluster> {
  const names = countTo(nodeCount).map((number) => `instance00${number}`);
  const cluster = await BenchCluster.start(tarantool, directory, {
    names,
    memoryBytes,
    spaces: await readSpaces(),
  });
  releases.defer(() => cluster.stop());
  for (const [space, rows] of generateTables()) await cluster.writeRows(space, rows.map(Object.values));

  const project = dirname(cluster.configPath);
  const library = 'node_modules/decimal.js';
  await cp(join(ordersFolder, 'operations/orders.ts'), join(project, 'operations/orders.ts'));
  await cp(join(packageRoot, library), join(project, library), { recursive: true });
  return cluster;
}

export async function startOrderGateway(
  options: TargetOptions,
  traffic: Pick<OrderSystem, 'requests' | 'ledger'>,
): Promise<OrderSystem> {
  const { name, url, pid } = await startGateway({ ...options, nodeFlags: comparisonFlags });
  const { nodes } = options.cluster;
  const leader = nodes.process(await nodes.waitForLeader());
  return { ...traffic, name, url, serverPid: pid, databasePid: leader.pid };
}

/** Reads the rows of one node, without a gateway. */
export function createNodeReader(nodes: PrivateCluster, name: string): TableReader {
  return async (space, columns) => {
    const rows: unknown[] = [];
    while (true) {
      const page = [await nodes.evaluate(name, selectRows, space, columns, rows.length, rowsPerRead)].flat();
      rows.push(...page);
      if (page.length < rowsPerRead) return rows;
    }
  };
}
