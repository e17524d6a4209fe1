import { z } from 'zod';
import type { BenchCluster } from '../harness/bench-cluster.js';

const bytesByName = z.array(z.tuple([z.string(), z.number()]));

const spaceMemory = z.object({
  rows: z.number(),
  valueBytes: z.number(),
  /** The values, the headers of the rows, and what the allocator rounds up. */
  rowBytes: z.number(),
  /** The rows and their indexes. */
  totalBytes: z.number(),
  indexes: bytesByName,
});

/** `name` can be a prefix, because the name of a full-text index ends with a hash. */
const describeSpace = `local name = ...
  local space = box.space[box.space._space.index.name:select(name, {iterator = 'GE', limit = 1})[1].id]
  local stat = space:stat().tuple.memtx
  local row_bytes = stat.data_size + stat.header_size + stat.field_map_size + stat.waste_size
  local memory = {rows = space:len(), valueBytes = stat.data_size, rowBytes = row_bytes, totalBytes = row_bytes, indexes = {}}
  for _, index in box.space._index:pairs(space.id) do
    local bytes = space.index[index.iid]:bsize()
    table.insert(memory.indexes, {index.name, bytes})
    memory.totalBytes = memory.totalBytes + bytes
  end
  return memory`;

const describeValues = `local space, sizes = box.space[...], {}
  local row = space.index[0]:max()
  for number, field in ipairs(space:format()) do
    table.insert(sizes, {field.name, #require('msgpack').encode(row[number])})
  end
  return sizes`;

/** A replaced row keeps its memory while Lua refers to it. */
const collectGarbage = 'collectgarbage() collectgarbage()';

export async function readSpaceMemory(
  cluster: BenchCluster,
  name: string,
): Promise<z.infer<typeof spaceMemory>> {
  await cluster.evaluate(collectGarbage);
  return spaceMemory.parse(await cluster.evaluate(describeSpace, name));
}

/** Resolves to the size of each value in the last row of a space. */
export async function readValueBytes(
  cluster: BenchCluster,
  name: string,
): Promise<z.infer<typeof bytesByName>> {
  return bytesByName.parse(await cluster.evaluate(describeValues, name));
}

/** Resolves to the used part of `memtx.memory`, as `check` and the metrics report it. */
export async function readUsedBytes(cluster: BenchCluster): Promise<number> {
  await cluster.evaluate(collectGarbage);
  return Number(await cluster.evaluate("return require('records.storage.capacity').memory().used"));
}
