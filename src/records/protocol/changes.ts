import { setTimeout as delay } from 'node:timers/promises';
import { GraphQLError } from 'graphql';
import { withClientMessage, type AdvisingError } from '../../base/errors.js';
import { z } from 'zod';
import type { Clock } from '../../base/clock.js';
import {
  ClusterUnavailableError,
  RulesReplacedError,
  NotSetUpError,
  OverloadedError,
} from '../../replicaset/errors.js';
import type { ReplicaSet, ReplicaSetRequestOptions } from '../../replicaset/replica-set.js';
import type { NodeRequest } from '../../tarantool/operations.js';
import type { Reply } from '../../tarantool/reply.js';
import { parseRows, type Row } from '../model/row.js';
import type { Space } from '../model/space.js';
import type { FieldConditions } from '../query/filter.js';
import type { Author, HistoryFilter } from '../query/history.js';
import { parsePosition, type ChangeLogPosition } from '../query/position.js';
import { buildRequestTarget } from './reads.js';
import { columnsSchema, listSchema, parseReplyFields } from './replies.js';

/*
 * Reads the change log of a space from the leader: read/changes.lua.
 * The log has one numbered entry for each changed row. The leader also tests strings against filter
 * conditions, for a gateway that needs the node's collation to filter changes.
 */

/**
 * An entry of the change log. An entry without `previous`, `row` and `link` is a reset: the space has changed in a
 * way that is not recorded.
 */
export interface ChangeLogEntry extends ChangeLogPosition {
  /** The row before the change. Null for an added row. */
  readonly previous: Row | null;
  /** The row after the change. Null for a removed row. */
  readonly row: Row | null;
  /**
   * Set if a bucket has moved between shards. To keep the order of changes, a reader must first read the log of `shard` up to entry
   * `number`, and only then the entries that follow this entry.
   */
  readonly link?: { readonly shard: string; readonly number: number };
  /** Ascends among the transactions that a leader has recorded with the same time. Absent in a link. */
  readonly transactionNumber?: number;
  /** The estimated memory of the entry. */
  readonly bytes: number;
}

/** A log entry with its transaction and author, as a search of the history returns it. */
export interface AuthoredLogEntry extends ChangeLogEntry {
  readonly transaction: string;
  readonly transactionNumber: number;
  /** Null if the log has not recorded an author. */
  readonly author: Author | null;
  /** True if this entry shows that the log has lost what its transaction has changed in another space. */
  readonly isPartial: boolean;
  /** True if this entry is in the chain by which the log notices such a loss: changes/chains.lua. */
  readonly isInChain: boolean;
  /** The name of a field that this update has changed, and in which `erase` has removed an id. */
  readonly erasedField: string | undefined;
}

/** A part of a change log: consecutive entries, of which the first directly follows the position `start`. */
export interface ChangeLogSegment {
  readonly start: ChangeLogPosition;
  readonly entries: readonly ChangeLogEntry[];
  /** Changes whenever rows are erased from the log. Set only on a segment that a node has sent. */
  readonly erasures?: number | undefined;
}

/** Asks for the entries that follow a position. */
export interface SegmentRequest {
  /** The entry number of the position. The default is the end of the log. */
  readonly from?: number;
  /** The seconds that the node waits for a commit if no entry follows yet. */
  readonly wait?: number;
}

/** Asks whether a string would match filter conditions as the value of a field. */
export type TextTest = readonly [field: string, conditions: FieldConditions, text: string];

/** The keys of a request that depend on its operation. */
type LogQuery =
  | ({ readonly op: 'read_changes' } & SegmentRequest)
  | { readonly op: 'search_changes'; readonly history: object }
  | { readonly op: 'test_texts'; readonly tests: readonly TextTest[] };

/** `buckets` is set for a log on a shard: see `RequestTarget`. */
const buildLogRequest = (space: Space, query: LogQuery, buckets?: string | boolean): NodeRequest => ({
  ...query,
  ...buildRequestTarget(space),
  hash: space.declarationHash,
  ...(buckets && { buckets }),
});

/** The log of one space on one replica set. */
export interface ChangeLogLocation {
  readonly space: Space;
  readonly replicaSet: Pick<ReplicaSet, 'read'>;
  readonly clock: Clock;
  /** True if subscribers follow link entries to other shards. Otherwise a link counts as a gap in the log. */
  readonly isShard?: boolean;
  readonly signal: AbortSignal;
  /** Resolves to true once the gateway serves a newer declaration. */
  readonly isReplaced?: (() => Promise<boolean>) | undefined;
}

/**
 * The time after which an unanswered call is repeated. If the leader changes sooner, the router repeats the call
 * at once.
 */
export const callTimeoutMs = 5_000;
const retryDelayMs = 100;
/** How long a gateway that has missed a release gets to load the new files. Its subscriptions then end, so that clients try another one. */
const reloadTimeMs = 3_000;
/** Estimated memory of one log entry, not counting its values. */
const entryOverheadBytes = 500;

/** The index of each value in a log entry, which a node sends as an array: changes/log.lua. */
const entryColumns = {
  number: 1,
  at: 2,
  kind: 3,
  previous: 4,
  row: 5,
  transactionNumber: 6,
  subject: 7,
  operation: 8,
  earlierSpace: 10,
  erasedField: 13,
} as const;

/** A transaction id is `<time in microseconds>-<transaction number>`, both in base 36. */
const transactionIdPattern = /^[\da-z]{10,11}-[\da-z]+$/;
const transactionIdRadix = 36;

const segmentFields = z.object({
  start: listSchema,
  entries: listSchema,
  columns: columnsSchema,
  bytes: z.number(),
  /** The buckets that the reply covers, as ranges such as "1-1500,1502". A request asks for all of them with `buckets: true`. */
  buckets: z.string().optional(),
  erasures: z.number().optional(),
});
const searchFields = z.object({
  entries: z.array(listSchema),
  before: z.number().default(0),
  partial: z.array(z.number()).default([]),
});
const reachFields = z.object({ reach: z.array(z.tuple([z.string(), z.number()])) });
const keyFields = z.object({
  cursor_key: z.object({ secret: z.string(), accepts_unsigned: z.boolean() }).optional(),
});
const linkFields = z.tuple([z.string(), z.number()]);
const matchFields = z.object({ matches: z.array(z.boolean()) });

/**
 * Reads a part of the log, and waits for as long as there is no leader. Rejects if the changes of the space are
 * not recorded.
 */
export const readLogSegment = async (
  log: ChangeLogLocation,
  request: SegmentRequest,
): Promise<ChangeLogSegment> =>
  parseSegment(log.space, await readLogWithRetries(log, { op: 'read_changes', ...request }));

/** Reads the newest position of a log. Rejects like `ReplicaSet.read`, or if the node rejects the call. */
export async function readChangeLogEnd(
  replicaSet: Pick<ReplicaSet, 'read'>,
  { space, buckets }: { readonly space: Space; readonly buckets?: string | true },
  options: ReplicaSetRequestOptions,
): Promise<{ readonly position: ChangeLogPosition; readonly buckets: string | undefined }> {
  const request = buildLogRequest(space, { op: 'read_changes' }, buckets);
  const reply = await readFromLeader(replicaSet, request, options);
  const segment = parseSegment(space, reply);
  return { buckets: segment.buckets, position: segment.start };
}

/** What gateways sign the cursors of changes with: changes/cursor_key.lua. */
export interface CursorKey {
  readonly secret: string;
  /** True in the first days after an upgrade from a version without signatures. */
  readonly acceptsUnsigned: boolean;
}

/** Reads the key of a replica set, which comes with the end of any log. Null if the leader has none. Rejects like `readChangeLogEnd`. */
export async function readCursorKey(
  replicaSet: Pick<ReplicaSet, 'read'>,
  space: Space,
  options: ReplicaSetRequestOptions,
): Promise<CursorKey | null> {
  const request = buildLogRequest(space, { op: 'read_changes' }, space.shardingKey !== null);
  const reply = await readFromLeader(replicaSet, request, options);
  assertAccepted(space, reply);
  const key = parseReplyFields(keyFields, reply, 'read_changes').cursor_key;
  return key === undefined ? null : { secret: key.secret, acceptsUnsigned: key.accepts_unsigned };
}

interface LogSearch {
  readonly space: Space;
  readonly isShard: boolean;
  readonly filter: HistoryFilter;
  readonly limit: number;
  /** Only entries before this number are searched. Undefined starts at the end of the log. */
  readonly before: number | undefined;
}

export interface LogSearchResult {
  /** The matching changes, newest first. */
  readonly changes: AuthoredLogEntry[];
  /** The value of `before` that continues the search. 0 if the search has reached the beginning of the log. */
  readonly before: number;
  /** The oldest position of the log. */
  readonly start: ChangeLogPosition;
}

/**
 * Searches the log backwards with one call: changes/history.lua. Rejects like `ReplicaSet.read`, or if the node
 * rejects the call.
 */
export async function searchLog(
  replicaSet: Pick<ReplicaSet, 'read'>,
  { space, filter, isShard, ...range }: LogSearch,
  options: ReplicaSetRequestOptions,
): Promise<LogSearchResult> {
  const { since, until, ...conditions } = filter;
  const history = { ...conditions, ...range, from: since?.getTime(), to: until?.getTime() };
  const request = buildLogRequest(space, { op: 'search_changes', history }, isShard);
  const reply = await readFromLeader(replicaSet, request, options);

  const { start, entries } = parseSegment(space, reply);
  const { before, partial, entries: rawEntries } = parseReplyFields(searchFields, reply, 'search_changes');
  const changes = entries.map((entry, index) =>
    Object.assign(addTransactionAndAuthor(entry, rawEntries[index] ?? []), {
      isPartial: partial.includes(entry.number),
    }),
  );
  return { changes, before, start };
}

/** Reads for how many seconds the log of each space has all changes. Rejects like `ReplicaSet.read`. */
export async function readLogReach(
  replicaSet: Pick<ReplicaSet, 'read'>,
  options: ReplicaSetRequestOptions,
): Promise<readonly { readonly space: string; readonly seconds: number }[]> {
  const reply = await readFromLeader(replicaSet, { op: 'measure_log_reach' }, options);
  return parseReplyFields(reachFields, reply, 'measure_log_reach').reach.map(([space, seconds]) => ({
    space,
    seconds,
  }));
}

/** Adds the transaction and the author to a parsed entry. The raw `values` of a stored entry can lack both. */
function addTransactionAndAuthor(
  entry: ChangeLogEntry,
  values: readonly unknown[],
): Omit<AuthoredLogEntry, 'isPartial'> {
  const { transactionNumber = 0 } = entry;
  const transaction = `${entry.at.toString(transactionIdRadix)}-${transactionNumber.toString(transactionIdRadix)}`;

  const subject = values[entryColumns.subject];
  const operation = values[entryColumns.operation];
  const author = typeof subject === 'string' ? { subject, operation: String(operation) } : null;
  const isInChain = values[entryColumns.earlierSpace] != null;
  const erasedField = z.string().optional().parse(values[entryColumns.erasedField]);
  return Object.assign(entry, { transaction, transactionNumber, author, isInChain, erasedField });
}

/** Returns the time, in microseconds, and the number that make up a transaction id. Returns null for any other string. */
export function parseTransactionId(id: string): { at: number; number: number } | null {
  if (!transactionIdPattern.test(id)) return null;
  const [at = 0, number = 0] = id.split('-').map((part) => Number.parseInt(part, transactionIdRadix));
  return { at, number };
}

/** Returns the time that is encoded in a transaction id, or null if the string is not a transaction id. */
export function parseTransactionTime(id: string): Date | null {
  const transaction = parseTransactionId(id);
  return transaction === null ? null : new Date(transaction.at / 1000);
}

const readFromLeader = (
  replicaSet: Pick<ReplicaSet, 'read'>,
  request: NodeRequest,
  options: ReplicaSetRequestOptions,
) => replicaSet.read(request, { ...options, target: { kind: 'leader' } });

/** Has the leader evaluate string conditions, and waits for as long as there is no leader. */
export async function testTexts(
  log: ChangeLogLocation,
  tests: readonly TextTest[],
): Promise<readonly boolean[]> {
  const reply = await readLogWithRetries(log, { op: 'test_texts', tests });
  return parseReplyFields(matchFields, reply, 'test_texts').matches;
}

/** Has the leader evaluate string conditions before a deadline. Rejects like `ReplicaSet.read`. */
export async function testTextsOnce(
  replicaSet: Pick<ReplicaSet, 'read'>,
  { space, tests }: { readonly space: Space; readonly tests: readonly TextTest[] },
  options: ReplicaSetRequestOptions,
): Promise<readonly boolean[]> {
  const request = buildLogRequest(space, { op: 'test_texts', tests }, space.shardingKey !== null);
  const reply = await readFromLeader(replicaSet, request, options);
  return parseReplyFields(matchFields, reply, 'test_texts').matches;
}

/**
 * Reads from the leader, and retries while the cluster is unavailable or overloaded. Otherwise rejects like
 * `ReplicaSet.read`.
 */
async function readLogWithRetries(
  { space, replicaSet, clock, isShard, signal, isReplaced }: ChangeLogLocation,
  query: LogQuery,
): Promise<Reply> {
  const request = buildLogRequest(space, query, isShard);
  let refusedAt: number | undefined;
  for (;;) {
    try {
      return await replicaSet.read(request, {
        target: { kind: 'leader' },
        deadlineAt: clock.now() + callTimeoutMs,
        signal,
        isBackground: true,
      });
    } catch (error) {
      const isTemporary = error instanceof ClusterUnavailableError || error instanceof OverloadedError;
      if (!isTemporary) throw error;
      if (error instanceof RulesReplacedError) {
        refusedAt ??= clock.now();
        if ((await isReplaced?.()) === true || clock.now() - refusedAt >= reloadTimeMs) throw error;
      }
      await delay(retryDelayMs, undefined, { signal });
    }
  }
}

function assertAccepted(space: Space, reply: Reply): void {
  if (reply.status !== 'rejected') return;
  if (reply.code === 'NOT_AVAILABLE') throw new NotSetUpError(reply);
  if (reply.code === 'NOT_RECORDED') throw createNotRecordedError(space);
  throw new Error(`A read of changes was rejected: ${reply.code}`);
}

function parseSegment(
  space: Space,
  reply: Reply,
): ChangeLogSegment & { readonly buckets: string | undefined } {
  assertAccepted(space, reply);
  const { start, entries, buckets, erasures, bytes, columns } = parseReplyFields(
    segmentFields,
    reply,
    'read_changes',
  );
  // The node reports only the total size, so each entry gets an equal share.
  const bytesPerEntry = Math.ceil(bytes / entries.length) + entryOverheadBytes;
  const parseRow = (values: unknown): Row | null => {
    if (values == null) return null;
    return parseRows(space, [values], columns)[0] ?? null;
  };
  return {
    start: requirePosition(start),
    entries: entries.map((entry) => parseEntry(entry, parseRow, bytesPerEntry)),
    buckets,
    erasures,
  };
}

function parseEntry(
  rawEntry: unknown,
  parseRow: (values: unknown) => Row | null,
  bytes: number,
): ChangeLogEntry {
  const values: readonly unknown[] = Array.isArray(rawEntry) ? rawEntry : [];
  const { number, at } = requirePosition([values[entryColumns.number], values[entryColumns.at]]);

  if (values[entryColumns.kind] === 'link') {
    // A link entry stores its target in the column of the previous row.
    const [shard, linkedNumber] = linkFields.parse(values[entryColumns.previous]);
    return { number, at, previous: null, row: null, bytes, link: { shard, number: linkedNumber } };
  }

  const previous = parseRow(values[entryColumns.previous]);
  const row = parseRow(values[entryColumns.row]);
  const transactionNumber = Number(values[entryColumns.transactionNumber] ?? 0);
  return { number, at, previous, row, transactionNumber, bytes };
}

function requirePosition(value: unknown): ChangeLogPosition {
  const position = parsePosition(value);
  if (position === null) throw new TypeError('A change without a position');
  return position;
}

function createNotRecordedError({ name }: Space): AdvisingError {
  const problem = `The changes of ${name} are not recorded`;
  const error = new GraphQLError(
    `${problem}: config.yaml has "changes: false", or it is no replicated memtx space`,
    {
      extensions: { code: 'CHANGES_NOT_RECORDED' },
    },
  );
  return withClientMessage(error, `${problem}: poll with queries`);
}
