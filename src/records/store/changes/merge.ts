import type { ClosableGenerator } from '../../../base/closable-generator.js';
import type { ChangeLogEntry } from '../../protocol/changes.js';
import { logBeginning, type ChangeLogPosition, type ChangeLogPositions } from '../../query/position.js';

/** Yields the entries of a shard after a position. */
type OpenLog = (shard: string, after: ChangeLogPosition) => ClosableGenerator<ChangeLogEntry>;

/** The next entry of a shard: fetched, but not taken yet. */
interface Head {
  readonly shard: string;
  readonly entry: ChangeLogEntry;
}

/**
 * Merges the change logs of the shards for one subscriber, in the order in which their entries arrive. When a bucket of rows moves
 * between shards, a log gets a link (changes/moves.lua): an entry that says "what follows comes after entry N of that shard". A shard
 * waits for another shard only at a link. Links point into the past, so they cannot deadlock.
 */
export class MergedLogs {
  readonly #openLog: OpenLog;
  readonly #positions = new Map<string, ChangeLogPosition>();
  readonly #logs = new Map<string, ClosableGenerator<ChangeLogEntry>>();
  /** At most one head per shard, in the order of arrival. */
  readonly #heads = new Set<Head>();
  #failure: { readonly error: unknown } | null = null;
  #isClosed = false;
  /** Resumes a waiting call of `next`. */
  #wake = (): void => {};

  constructor(openLog: OpenLog) {
    this.#openLog = openLog;
  }

  /** The position in each shard's log, as of the last change that `next` has returned. */
  get positions(): ChangeLogPositions {
    return this.#positions;
  }

  /** Opens the logs once their start positions are known. If `after` rejects, `next` rejects with the same error. */
  start(after: Promise<ChangeLogPositions>): void {
    after
      .then((positions) => positions.forEach((position, shard) => this.#ensureOpen(shard, position)))
      .catch(this.#fail);
  }

  /** Resolves to the next change, never to a link. Resolves to null after `close`. Rejects if any log does. */
  async next(): Promise<ChangeLogEntry | null> {
    while (!this.#isClosed) {
      if (this.#failure !== null) throw this.#failure.error;
      const entry = this.#takeReadyEntry();
      if (entry === null) await this.#waitForWake();
      else if (entry.link === undefined) return entry;
    }
    return null;
  }

  close(): void {
    this.#isClosed = true;
    for (const log of this.#logs.values()) void log.return(undefined);
    this.#wake();
  }

  #waitForWake(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#wake = resolve;
    return promise;
  }

  /** Takes the first head that waits for no other shard, and starts to fetch its successor. Returns null if no head is ready. */
  #takeReadyEntry(): ChangeLogEntry | null {
    for (const head of this.#heads) {
      const { shard, entry } = head;
      const { link } = entry;
      if (link !== undefined) {
        // A link can name a shard that had no buckets when the subscription began.
        this.#ensureOpen(link.shard, logBeginning);
        const linkedPosition = this.#positions.get(link.shard) ?? logBeginning;
        if (linkedPosition.number < link.number) continue;
      }

      this.#heads.delete(head);
      this.#positions.set(shard, entry);
      this.#fetchHead(shard).catch(this.#fail);
      return entry;
    }
    return null;
  }

  #ensureOpen(shard: string, position: ChangeLogPosition): void {
    if (this.#isClosed || this.#logs.has(shard)) return;
    this.#positions.set(shard, position);
    this.#logs.set(shard, this.#openLog(shard, position));
    this.#fetchHead(shard).catch(this.#fail);
  }

  async #fetchHead(shard: string): Promise<void> {
    const result = await this.#logs.get(shard)?.next();
    const entry = result?.value;
    if (entry !== undefined) this.#heads.add({ shard, entry });
    this.#wake();
  }

  readonly #fail = (error: unknown): void => {
    this.#failure ??= { error };
    this.#wake();
  };
}
