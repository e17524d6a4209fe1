import { z } from 'zod';
import { BadInputError } from '../../errors.js';
import { NotAvailableError } from '../../replicaset/errors.js';
import type { ReplicaSet, WriteOptions } from '../../replicaset/replica-set.js';
import { replyTooLarge } from '../../tarantool/connection.js';
import type { Reply } from '../../tarantool/reply.js';
import { BytesExceededError, FilterTooExpensiveError, ScanTooLongError } from '../model/errors.js';
import type { Id } from '../model/ids.js';
import { parseRows, type Row } from '../model/row.js';
import type { Space } from '../model/space.js';
import { needsBudget, type RowFilter } from '../query/filter.js';
import type { Key } from '../query/order.js';
import { parsePosition, type Position } from '../query/position.js';
import type { Assurance, ReadMode } from '../query/read-mode.js';
import type { Read } from '../query/read.js';
import { list, parseFields } from './replies.js';

/*
 * The functions of a node that read: docs/architecture.md#functions-of-a-node. Each call rejects like `ReplicaSet.read`, with the
 * error that a rejection stands for, and with a TypeError for a malformed reply.
 */

export const maxIdsPerCall = 500;
export const maxPagesPerCall = 50;

/** The rows that a list or count with a budget may examine, so that it is refused within 100 ms: docs/performance.md#filters. */
const fullBudget = 12_000;

export interface Target {
  readonly space: string;
  /** For a sharded space: ranges, or true for all that the shard has. */
  readonly buckets?: string | true;
}

export interface RowsRequest extends Target {
  readonly ids: readonly Id[];
}

export interface ListRequest<Place = readonly unknown[]> extends Target {
  readonly filter: RowFilter;
  /** A key, or `scanned_to` as a node has sent it. */
  readonly after: Place | null;
  /** Nodes before version 0.4 refuse a whole call that has one. */
  readonly budget?: number;
}

/** A request for a page. */
export interface Scan<Place = Key> extends ListRequest<Place> {
  /** The name of a field. */
  readonly order: string;
  /** The fields behind `order`, if it is in an index over several fields. */
  readonly then?: readonly string[];
  /** The fields that order equal values. Never together with `then`. */
  readonly then_by?: readonly { readonly field: string; readonly descending: boolean }[];
  readonly descending: boolean;
  readonly before: Key | null;
  readonly limit: number;
  /** Lists of keys, each in the order of the scan. The node merges them, and reads no rows. */
  readonly merge?: readonly (readonly Place[])[];
}

export type PageRequest = Scan<readonly unknown[]>;

export interface Freshness {
  readonly consistency: Assurance;
  readonly bookmark?: { readonly request_id: string; readonly applied_at: number };
}

/** The first argument of each function. */
interface Requests {
  'records.get': RowsRequest;
  'records.pages': readonly PageRequest[];
  'records.count': ListRequest;
}

const covered = { buckets: z.string().optional() };
const bytes = z.number().default(0);
const listFields = z.object({
  ...covered,
  examined: z.number().default(0),
  scanned_to: list.nullish(),
  too_expensive: z
    .object({
      space: z.string(),
      fields: z.array(z.string()).default([]),
      can_index: z.boolean().nullish(),
      is_order: z.boolean().nullish(),
    })
    .nullish(),
});
const rowsFields = z.object({ ...covered, rows: list, bytes });
const countFields = listFields.extend({ count: z.number().optional() });
const pagesFields = z.object({
  pages: z
    .array(
      listFields.extend({
        rows: list.optional(),
        bytes,
        is_collated: z.boolean().nullish(),
        merged: z.array(z.number()).optional(),
      }),
    )
    .min(1),
  // Lua sends an empty map as a list. Nodes before version 0.4 send none.
  positions: z
    .record(z.string(), z.unknown())
    .or(list.transform(() => null))
    .nullish(),
});

/** The replies as they are sent. */
export interface Replies {
  'records.get': z.input<typeof rowsFields>;
  'records.pages': z.input<typeof pagesFields>;
  'records.count': z.input<typeof countFields>;
}

export interface ReadCall extends WriteOptions {
  readonly mode: ReadMode;
}

/** The ranges of buckets that a reply is about. Absent unless the request had `buckets`. */
export interface Covering {
  readonly buckets?: string | undefined;
}

export interface RowsReply extends Covering {
  readonly rows: readonly Row[];
  readonly bytes: number;
}

export interface ListReply extends Covering {
  readonly answeredBy: string;
  readonly examined: number;
  /** The key at which the node has stopped. Null if it has reached the end or the limit. */
  readonly scannedTo: readonly unknown[] | null;
}

export interface CountReply extends ListReply {
  readonly count: number;
}

export interface PageReply extends ListReply, RowsReply {
  /** The end of the change log. */
  readonly position: Position | null;
  /** True if only a node can compare the keys of this page. */
  readonly isCollated: boolean;
  /** For a request with `merge`: the places of its keys, counted through all lists. */
  readonly merged: readonly number[] | undefined;
}

export function pageRequestOf({
  space,
  filter,
  order,
  descending,
  after,
  before,
  limit,
}: Read<'page'>): PageRequest {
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
    ...((thenBy !== undefined || needsBudget(space, filter)) && { budget: fullBudget }),
  };
}

export const countRequestOf = ({ space, filter }: Read<'count'>): ListRequest => ({
  space: space.name,
  filter,
  after: null,
  ...(needsBudget(space, filter) && { budget: fullBudget }),
});

/** The request for the rest of a list whose reply has stopped. */
export function requestAfter<T extends ListRequest>(request: T, { scannedTo, examined }: ListReply): T {
  const { after, budget } = request;
  // Without progress, a scan would loop until the deadline.
  if (textOf({ after }) === textOf({ after: scannedTo }))
    throw new TypeError('A scan that makes no progress');
  return {
    ...request,
    after: scannedTo,
    ...(budget !== undefined && { budget: Math.max(0, budget - examined) }),
  };
}

/** JSON for a request. The key of a reply can have 64-bit integers. */
export const textOf = (request: Pick<ListRequest, 'after'>): string =>
  JSON.stringify(request, request.after === null ? undefined : withoutBigInt);

const withoutBigInt = (_key: string, value: unknown): unknown =>
  typeof value === 'bigint' ? String(value) : value;

export async function getRows(
  replicaSet: ReplicaSet,
  { space, request }: { readonly space: Space; readonly request: RowsRequest },
  call: ReadCall,
): Promise<RowsReply> {
  const { reply } = await send(replicaSet, ['records.get', request], call);
  const found = parseFields(rowsFields, reply, 'records.get');
  return { rows: parseRows(space, found.rows), bytes: found.bytes, buckets: found.buckets };
}

/** A node replies to the first requests only, if its time is up. A page that has spent its budget is an error. */
export async function getPages(
  replicaSet: ReplicaSet,
  wanted: readonly { readonly space: Space; readonly request: PageRequest }[],
  call: ReadCall,
): Promise<readonly (PageReply | FilterTooExpensiveError)[]> {
  const { reply, answeredBy } = await send(
    replicaSet,
    ['records.pages', wanted.map(({ request }) => request)],
    call,
  );
  const { pages, positions } = parseFields(pagesFields, reply, 'records.pages');
  return pages.map((page, at) => {
    const { rows, merged, too_expensive: refusal } = page;
    const space = wanted[at]?.space;
    if (space === undefined) throw new TypeError('A reply with more pages than its request');
    if (refusal != null) return new FilterTooExpensiveError(refusal);
    return {
      answeredBy,
      buckets: page.buckets,
      examined: page.examined,
      scannedTo: page.scanned_to ?? null,
      rows: merged === undefined ? parseRows(space, rows) : [],
      bytes: page.bytes,
      position: parsePosition(positions?.[space.name]),
      isCollated: page.is_collated === true,
      merged,
    };
  });
}

export async function getCount(
  replicaSet: ReplicaSet,
  request: ListRequest,
  call: ReadCall,
): Promise<CountReply> {
  const { reply, answeredBy } = await send(replicaSet, ['records.count', request], call);
  const { count, buckets, examined, ...rest } = parseFields(countFields, reply, 'records.count');
  if (rest.too_expensive != null) throw new FilterTooExpensiveError(rest.too_expensive);
  if (count === undefined) throw new TypeError('A reply without a count');
  return { answeredBy, buckets, examined, scannedTo: rest.scanned_to ?? null, count };
}

async function send<Fn extends keyof Requests>(
  replicaSet: ReplicaSet,
  [fn, request]: readonly [Fn, Requests[Fn]],
  { mode: { target, assurance: consistency, bookmark }, deadlineAt, signal = null }: ReadCall,
): Promise<{ readonly reply: Reply; readonly answeredBy: string }> {
  const freshness: Freshness =
    bookmark === null
      ? { consistency }
      : { consistency, bookmark: { request_id: bookmark.requestId, applied_at: bookmark.appliedAt } };
  let answeredBy = '';
  const onAnsweredBy = (node: string) => (answeredBy = node);
  const reply = await replicaSet.read(fn, [request, freshness], { target, deadlineAt, signal, onAnsweredBy });
  if (reply.status === 'ok') return { reply, answeredBy };
  if (reply.code === 'BOOKMARK_UNKNOWN')
    throw new BadInputError('read.bookmark', 'must be a bookmark of this cluster');
  if (reply.code === 'NOT_AVAILABLE') throw new NotAvailableError(reply);
  if (reply.code === 'TOO_MANY_EXAMINED') throw new ScanTooLongError(Number(reply['max']));
  if (reply.code === replyTooLarge) throw new BytesExceededError('replyBytes', Number(reply['max']));
  throw new Error(`${fn} rejected a read: ${reply.code}`);
}
