import type { AuthoredLogEntry } from '../../protocol/changes.js';
import type { Author, HistoryCursor, HistoryFilter, HistoryRead, LogCoverage } from '../../query/history.js';
import { logBeginning, type ChangeLogPosition } from '../../query/position.js';
import type { MaskedRow } from '../masks.js';
import { chargeResponseBytes, type StoreOperation } from '../operation.js';
import type { StoreCluster } from '../reader.js';
import type { RowTestScope } from '../row-tests.js';
import type { CallerView, ChangeKind } from './caller-view.js';
import { PastRules } from './past-rules.js';
import { findCommonStart, findLogs, toReach, type SearchableLog } from './shard-logs.js';

/* Reads the history of a space: the entries of its change logs, one log per shard, as far as the caller may see them. */

/** A change as one caller sees it. */
export interface VisiblePastChange {
  readonly kind: ChangeKind;
  /** The id of the changed row. */
  readonly id: string;
  readonly at: Date;
  /** The row before the change. Null if the kind is ADDED. */
  readonly previous: MaskedRow | null;
  /** The row after the change. Null if the kind is REMOVED. */
  readonly row: MaskedRow | null;
  readonly transaction: string;
  /** Null if the log has not recorded an author. */
  readonly author: Author | null;
  /** The shard whose log has the entry of this change. */
  readonly shard: string;
  /** The number of the log entry. */
  readonly number: number;
  /** The estimated memory of the log entry. */
  readonly bytes: number;
}

export interface HistoryPage {
  /** The changes, newest first. A page that is not full need not be the last one. */
  readonly changes: readonly VisiblePastChange[];
  /** The cursor for the next page. Null on the last page. */
  readonly next: HistoryCursor | null;
  /** How far back the history goes. */
  readonly reach: LogCoverage;
  /** The entries that tell whether the log has their whole transaction, including those that change nothing that the caller sees. */
  readonly chainLinks: readonly ChainLink[];
}

export type ChainLink = Pick<AuthoredLogEntry, 'transaction' | 'isPartial'>;

interface HistoryContext {
  readonly view: CallerView;
  /** Reads the related rows that the caller's row-level rules test. */
  readonly scope: RowTestScope;
  readonly operation: StoreOperation;
}

/** A page ends early when one of these limits is reached. The number of calls is enough to search a full log of the default size twice. */
const pageLimits = { calls: 400, entries: 10_000, bytes: 8 * 2 ** 20 };
/** Even a small page asks for this many entries, because row-level rules can hide most of them. */
const minEntriesPerCall = 100;

/** Reads the log of one shard backwards, batch by batch. */
class ShardLog {
  /** The entries that were read and are not in the page yet, newest first. */
  pending: AuthoredLogEntry[] = [];
  /** The oldest position that the log still has. */
  start: ChangeLogPosition = logBeginning;
  /** The next batch has entries with lower numbers. Undefined starts at the newest entry; 0 means that all were read. */
  #before: number | undefined;
  readonly #log: SearchableLog;

  constructor(log: SearchableLog, before: number | undefined) {
    this.#log = log;
    this.#before = before;
  }

  get shard(): string {
    return this.#log.shard;
  }

  /** The next page continues below this entry number. 0 if no entry is left. */
  get resumeBefore(): number {
    const [next] = this.pending;
    if (next !== undefined) return next.number + 1;
    return this.#before ?? 0;
  }

  /** The time of the newest pending entry, or 0 if no entry is pending. */
  get nextEntryAt(): number {
    return this.pending[0]?.at ?? 0;
  }

  get needsBatch(): boolean {
    return this.pending.length === 0 && this.#before !== 0;
  }

  async loadBatch(filter: HistoryFilter, limit: number): Promise<void> {
    const result = await this.#log.search({ filter, limit, before: this.#before });
    this.pending = result.changes;
    this.#before = result.before;
    this.start = result.start;
  }
}

/** Reads one page, by merging the logs of all shards by time. Rejects if a read fails, and with BytesExceededError. */
export async function readHistory(
  cluster: StoreCluster,
  { filter, limit, after }: HistoryRead,
  { view, scope, operation }: HistoryContext,
): Promise<HistoryPage> {
  const logs = findLogs(cluster, view.space, operation).map(
    (log) => new ShardLog(log, after?.get(log.shard)),
  );
  const rules = new PastRules(view, scope, (space) => findLogs(cluster, space, operation));
  const loadBatches = async (emptyLogs: readonly ShardLog[]): Promise<void> => {
    await Promise.all(emptyLogs.map((log) => log.loadBatch(filter, Math.max(limit, minEntriesPerCall))));
    await rules.applyToView(emptyLogs.flatMap(({ pending }) => pending));
  };

  await loadBatches(logs);
  const changes: VisiblePastChange[] = [];
  const chainLinks: ChainLink[] = [];
  const budget = { ...pageLimits };
  const hasBudget = () => budget.calls > 0 && budget.entries > 0 && budget.bytes > 0;
  while (changes.length < limit && hasBudget()) {
    const emptyLogs = logs.filter((log) => log.needsBatch);
    if (emptyLogs.length > 0) {
      budget.calls -= 1;
      await loadBatches(emptyLogs);
      continue;
    }

    const newestLog = logs.reduce((newest, log) => (log.nextEntryAt > newest.nextEntryAt ? log : newest));
    const entry = newestLog.pending.shift();
    if (entry === undefined) break;
    budget.entries -= 1;
    budget.bytes -= entry.bytes;

    if (entry.isInChain) chainLinks.push({ transaction: entry.transaction, isPartial: entry.isPartial });
    const change = toPastChange(entry, newestLog.shard, view);
    if (change !== null) changes.push(change);
  }

  const limitError = chargeResponseBytes(operation, pageLimits.bytes - budget.bytes);
  if (limitError !== null) throw limitError;

  return { changes, next: buildNextCursor(logs), reach: findReach(logs, rules), chainLinks };
}

/** Returns null if no log has entries left. */
function buildNextCursor(logs: readonly ShardLog[]): HistoryCursor | null {
  const hasMore = logs.some((log) => log.resumeBefore > 0);
  if (!hasMore) return null;
  return new Map(logs.map((log) => [log.shard, log.resumeBefore]));
}

/** Returns how far back the history goes. That is the latest start among the logs of the space and the logs that its rules have read. */
function findReach(logs: readonly ShardLog[], rules: PastRules): LogCoverage {
  let latestStart = findCommonStart(logs.map((log) => log.start));
  for (const start of rules.logStarts) {
    if (start.at > latestStart.at) latestStart = start;
  }
  return toReach(latestStart);
}

/** Returns null if the entry changes nothing that the caller sees. */
function toPastChange(entry: AuthoredLogEntry, shard: string, view: CallerView): VisiblePastChange | null {
  const variant = view.classify(entry, entry.erasedField);
  if (variant === null) return null;

  const kind = variant === 'GONE' ? 'REMOVED' : variant;
  const previous = kind === 'ADDED' ? null : view.maskPast(entry.previous);
  const row = kind === 'REMOVED' ? null : view.maskPast(entry.row);
  const { number, bytes, transaction, author } = entry;
  const id = String((row ?? previous)?.id);
  // Times in the log are in microseconds.
  const at = new Date(entry.at / 1000);
  return { kind, id, at, previous, row, transaction, author, shard, number, bytes };
}
