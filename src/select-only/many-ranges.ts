/* Reads several ranges. A list of ids has one for each, so their first requests are sent together. */
import type { Tuple } from '../tarantool/msgpack.js';
import type { Ranges } from './choices.js';
import { scanRange, type RangeScan } from './range-scan.js';
import type { TableReader } from './table-reader.js';

/** Requests in flight. The node also serves its own application, with 768 at a time by default. */
const maxAtOnce = 32;

/** One range after the other. Rejects like the reader. */
export async function* scanEach(reader: TableReader, scans: readonly RangeScan[]): AsyncGenerator<Tuple> {
  for (let [at, size] = [0, 1]; at < scans.length; at += size, size = Math.min(2 * size, maxAtOnce)) {
    // Together no more than one batch: the caller may never take them.
    const wanted = Math.max(2, Math.floor(reader.batchRows / size));
    const group = scans
      .slice(at, at + size)
      .map((scan) => scanRange(reader, { ...scan, wanted: Math.min(scan.wanted, wanted) }));
    const firsts = await Promise.all(group.map((rows) => rows.next()));
    for (const [place, rows] of group.entries()) {
      const first = firsts[place];
      if (first === undefined || first.done === true) continue;
      yield first.value;
      yield* rows;
    }
  }
}

/** Each row once, also if ranges overlap. Rejects like the reader. */
export async function* scanAll(reader: TableReader, ranges: Ranges): AsyncGenerator<Tuple> {
  const seen = new Set<string>();
  const isNew = (tuple: Tuple): boolean => {
    const key = reader.table.primary.parts.map(({ field }) => tuple[field]?.toString('latin1')).join();
    return seen.size < seen.add(key).size;
  };
  const scans = ranges.map((range) => ({ ...range, descending: false, after: null, wanted: 100 }));
  for await (const tuple of scanEach(reader, scans)) if (ranges.length === 1 || isNew(tuple)) yield tuple;
}

/** Null if there are more than `max`. Rejects like the reader. */
export const readFew = (reader: TableReader, ranges: Ranges, max: number): Promise<readonly Tuple[] | null> =>
  reader.attempt(async () => {
    const found: Tuple[] = [];
    for await (const tuple of scanAll(reader, ranges)) if (found.push(tuple) > max) return null;
    return found;
  });
