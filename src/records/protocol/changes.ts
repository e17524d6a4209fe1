import { setTimeout as delay } from 'node:timers/promises';
import { GraphQLError } from 'graphql';
import { z } from 'zod';
import type { Clock } from '../../base/clock.js';
import {
  ClusterUnavailableError,
  NodeOutdatedError,
  NotAvailableError,
  OverloadedError,
} from '../../replicaset/errors.js';
import type { ReplicaSet, WriteOptions } from '../../replicaset/replica-set.js';
import type { Reply } from '../../tarantool/reply.js';
import { parseRows, type Row } from '../model/row.js';
import type { Space } from '../model/space.js';
import type { Conditions } from '../query/filter.js';
import type { Author, HistoryFilter } from '../query/history.js';
import { parsePosition, type Position } from '../query/position.js';
import { argumentsOf } from './declaration.js';
import { targetOf, type Target } from './reads.js';
import { columns, list, parseFields } from './replies.js';

/* The change log of a space, which `records.get` also serves: read/changes.lua. */

/** An entry of the change log. Without a row or a link, it is a reset: the space has changed in a way that is not recorded. */
export interface Entry extends Position {
  readonly previous: Row | null;
  readonly row: Row | null;
  /** A bucket has moved: the later entries come after this number in the log of that shard. */
  readonly link?: { readonly shard: string; readonly number: number };
  /** An estimate of its memory. */
  readonly bytes: number;
}

/** An entry that a search has found. */
export interface LoggedChange extends Entry {
  readonly transaction: string;
  /** Ascends among the transactions that a leader has recorded with the same time. */
  readonly transactionNumber: number;
  readonly author: Author | null;
}

/** A part of a change log: all entries from after `start` up to the last one. */
export interface Segment {
  readonly start: Position;
  readonly entries: readonly Entry[];
  /** Of a reply. It differs after rows were erased from the log. */
  readonly erasures?: number | undefined;
}

/** Without `from`, the end of the log. `wait` is in seconds. */
export interface SegmentRequest {
  readonly from?: number;
  readonly wait?: number;
}

export type TextTest = readonly [field: string, conditions: Conditions, text: string];

export interface ChangesRequest extends Target {
  readonly changes: SegmentRequest | { readonly tests: readonly TextTest[] } | { readonly history: object };
  /** As for rows by id. */
  readonly access?: true;
}

/** The log of one space on one replica set. */
export interface Log {
  readonly space: Space;
  readonly replicaSet: Pick<ReplicaSet, 'read'>;
  readonly clock: Clock;
  /** True if the subscribers follow links to other shards. For all others, a link is a gap. */
  readonly isShard?: boolean;
  readonly signal: AbortSignal;
}

/** A call is repeated then. If another node leads sooner, the router repeats it at once. */
const callTimeoutMs = 5_000;
const retryDelayMs = 100;
/** Of the objects of an entry, beside its values. */
const overheadBytes = 500;

const segmentFields = z.object({
  start: list,
  entries: list,
  columns,
  bytes: z.number(),
  buckets: z.string().optional(),
  erasures: z.number().optional(),
});
const searchFields = z.object({ entries: z.array(list), before: z.number().default(0) });
const linkFields = z.tuple([z.string(), z.number()]);
const matchFields = z.object({ matches: z.array(z.boolean()).optional() });

/** Rejects like `readLog`, and with the error that a rejection stands for. */
export const getSegment = async (log: Log, request: SegmentRequest): Promise<Segment> =>
  parseSegment(log.space, await readLog(log, request));

/** The end of a log, with one call. Rejects like `ReplicaSet.read`, and with the error of a rejection. */
export async function getEnd(
  replicaSet: Pick<ReplicaSet, 'read'>,
  { space, buckets }: { readonly space: Space; readonly buckets?: string | true },
  options: WriteOptions,
): Promise<{ readonly position: Position; readonly buckets: string | undefined }> {
  const request: ChangesRequest = { ...targetOf(space), changes: {}, ...(buckets && { buckets }) };
  const reply = await askLeader(replicaSet, argumentsOf(space, request), options);
  const segment = parseSegment(space, reply);
  return { buckets: segment.buckets, position: segment.start };
}

interface Search {
  readonly space: Space;
  readonly isShard: boolean;
  readonly filter: HistoryFilter;
  readonly limit: number;
  /** The default is the end of the log. */
  readonly before: number | undefined;
}

export interface SearchResult {
  /** The newest first. */
  readonly changes: LoggedChange[];
  /** For the next call; 0 at the beginning of the log. */
  readonly before: number;
  /** The oldest position of the log. */
  readonly start: Position;
}

/** One call of changes/history.lua. Rejects like `getEnd`. */
export async function searchLog(
  replicaSet: Pick<ReplicaSet, 'read'>,
  { space, filter: { since, until, ...conditions }, isShard, ...range }: Search,
  options: WriteOptions,
): Promise<SearchResult> {
  const history = { ...conditions, ...range, from: since?.getTime(), to: until?.getTime() };
  const request: ChangesRequest = {
    ...targetOf(space),
    changes: { history },
    ...(isShard && { buckets: true }),
  };
  const reply = await askLeader(replicaSet, argumentsOf(space, request), options);
  const { start, entries } = parseSegment(space, reply);
  const { before, entries: given } = parseFields(searchFields, reply, 'records.get');
  const changes = entries.map((entry, place) => {
    // Version 0.4 has recorded none of these.
    const [number = 0, subject, operation] = given[place]?.slice(6) ?? [];
    const author = typeof subject === 'string' ? { subject, operation: String(operation) } : null;
    return Object.assign(entry, {
      transaction: `${entry.at.toString(36)}-${Number(number).toString(36)}`,
      transactionNumber: Number(number),
      author,
    });
  });
  return { changes, before, start };
}

/** The time that the id of a transaction begins with; null for any other text. */
export const timeOfTransaction = (id: string): Date | null =>
  /^[\da-z]{10,11}-[\da-z]+$/.test(id) ? new Date(Number.parseInt(id, 36) / 1000) : null;

const askLeader = (replicaSet: Pick<ReplicaSet, 'read'>, args: readonly unknown[], options: WriteOptions) =>
  replicaSet.read('records.get', args, { ...options, target: { kind: 'leader' } });

/** Whether each text matches; undefined if the node is too old to tell. */
export type Matches = readonly boolean[] | undefined;

/** Rejects like `readLog`. */
export async function testTexts(log: Log, tests: readonly TextTest[]): Promise<Matches> {
  try {
    return parseFields(matchFields, await readLog(log, { tests }), 'records.get').matches;
  } catch (error) {
    if (error instanceof NodeOutdatedError) return undefined;
    throw error;
  }
}

/** Like `testTexts`, with one call. Rejects like `getEnd`. */
export async function testTextsOnce(
  replicaSet: Pick<ReplicaSet, 'read'>,
  { space, tests }: { readonly space: Space; readonly tests: readonly TextTest[] },
  options: WriteOptions,
): Promise<Matches> {
  const request: ChangesRequest = {
    ...targetOf(space),
    changes: { tests },
    ...(space.shardingKey !== null && { buckets: true }),
  };
  const reply = await askLeader(replicaSet, argumentsOf(space, request), options);
  return parseFields(matchFields, reply, 'records.get').matches;
}

/** Reads from the leader, and tries again for as long as there is none. Rejects like `ReplicaSet.read` otherwise. */
async function readLog(
  { space, replicaSet, clock, isShard, signal }: Log,
  changes: ChangesRequest['changes'],
): Promise<Reply> {
  const request: ChangesRequest = { ...targetOf(space), changes, ...(isShard && { buckets: true }) };
  for (;;) {
    try {
      return await replicaSet.read('records.get', argumentsOf(space, request), {
        target: { kind: 'leader' },
        deadlineAt: clock.now() + callTimeoutMs,
        signal,
        isBackground: true,
      });
    } catch (error) {
      if (!(error instanceof ClusterUnavailableError || error instanceof OverloadedError)) throw error;
      await delay(retryDelayMs, undefined, { signal });
    }
  }
}

function parseSegment(space: Space, reply: Reply): Segment & { readonly buckets: string | undefined } {
  if (reply.status === 'rejected') {
    if (reply.code === 'NOT_AVAILABLE') throw new NotAvailableError(reply);
    throw reply.code === 'NOT_RECORDED'
      ? notRecorded(space)
      : new Error(`A read of changes was rejected: ${reply.code}`);
  }
  const {
    start,
    entries,
    buckets,
    erasures,
    bytes: allBytes,
    columns: order,
  } = parseFields(segmentFields, reply, 'records.get');
  const rowOf = (values: unknown) => (values == null ? null : (parseRows(space, [values], order)[0] ?? null));
  const bytes = Math.ceil(allBytes / entries.length) + overheadBytes;
  const entryOf = (fields: unknown): Entry => {
    const entry: readonly unknown[] = Array.isArray(fields) ? fields : [];
    const { number, at } = positionOf(entry.slice(1, 3));
    if (entry[3] !== 'link') return { number, at, previous: rowOf(entry[4]), row: rowOf(entry[5]), bytes };
    const [shard, after] = linkFields.parse(entry[4]);
    return { number, at, previous: null, row: null, bytes, link: { shard, number: after } };
  };
  return { start: positionOf(start), entries: entries.map(entryOf), buckets, erasures };
}

function positionOf(value: unknown): Position {
  const position = parsePosition(value);
  if (position === null) throw new TypeError('A change without a position');
  return position;
}

const notRecorded = ({ name }: Space): GraphQLError =>
  new GraphQLError(
    `The changes of ${name} are not recorded: config.yaml has "changes: false", or it is no replicated memtx space`,
    { extensions: { code: 'CHANGES_NOT_RECORDED' } },
  );
