import type { z } from 'zod';
import { BadInputError } from '../../base/errors.js';
import { NotAvailableError } from '../../replicaset/errors.js';
import type { ReplicaSet, ReplicaSetRequestOptions } from '../../replicaset/replica-set.js';
import { replyTooLargeCode } from '../../tarantool/connection.js';
import {
  BytesExceededError,
  FilterTooExpensiveError,
  MomentLostError,
  ScanTooLongError,
  NodeLimitError,
} from '../model/errors.js';
import type { Row } from '../model/row.js';
import type { Space } from '../model/space.js';
import { parsePosition } from '../query/position.js';
import type { ReadMode } from '../query/read-mode.js';
import type { ExaminedRowsTally } from '../query/read.js';
import { buildCallArguments } from './declaration.js';
import {
  batchFields,
  countFields,
  pagesFields,
  rowsFields,
  rowsOfSpacesFields,
  workFields,
  type PageReply,
  type ReadReplies,
  type RepliesByKind,
} from './read-replies.js';
import {
  fullBudget,
  type CountRequest,
  type NodePageRequest,
  type ReadCallOptions,
  type RowsRequest,
} from './reads.js';
import { parseRowsAndRecordDigests } from './repeated-reads.js';
import { parseReplyFields } from './replies.js';

/*
 * The calls of the stored functions that read. Each rejects like `ReplicaSet.read`, with the error that corresponds
 * to a rejection by the node, or with a TypeError for a malformed reply.
 *
 * A read's "budget" is the number of rows that a node may examine for it. A "digest" is the hash of a row, by which a later
 * write can verify that the row is unchanged.
 */

export interface ReadCall extends ReplicaSetRequestOptions {
  readonly mode: ReadMode;
  /** Only for a batch: lets the node scan for up to this time. Without it, the node stops each read after a few milliseconds. */
  readonly timeoutMs?: number;
}

/** A request with the space that it reads. `tally` receives the number of examined rows. */
export interface SpaceRequest<Request> {
  readonly space: Space;
  readonly request: Request;
  readonly tally?: ExaminedRowsTally | undefined;
}

export type RowsReply = Omit<z.output<typeof rowsFields>, 'rows'> & { readonly rows: readonly Row[] };

export interface BatchReply {
  readonly fields: z.output<typeof batchFields>;
  readonly answeredBy: string;
}

/**
 * Sends several reads, of any kinds and spaces, in one call. A node that runs out of time or bytes answers only the first reads.
 * `batch.space` can be the space of any of the reads: it supplies the hash of the declaration, which all spaces share.
 */
export const getBatch = (
  replicaSet: ReplicaSet,
  batch: SpaceRequest<readonly object[]>,
  call: ReadCall,
): Promise<BatchReply> => callReadFunction(replicaSet, ['records.pages', batch, batchFields], call);

export async function getRows(
  replicaSet: ReplicaSet,
  wanted: SpaceRequest<RowsRequest>,
  call: ReadCall,
): Promise<RowsReply> {
  const { fields } = await callReadFunction(replicaSet, ['records.get', wanted, rowsFields], call);
  return Object.assign(fields, { rows: parseRowsAndRecordDigests(wanted.space, fields) });
}

/** Reads rows with their digests. The reply for a space is null if its rows are many, large or not in memtx. */
export async function getRowsOfSpaces(
  replicaSet: ReplicaSet,
  wanted: readonly SpaceRequest<RowsRequest>[],
  call: ReadCall,
): Promise<readonly (RowsReply | null)[]> {
  const batch = { space: wanted[0]?.space, request: { spaces: wanted.map(({ request }) => request) } };
  const { fields } = await callReadFunction(replicaSet, ['records.get', batch, rowsOfSpacesFields], call);
  return wanted.map(({ space }, index) => {
    const reply = fields.spaces[index] ?? null;
    return reply && Object.assign(reply, { rows: parseRowsAndRecordDigests(space, reply) });
  });
}

/**
 * Reads several pages with one call. A node that runs out of time returns only the first pages. A page that has
 * spent its budget is returned as an error.
 */
export async function getPages(
  replicaSet: ReplicaSet,
  wanted: readonly SpaceRequest<NodePageRequest>[],
  call: ReadCall,
): Promise<readonly ((PageReply & { readonly bytes: number }) | FilterTooExpensiveError)[]> {
  // This tally gets the rows that were examined by a call that the node rejects. With several pages, those rows cannot be
  // attributed to one page. They are counted later instead, when the caller sends each page again in a call of its own.
  const tally = wanted.length === 1 ? wanted[0]?.tally : undefined;
  const batch = { space: wanted[0]?.space, tally, request: wanted.map(({ request }) => request) };
  const { fields, answeredBy } = await callReadFunction(
    replicaSet,
    ['records.pages', batch, pagesFields],
    call,
  );
  return fields.pages.map((page, index) => {
    const space = wanted[index]?.space;
    if (space === undefined) throw new TypeError('A reply with more pages than its request');
    tallyExaminedRows(wanted[index]?.tally, space, page);
    if (page.too_expensive != null) return new FilterTooExpensiveError(page.too_expensive);
    // A request can ask the node only to merge lists of keys. The reply then has no rows.
    const isMergeReply = page.merged !== undefined;
    const rows = isMergeReply ? [] : parseRowsAndRecordDigests(space, page, wanted[index]?.request.select);
    const { positions: logEnds } = fields;
    return Object.assign(page, {
      rows,
      answeredBy,
      position: parsePosition(logEnds[space.name]),
      positions: logEnds,
      stamp: fields.stamp,
    });
  });
}

/** Reads a count, or partial groups if the request has `groups`. */
export async function getCount(
  replicaSet: ReplicaSet,
  wanted: SpaceRequest<CountRequest>,
  call: ReadCall,
): Promise<RepliesByKind['count'] & RepliesByKind['groups']> {
  const { fields, answeredBy } = await callReadFunction(
    replicaSet,
    ['records.count', wanted, countFields],
    call,
  );
  tallyExaminedRows(wanted.tally, wanted.space, fields);
  if (fields.too_expensive != null) throw new FilterTooExpensiveError(fields.too_expensive);
  const resultKey = wanted.request.groups ? 'groups' : 'count';
  if (fields[resultKey] === undefined) throw new TypeError('A reply without a count');
  return { ...fields, count: fields.count ?? 0, groups: fields.groups ?? [], answeredBy };
}

function tallyExaminedRows(
  tally: ExaminedRowsTally | undefined,
  space: Space,
  work: z.output<typeof workFields>,
): void {
  // `steps` is the exact amount of work, but not every reply has it. Without `steps`, a read that was refused as too expensive
  // is assumed to have spent its whole budget.
  const estimatedRows = work.too_expensive ? fullBudget : work.examined;
  tally?.add(space, work.steps ?? estimatedRows, work);
}

/** Converts a read mode to the options of a call. A mode has at most one of `bookmark`, `logs` and `hasDigests`: query/read-mode.ts. */
function encodeReadMode({ assurance: consistency, bookmark, hasDigests, logs }: ReadMode): ReadCallOptions {
  if (bookmark !== null)
    return { consistency, bookmark: { request_id: bookmark.requestId, applied_at: bookmark.appliedAt } };
  if (logs !== undefined) return { consistency, logs: logs.names };
  return hasDigests ? { consistency, digests: true } : { consistency };
}

/**
 * Calls a stored function, and returns its validated reply and the name of the node. Turns a rejection into an
 * error.
 */
async function callReadFunction<Fields>(
  replicaSet: ReplicaSet,
  [functionName, { space, request, tally }, replySchema]: readonly [
    keyof ReadReplies,
    { space: Space | undefined; request: object; tally?: ExaminedRowsTally | undefined },
    z.ZodType<Fields>,
  ],
  { mode, deadlineAt, signal = null, timeoutMs }: ReadCall,
): Promise<{ readonly fields: Fields; readonly answeredBy: string }> {
  let answeredBy = '';
  const onAnsweredBy = (node: string) => (answeredBy = node);
  const modeOptions = encodeReadMode(mode);
  const options = timeoutMs === undefined ? modeOptions : { ...modeOptions, timeout: timeoutMs / 1_000 };
  const reply = await replicaSet.read(functionName, buildCallArguments(space, request, options), {
    target: mode.target,
    deadlineAt,
    signal,
    onAnsweredBy,
  });
  if (reply.status === 'ok')
    return { fields: parseReplyFields(replySchema, reply, functionName), answeredBy };

  const work = parseReplyFields(workFields, reply, functionName);
  if (space !== undefined) tallyExaminedRows(tally, space, work);
  if (reply.code === 'BOOKMARK_UNKNOWN')
    throw new BadInputError('read.bookmark', 'must be a bookmark of this cluster');
  if (reply.code === 'NOT_AVAILABLE') throw new NotAvailableError(reply);
  if (reply.code === 'LIMIT_EXCEEDED') throw new NodeLimitError(reply);
  if (reply.code === 'MOMENT_LOST') throw new MomentLostError();
  if (reply.code === 'TOO_MANY_EXAMINED')
    throw new ScanTooLongError(Number(reply['max']), work.missing_index);
  if (reply.code === replyTooLargeCode) throw new BytesExceededError('replyBytes', Number(reply['max']));
  throw new Error(`${functionName} rejected a read: ${reply.code}`);
}
