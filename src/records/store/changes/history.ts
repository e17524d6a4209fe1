import type { LoggedChange } from '../../protocol/changes.js';
import type { Author, HistoryCursor, HistoryFilter, HistoryRead, Reach } from '../../query/history.js';
import { beginning, type Position } from '../../query/position.js';
import type { MaskedRow } from '../masks.js';
import { countBytes, type Operation } from '../operation.js';
import type { Cluster } from '../reader.js';
import type { TestScope } from '../row-tests.js';
import type { CallerView, ChangeKind } from './caller-view.js';
import { PastRules } from './past-rules.js';
import { findCommonStart, findLogs, toReach, type SearchableLog } from './shard-logs.js';

/** A change as one caller sees it. */
export interface PastChange {
  readonly kind: ChangeKind;
  readonly id: string;
  readonly at: Date;
  readonly previous: MaskedRow | null;
  readonly row: MaskedRow | null;
  readonly transaction: string;
  readonly author: Author | null;
  /** Its entry. */
  readonly shard: string;
  readonly number: number;
  readonly bytes: number;
}

export interface HistoryPage {
  /** The newest first. Fewer than the limit do not mean the end. */
  readonly changes: readonly PastChange[];
  /** Null at the end. */
  readonly next: HistoryCursor | null;
  readonly reach: Reach;
}

interface Reading {
  readonly view: CallerView;
  /** For the rules of the view. */
  readonly scope: TestScope;
  readonly operation: Operation;
}

/** A page ends early at these. The calls cover a full log of the default size twice. */
const limits = { calls: 400, entries: 10_000, bytes: 8 * 2 ** 20 };
/** Rules can hide most entries, so a call asks for no fewer. */
const minEntries = 100;

/** The log of one shard, from `before` backwards. */
class ShardLog {
  /** Read, and not yet taken. */
  pending: LoggedChange[] = [];
  start: Position = beginning;
  /** 0 at the end. */
  #before: number | undefined;
  readonly #log: SearchableLog;

  constructor(log: SearchableLog, before: number | undefined) {
    this.#log = log;
    this.#before = before;
  }

  get name(): string {
    return this.#log.shard;
  }

  get position(): number {
    return this.pending[0] === undefined ? (this.#before ?? 0) : this.pending[0].number + 1;
  }

  get needsRead(): boolean {
    return this.pending.length === 0 && this.#before !== 0;
  }

  async read(filter: HistoryFilter, limit: number): Promise<void> {
    const result = await this.#log.search({ filter, limit, before: this.#before });
    this.pending = result.changes;
    this.#before = result.before;
    this.start = result.start;
  }
}

/** Merges the logs of all shards by their times. Rejects like `searchLog`, like a read, and with BytesExceededError. */
export async function readHistory(
  cluster: Cluster,
  { filter, limit, after }: HistoryRead,
  { view, scope, operation }: Reading,
): Promise<HistoryPage> {
  const logs = findLogs(cluster, view.space, operation).map(
    (log) => new ShardLog(log, after?.get(log.shard)),
  );
  const rules = new PastRules(view, scope, (space) => findLogs(cluster, space, operation));
  const read = async (some: readonly ShardLog[]): Promise<void> => {
    await Promise.all(some.map((log) => log.read(filter, Math.max(limit, minEntries))));
    await rules.apply(some.flatMap(({ pending }) => pending));
  };

  await read(logs);
  const changes: PastChange[] = [];
  const left = { ...limits };
  while (changes.length < limit && Math.min(left.calls, left.entries, left.bytes) > 0) {
    const unread = logs.filter((log) => log.needsRead);
    if (unread.length > 0) {
      left.calls -= 1;
      await read(unread);
      continue;
    }
    const newest = logs.reduce((a, b) => ((b.pending[0]?.at ?? 0) > (a.pending[0]?.at ?? 0) ? b : a));
    const entry = newest.pending.shift();
    if (entry === undefined) break;
    left.entries -= 1;
    left.bytes -= entry.bytes;
    const change = show(entry, newest.name, view);
    if (change !== null) changes.push(change);
  }
  const excess = countBytes(operation, limits.bytes - left.bytes);
  if (excess !== null) throw excess;

  const next = logs.some((log) => log.position > 0)
    ? new Map(logs.map((log) => [log.name, log.position]))
    : null;
  const ownStart = findCommonStart(logs.map((log) => log.start));
  const start = rules.starts.reduce((a, b) => (b.at > a.at ? b : a), ownStart);
  return { changes, next, reach: toReach(start) };
}

/** Null if the caller sees no difference. */
function show(entry: LoggedChange, shard: string, view: CallerView): PastChange | null {
  const variant = view.classify(entry);
  if (variant === null) return null;
  const kind = variant === 'GONE' ? 'REMOVED' : variant;
  const previous = kind === 'ADDED' ? null : view.mask(entry.previous);
  const row = kind === 'REMOVED' ? null : view.mask(entry.row);
  const { number, bytes, transaction, author } = entry;
  const id = String((row ?? previous)?.id);
  const at = new Date(entry.at / 1000);
  return { kind, id, at, previous, row, transaction, author, shard, number, bytes };
}
