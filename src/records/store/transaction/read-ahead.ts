import { Row } from '../../model/row.js';
import type { Space } from '../../model/space.js';
import { OperandSources } from '../../query/operand-sources.js';
import { buildRead, toPredictableRead, type PredictableRead } from '../../query/predictable-reads.js';
import type { Prediction, ReadPatterns } from '../../query/read-patterns.js';
import { readCosts, type Read, type ReadKind, type ReadLog, type ReadResults } from '../../query/read.js';

/** Limits the wasted reads if the code takes another way this time: 100 rows and 10 pages, for example. */
const maxCostPerFetch = 200;
/** Code with more reads is no longer followed, so that a long loop does not pay for predictions. */
const maxLeadingReads = 300;

type Result = ReadResults[ReadKind];

interface ReadAheadOptions {
  readonly log: ReadLog;
  readonly args: object;
  readonly patterns: ReadPatterns | null;
  readonly readStored: (read: Read) => Promise<Result>;
  /** Draws the id of a row that the code will probably add. Never rejects. */
  readonly drawId: (space: Space) => Promise<unknown>;
}

/** Lists the rows that the code gets. The last row of a full page only shows that another page follows. */
function listRows(read: Read, result: Result): readonly Row[] {
  if (result instanceof Row) return [result];
  const isPage = read.kind === 'page' && typeof result === 'object' && result !== null && 'rows' in result;
  return isPage ? result.rows.slice(0, read.limit - 1) : [];
}

/**
 * Serves the leading reads of a serializable run with few round trips: its predictable reads, until it waits for anything else. That saves
 * calls, and shortens the time in which another write can refuse the run. Code that has waited for anything else reads its rows anew.
 *
 * When the code makes an expected read, all reads that are expected by then are fetched with it. Their rows can predict further reads.
 * A repeated run is expected to read what the refused run did, and a first run what the patterns of its operation predict.
 *
 * Other calls wait for a run that has a turn, so such a run also draws its first id with its first reads. A pipelined run draws it after
 * them: its code then need not wait for the id, and the runs resume in the order of their ids.
 */
export class ReadAhead {
  readonly #options: ReadAheadOptions;
  readonly #values: OperandSources;
  readonly #leadingReads = new Map<Read, PredictableRead>();
  /** The keys of the reads that were fetched, and the results that the code has not taken yet. */
  readonly #fetchedKeys = new Set<string>();
  readonly #results = new Map<string, Result>();
  #takenCount = 0;
  #fetching: Promise<void> | undefined;
  /** False after a read that was not expected. */
  #isPredictable = true;
  /** The space of the first id that the code has waited for, directly after its leading reads. */
  #spaceOfNewId: Space | null = null;
  #readsInFlight = 0;
  #isIdleCheckScheduled = false;
  #hasEnded = false;

  constructor(options: ReadAheadOptions) {
    this.#options = options;
    this.#values = new OperandSources(options.args);
  }

  /** Must enclose each read of the code. Settles like `serve`, which must get stored rows from `takeOrRead`. */
  track<T>(read: Read, serve: () => Promise<T>): Promise<T> {
    const isFollowed = !this.#hasEnded && this.#leadingReads.size < maxLeadingReads;
    const leading = isFollowed ? toPredictableRead(read) : null;
    return leading === null ? serve() : this.#serveLeadingRead(leading, serve);
  }

  /** Returns the fetched result of a read, or else settles like `readNow`. */
  takeOrRead(read: Read, readNow: () => Promise<Result>): Promise<Result> {
    const key = this.#leadingReads.get(read)?.key;
    if (key === undefined) return readNow();
    const fetched = this.#results.get(key);
    if (fetched !== undefined) {
      // Code that polls a row must see it change.
      this.#results.delete(key);
      this.#takenCount += 1;
      return Promise.resolve(fetched);
    }

    return readNow().then((result) => {
      this.#values.addRows(read.space, listRows(read, result));
      return result;
    });
  }

  /** Notes that the code waits for the id of a new row. */
  noteNewId(space: Space): void {
    if (!this.#hasEnded) this.#spaceOfNewId ??= space;
  }

  /** Lets the patterns learn from this run. A failed run has ended early, and would mislead them. */
  noteSuccess(): void {
    const { patterns } = this.#options;
    if (patterns === null || (patterns.isEmpty && this.#leadingReads.size < 2)) return;
    patterns.learnNewId(this.#spaceOfNewId);
    const wasAsExpected = this.#isPredictable && this.#takenCount === this.#fetchedKeys.size;
    if (!wasAsExpected || this.#takenCount === 0)
      patterns.learn(this.#values, [...this.#leadingReads.values()]);
  }

  async #serveLeadingRead<T>(leading: PredictableRead, serve: () => Promise<T>): Promise<T> {
    this.#leadingReads.set(leading.read, leading);
    this.#readsInFlight += 1;
    try {
      if (this.#isPredictable && !this.#fetchedKeys.has(leading.key)) this.#fetchIfExpected(leading.key);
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
    this.#results.clear();
  }

  #fetchIfExpected(wantedKey: string): void {
    const reads = new Map<string, Read>();
    let cost = 0;
    for (const { example, operands, key } of this.#listExpectedReads()) {
      if (this.#fetchedKeys.has(key) || reads.has(key)) continue;
      cost += readCosts[example.read.kind];
      if (cost > maxCostPerFetch) break;
      const read = buildRead(example, operands);
      if (read !== null) reads.set(key, read);
    }
    this.#isPredictable = reads.has(wantedKey);
    if (!this.#isPredictable) return;

    for (const key of reads.keys()) this.#fetchedKeys.add(key);
    this.#fetching = this.#fetch(reads, this.#fetching);
  }

  /** Rejects only if the wait for a turn does. */
  async #fetch(reads: ReadonlyMap<string, Read>, earlierFetch: Promise<void> | undefined): Promise<void> {
    const { log } = this.#options;
    await earlierFetch;
    for (const read of reads.values()) {
      const turn = log.before(read);
      // A row that was read before its turn would be outdated.
      if (turn !== undefined) await turn;
    }

    const isFirst = earlierFetch === undefined;
    if (isFirst && log.isPipelined === true) {
      await this.#readAll(reads);
      await this.#drawExpectedId();
    } else if (isFirst && log.hasTurn?.() === true) {
      await Promise.all([this.#drawExpectedId(), this.#readAll(reads)]);
    } else {
      await this.#readAll(reads);
    }
  }

  async #drawExpectedId(): Promise<void> {
    const { patterns, drawId } = this.#options;
    const space = patterns?.predictNewId() ?? null;
    if (space !== null) await drawId(space);
  }

  /** Never rejects. The code repeats a read that has failed. */
  async #readAll(reads: ReadonlyMap<string, Read>): Promise<void> {
    const outcomes = await Promise.allSettled(Array.from(reads.values(), this.#options.readStored));
    for (const [index, [key, read]] of [...reads].entries()) {
      const outcome = outcomes[index];
      if (outcome?.status !== 'fulfilled') continue;
      this.#results.set(key, outcome.value);
      this.#values.addRows(read.space, listRows(read, outcome.value));
    }
  }

  #listExpectedReads(): readonly Prediction[] {
    const { log, patterns } = this.#options;
    const refused: Prediction[] = [];
    for (const { read } of log.refusedReads ?? []) {
      const example = toPredictableRead(read);
      if (example === null) break;
      refused.push({ example, operands: example.operands, key: example.key });
    }
    if (refused.length > 0 || patterns === null) return refused;
    return patterns.predict(this.#values);
  }
}
