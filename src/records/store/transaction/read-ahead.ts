import type { Row } from '../../model/row.js';
import { everyRow } from '../../query/filter.js';
import { repeatableMode } from '../../query/read-mode.js';
import { createRowRead, type Read, type ReadLog } from '../../query/read.js';
import {
  collectArgumentValues,
  toAddressKey,
  type ArgumentValues,
  type ReadPatterns,
  type RowAddress,
} from '../../query/read-patterns.js';

/** Limits the wasted reads if the code takes another way this time. */
const maxRows = 100;

interface ReadAheadOptions {
  readonly log: ReadLog;
  readonly args: object;
  readonly patterns: ReadPatterns | null;
  readonly readRow: (read: Read<'row'>) => Promise<Row | null>;
}

const isPlainRowRead = (read: Read): read is Read<'row'> =>
  read.kind === 'row' && (read.rule ?? everyRow) === everyRow && read.viewpoint === undefined;

/**
 * Serves the leading reads of a serializable run with one round trip: its reads by id, until it waits for anything else. That saves
 * calls, and shortens the time in which another write can refuse the run. Code that has waited for anything else reads its rows anew.
 *
 * A repeated run is expected to read what the refused run did, and a first run what the patterns of its operation predict.
 */
export class ReadAhead {
  readonly #options: ReadAheadOptions;
  readonly #leadingReads: Read<'row'>[] = [];
  readonly #rows = new Map<string, Row | null>();
  #argumentValues: ArgumentValues | undefined;
  #fetching: Promise<void> | undefined;
  #readsInFlight = 0;
  #isIdleCheckScheduled = false;
  #hasEnded = false;

  constructor(options: ReadAheadOptions) {
    this.#options = options;
  }

  /** Must enclose each read of the code. Settles like `serve`, which can call `take`. */
  track<T>(read: Read, serve: () => Promise<T>): Promise<T> {
    return this.#hasEnded || !isPlainRowRead(read) ? serve() : this.#serveLeadingRead(read, serve);
  }

  /** Returns the stored row, or undefined if the caller must read it. */
  take(read: Read): Row | null | undefined {
    if (this.#rows.size === 0 || !isPlainRowRead(read)) return undefined;
    const key = toAddressKey(read);
    const row = this.#rows.get(key);
    // Code that polls a row must see it change.
    this.#rows.delete(key);
    return row;
  }

  /** Lets the patterns learn from this run. A failed run has ended early, and would mislead them. */
  noteSuccess(): void {
    const { patterns } = this.#options;
    if (patterns === null || (patterns.isEmpty && this.#leadingReads.length < 2)) return;
    patterns.learn(this.#collectValues(), this.#leadingReads);
  }

  async #serveLeadingRead<T>(read: Read<'row'>, serve: () => Promise<T>): Promise<T> {
    this.#leadingReads.push(read);
    this.#readsInFlight += 1;
    try {
      this.#fetching ??= this.#fetch(read);
      await this.#fetching;
      return await serve();
    } finally {
      this.#readsInFlight -= 1;
      if (!this.#isIdleCheckScheduled) setImmediate(() => this.#endIfIdle());
      this.#isIdleCheckScheduled = true;
    }
  }

  #endIfIdle(): void {
    this.#isIdleCheckScheduled = false;
    if (this.#readsInFlight > 0) return;
    this.#hasEnded = true;
    this.#rows.clear();
  }

  /** Rejects only if the wait for a turn does. */
  async #fetch(firstRead: Read<'row'>): Promise<void> {
    const { log, readRow } = this.#options;
    const reads = new Map<string, Read<'row'>>();
    for (const row of this.#listExpectedRows().slice(0, maxRows))
      reads.set(toAddressKey(row), createRowRead(row.space, row.id, repeatableMode));
    if (reads.size < 2 || !reads.has(toAddressKey(firstRead))) return;

    // A row that was read before its turn would be outdated.
    for (const read of reads.values()) await log.before(read);
    const reading = Array.from(reads, async ([key, read]) => this.#rows.set(key, await readRow(read)));
    await Promise.allSettled(reading);
  }

  #listExpectedRows(): readonly RowAddress[] {
    const { log, patterns } = this.#options;
    const refusedRows: RowAddress[] = [];
    for (const { read } of log.refusedReads ?? []) {
      if (!isPlainRowRead(read)) break;
      refusedRows.push(read);
    }
    if (refusedRows.length > 0 || patterns === null || patterns.isEmpty) return refusedRows;
    return patterns.predict(this.#collectValues());
  }

  #collectValues(): ArgumentValues {
    this.#argumentValues ??= collectArgumentValues(this.#options.args);
    return this.#argumentValues;
  }
}
