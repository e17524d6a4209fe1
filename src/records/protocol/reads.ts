import { z } from 'zod';
import { BadInputError } from '../../base/errors.js';
import { asObject } from '../../base/json.js';
import { NotAvailableError } from '../../replicaset/errors.js';
import type { ReplicaSet, WriteOptions } from '../../replicaset/replica-set.js';
import { replyTooLarge } from '../../tarantool/connection.js';
import { BytesExceededError, FilterTooExpensiveError, ScanTooLongError } from '../model/errors.js';
import type { Id } from '../model/ids.js';
import { parseRows, Row } from '../model/row.js';
import type { Space } from '../model/space.js';
import { everyRow, needsBudget, type RowFilter } from '../query/filter.js';
import type { Key } from '../query/order.js';
import { parsePosition, type Position } from '../query/position.js';
import type { Assurance, ReadMode } from '../query/read-mode.js';
import {
  asPage,
  type Read,
  type RepeatableKind,
  type Results,
  type SeenRead,
  type Tally,
} from '../query/read.js';
import { argumentsOf } from './declaration.js';
import { groupsRequestOf, partialGroups, type GroupsRequest, type PartialGroup } from './groups.js';
import { columns, list, parseFields } from './replies.js';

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
  /** For a space with rules: says that the gateway tests the rows. */
  readonly access?: true;
}

export interface ListRequest<Place = readonly unknown[]> extends Target {
  readonly filter: RowFilter;
  /** For a space with rules: the rows that exist for the caller. Nodes before version 0.5 refuse it. */
  readonly access?: RowFilter;
  /** A key, or `scanned_to` as a node has sent it. */
  readonly after: Place | null;
  /** Nodes before version 0.4 refuse a whole call that has one. */
  readonly budget?: number;
}

export interface CountRequest extends ListRequest {
  readonly groups?: GroupsRequest;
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
  /** The rows to skip, if the node can do that without reading them. */
  readonly offset?: number;
  /** Further spaces for `positions`. */
  readonly logs?: readonly string[];
  /** Lists of keys, each in the order of the scan. The node merges them, and reads no rows. */
  readonly merge?: readonly (readonly Place[])[];
}

export type PageRequest = Scan<readonly unknown[]>;

export interface Freshness {
  readonly consistency: Assurance;
  readonly bookmark?: { readonly request_id: string; readonly applied_at: number };
  readonly digests?: true;
  readonly logs?: readonly string[];
}

/** The ranges that a reply is about. Absent unless the request had `buckets`. */
const buckets = z.string().optional();
const bytes = z.number().default(0);
/** One for each row, if the read has asked for them. */
const digests = z.array(z.string()).optional();
const stamp = z.object({ first: z.array(z.number()), last: z.array(z.number()) }).optional();
const rowsFields = z.compile(z.object({ buckets, bytes, columns, digests, stamp, rows: list }));
const index = z.object({
  space: z.string(),
  fields: z.array(z.string()).default([]),
  is_order: z.boolean().default(false),
});
/** A rejection can have them, too. */
const workFields = z.object({
  /** With a budget, only the rows that are charged to it. */
  examined: z.number().default(0),
  /** Of a search: all rows and lookups. Nodes before version 0.5 send neither this nor the next. */
  steps: z.number().optional(),
  missing_index: index.optional(),
  /** In place of the result, if the budget is spent. */
  too_expensive: index
    .extend({ can_index: z.boolean().default(false), words: z.enum(['common', 'unindexed']).optional() })
    .nullish(),
});
const listFields = workFields.extend({
  buckets,
  stamp,
  /** The key at which the node has stopped. Null if it has reached the end. */
  scanned_to: list.nullable().default(null),
});
const countFields = listFields.extend({ count: z.number().optional(), groups: partialGroups.optional() });
const pageFields = listFields.extend({
  bytes,
  columns,
  digests,
  rows: list.optional(),
  /** True if only a node can compare the keys of this page. */
  is_collated: z.boolean().nullish(),
  /** True if the page begins at the `offset` of its request. */
  has_skipped: z.boolean().nullish(),
  /** For a request with `merge`, in place of rows: the places of its keys, counted through all lists. */
  merged: z.array(z.number()).optional(),
});
/** The ends of the change logs, by space. Nodes before version 0.4 send none. */
const positions = z.unknown().optional().transform(asObject);
const pagesFields = z.compile(z.object({ pages: z.array(pageFields).min(1), positions, stamp }));

/** The replies as they are sent. */
export interface Replies {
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
    readonly position: Position | null;
    readonly positions: Readonly<Record<string, unknown>>;
  };

/** The request and the reply of each kind of read that can take several calls. */
export interface Lists {
  page: { readonly request: PageRequest; readonly reply: PageReply };
  count: { readonly request: ListRequest; readonly reply: CountReply };
  groups: { readonly request: CountRequest; readonly reply: GroupsReply };
}

export interface ReadCall extends WriteOptions {
  readonly mode: ReadMode;
}

/** A request, and the space of its rows. */
export interface Wanted<Request> {
  readonly space: Space;
  readonly request: Request;
  readonly tally?: Tally | undefined;
}

/** For a request whose rows the gateway tests itself. */
export const targetOf = ({ name: space, hasRules }: Space): Pick<RowsRequest, 'space' | 'access'> =>
  hasRules ? { space, access: true } : { space };

export function pageRequestOf(read: Read<'page'>): PageRequest {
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
    ...((thenBy !== undefined || needsBudget(space, filter)) && { budget: fullBudget }),
  };
}

export const countRequestOf = (read: Read<'count' | 'groups'>): CountRequest => ({
  space: read.space.name,
  filter: read.filter,
  after: null,
  ...(read.rule && { access: read.rule }),
  ...(needsBudget(read.space, read.filter) && { budget: fullBudget }),
  ...(read.kind === 'groups' && { groups: groupsRequestOf(read.grouping) }),
});

/** The request for the rest of a list whose reply has stopped. */
export function requestAfter<T extends ListRequest>(request: T, reply: ListReply): T {
  const [{ budget }, after] = [request, reply.scanned_to];
  // Without progress, a scan would loop until the deadline.
  if (textOf({ after }) === textOf({ after: request.after }))
    throw new TypeError('A scan that makes no progress');
  return { ...request, after, ...(budget !== undefined && { budget: Math.max(0, budget - reply.examined) }) };
}

/** JSON for a request. The key of a reply can have 64-bit integers. */
export const textOf = (request: Pick<ListRequest, 'after'>): string =>
  JSON.stringify(request, request.after === null ? undefined : withoutBigInt);

const withoutBigInt = (_key: string, value: unknown): unknown =>
  typeof value === 'bigint' ? String(value) : value;

const digestsByRow = new WeakMap<Row, string>();

function rowsIn(
  space: Space,
  reply: Pick<z.output<typeof pageFields>, 'rows' | 'digests' | 'columns'>,
): readonly Row[] {
  const rows = parseRows(space, reply.rows, reply.columns);
  reply.digests?.forEach((digest, at) => rows[at] && digestsByRow.set(rows[at], digest));
  return rows;
}

/** What stands for the result of a read in `repeatableMode`. */
export function digestOf(result: Results[RepeatableKind]): SeenRead['result'] {
  if (typeof result === 'number') return result;
  const rows = result === null ? [] : result instanceof Row ? [result] : result.rows;
  return rows.map((row) => digestsByRow.get(row)).join('');
}

/** A read in the `reads` of a write: write/repeated_reads.lua. */
export function repetitionOf({ read, result }: SeenRead) {
  if (read.kind === 'count') return { kind: read.kind, request: countRequestOf(read), result };
  if (read.kind === 'row' && (read.rule ?? everyRow) === everyRow)
    return { kind: read.kind, request: { ...targetOf(read.space), ids: [read.id] }, result };
  return { kind: 'page', request: pageRequestOf(read.kind === 'row' ? asPage(read) : read), result };
}

export async function getRows(
  replicaSet: ReplicaSet,
  wanted: Wanted<RowsRequest>,
  call: ReadCall,
): Promise<RowsReply> {
  const { fields } = await send(replicaSet, ['records.get', wanted, rowsFields], call);
  return Object.assign(fields, { rows: rowsIn(wanted.space, fields) });
}

/** A node replies to the first requests only, if its time is up. A page that has spent its budget is an error. */
export async function getPages(
  replicaSet: ReplicaSet,
  wanted: readonly Wanted<PageRequest>[],
  call: ReadCall,
): Promise<readonly (PageReply | FilterTooExpensiveError)[]> {
  // After a rejection, each of several pages is sent again alone.
  const tally = wanted.length === 1 ? wanted[0]?.tally : undefined;
  const all = { space: wanted[0]?.space, tally, request: wanted.map(({ request }) => request) };
  const { fields, answeredBy } = await send(replicaSet, ['records.pages', all, pagesFields], call);
  return fields.pages.map((page, at) => {
    const space = wanted[at]?.space;
    if (space === undefined) throw new TypeError('A reply with more pages than its request');
    addWork(wanted[at]?.tally, space, page);
    if (page.too_expensive != null) return new FilterTooExpensiveError(page.too_expensive);
    const rows = page.merged === undefined ? rowsIn(space, page) : [];
    const { positions: ends } = fields;
    return Object.assign(page, {
      rows,
      answeredBy,
      position: parsePosition(ends[space.name]),
      positions: ends,
      stamp: fields.stamp,
    });
  });
}

export async function getCount(
  replicaSet: ReplicaSet,
  wanted: Wanted<CountRequest>,
  call: ReadCall,
): Promise<CountReply & GroupsReply> {
  const { fields, answeredBy } = await send(replicaSet, ['records.count', wanted, countFields], call);
  addWork(wanted.tally, wanted.space, fields);
  if (fields.too_expensive != null) throw new FilterTooExpensiveError(fields.too_expensive);
  if (fields[wanted.request.groups ? 'groups' : 'count'] === undefined)
    throw new TypeError('A reply without a count');
  return { ...fields, count: fields.count ?? 0, groups: fields.groups ?? [], answeredBy };
}

function addWork(tally: Tally | undefined, space: Space, work: z.output<typeof workFields>): void {
  tally?.add(space, work.steps ?? (work.too_expensive ? fullBudget : work.examined), work.missing_index);
}

function freshnessOf({ assurance: consistency, bookmark, hasDigests, logs }: ReadMode): Freshness {
  if (bookmark !== null)
    return { consistency, bookmark: { request_id: bookmark.requestId, applied_at: bookmark.appliedAt } };
  if (logs !== undefined) return { consistency, logs: logs.names };
  return hasDigests ? { consistency, digests: true } : { consistency };
}

async function send<Fields>(
  replicaSet: ReplicaSet,
  [fn, { space, request, tally }, fields]: readonly [
    keyof Replies,
    { space: Space | undefined; request: object; tally?: Tally | undefined },
    z.ZodType<Fields>,
  ],
  { mode, deadlineAt, signal = null }: ReadCall,
): Promise<{ readonly fields: Fields; readonly answeredBy: string }> {
  let answeredBy = '';
  const onAnsweredBy = (node: string) => (answeredBy = node);
  const reply = await replicaSet.read(fn, argumentsOf(space, request, freshnessOf(mode)), {
    target: mode.target,
    deadlineAt,
    signal,
    onAnsweredBy,
  });
  if (reply.status === 'ok') return { fields: parseFields(fields, reply, fn), answeredBy };
  if (space !== undefined) addWork(tally, space, parseFields(workFields, reply, fn));
  if (reply.code === 'BOOKMARK_UNKNOWN')
    throw new BadInputError('read.bookmark', 'must be a bookmark of this cluster');
  if (reply.code === 'NOT_AVAILABLE') throw new NotAvailableError(reply);
  if (reply.code === 'TOO_MANY_EXAMINED') throw new ScanTooLongError(Number(reply['max']));
  if (reply.code === replyTooLarge) throw new BytesExceededError('replyBytes', Number(reply['max']));
  throw new Error(`${fn} rejected a read: ${reply.code}`);
}
