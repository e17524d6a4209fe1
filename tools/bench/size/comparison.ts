import { z } from 'zod';
import type { TarantoolBinary } from '../../../src/node-setup/tarantool-binary.js';
import { evaluateInFiles } from '../../testkit/archive/read-restored.js';
import type { PrivateCluster } from '../../testkit/private-cluster.js';
import type { Arrival } from '../../testkit/traffic.js';
import { assertExamined } from '../harness/bench-targets.js';
import { chooseWrite, rowExpressions } from './orders.js';

/** How many writes each order shows, by its id. Orders without a write are absent. */
type WriteCounts = ReadonlyMap<number, number>;

/** The count of an order whose state no write explains. */
const damaged = -1;
/** Few enough for the time limit of a call. */
const idsPerCall = 50_000;
const countsSchema = z.array(z.tuple([z.number(), z.number()]));

/** A Lua function that lists the write counts of a range of ids. Without `last`, the range ends with the space. */
const listCounts = `function(loaded_rows, first, last)
  local REVISION = 7
  local function count_writes(id, row)
    local is_loaded = id <= loaded_rows
    local gets_updates = is_loaded and id % 2 == 0
    if row == nil then
      if gets_updates then return ${damaged} end
      return is_loaded and 1 or 0
    end
    local stored, generated = row:totable(), ${rowExpressions.orders}
    if gets_updates then generated[REVISION] = stored[REVISION] end
    for field = 1, math.max(#stored, #generated) do
      if stored[field] ~= generated[field] then return ${damaged} end
    end
    return is_loaded and stored[REVISION] or 1
  end

  local orders, counts = box.space.orders, {}
  for id = first, last or math.max(loaded_rows, orders.index[0]:max()[1]) do
    local count = count_writes(id, orders:get(id))
    if count ~= 0 then table.insert(counts, {id, count}) end
    if id % 2000 == 0 then require('fiber').yield() end
  end
  return counts
end`;

/** Reads all orders of the leader. No client may write meanwhile. */
export async function readLeaderCounts(cluster: PrivateCluster, loadedRows: number): Promise<WriteCounts> {
  const leader = await cluster.waitForLeader();
  const highestId = Number(await cluster.evaluate(leader, 'return box.space.orders.index[0]:max()[1]'));
  const counts = new Map<number, number>();
  for (let first = 1; first <= Math.max(loadedRows, highestId); first += idsPerCall) {
    const last = first + idsPerCall - 1;
    const reply = await cluster.evaluate(leader, `return (${listCounts})(...)`, loadedRows, first, last);
    for (const [id, count] of countsSchema.parse(reply)) counts.set(id, count);
  }
  return counts;
}

/** Reads all orders in the data files of a node. */
export async function readRestoredCounts(
  { tarantool, folder }: { readonly tarantool: TarantoolBinary; readonly folder: string },
  loadedRows: number,
): Promise<WriteCounts> {
  const reply = await evaluateInFiles(tarantool, folder, `(${listCounts})(${loadedRows}, 1)`);
  return new Map(countsSchema.parse(reply));
}

/** Data shows some moment within this period. */
export interface Period {
  readonly startedAt: number;
  readonly endedAt: number;
}

interface History extends Period {
  readonly arrivals: readonly Arrival[];
  readonly loadedRows: number;
}

/**
 * Describes each order that lacks a write acknowledged before the period, or has a write that was not sent by the end of the period.
 * @throws LoadError if no write was acknowledged before the period
 */
export function findDifferences(counts: WriteCounts, history: History): readonly string[] {
  const bounds = new Map<number, { min: number; max: number }>();
  const getBounds = (id: number) => bounds.get(id) ?? { min: 0, max: 0 };
  for (const [number, { dueAt, latencyMs }] of history.arrivals.entries()) {
    const { id } = chooseWrite(number, history.loadedRows);
    const expected = getBounds(id);
    if (dueAt + latencyMs < history.startedAt) expected.min += 1;
    if (dueAt <= history.endedAt) expected.max += 1;
    bounds.set(id, expected);
  }

  const dueOrders = [...bounds.values()].filter(({ min }) => min > 0);
  assertExamined('orders with an acknowledged write', dueOrders.length);

  const differences: string[] = [];
  for (const id of new Set([...counts.keys(), ...bounds.keys()])) {
    const count = counts.get(id) ?? 0;
    const { min, max } = getBounds(id);
    if (count === damaged) differences.push(`order ${id} is lost, or has values that no client wrote`);
    else if (count < min) differences.push(`order ${id} has ${count} of ${min} acknowledged writes`);
    else if (count > max) differences.push(`order ${id} has ${count} writes, but clients sent ${max}`);
  }
  return differences;
}
