import { createHash } from 'node:crypto';
import { listIdParts, type Id } from '../model/ids.js';
import {
  parseRows,
  predictedDigest,
  readRowId,
  Row,
  type StoredColumnNumbers,
  createPartialRowParser,
} from '../model/row.js';
import { findField, type Space, type SpaceField } from '../model/space.js';
import { everyRow, flattenFilter, listTestedFields } from '../query/filter.js';
import {
  toPageRead,
  toReadRowsKey,
  type ReadResults,
  type PlacedRead,
  type Read,
  type SeenRead,
} from '../query/read.js';
import { buildCountRequest, buildDerivedKeys, buildPageRequest, buildRequestTarget } from './reads.js';

/*
 * A serializable mutation first reads, and then sends its reads along with its write. The node repeats these reads in the
 * transaction, and rejects the write if a result has changed. Rows are compared by digests: hashes that the node computes.
 */

interface RowsWithDigests {
  readonly rows?: unknown;
  readonly columns?: StoredColumnNumbers;
  readonly digests?: readonly string[] | undefined;
}

/** Parses the rows of a reply, and records their digests for `digestReadResult`. `select` is that key of the request. */
export function parseRowsAndRecordDigests(
  space: Space,
  reply: RowsWithDigests,
  select?: readonly string[],
): readonly Row[] {
  const fields = select?.map((name) => findField(name, space));
  const rows =
    fields !== undefined && Array.isArray(reply.rows)
      ? reply.rows.map(createPartialRowParser(space, fields))
      : parseRows(space, reply.rows, reply.columns);
  recordDigests(rows, reply.digests);
  return rows;
}

/** Records the digest of each row for `digestReadResult`, if the reply has digests. */
export function recordDigests(rows: readonly Row[], digests: readonly string[] | undefined): void {
  digests?.forEach((digest, index) => rows[index] && Row.setDigest(rows[index], digest));
}

/**
 * Returns the value by which a node detects that a result has changed: the count, or the joined digests of the
 * rows. The read must have used `repeatableMode`, which asks the node for digests.
 */
export function digestReadResult(result: ReadResults['row' | 'page' | 'count']): SeenRead['result'] {
  if (typeof result === 'number') return result;
  if (result === null) return '';
  if (result instanceof Row) return Row.digestOf(result);
  const digests = result.rows.map((row) => Row.digestOf(row));
  return digests.includes(predictedDigest) ? predictedDigest : digests.join('');
}

type EncodedRead = ReturnType<typeof encodeKindAndRequest> & {
  result?: SeenRead['result'];
  step_count?: number;
};

/**
 * Encodes a read that the node repeats inside a serializable write, to verify that its result is unchanged:
 * write/repeated_reads.lua.
 */
export function encodeRepeatedRead(placed: PlacedRead | SeenRead): EncodedRead {
  const encoded: EncodedRead = encodeKindAndRequest(placed.read);
  if ('result' in placed) encoded.result = placed.result;
  if (placed.stepCount > 0) encoded.step_count = placed.stepCount;
  return encoded;
}

/** The leader looks up each changed row in each turn, and the commits of a call carry these rows again and again. */
const maxHeldRows = 1_000;

/** Encodes the rows of some reads, with their used fields: write/held_rows.lua. A count and groups have no rows. */
export function encodeHeldRows(reads: readonly SeenRead[]) {
  let rowsLeft = maxHeldRows;
  return reads.map((seen) => {
    const { space } = seen.read;
    const ids = listReadIds(seen).slice(0, rowsLeft);
    rowsLeft -= ids.length;
    const fields = listHeldFields(seen).map(({ name }) => name);
    return { read: toReadRowsKey(seen.read), space: space.name, ids: ids.map(listIdParts), fields };
  });
}

/** Lists the stored fields that the code has used, or by which the read has chosen its rows. A derived field can depend on any. */
function listHeldFields({ read, use }: SeenRead): readonly SpaceField[] {
  const { space, filter, rule = everyRow, viewpoint } = read;
  const used = use?.fields ?? 'all';
  if (used === 'all' || viewpoint !== undefined) return space.fields;

  const tested = [filter, rule].flatMap(flattenFilter).flatMap((part) => listTestedFields(space, part));
  const sorted = read.kind === 'page' ? read.order.parts : [];
  return space.fields.filter(
    (field) => used.has(field.index) || tested.includes(field) || sorted.includes(field),
  );
}

function listReadIds({ read, use }: SeenRead): readonly Id[] {
  if (read.kind === 'row') return [read.id];
  return use?.rows.map((row) => readRowId(read.space, row)) ?? [];
}

function encodeKindAndRequest(read: Read) {
  if (read.kind === 'count' || read.kind === 'groups')
    return { kind: read.kind, request: withoutBudget(buildCountRequest(read)) };
  // A read by id that has a row-level rule or derived fields is sent as a page of one row.
  const isUnrestricted = (read.rule ?? everyRow) === everyRow;
  if (read.kind === 'row' && isUnrestricted && read.viewpoint === undefined)
    return { kind: read.kind, request: Object.assign(buildRequestTarget(read.space), { ids: [read.id] }) };
  const page = read.kind === 'row' ? toPageRead(read) : read;
  return { kind: 'page', request: withoutBudget(buildPageRequest(page)) };
}

function withoutBudget<Request extends { budget?: number }>(request: Request): Request {
  delete request.budget;
  return request;
}

/** A longer string is sent as its hash, so that a commit does not grow with the texts that were read. */
const maxUsedStringLength = 64;

function encodeUsedValue(value: unknown): unknown {
  if (typeof value !== 'string' || value.length <= maxUsedStringLength) return value;
  return { sha1: createHash('sha1').update(value).digest('base64') };
}

/** Encodes the values that the node compares if a digest differs: write/used_fields.lua. Null if the digest says it all. */
export function encodeUsedFields({ read, result, use }: SeenRead) {
  if (use === undefined) return null;
  const indexes = use.fields;
  const hasDigest = result !== predictedDigest;
  if (hasDigest && indexes === 'all') return null;
  const { space } = read;
  const selected = buildDerivedKeys(read).select?.map((name) => findField(name, space)) ?? space.fields;
  const used = selected.filter(({ index }) => indexes === 'all' || indexes.has(index));
  if (hasDigest && used.length === selected.length) return null;
  return {
    positions: used.map((field) => selected.indexOf(field) + 1),
    rows: use.rows.map((row) => used.map((field) => encodeUsedValue(Row.raw(row, field)))),
  };
}
