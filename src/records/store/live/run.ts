import { BadInputError } from '../../../base/errors.js';
import type { Id } from '../../model/ids.js';
import { Row } from '../../model/row.js';
import type { Space } from '../../model/space.js';
import type { LogEndStamp } from '../../query/position.js';
import { withOrderFields } from '../../query/projection.js';
import { getStampedMode, type ReadMode } from '../../query/read-mode.js';
import type { Read, ReadKind, ReadResults } from '../../query/read.js';
import { areAlike } from '../alike-reads.js';
import { ReadTemplate } from '../batches/templates.js';
import { GroupBudget } from '../group-budget.js';
import { beginAggregation, chargeResponseBytes, type StoreOperation } from '../operation.js';
import type { Reader } from '../reader.js';
import { LogStamps } from '../watches/log-stamps.js';
import { countRows, isPage, Lookup, type LookupGroup, type ReadResult } from './lookup.js';
import { getLookupKey, toMapKey, type WatchedRead } from './watched-read.js';

/** The reads of a run, by a text that is equal for reads which differ only in their keys. */
export type WatchedReads = ReadonlyMap<string, WatchedRead>;

interface RunScope extends Pick<StoreOperation, 'observer'> {
  readonly signal: AbortSignal;
  readonly reader: Pick<Reader, 'read'>;
  /** The spaces for which each reply tells where their change logs ended. */
  readonly stampedNames: readonly string[];
  readonly deadlineAt: number;
  readonly subject: string;
  readonly createWatchedRead: (sample: Read) => WatchedRead;
}

/** A lookup that this run has sent. */
interface SentLookup {
  readonly lookup: Lookup;
  readonly result: Promise<ReadResult>;
}

/** What one run does with a `WatchedRead`. */
interface ReadUse {
  readonly watched: WatchedRead;
  readonly sentLookups: Map<unknown, SentLookup>;
  /** The lookups that the execution has asked for. */
  readonly usedLookups: Map<unknown, Lookup>;
  /** The indexes of the fields that the execution has accessed in the returned rows. */
  readonly usedFields: Set<number>;
  /** The group that further lookups join, with its operation. Null once it has a reply. */
  sending: { readonly group: LookupGroup; readonly operation: StoreOperation } | null;
}

/** A lookup counts as long if it needs more than this many replies per shard. */
const maxShortReplies = 4;
/** How many of the latest reads a further read is compared with, before its request is serialized to find its `ReadUse`. */
const maxRecentUses = 8;
/** The most that a query keeps for its next run: several times a large page. `bytes` counts only large results. Further results are read again in each run. */
const keptLimits = { rows: 5_000, bytes: 2 ** 20 };

/**
 * Serves the reads of one execution of a live query. `LiveQuery` calls the methods in this order:
 *
 * 1. `resend` and `reuseResults` offer results for the lookups of the previous run.
 * 2. `read` serves each read of the execution, with an offered result if there is one.
 * 3. `finish` returns the reads that the execution has used.
 */
export class LiveRun {
  /** The stamps of all replies. */
  readonly stamps: LogStamps;
  /** The errors of the reads that the execution has used. */
  readonly errors: unknown[] = [];
  /** The groups of the sent lookups that the execution has used. */
  readonly usedGroups = new Map<LookupGroup, WatchedRead>();
  /** True if a read has needed a long scan or many replies. Final after `finish`. */
  isLong = false;

  /** Lookups note this id, because a reference to the run would keep it in memory. */
  readonly #id = Symbol('run');
  readonly #scope: RunScope;
  readonly #mode: ReadMode;
  readonly #groupBudget = new GroupBudget();
  readonly #usesByText = new Map<string, ReadUse>();
  readonly #usesByRead = new Map<WatchedRead, ReadUse>();
  /** The newest is first. */
  #recentUses: readonly ReadUse[];

  constructor(scope: RunScope, previousReads: WatchedReads) {
    this.#scope = scope;
    this.#mode = getStampedMode(scope.stampedNames);
    this.stamps = new LogStamps(scope.stampedNames);
    const uses = Array.from(previousReads, ([text, watched]) => this.#addUse(text, watched));
    this.#recentUses = uses.slice(0, maxRecentUses);
  }

  /** Sends a lookup of the previous run again. Resolves when it has settled. */
  resend(watched: WatchedRead, { key }: Lookup): Promise<unknown> {
    const { result } = this.#send(this.#getUse(watched), key);
    // The execution gets the error, if it still asks for this lookup.
    return result.catch(() => null);
  }

  /** Offers the results of the previous run that are neither outdated nor sent again. */
  reuseResults(): void {
    for (const { watched } of this.#usesByText.values()) {
      for (const lookup of watched.lookups.values()) {
        if (!lookup.isOutdated) lookup.offeredTo = this.#id;
      }
    }
  }

  /** Reads like `Reader.read`, but always from the leader, and records that the query depends on the read. */
  read<Kind extends ReadKind>(read: Read<Kind>, operation: StoreOperation): Promise<ReadResults[Kind]>;
  async read(read: Read, operation: StoreOperation): Promise<ReadResult> {
    assertLiveMode(read.mode);
    // The reader sees only the operation of a group, so the size check of the whole response is turned on here.
    if (read.kind === 'groups') beginAggregation(operation);

    const use = this.#findUse(read);
    const key = getLookupKey(read);
    try {
      let result = this.#useKeptResult(use, key, operation);
      if (result === undefined) result = await this.#useSentResult(use, key, operation);
      return observeRows(result, read.space, use.usedFields);
    } catch (error) {
      this.errors.push(error);
      throw error;
    }
  }

  /** Hands the results of the finished execution to the reads that it has used, and returns these reads. */
  finish(): WatchedReads {
    const reads = new Map<string, WatchedRead>();
    for (const [text, { watched, usedLookups, usedFields }] of this.#usesByText) {
      if (usedLookups.size === 0) continue;
      watched.adopt(usedLookups, usedFields);
      reads.set(text, watched);
    }
    if ([...this.usedGroups.keys()].some(hasManyReplies)) this.isLong = true;
    limitKeptResults(reads);
    return reads;
  }

  /** Returns undefined unless `reuseResults` has offered a result, and the lookup was not sent again. */
  #useKeptResult(use: ReadUse, key: Id, operation: StoreOperation): ReadResult | undefined {
    const mapKey = toMapKey(key);
    const lookup = use.watched.lookups.get(mapKey);
    const isOffered = lookup?.offeredTo === this.#id && !use.sentLookups.has(mapKey);
    if (!isOffered || lookup.result === undefined) return undefined;

    if (!use.usedLookups.has(mapKey)) {
      use.usedLookups.set(mapKey, lookup);
      chargeBytes(operation, lookup);
    }
    return lookup.result;
  }

  async #useSentResult(use: ReadUse, key: Id, operation: StoreOperation): Promise<ReadResult> {
    const mapKey = toMapKey(key);
    const sent = use.sentLookups.get(mapKey) ?? this.#send(use, key);
    const { lookup } = sent;
    const isFirstUse = !use.usedLookups.has(mapKey);
    use.usedLookups.set(mapKey, lookup);
    this.usedGroups.set(lookup.group, use.watched);

    const result = await sent.result;
    if (isFirstUse) {
      operation.meter?.addExamined(lookup.examinedRows);
      chargeBytes(operation, lookup);
    }
    return result;
  }

  #findUse(requested: Read): ReadUse {
    for (const use of this.#recentUses) if (areAlike(use.watched.lastRequested, requested)) return use;

    // A changed row is compared with the last row of a page.
    const read = requested.kind === 'page' ? withOrderFields(requested) : requested;
    const { text } = new ReadTemplate(read, { sendsRule: true });
    const use = this.#usesByText.get(text) ?? this.#addUse(text, this.#scope.createWatchedRead(read));
    use.watched.lastRequested = requested;
    this.#recentUses = [use, ...this.#recentUses.slice(0, maxRecentUses - 1)];
    return use;
  }

  #addUse(text: string, watched: WatchedRead): ReadUse {
    const use: ReadUse = {
      watched,
      sentLookups: new Map(),
      usedLookups: new Map(),
      usedFields: new Set(),
      sending: null,
    };
    this.#usesByText.set(text, use);
    this.#usesByRead.set(watched, use);
    return use;
  }

  #getUse(watched: WatchedRead): ReadUse {
    const use = this.#usesByRead.get(watched);
    if (use === undefined) throw new TypeError('A read that the previous run has not made');
    return use;
  }

  #send(use: ReadUse, key: Id): SentLookup {
    const { watched } = use;
    use.sending ??= this.#startGroup(use);
    const { group, operation } = use.sending;
    group.lookupCount += 1;

    const lookup = new Lookup(key, group);
    const read = watched.buildRead(key, this.#mode);
    const receive = (result: ReadResult): ReadResult => {
      group.bytes = operation.bytes ?? 0;
      lookup.result = toKeptResult(read, result);
      if (isPage(result) && watched.bounds !== null) lookup.extent = watched.bounds.measure(result.rows);
      return result;
    };
    const sent = { lookup, result: this.#scope.reader.read(read, operation).then(receive) };
    use.sentLookups.set(toMapKey(key), sent);
    return sent;
  }

  /** The lookups of a group have one operation, so that they are one job for the batcher. */
  #startGroup(use: ReadUse): NonNullable<ReadUse['sending']> {
    const { stampedNames, deadlineAt, signal, observer, subject } = this.#scope;
    const stamps = new LogStamps(stampedNames);
    const group: LookupGroup = { stamps, lookupCount: 0, replyCount: 0, bytes: 0, examinedRows: 0 };
    const onStamp = (shard: string, stamp: LogEndStamp): void => {
      if (use.sending?.group === group) use.sending = null;
      group.replyCount += 1;
      stamps.add(shard, stamp);
      this.stamps.add(shard, stamp);
    };
    const operation: StoreOperation = {
      meter: { error: null, addExamined: (rows) => (group.examinedRows += rows) },
      deadlineAt,
      signal,
      onStamp,
      onScan: () => {
        this.isLong = true;
      },
      observer,
      subject,
      groupBudget: this.#groupBudget,
      templates: use.watched.templates,
    };
    return { group, operation };
  }
}

function assertLiveMode({ target, assurance }: ReadMode): void {
  if (target.kind === 'node' || assurance === 'linearizable')
    throw new BadInputError(
      'read',
      'must have neither node nor LINEARIZABLE in a live query, which follows the leader',
    );
}

/** Counts a result for the limits of the query, which holds only the results that it uses. @throws BytesExceededError */
function chargeBytes(operation: StoreOperation, lookup: Lookup): void {
  if (lookup.bytes === 0) return;

  // Turns on the size check of the response, also if this lookup's share is too small to count.
  operation.bytes ??= 0;
  const limitError = chargeResponseBytes(operation, lookup.bytes);
  if (limitError !== null) throw limitError;
}

/** Returns the result with rows that record each accessed field in `usedFields`. */
function observeRows(result: ReadResult, space: Space, usedFields: Set<number>): ReadResult {
  if (result instanceof Row) return Row.observed(space, result, usedFields);
  if (!isPage(result)) return result;
  const rows = result.rows.map((row) => Row.observed(space, row, usedFields));
  return { rows, answeredBy: result.answeredBy, position: result.position };
}

/** Returns undefined for a page whose position in the change log is wanted: that moves on, even if the rows stay. */
function toKeptResult(read: Read, result: ReadResult): ReadResult | undefined {
  if (read.kind !== 'page' || !isPage(result)) return result;
  if (read.omitsPosition !== true) return undefined;
  // A position can be a function, which would keep the whole run in memory.
  return { rows: result.rows, answeredBy: result.answeredBy, position: null };
}

function limitKeptResults(reads: WatchedReads): void {
  // A query with a single lookup runs only when that is outdated.
  const [firstRead] = reads.values();
  const hasOneLookup = reads.size === 1 && firstRead?.lookups.size === 1;
  const total = { rows: 0, bytes: 0 };
  for (const { lookups } of reads.values()) {
    for (const lookup of lookups.values()) {
      if (lookup.result === undefined) continue;
      total.rows += countRows(lookup.result);
      total.bytes += lookup.bytes;
      const exceedsLimits = total.rows > keptLimits.rows || total.bytes > keptLimits.bytes;
      if (hasOneLookup || exceedsLimits) lookup.result = undefined;
    }
  }
}

const hasManyReplies = ({ stamps, lookupCount, replyCount }: LookupGroup): boolean =>
  replyCount > maxShortReplies * lookupCount * stamps.shards.length;
