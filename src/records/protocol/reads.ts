import { z } from 'zod';
import { BadInputError } from '../../base/errors.js';
import { asObject } from '../../base/json.js';
import { NotAvailableError } from '../../replicaset/errors.js';
import type { ReplicaSet, ReplicaSetRequestOptions } from '../../replicaset/replica-set.js';
import { replyTooLargeCode } from '../../tarantool/connection.js';
import { BytesExceededError, FilterTooExpensiveError, ScanTooLongError } from '../model/errors.js';
import type { Id } from '../model/ids.js';
import { parseRows, Row } from '../model/row.js';
import type { Space } from '../model/space.js';
import { everyRow, needsBudget, type RowFilter } from '../query/filter.js';
import type { RowSortKey } from '../query/order.js';
import { parsePosition, type ChangeLogPosition } from '../query/position.js';
import type { Assurance, ReadMode } from '../query/read-mode.js';
import {
  toPageRead,
  type Read,
  type RepeatableKind,
  type ReadResults,
  type SeenRead,
  type ExaminedRowsTally,
} from '../query/read.js';
import { buildCallArguments } from './declaration.js';
import { buildGroupsRequest, partialGroupsSchema, type GroupsRequest, type PartialGroup } from './groups.js';
import { columnsSchema, listSchema, parseReplyFields } from './replies.js';

/*
 * Requests, replies and calls of the stored functions that read: docs/architecture.md#functions-of-a-node. A
 * "list" is a page, a count or an aggregation; a node can stop it early, and the gateway then continues it with
 * another call. Each call rejects like `ReplicaSet.read`, with the error that corresponds to a rejection by the
 * node, or with a TypeError for a malformed reply.
 */

export const maxIdsPerCall = 500;
export const maxPagesPerCall = 50;

/**
 * The number of rows that a list with a budget may examine. An expensive list is then refused within 100 ms:
 * docs/performance.md#filters.
 */
const fullBudget = 12_000;

export interface RequestTarget {
  readonly space: string;
  /** The buckets of a sharded space to read: ranges such as "1-1500,1502", or true for all buckets of the shard. */
  readonly buckets?: string | true;
}

export interface RowsRequest extends RequestTarget {
  readonly ids: readonly Id[];
  /** Confirms that the gateway evaluates the row-level rules itself. Required for a space with rules. */
  readonly access?: true;
}

export interface NodeListRequest<CursorKey = readonly unknown[]> extends RequestTarget {
  readonly filter: RowFilter;
  /** The filter of the rows that row-level rules let the caller see. Nodes before version 0.5 refuse this key. */
  readonly access?: RowFilter;
  /**
   * The key after which the list starts: a cursor, or `scanned_to` of the previous reply. Null starts at the first
   * row.
   */
  readonly after: CursorKey | null;
  /**
   * The number of rows that the node may still examine. Nodes before version 0.4 refuse the whole call if a
   * request has a budget.
   */
  readonly budget?: number;
}

export interface CountRequest extends NodeListRequest {
  readonly groups?: GroupsRequest;
}

/** A request for a page. `CursorKey` is the type of a position in its order. */
export interface ScanRequest<CursorKey = RowSortKey> extends NodeListRequest<CursorKey> {
  /** The name of the field to sort by. */
  readonly order: string;
  /** The fields that follow `order` in a composite index. */
  readonly then?: readonly string[];
  /** The fields that break ties of `order`. Never set together with `then`. */
  readonly then_by?: readonly { readonly field: string; readonly descending: boolean }[];
  readonly descending: boolean;
  readonly before: RowSortKey | null;
  readonly limit: number;
  /** The rows to skip, if the node can do that without reading them. */
  readonly offset?: number;
  /** Further spaces for which the reply reports the end of the change log, in `positions`. */
  readonly logs?: readonly string[];
  /** Sorted lists of keys. If given, the node only merges these lists, and reads no rows. */
  readonly merge?: readonly (readonly CursorKey[])[];
}

/** A request for a page whose `after` can also be the unparsed `scanned_to` of a reply. */
export type NodePageRequest = ScanRequest<readonly unknown[]>;

/**
 * The options of a read call: how current the node must be, and whether the reply needs row digests or a stamp of
 * change logs.
 */
export interface ReadCallOptions {
  readonly consistency: Assurance;
  readonly bookmark?: { readonly request_id: string; readonly applied_at: number };
  readonly digests?: true;
  readonly logs?: readonly string[];
}

/** The ranges of buckets that a reply covers. Absent unless the request had `buckets`. */
const buckets = z.string().optional();
const bytes = z.number().default(0);
/** A hash of each row, if the read has asked for digests. */
const digests = z.array(z.string()).optional();
/** The ends of the requested change logs when the node began the reply (`first`) and finished it (`last`). */
const stamp = z.object({ first: z.array(z.number()), last: z.array(z.number()) }).optional();
const rowsFields = z.compile(
  z.object({ buckets, bytes, columns: columnsSchema, digests, stamp, rows: listSchema }),
);
const indexAdvice = z.object({
  space: z.string(),
  fields: z.array(z.string()).default([]),
  is_order: z.boolean().default(false),
});
/** The keys that report how much work a read took. A rejection can have these keys too. */
const workFields = z.object({
  /** The number of examined rows. With a budget, only the rows that are charged to the budget. */
  examined: z.number().default(0),
  /**
   * The number of all rows and lookups of a search. Nodes before version 0.5 send neither `steps` nor
   * `missing_index`.
   */
  steps: z.number().optional(),
  missing_index: indexAdvice.optional(),
  /** Replaces the result if the budget is spent. */
  too_expensive: indexAdvice
    .extend({ can_index: z.boolean().default(false), words: z.enum(['common', 'unindexed']).optional() })
    .nullish(),
});
const listFields = workFields.extend({
  buckets,
  stamp,
  /** The key at which the node has stopped. Null if it has reached the end. */
  scanned_to: listSchema.nullable().default(null),
});
const countFields = listFields.extend({
  count: z.number().optional(),
  groups: partialGroupsSchema.optional(),
});
const pageFields = listFields.extend({
  bytes,
  columns: columnsSchema,
  digests,
  rows: listSchema.optional(),
  /** True if only a node can compare the keys of this page. */
  is_collated: z.boolean().nullish(),
  /** True if the page begins at the `offset` of its request. */
  has_skipped: z.boolean().nullish(),
  /** Replaces `rows` for a request with `merge`: indexes into the concatenated lists of keys, in sorted order. */
  merged: z.array(z.number()).optional(),
});
/** The ends of the change logs, by space. Nodes before version 0.4 send none. */
const positions = z.unknown().optional().transform(asObject);
const pagesFields = z.compile(z.object({ pages: z.array(pageFields).min(1), positions, stamp }));

/** The wire format of the reply of each stored function. */
export interface ReadReplies {
  'records.get': z.input<typeof rowsFields>;
  'records.pages': z.input<typeof pagesFields>;
  'records.count': z.input<typeof countFields>;
}

type WithRows<Fields> = Omit<Fields, 'rows'> & { readonly rows: readonly Row[] };
export type RowsReply = WithRows<z.output<typeof rowsFields>>;
export type ListReply = z.output<typeof listFields> & { readonly answeredBy: string };
type CountReply = ListReply & { readonly count: number };
type GroupsReply = ListReply & { readonly groups: readonly PartialGroup[] };
export type PageReply = ListReply &
  WithRows<z.output<typeof pageFields>> & {
    /** The end of the change log of this page's space. `positions` has the unparsed ends of all reported logs, by space. */
    readonly position: ChangeLogPosition | null;
    readonly positions: Readonly<Record<string, unknown>>;
  };

/** The request and the reply of each kind of read that can take several calls. */
export interface ListCalls {
  page: { readonly request: NodePageRequest; readonly reply: PageReply };
  count: { readonly request: NodeListRequest; readonly reply: CountReply };
  groups: { readonly request: CountRequest; readonly reply: GroupsReply };
}

export interface ReadCall extends ReplicaSetRequestOptions {
  readonly mode: ReadMode;
}

/** A request with the space that it reads. `tally` receives the number of examined rows. */
export interface SpaceRequest<Request> {
  readonly space: Space;
  readonly request: Request;
  readonly tally?: ExaminedRowsTally | undefined;
}

/** Names the space in a request for which the gateway evaluates the row-level rules itself. */
export const buildRequestTarget = ({
  name: space,
  hasRules,
}: Space): Pick<RowsRequest, 'space' | 'access'> => (hasRules ? { space, access: true } : { space });

export function buildPageRequest(read: Read<'page'>): NodePageRequest {
  const { space, filter, rule, order, descending, after, before, limit, offset, dependencies: logs } = read;
  const thenBy = order.thenBy?.map(({ field, isReversed }) => ({
    field: field.name,
    descending: descending !== isReversed,
  }));
  return {
    space: space.name,
    order: order.field.name,
    // oxlint-disable-next-line unicorn/no-thenable -- a list, which `await` does not call
    ...(order.following && { then: order.following.map(({ name }) => name) }),
    ...(thenBy && { then_by: thenBy }),
    descending,
    filter,
    after,
    before,
    limit,
    ...(offset !== undefined && { offset }),
    ...(rule && { access: rule }),
    ...(logs?.[0] !== undefined && { logs }),
    // `thenBy` asks for another order than that of the index, which can be expensive with any filter.
    ...((thenBy !== undefined || needsBudget(space, filter)) && { budget: fullBudget }),
  };
}

export const buildCountRequest = (read: Read<'count' | 'groups'>): CountRequest => ({
  space: read.space.name,
  filter: read.filter,
  after: null,
  ...(read.rule && { access: read.rule }),
  ...(needsBudget(read.space, read.filter) && { budget: fullBudget }),
  ...(read.kind === 'groups' && { groups: buildGroupsRequest(read.grouping) }),
});

/** Builds the request for the rest of a list that the node has stopped early. */
export function buildContinuationRequest<T extends NodeListRequest>(request: T, reply: ListReply): T {
  const { budget } = request;
  const after = reply.scanned_to;
  // Without progress, a scan would loop until the deadline.
  if (serializeListRequest({ after }) === serializeListRequest({ after: request.after }))
    throw new TypeError('A scan that makes no progress');
  return { ...request, after, ...(budget !== undefined && { budget: Math.max(0, budget - reply.examined) }) };
}

/** Serializes a request for comparisons. `after` can contain bigints, which plain JSON.stringify refuses. */
export const serializeListRequest = (request: Pick<NodeListRequest, 'after'>): string =>
  JSON.stringify(request, request.after === null ? undefined : replaceBigInt);

const replaceBigInt = (_key: string, value: unknown): unknown =>
  typeof value === 'bigint' ? String(value) : value;

const digestsByRow = new WeakMap<Row, string>();

/** Parses the rows of a reply, and records their digests for `digestReadResult`. */
function parseRowsAndRecordDigests(
  space: Space,
  reply: Pick<z.output<typeof pageFields>, 'rows' | 'digests' | 'columns'>,
): readonly Row[] {
  const rows = parseRows(space, reply.rows, reply.columns);
  reply.digests?.forEach((digest, index) => rows[index] && digestsByRow.set(rows[index], digest));
  return rows;
}

/**
 * Returns the value by which a node detects that a result has changed: the count, or the joined digests of the
 * rows. The read must have used `repeatableMode`.
 */
export function digestReadResult(result: ReadResults[RepeatableKind]): SeenRead['result'] {
  if (typeof result === 'number') return result;
  if (result === null) return '';
  const rows = result instanceof Row ? [result] : result.rows;
  return rows.map((row) => digestsByRow.get(row)).join('');
}

/**
 * Encodes a read that the node repeats inside a serializable write, to verify that its result is unchanged:
 * write/repeated_reads.lua.
 */
export function encodeRepeatedRead({ read, result }: SeenRead) {
  if (read.kind === 'count') return { kind: read.kind, request: buildCountRequest(read), result };
  // Nodes apply row-level rules only to lists, so a read by id that a rule restricts is sent as a page of one row.
  if (read.kind === 'row' && (read.rule ?? everyRow) === everyRow)
    return { kind: read.kind, request: { ...buildRequestTarget(read.space), ids: [read.id] }, result };
  return { kind: 'page', request: buildPageRequest(read.kind === 'row' ? toPageRead(read) : read), result };
}

export async function getRows(
  replicaSet: ReplicaSet,
  wanted: SpaceRequest<RowsRequest>,
  call: ReadCall,
): Promise<RowsReply> {
  const { fields } = await callReadFunction(replicaSet, ['records.get', wanted, rowsFields], call);
  return Object.assign(fields, { rows: parseRowsAndRecordDigests(wanted.space, fields) });
}

/**
 * Reads several pages with one call. A node that runs out of time returns only the first pages. A page that has
 * spent its budget is returned as an error.
 */
export async function getPages(
  replicaSet: ReplicaSet,
  wanted: readonly SpaceRequest<NodePageRequest>[],
  call: ReadCall,
): Promise<readonly (PageReply | FilterTooExpensiveError)[]> {
  // After a rejection, each of several pages is sent again alone, and only that call is tallied.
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
    const rows = page.merged === undefined ? parseRowsAndRecordDigests(space, page) : [];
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
): Promise<CountReply & GroupsReply> {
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
  // Older nodes send no `steps`. A read that they refuse as too expensive counts as the whole budget.
  const estimatedRows = work.too_expensive ? fullBudget : work.examined;
  tally?.add(space, work.steps ?? estimatedRows, work.missing_index);
}

/** A mode has at most one of `bookmark`, `logs` and `hasDigests`: query/read-mode.ts. */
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
  [functionName, { space, request, tally }, fields]: readonly [
    keyof ReadReplies,
    { space: Space | undefined; request: object; tally?: ExaminedRowsTally | undefined },
    z.ZodType<Fields>,
  ],
  { mode, deadlineAt, signal = null }: ReadCall,
): Promise<{ readonly fields: Fields; readonly answeredBy: string }> {
  let answeredBy = '';
  const onAnsweredBy = (node: string) => (answeredBy = node);
  const reply = await replicaSet.read(
    functionName,
    buildCallArguments(space, request, encodeReadMode(mode)),
    {
      target: mode.target,
      deadlineAt,
      signal,
      onAnsweredBy,
    },
  );
  if (reply.status === 'ok') return { fields: parseReplyFields(fields, reply, functionName), answeredBy };
  if (space !== undefined) tallyExaminedRows(tally, space, parseReplyFields(workFields, reply, functionName));
  if (reply.code === 'BOOKMARK_UNKNOWN')
    throw new BadInputError('read.bookmark', 'must be a bookmark of this cluster');
  if (reply.code === 'NOT_AVAILABLE') throw new NotAvailableError(reply);
  if (reply.code === 'TOO_MANY_EXAMINED') throw new ScanTooLongError(Number(reply['max']));
  if (reply.code === replyTooLargeCode) throw new BytesExceededError('replyBytes', Number(reply['max']));
  throw new Error(`${functionName} rejected a read: ${reply.code}`);
}
