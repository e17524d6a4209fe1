import { BadInputError } from '../../../base/errors.js';
import { toCanonicalIdKey } from '../../model/ids.js';
import { Row } from '../../model/row.js';
import type { Space } from '../../model/space.js';
import {
  buildCountRequest,
  buildPageRequest,
  serializeListRequest,
  buildDerivedKeys,
} from '../../protocol/reads.js';
import type { LogEndStamp } from '../../query/position.js';
import type { ReadMode } from '../../query/read-mode.js';
import { withOrderFields } from '../../query/projection.js';
import type { Read, ReadKind, ReadResults } from '../../query/read.js';
import { GroupBudget } from '../group-budget.js';
import { beginAggregation, chargeResponseBytes, type StoreOperation } from '../operation.js';
import type { Reader } from '../reader.js';
import type { FollowedSpace } from './followed-space.js';
import { findLogGaps, StampTracker, type ShardStamp } from './log-gaps.js';
import { RunChanges } from './run-changes.js';
import { createWatches, type Watch } from './watch.js';

/** A read with its watches. It is passed on from run to run for as long as the query repeats the read. */
interface WatchedRead {
  readonly read: Read;
  /** The watch for the space of the read, followed by the watches for related spaces. */
  readonly watches: readonly [Watch, ...Watch[]];
}

/** The reads of a run, by a key that is equal for equal reads. */
export type WatchedReads = ReadonlyMap<string, WatchedRead>;

/** A read that one run has sent. */
interface SentRead {
  readonly watchedRead: WatchedRead;
  readonly result: Promise<ReadResults[ReadKind]>;
  /** Counts the bytes of this read alone. They are charged to the query only if it uses the result. */
  readonly operation: StoreOperation;
  /** The stamp of each reply so far, which says where the change logs ended. */
  readonly stamps: readonly ShardStamp[];
  readonly usage: ResultUsage;
  /** Like the bytes, the examined rows are charged only if the query uses the result. */
  readonly work: { examinedRows: number };
}

/** The parts of a read's result that the query depends on. */
interface ResultUsage {
  /** The indexes of the fields that the query has accessed in the returned rows. */
  readonly usedFields: Set<number>;
  /** The rows of the result if it is a page, otherwise empty. */
  pageRows: readonly Row[];
}

interface RunScope extends Pick<StoreOperation, 'observer'> {
  readonly reader: Pick<Reader, 'read'>;
  readonly spaces: readonly Space[];
  /** The spaces whose change logs the query follows. */
  readonly followedSpaces: readonly FollowedSpace[];
  /** Reads from the leader, and asks for stamps of the logs of `followedSpaces`, in their order. */
  readonly mode: ReadMode;
  readonly deadlineAt: number;
  readonly subject: string;
}

/** A read counts as long if it needs more than this many replies per shard. */
const maxShortReplies = 4;

/**
 * One execution of a live query. `LiveQuery` (live-query.ts) calls the methods in this order:
 *
 * 1. `prefetch` sends the reads of the previous run again.
 * 2. `read` serves each read of the execution, with a prefetched result if there is one.
 * 3. `finish` returns the reads that the execution has used.
 * 4. `isSnapshot` tells whether these reads have seen one state of the data.
 * 5. `close` stops the recording of changes. It must be called even after an error.
 */
export class LiveRun {
  readonly changes: RunChanges;
  /** The errors of the reads that the execution has used. */
  readonly errors: unknown[] = [];
  /** True if a read has needed a long scan or many replies. Final after `finish`. */
  isLong = false;
  readonly #markAsLong = (): void => {
    this.isLong = true;
  };
  readonly #scope: RunScope;
  readonly #previousReads: WatchedReads;
  readonly #groupBudget = new GroupBudget();
  /** The reads of the previous run, sent again in advance. */
  readonly #prefetchedReads = new Map<string, SentRead>();
  /** The reads that the execution has asked for. */
  readonly #usedReads = new Map<string, SentRead>();
  readonly #stampTracker = new StampTracker();

  constructor(scope: RunScope, previousReads: WatchedReads) {
    this.#scope = scope;
    this.#previousReads = previousReads;
    this.changes = new RunChanges(scope.followedSpaces);
  }

  /** Sends all reads of the previous run at once, so that a node usually answers them without a commit in between. */
  prefetch(): void {
    for (const [key, watchedRead] of this.#previousReads)
      this.#prefetchedReads.set(key, this.#send(watchedRead));
  }

  /** Reads like `Reader.read`, but always from the leader, and records that the query depends on the read. */
  read<Kind extends ReadKind>(read: Read<Kind>, operation: StoreOperation): Promise<ReadResults[Kind]>;
  async read(requested: Read, operation: StoreOperation): Promise<ReadResults[ReadKind]> {
    // The watch of a page compares changed rows with the last row of the page.
    const read = requested.kind === 'page' ? withOrderFields(requested) : requested;
    assertLiveMode(read.mode);
    // The reader sees only `SentRead.operation`, so the size check of the whole response is turned on here.
    if (read.kind === 'groups') beginAggregation(operation);

    const key = buildReadKey(read);
    const equalRead = this.#usedReads.get(key);
    if (equalRead !== undefined) return equalRead.result;

    const sentRead = this.#prefetchedReads.get(key) ?? this.#send(this.#createWatchedRead(read));
    this.#usedReads.set(key, sentRead);
    try {
      const result = await sentRead.result;
      operation.meter?.addExamined(sentRead.work.examinedRows);
      const limitError = chargeResponseBytes(operation, sentRead.operation.bytes ?? 0);
      if (limitError !== null) throw limitError;
      return result;
    } catch (error) {
      this.errors.push(error);
      throw error;
    }
  }

  /**
   * Narrows the watches to the results of the finished execution, and returns the reads that it has used. If the previous run used
   * the same reads, returns the same map object.
   */
  finish(): WatchedReads {
    for (const { watchedRead, usage, stamps } of this.#usedReads.values()) {
      const [ownWatch] = watchedRead.watches;
      ownWatch.narrowToResult(usage.pageRows, usage.usedFields);
      if (hasManyReplies(stamps)) this.isLong = true;
    }

    if (this.#hasSameReadsAsBefore()) return this.#previousReads;
    return new Map(Array.from(this.#usedReads, ([key, { watchedRead }]) => [key, watchedRead]));
  }

  /**
   * Resolves to true if all results from a shard show that shard as it was at its first reply. This holds if nothing was committed
   * between the replies, or if the commits affect none of the later reads (log-gaps.ts). Resolves to false in doubt.
   */
  async isSnapshot(): Promise<boolean> {
    if (this.#stampTracker.areAllEqual) return true;

    const reads = Array.from(this.#usedReads.values(), ({ watchedRead, stamps }) => ({
      watches: watchedRead.watches,
      stamps,
    }));
    const gaps = findLogGaps(reads, this.#scope.followedSpaces);
    if (gaps.length === 0) return true;
    return this.changes.areGapsHarmless(gaps);
  }

  close(): void {
    this.changes.close();
  }

  #hasSameReadsAsBefore(): boolean {
    if (this.#usedReads.size !== this.#previousReads.size) return false;
    return [...this.#usedReads.keys()].every((key) => this.#previousReads.has(key));
  }

  #createWatchedRead(read: Read): WatchedRead {
    const { mode, spaces } = this.#scope;
    return { read: { ...read, mode }, watches: createWatches(read, spaces) };
  }

  #send(watchedRead: WatchedRead): SentRead {
    const { reader, deadlineAt, mode, observer, subject } = this.#scope;
    const stamps: ShardStamp[] = [];
    const onStamp = (shard: string, stamp: LogEndStamp): void => {
      const shardStamp = { shard, stamp };
      stamps.push(shardStamp);
      this.#stampTracker.add(shardStamp);
    };
    const work = { examinedRows: 0 };
    const operation: StoreOperation = {
      meter: { error: null, addExamined: (rows) => (work.examinedRows += rows) },
      deadlineAt,
      onStamp,
      onScan: this.#markAsLong,
      observer,
      subject,
      groupBudget: this.#groupBudget,
    };

    // A read of the previous run has an outdated mode if the query follows more spaces now.
    const read = watchedRead.read.mode === mode ? watchedRead.read : { ...watchedRead.read, mode };
    const usage: ResultUsage = { usedFields: new Set(), pageRows: [] };
    const result = reader
      .read(read, operation)
      .then((untracked) => trackUsage(untracked, { space: read.space, usage }));
    // Avoids an unhandled rejection if the execution never asks for a prefetched read.
    result.catch(() => {});
    return { watchedRead, result, operation, stamps, usage, work };
  }
}

function assertLiveMode({ target, assurance }: ReadMode): void {
  if (target.kind === 'node' || assurance === 'linearizable')
    throw new BadInputError(
      'read',
      'must have neither node nor LINEARIZABLE in a live query, which follows the leader',
    );
}

/** Returns the result with rows that record each accessed field in `usage`. Also stores the rows of a page there. */
function trackUsage(
  result: ReadResults[ReadKind],
  { space, usage }: { space: Space; usage: ResultUsage },
): ReadResults[ReadKind] {
  const trackFields = (row: Row) => Row.observed(space, row, usage.usedFields);
  if (result instanceof Row) return trackFields(result);

  const isPage = result !== null && typeof result !== 'number' && 'rows' in result;
  if (!isPage) return result;
  usage.pageRows = result.rows;
  return { rows: result.rows.map(trackFields), answeredBy: result.answeredBy, position: result.position };
}

/** Returns a key that is equal for reads of the same fields of the same rows. */
function buildReadKey(read: Read): string {
  const fieldIndexes = read.fields?.map(({ index }) => index).join() ?? 'all';
  const omitsPosition = read.kind === 'page' && read.omitsPosition === true;
  return `${fieldIndexes} ${omitsPosition} ${buildRowsKey(read)}`;
}

function buildRowsKey(read: Read): string {
  if (read.kind === 'row')
    return `${read.space.name} ${toCanonicalIdKey(read.space, read.id)} ${JSON.stringify([read.rule, buildDerivedKeys(read)])}`;
  // A count request also describes an aggregation.
  const request = read.kind === 'page' ? buildPageRequest(read) : buildCountRequest(read);
  return serializeListRequest(request);
}

function hasManyReplies(stamps: readonly ShardStamp[]): boolean {
  if (stamps.length <= maxShortReplies) return false;
  const shards = new Set(stamps.map(({ shard }) => shard));
  return stamps.length > maxShortReplies * shards.size;
}
