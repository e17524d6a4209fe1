import { getRowClass } from '../records/model/row.js';
import type { ChangesRequest } from '../records/protocol/changes.js';
import { createPartialGroupMapper, type PartialGroup } from '../records/protocol/groups.js';
import type { ReadReplies } from '../records/protocol/read-replies.js';
import type {
  CountRequest,
  ReadCallOptions,
  NodeListRequest,
  RowsRequest,
  ScanRequest,
  RequestTarget,
} from '../records/protocol/reads.js';
import { intersectFilters } from '../records/query/filter.js';
import { maxFrameLength } from '../tarantool/frames.js';
import type { EncodedTuple } from '../tarantool/msgpack.js';
import { countMatchingTuples, readPageTuples, scanMatchingTuples } from './lists.js';
import { hasCollatedOrder, sortKeyIndexes } from './merging.js';
import { addRoleAdvice, CallRefusedError } from './session.js';
import type { TableReader } from './table-reader.js';
import { chooseEqualityIterator } from './table.js';
import { encodeKeyPart, toWireRow } from './wire.js';

/*
 * Emulates the stored functions `records.get`, `records.pages` and `records.count` with SELECT requests, for nodes that do not run
 * the gateway's Lua role. docs/protocol.md describes their requests and replies.
 */

/** Opens a reader for the space that a request names. */
export type OpenTableReader = (target: RequestTarget) => Promise<TableReader>;

type RowsReply = ReadReplies['records.get'] & { readonly bytes: number };

/** The concurrency of one call. The node also serves its own application, and by default handles only 768 requests at a time. */
const maxInFlight = { lookups: 32, pages: 8 };

/**
 * A call of a stored function: its name and its arguments.
 *
 * A real node can stop in the middle of a page and return a position in its own format, which the next request passes as its cursor.
 * The emulation never stops early. So every cursor here is a sort key that the gateway has built, as the type `ScanRequest` requires.
 */
type ReadCall =
  | readonly [functionName: 'records.get', request: RowsRequest | ChangesRequest, freshness?: ReadCallOptions]
  | readonly [functionName: 'records.pages', request: readonly ScanRequest[], freshness: ReadCallOptions]
  | readonly [functionName: 'records.count', request: CountRequest, freshness: ReadCallOptions];

/** True if the call is of a function that reads. Its arguments need no check, because this process has built them. */
export function isReadCall(call: readonly unknown[]): call is ReadCall {
  const [functionName] = call;
  return (
    functionName === 'records.get' || functionName === 'records.pages' || functionName === 'records.count'
  );
}

/** Resolves to the reply of the stored function. Rejects with CallRefusedError or NodeError. */
export function answerReadCall(
  [functionName, request]: ReadCall,
  openReader: OpenTableReader,
): Promise<object> {
  if (functionName === 'records.get') return readRowsById(request, openReader);
  if (functionName === 'records.pages') return readPages(request, openReader);
  return countOrAggregate(request, openReader);
}

/**
 * Emulates `records.get`. Applies no row-level rule: a request by ids carries no rule, because the caller (records/store/reader.ts)
 * tests the returned rows itself. A request without `ids` asks for the change log, which only the Lua role keeps.
 */
async function readRowsById(
  request: RowsRequest | ChangesRequest,
  openReader: OpenTableReader,
): Promise<RowsReply> {
  if (!('ids' in request)) throw new CallRefusedError(`The nodes do not record changes: ${addRoleAdvice}`);
  const reader = await openReader(request);
  const { table } = reader;

  const keys = request.ids.map((id) => {
    // The id of a composite key is a list.
    const values = [id].flat();
    return table.space.key.map((field, partNumber) => encodeKeyPart(values[partNumber], field));
  });
  // No row has a key whose values do not fit their fields.
  const remainingKeys = keys.filter((key) => !key.includes(undefined));

  const iterator = chooseEqualityIterator(table, table.primary);
  const foundTuples: EncodedTuple[] = [];
  while (remainingKeys.length > 0) {
    const nextKeys = remainingKeys.splice(0, Math.min(maxInFlight.lookups, reader.rowsPerBatch));
    const batches = await Promise.all(nextKeys.map((key) => reader.select({ index: 0, iterator, key }, 1)));
    const tuples = batches.flatMap((batch) => batch.tuples);
    foundTuples.push(...tuples.filter((tuple) => reader.isInBuckets(tuple)));
  }
  return buildRowsReply(reader, foundTuples);
}

/** Reads one page for each scan (a request for a page). Omits the last pages if the reply gets too large; the caller requests them again. */
async function readPages(
  scans: readonly ScanRequest[],
  openReader: OpenTableReader,
): Promise<ReadReplies['records.pages']> {
  const pages: RowsReply[] = [];
  let bytes = 0;
  while (pages.length < scans.length && bytes < maxFrameLength) {
    const nextScans = scans.slice(pages.length, pages.length + maxInFlight.pages);
    const nextPages = await Promise.all(nextScans.map((scan) => readPage(scan, openReader)));
    for (const page of nextPages) {
      pages.push(page);
      bytes += page.bytes;
    }
  }
  return { pages };
}

async function readPage(scan: ScanRequest, openReader: OpenTableReader) {
  const reader = await openReader(scan);
  const { table, buckets } = reader;
  // A scan with `merge` asks for no rows, only for the order of the keys that several shards have returned.
  if (scan.merge)
    return { ...buildRowsReply(reader, []), merged: sortKeyIndexes(table, scan, scan.merge.flat()) };

  const tuples = await readPageTuples(reader, addAccessRule(scan));
  const page = { ...buildRowsReply(reader, tuples), ...reader.describeCost() };
  const isSharded = buckets !== null;
  return isSharded ? { ...page, is_collated: hasCollatedOrder(table, scan) } : page;
}

async function countOrAggregate(
  request: CountRequest,
  openReader: OpenTableReader,
): Promise<ReadReplies['records.count']> {
  const reader = await openReader(request);
  const { filter } = addAccessRule(request);
  if (request.groups === undefined) {
    const count = await countMatchingTuples(reader, filter);
    return { ...describeBuckets(reader), count, ...reader.describeCost() };
  }

  // The reply has partial groups, which the caller merges by their keys. So it is enough to turn each row into a group of its own.
  const { space } = reader.table;
  const toPartialGroup = createPartialGroupMapper(space, request.groups);
  const Row = getRowClass(space);
  const groups: PartialGroup[] = [];
  for await (const tuple of scanMatchingTuples(reader, filter)) {
    const row = new Row(toWireRow(space, tuple));
    groups.push(toPartialGroup(row));
  }
  return { ...describeBuckets(reader), groups, ...reader.describeCost() };
}

/**
 * Returns the request with the caller's row-level rule (`access`) added to its filter. Neither the rule nor the filter has conditions on
 * related spaces here: the gateway evaluates those before it sends the request (records/store/joins).
 */
function addAccessRule<Request extends NodeListRequest>(request: Request): Request {
  if (request.access === undefined) return request;
  return { ...request, filter: intersectFilters([request.filter, request.access]) };
}

/** Returns the part of a reply that names the buckets that it covers. Empty without sharding. */
const describeBuckets = ({ buckets }: TableReader): { buckets?: string } =>
  buckets === null ? {} : { buckets: String(buckets) };

function buildRowsReply(reader: TableReader, tuples: readonly EncodedTuple[]): RowsReply {
  const rows = tuples.map((tuple) => toWireRow(reader.table.space, tuple));
  let bytes = 0;
  for (const tuple of tuples) {
    for (const field of tuple) bytes += field?.length ?? 0;
  }
  return { ...describeBuckets(reader), rows, bytes };
}
