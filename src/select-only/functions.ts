/* The functions of the role that read, as docs/architecture.md describes them. They reject like a session. */
import { rowClassOf } from '../records/model/row.js';
import type { ChangesRequest } from '../records/protocol/changes.js';
import { partialGroupMakerOf, type PartialGroup } from '../records/protocol/groups.js';
import type {
  CountRequest,
  Freshness,
  ListRequest,
  Replies,
  RowsRequest,
  Scan,
  Target,
} from '../records/protocol/reads.js';
import { allOf } from '../records/query/filter.js';
import { maxFrameLength } from '../tarantool/frames.js';
import type { Tuple } from '../tarantool/msgpack.js';
import { countRows, matchesOf, readList } from './lists.js';
import { isCollated, sortKeys } from './merging.js';
import { addRole, Refusal } from './session.js';
import type { TableReader } from './table-reader.js';
import { equalIteratorOf } from './table.js';
import { toKeyPart, toRow } from './wire.js';

export type OpenReader = (target: Target) => Promise<TableReader>;

type Rows = Replies['records.get'] & { readonly bytes: number };

/** Requests of one call in flight. The node also serves its own application, with 768 at a time by default. */
const maxLookups = 32;
const maxLists = 8;

const coverageOf = ({ buckets }: TableReader) => buckets && { buckets: String(buckets) };

const rowsOf = (reader: TableReader, tuples: readonly Tuple[]): Rows => ({
  ...coverageOf(reader),
  rows: tuples.map((tuple) => toRow(reader.table.space, tuple)),
  bytes: tuples.reduce((all, tuple) => tuple.reduce((sum, field) => sum + (field?.length ?? 0), all), 0),
});

async function get(request: RowsRequest | ChangesRequest, open: OpenReader): Promise<Rows> {
  if (!('ids' in request)) throw new Refusal(`The nodes do not record changes: ${addRole}`);
  const reader = await open(request);
  const keys = request.ids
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

/** Adds the rule of the caller to the filter. The store has taken the relations out of both. */
const withAccess = <Request extends ListRequest>(request: Request): Request =>
  request.access === undefined ? request : { ...request, filter: allOf([request.filter, request.access]) };

/** With `merge`, the keys of the pages of several shards, it reads no rows. */
async function readPage(scan: Scan, open: OpenReader) {
  const reader = await open(scan);
  const { table, buckets } = reader;
  if (scan.merge) return { ...rowsOf(reader, []), merged: sortKeys(table, scan, scan.merge.flat()) };
  const rows = Object.assign(rowsOf(reader, await readList(reader, withAccess(scan))), reader.work);
  return buckets === null ? rows : { ...rows, is_collated: isCollated(table, scan) };
}

/** Omits the last pages if the first are large. */
async function pages(scans: readonly Scan[], open: OpenReader): Promise<Replies['records.pages']> {
  const read: Rows[] = [];
  while (read.length < scans.length && read.reduce((sum, { bytes }) => sum + bytes, 0) < maxFrameLength)
    read.push(
      ...(await Promise.all(
        scans.slice(read.length, read.length + maxLists).map((scan) => readPage(scan, open)),
      )),
    );
  return { pages: read };
}

async function count(request: CountRequest, open: OpenReader): Promise<Replies['records.count']> {
  const reader = await open(request);
  const { filter } = withAccess(request);
  if (request.groups === undefined)
    return { ...coverageOf(reader), count: await countRows(reader, filter), ...reader.work };
  const { space } = reader.table;
  const [partOf, Row] = [partialGroupMakerOf(space, request.groups), rowClassOf(space)];
  const groups: PartialGroup[] = [];
  for await (const tuple of matchesOf(reader, filter)) groups.push(partOf(new Row(toRow(space, tuple))));
  return { ...coverageOf(reader), groups, ...reader.work };
}

/** The name of a function, and its arguments. No reply stops early here, so each `after` is a key of this gateway. */
type ReadCall =
  | readonly ['records.get', RowsRequest | ChangesRequest, Freshness?]
  | readonly ['records.pages', readonly Scan[], Freshness]
  | readonly ['records.count', CountRequest, Freshness];

/** The name is enough: the arguments come from the protocol of this process. */
export const isReadCall = (call: readonly unknown[]): call is ReadCall =>
  call[0] === 'records.get' || call[0] === 'records.pages' || call[0] === 'records.count';

export function answer([fn, request]: ReadCall, open: OpenReader): Promise<object> {
  if (fn === 'records.get') return get(request, open);
  return fn === 'records.pages' ? pages(request, open) : count(request, open);
}
