import { isObject } from '../base/json.js';
import { getRowClass } from '../records/model/row.js';
import { findField } from '../records/model/space.js';
import { createPartialGroupMapper, type PartialGroup } from '../records/protocol/groups.js';
import type { EncodedAnswer } from '../records/protocol/read-replies.js';
import type {
  BatchRequest,
  CountRequest,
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
import type { TableReader } from './table-reader.js';
import { chooseEqualityIterator } from './table.js';
import { encodeKeyPart, toWireRow } from './wire.js';

/*
 * Emulates the operation `read` with SELECT requests, for nodes that do not run
 * the gateway's Lua role. docs/protocol.md describes its request and its reply.
 */

/** Opens a reader for the space that a request names. */
export type OpenTableReader = (target: RequestTarget) => Promise<TableReader>;

/** The concurrency of one call. The node also serves its own application, and by default handles only 768 requests at a time. */
const maxInFlight = { lookups: 32, reads: 8 };

/**
 * A read of a batch. In select-only mode, each list is a read of its own.
 *
 * A real node can stop in the middle of a page and return a position in its own format, which the next request passes as its cursor.
 * The emulation never stops early. So every cursor here is a sort key that the gateway has built, as the type `ScanRequest` requires.
 */
type EmulatedRead =
  | ({ readonly kind: 'rows' } & RowsRequest)
  | ({ readonly kind: 'page' | 'merge' } & ScanRequest)
  | ({ readonly kind: 'count' } & CountRequest);

/** True for a request with the operation `read`. Its other keys need no check, because this process has built them. */
export const isBatchRequest = (request: unknown): request is BatchRequest<EmulatedRead> =>
  isObject(request) && request['op'] === 'read';

/**
 * Resolves to the answers for a batch. Omits the last answers if the reply gets too large; the caller requests them again. Rejects with
 * CallRefusedError or NodeError.
 */
export async function answerReads(
  reads: readonly EmulatedRead[],
  openReader: OpenTableReader,
): Promise<readonly EncodedAnswer[]> {
  const answers: EncodedAnswer[] = [];
  let bytes = 0;
  while (answers.length < reads.length && bytes < maxFrameLength) {
    const nextReads = reads.slice(answers.length, answers.length + maxInFlight.reads);
    const nextAnswers = await Promise.all(nextReads.map((read) => answerRead(read, openReader)));
    for (const answer of nextAnswers) {
      answers.push(answer);
      bytes += answer.bytes ?? 0;
    }
  }
  return answers;
}

async function answerRead(read: EmulatedRead, openReader: OpenTableReader): Promise<EncodedAnswer> {
  const reader = await openReader(read);
  if (read.kind === 'rows') return readRowsById(read, reader);
  if (read.kind === 'count') return countOrAggregate(read, reader);
  if (read.merge === undefined) return readPage(read, reader);
  return { ...describeBuckets(reader), results: [sortKeyIndexes(reader.table, read, read.merge.flat())] };
}

/** Applies no row-level rule: a read by ids carries no rule, because the caller (records/store/reader.ts) tests the rows itself. */
async function readRowsById(request: RowsRequest, reader: TableReader): Promise<EncodedAnswer> {
  const { table } = reader;

  const keys = request.ids.map((id) => {
    // The id of a composite key is a list.
    const values = [id].flat();
    return table.space.key.map((field, partNumber) => encodeKeyPart(values[partNumber], field));
  });
  const iterator = chooseEqualityIterator(table, table.primary);
  async function findTuple(key: EncodedTuple): Promise<EncodedTuple | null> {
    // No row has a key whose values do not fit their fields.
    if (key.includes(undefined)) return null;
    const { tuples } = await reader.select({ index: 0, iterator, key }, 1);
    return tuples.find((tuple) => reader.isInBuckets(tuple)) ?? null;
  }

  const tuples: (EncodedTuple | null)[] = [];
  while (keys.length > 0) {
    const nextKeys = keys.splice(0, Math.min(maxInFlight.lookups, reader.rowsPerBatch));
    tuples.push(...(await Promise.all(nextKeys.map(findTuple))));
  }
  const toRow = createRowEncoder(reader, request.select);
  const results = tuples.map((tuple) => tuple && toRow(tuple));
  return { ...describeBuckets(reader), results, bytes: measureTuples(tuples) };
}

async function readPage(scan: ScanRequest, reader: TableReader): Promise<EncodedAnswer> {
  const { table, buckets } = reader;
  const tuples = await readPageTuples(reader, addAccessRule(scan));
  const rows = tuples.map(createRowEncoder(reader, scan.select));
  const answer = {
    ...describeBuckets(reader),
    results: [rows],
    bytes: measureTuples(tuples),
    ...reader.describeCost(),
  };
  const isSharded = buckets !== null;
  return isSharded ? { ...answer, is_collated: hasCollatedOrder(table, scan) } : answer;
}

async function countOrAggregate(request: CountRequest, reader: TableReader): Promise<EncodedAnswer> {
  const { filter } = addAccessRule(request);
  if (request.groups === undefined) {
    const count = await countMatchingTuples(reader, filter);
    return { ...describeBuckets(reader), results: [count], ...reader.describeCost() };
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
  return { ...describeBuckets(reader), results: [groups], ...reader.describeCost() };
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

/** Returns a function that converts a tuple to the values of the fields in `select`, or of all fields. */
function createRowEncoder(
  { table: { space } }: TableReader,
  select: readonly string[] | undefined,
): (tuple: EncodedTuple) => readonly unknown[] {
  const fields = select?.map((name) => findField(name, space));
  return (tuple) => {
    const row = toWireRow(space, tuple);
    return fields?.map(({ index }) => row[index] ?? null) ?? row;
  };
}

function measureTuples(tuples: readonly (EncodedTuple | null)[]): number {
  let bytes = 0;
  for (const tuple of tuples) {
    for (const field of tuple ?? []) bytes += field?.length ?? 0;
  }
  return bytes;
}
