import type { ClosableGenerator } from '../../../base/closable-generator.js';
import type { Entry } from '../../protocol/changes.js';
import { beginning, type Position, type Positions } from '../../query/position.js';

/** Yields the entries of a shard after a position. */
export type OpenLog = (shard: string, after: Position) => ClosableGenerator<Entry>;

interface Head {
  readonly shard: string;
  readonly entry: Entry;
}

/**
 * Merges the logs of the shards for one subscriber. A shard waits for another only at a link (changes/moves.lua). Links point
 * into the past, so they form no cycle.
 */
export class MergedLogs {
  readonly #open: OpenLog;
  readonly #positions = new Map<string, Position>();
  readonly #logs = new Map<string, ClosableGenerator<Entry>>();
  /** The next entry of each shard that has one, in the order of arrival. */
  readonly #heads = new Set<Head>();
  #failure: { readonly error: unknown } | null = null;
  #isClosed = false;
  #wake = (): void => {};

  constructor(open: OpenLog) {
    this.#open = open;
  }

  /** Those of the last change that `next` has returned. */
  get positions(): Positions {
    return this.#positions;
  }

  /** A rejection of `after` becomes one of `next`. */
  start(after: Promise<Positions>): void {
    after
      .then((positions) => positions.forEach((position, shard) => this.#add(shard, position)))
      .catch(this.#fail);
  }

  /** The next change; null after `close`. Rejects if any log does. */
  async next(): Promise<Entry | null> {
    while (!this.#isClosed) {
      if (this.#failure !== null) throw this.#failure.error;
      const entry = this.#take();
      if (entry === null) await new Promise<void>((resolve) => (this.#wake = resolve));
      else if (entry.link === undefined) return entry;
    }
    return null;
  }

  close(): void {
    this.#isClosed = true;
    for (const log of this.#logs.values()) void log.return(undefined);
    this.#wake();
  }

  #take(): Entry | null {
    for (const head of this.#heads) {
      const { shard, entry } = head;
      if (entry.link !== undefined) {
        this.#add(entry.link.shard, beginning);
        if ((this.#positions.get(entry.link.shard) ?? beginning).number < entry.link.number) continue;
      }
      this.#heads.delete(head);
      this.#positions.set(shard, entry);
      this.#fetch(shard).catch(this.#fail);
      return entry;
    }
    return null;
  }

  #add(shard: string, position: Position): void {
    if (this.#isClosed || this.#logs.has(shard)) return;
    this.#positions.set(shard, position);
    this.#logs.set(shard, this.#open(shard, position));
    this.#fetch(shard).catch(this.#fail);
  }

  async #fetch(shard: string): Promise<void> {
    const entry = (await this.#logs.get(shard)?.next())?.value;
    if (entry !== undefined) this.#heads.add({ shard, entry });
    this.#wake();
  }

  readonly #fail = (error: unknown): void => {
    this.#failure ??= { error };
    this.#wake();
  };
}
