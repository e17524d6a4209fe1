import { BareCluster } from '../../testkit/bare-cluster.js';
import type { Cell, GeneratedTable } from '../../testkit/generated-table.js';
import type { ClusterOptions } from '../harness/bench-cluster.js';
import { LoadError } from '../harness/bench-targets.js';
import { readTotalCpuMs } from '../harness/process-usage.js';
import { generateOrderTables } from './orders.js';

/* The limit of an import: three bare nodes store the orders with the same types and indexes, and look up each customer, as COPY does. */

const memoryBytes = 2 ** 31;
const rowsPerCall = 1_000;

const defineSpaces = `
  local datetime, decimal = require('datetime'), require('decimal')
  local customers = box.schema.space.create('customers', {is_sync = true})
  customers:create_index('id')
  local orders = box.schema.space.create('orders', {is_sync = true})
  orders:create_index('id')
  orders:create_index('customer_id', {parts = {2, 'unsigned'}, unique = false})
  orders:create_index('placed_at', {parts = {8, 'datetime'}, unique = false})

  function add_customers(rows)
    box.begin()
    for _, row in ipairs(rows) do
      customers:insert(row)
    end
    box.commit()
    return {status = 'ok'}
  end

  function add_orders(rows)
    box.begin()
    for _, row in ipairs(rows) do
      assert(customers:get(row[2]) ~= nil)
      row[7] = decimal.new(row[7])
      row[8] = datetime.parse(row[8])
      orders:insert(row)
    end
    box.commit()
    return {status = 'ok'}
  end`;

/** Resolves to the CPU time of all three nodes, in ms, after they have stopped. Needs Tarantool 3. */
export async function measureImportLimit(options: ClusterOptions, orderCount: number): Promise<number> {
  const releases = new AsyncDisposableStack();
  options.releases.defer(() => releases.disposeAsync());
  const cluster = await BareCluster.start({ ...options, releases, memoryBytes });
  await cluster.leader.run(defineSpaces);
  const { customers, orders } = generateOrderTables(orderCount);
  await addRows(cluster, customers);

  const cpuBeforeMs = await readTotalCpuMs(cluster.pids);
  await addRows(cluster, orders);
  const cpuMs = (await readTotalCpuMs(cluster.pids)) - cpuBeforeMs;
  await releases.disposeAsync();
  return cpuMs;
}

/** Resolves when each node has all rows. Rejects with LoadError if the leader lacks a row. */
async function addRows(cluster: BareCluster, table: GeneratedTable): Promise<void> {
  const { name, rowCount } = table;
  for (const rows of generateBatches(table)) await cluster.leader.call(`add_${name}`, [rows]);
  await cluster.waitForFollowers();
  const storedCount = Number(await cluster.leader.run(`return box.space.${name}:len()`));
  if (storedCount !== rowCount)
    throw new LoadError(`the bare nodes have stored ${storedCount} of ${rowCount} ${name}`);
}

function* generateBatches({ rowCount, generateRow }: GeneratedTable): Generator<readonly Cell[][]> {
  for (let first = 1; first <= rowCount; first += rowsPerCall) {
    const length = Math.min(rowsPerCall, rowCount - first + 1);
    yield Array.from({ length }, (_, offset) => Object.values(generateRow(first + offset)));
  }
}
