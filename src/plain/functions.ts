/* The functions of the role that read, as docs/architecture.md describes them. They reject like a session. */
import type { RowFilter } from '../records/query/filter.js';
import type { Key } from '../records/query/order.js';
import type { Scan } from '../records/store/reader.js';
import { maxFrameLength } from '../tarantool/frames.js';
import type { Tuple } from '../tarantool/msgpack.js';
import type { WantedBuckets } from './coverage.js';
import { countRows, readList } from './lists.js';
import { isCollated, sortKeys } from './merging.js';
import { addRole, Refusal } from './session.js';
import type { TableReader } from './table-reader.js';
import { equalIteratorOf } from './table.js';
import { toKeyPart, toRow } from './wire.js';

interface Target {
  readonly space: string;
  readonly buckets?: WantedBuckets;
}

export type OpenReader = (target: Target) => Promise<TableReader>;

interface Rows {
  readonly rows: readonly unknown[];
  readonly bytes: number;
}

/** Requests of one call in flight. The node also serves its own application, with 768 at a time by default. */
const maxLookups = 32;
const maxLists = 8;

const coverageOf = ({ buckets }: TableReader) => buckets && { buckets: String(buckets) };

const rowsOf = (reader: TableReader, tuples: readonly Tuple[]): Rows => ({
  ...coverageOf(reader),
  rows: tuples.map((tuple) => toRow(reader.table.space, tuple)),
  bytes: tuples.flat().reduce((sum, field) => sum + (field?.length ?? 0), 0),
});

async function get(
  { ids, ...target }: Target & { ids?: readonly unknown[] },
  open: OpenReader,
): Promise<Rows> {
  if (ids === undefined) throw new Refusal(`The nodes do not record changes: ${addRole}`);
  const reader = await open(target);
  const keys = ids
    .map((id) => reader.table.space.key.map((field, at) => toKeyPart([id].flat()[at], field)))
    .filter((key) => !key.includes(undefined));
  const iterator = equalIteratorOf(reader.table, reader.table.primary);
  const found: Tuple[] = [];
  while (keys.length > 0) {
    const next = keys.splice(0, Math.min(maxLookups, reader.batchRows));
    const batches = await Promise.all(next.map((key) => reader.select({ index: 0, iterator, key }, 1)));
    found.push(...batches.flatMap(({ tuples }) => tuples).filter((tuple) => reader.covers(tuple)));
  }
  return rowsOf(reader, found);
}

/** With `merge`, the keys of the pages of several shards, it reads no rows. */
async function readPage(scan: Scan & { merge?: readonly (readonly Key[])[] }, open: OpenReader) {
  const reader = await open(scan);
  const { table, buckets } = reader;
  if (scan.merge) return { ...rowsOf(reader, []), merged: sortKeys(table, scan, scan.merge.flat()) };
  const rows = rowsOf(reader, await readList(reader, scan));
  return buckets === null ? rows : { ...rows, is_collated: isCollated(table, scan) };
}

/** Omits the last pages if the first are large. */
async function pages(scans: readonly Scan[], open: OpenReader): Promise<{ pages: readonly Rows[] }> {
  const read: Rows[] = [];
  while (read.length < scans.length && read.reduce((sum, { bytes }) => sum + bytes, 0) < maxFrameLength)
    read.push(
      ...(await Promise.all(
        scans.slice(read.length, read.length + maxLists).map((scan) => readPage(scan, open)),
      )),
    );
  return { pages: read };
}

async function count(
  { filter, ...target }: Target & { filter: RowFilter },
  open: OpenReader,
): Promise<{ count: number }> {
  const reader = await open(target);
  return { ...coverageOf(reader), count: await countRows(reader, filter) };
}

/** By name. Their arguments come from this process, so they are not validated. */
export const readFunctions: Readonly<Record<string, typeof get | typeof pages | typeof count>> = {
  'records.get': get,
  'records.pages': pages,
  'records.count': count,
};
