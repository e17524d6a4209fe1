import { searchLog, type LoggedChange, type SearchResult } from '../../protocol/changes.js';
import type { Row } from '../../model/row.js';
import type { Author, HistoryCursor, HistoryRead, Reach } from '../../query/history.js';
import { countBytes, type Operation } from '../operation.js';
import { homeNameOf, type Cluster } from '../reader.js';
import { kindOf, type ChangeKind, type Visible } from './row-change.js';

/** A change as one caller sees it. */
export interface PastChange {
  readonly kind: ChangeKind;
  readonly id: string;
  readonly at: Date;
  readonly previous: Row | null;
  readonly row: Row | null;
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

interface Viewer {
  readonly visible: Visible;
  /** Must resolve for a row before `visible` is asked about it. */
  readonly prepare: (row: Row) => Promise<void> | undefined;
  readonly operation: Operation;
}

/** A page ends early at these. The calls cover a full log of the default size twice. */
const limits = { calls: 400, entries: 10_000, bytes: 8 * 2 ** 20 };
/** Rules can hide most entries, so a call asks for no fewer. */
const minEntries = 100;

type Search = (before: number | undefined) => Promise<SearchResult>;

/** The log of one shard, from `before` backwards. */
class ShardLog {
  readonly name: string;
  /** Read, and not yet taken. */
  pending: LoggedChange[] = [];
  reach: Reach = { at: new Date(0), isWhole: true };
  /** 0 at the end. */
  #before: number | undefined;
  readonly #search: Search;

  constructor(name: string, before: number | undefined, search: Search) {
    this.name = name;
    this.#before = before;
    this.#search = search;
  }

  get position(): number {
    return this.pending[0] === undefined ? (this.#before ?? 0) : this.pending[0].number + 1;
  }

  get needsRead(): boolean {
    return this.pending.length === 0 && this.#before !== 0;
  }

  async read(): Promise<void> {
    ({ changes: this.pending, before: this.#before, reach: this.reach } = await this.#search(this.#before));
  }
}

/** Merges the logs of all shards by their times. Rejects like `searchLog`, and with BytesExceededError. */
export async function readHistory(
  { home, router }: Cluster,
  { filter, limit, after }: HistoryRead,
  viewer: Viewer,
): Promise<HistoryPage> {
  const [{ space }, { operation }] = [viewer.visible, viewer];
  const isShard = router !== null && space.shardingKey !== null;
  const logs = (isShard ? router.shards.all : [{ name: homeNameOf(router), replicaSet: home }]).map(
    ({ name, replicaSet }) =>
      new ShardLog(name, after?.get(name), (before) =>
        searchLog(
          replicaSet,
          { space, isShard, filter, before, limit: Math.max(limit, minEntries) },
          operation,
        ),
      ),
  );
  await Promise.all(logs.map((log) => log.read()));
  const [changes, left]: [PastChange[], typeof limits] = [[], { ...limits }];
  while (changes.length < limit && Math.min(left.calls, left.entries, left.bytes) > 0) {
    const unread = logs.filter((log) => log.needsRead);
    if (unread.length > 0) {
      left.calls -= 1;
      await Promise.all(unread.map((log) => log.read()));
      continue;
    }
    const newest = logs.reduce((a, b) => ((b.pending[0]?.at ?? 0) > (a.pending[0]?.at ?? 0) ? b : a));
    const entry = newest.pending.shift();
    if (entry === undefined) break;
    left.entries -= 1;
    left.bytes -= entry.bytes;
    changes.push(...(await show(entry, newest.name, viewer)));
  }
  const excess = countBytes(operation, limits.bytes - left.bytes);
  if (excess !== null) throw excess;
  const next = logs.some((log) => log.position > 0)
    ? new Map(logs.map((log) => [log.name, log.position]))
    : null;
  return { changes, next, reach: logs.map((log) => log.reach).reduce(commonReach) };
}

/** A shard that was added later has lost nothing. */
function commonReach(a: Reach, b: Reach): Reach {
  if (a.isWhole !== b.isWhole) return a.isWhole ? b : a;
  const [earlier, later] = a.at < b.at ? [a, b] : [b, a];
  return a.isWhole ? earlier : later;
}

/** Empty if the caller sees no difference. */
async function show(entry: LoggedChange, shard: string, { visible, prepare }: Viewer): Promise<PastChange[]> {
  for (const row of [entry.previous, entry.row]) if (row !== null) await prepare(row);
  const variant = kindOf(entry, visible);
  if (variant === null) return [];
  const kind = variant === 'GONE' ? 'REMOVED' : variant;
  const [previous, row] = [kind === 'ADDED' ? null : entry.previous, kind === 'REMOVED' ? null : entry.row];
  const { number, bytes, transaction, author } = entry;
  const [id, at] = [String((row ?? previous)?.id), new Date(entry.at / 1000)];
  return [{ kind, id, at, previous, row, transaction, author, shard, number, bytes }];
}
