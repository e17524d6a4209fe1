import { isDeepStrictEqual } from 'node:util';
import { toCanonicalIdKey, type Id } from '../../model/ids.js';
import { readRowId, Row } from '../../model/row.js';
import type { Space } from '../../model/space.js';
import type { AuthoredLogEntry } from '../../protocol/changes.js';
import type { ChangeLogPosition } from '../../query/position.js';
import { findCommonStart, isRecordingStart, type SearchableLog } from './shard-logs.js';

/** The time of a change, which orders it among the changes of all spaces. */
type Moment = Pick<AuthoredLogEntry, 'at' | 'transactionNumber'>;

const compareMoments = (a: Moment, b: Moment): number =>
  a.at - b.at || a.transactionNumber - b.transactionNumber;

/** An id as the key of a Map. */
type IdKey = string | number;

/** The first call asks for few entries, because recent changes usually suffice. Later calls ask for as many as a node examines. */
const entriesPerCall = { first: 20, later: 1000 };

/** The part of one shard's log that has been read. */
interface LogProgress {
  readonly log: SearchableLog;
  /** The number of the newest change that was read, or 0 if the log was empty. Null before the first call. */
  newestNumber: number | null;
  /** The search for older changes continues below this number. Undefined before the first call; 0 if no change is left. */
  before: number | undefined;
  /** The time of the oldest change that was read. */
  oldestAt: number;
  /** The oldest position that the log still has. */
  start: ChangeLogPosition;
}

/**
 * Tells from the change log of a space whether an id has belonged to one row ever since some moment, or can have been reused for
 * another row. Call `readSince` to load the log, and then ask `hasLasted`.
 */
export class IdLifetimes {
  readonly #space: Space;
  readonly #logs: readonly LogProgress[];
  readonly #latestAdditions = new Map<IdKey, Moment>();
  readonly #latestRemovals = new Map<IdKey, Moment>();
  /** Removed rows that the command `undo` has restored. Logs are read backwards, so each row waits here until its removal is found. */
  readonly #restoredRows = new Map<IdKey, Row>();

  constructor(space: Space, logs: readonly SearchableLog[]) {
    this.#space = space;
    this.#logs = logs.map((log) => ({
      log,
      newestNumber: null,
      before: undefined,
      oldestAt: Infinity,
      start: { number: 0, at: Infinity },
    }));
  }

  /** The position from which the logs are complete. Nothing is known about earlier changes. */
  get start(): ChangeLogPosition {
    return findCommonStart(this.#logs.map(({ start }) => start));
  }

  /** Reads the changes from a time in microseconds until now. Rejects like `searchLog`. */
  async readSince(at: number): Promise<void> {
    await Promise.all(
      this.#logs.map(async (progress) => {
        await this.#readNewer(progress);
        await this.#readOlder(progress, at);
      }),
    );
  }

  /**
   * True if the id has belonged to one row ever since a moment: no row with this id was removed at or after `since`, and no such
   * row was added after `since`. False if the logs do not go back that far.
   */
  hasLasted(id: Id, since: Moment): boolean {
    const key = toCanonicalIdKey(this.#space, id);
    const addition = this.#latestAdditions.get(key);
    const removal = this.#latestRemovals.get(key);
    if (addition !== undefined && compareMoments(addition, since) > 0) return false;
    if (removal !== undefined && compareMoments(removal, since) >= 0) return false;

    // A truncated log can have lost changes that have the same time as its start.
    const { start } = this;
    return isRecordingStart(start) ? since.at >= start.at : since.at > start.at;
  }

  /** Reads the changes that were logged since the previous `readSince`. */
  async #readNewer(progress: LogProgress): Promise<void> {
    const { log, newestNumber } = progress;
    if (newestNumber === null) return;

    let before: number | undefined;
    let limit = entriesPerCall.first;
    while (before === undefined || before > newestNumber) {
      const result = await log.search({ filter: {}, before, limit });
      const newChanges = result.changes.filter(({ number }) => number > newestNumber);
      this.#recordChanges(progress, newChanges);
      before = result.before;
      limit = entriesPerCall.later;
    }
  }

  /** Reads further back, until a change is older than `at` or the log has no more. */
  async #readOlder(progress: LogProgress, at: number): Promise<void> {
    let limit = entriesPerCall.first;
    while (progress.before !== 0 && progress.oldestAt >= at) {
      const result = await progress.log.search({ filter: {}, before: progress.before, limit });
      this.#recordChanges(progress, result.changes);
      progress.before = result.before;
      progress.oldestAt = result.changes.at(-1)?.at ?? progress.oldestAt;
      progress.start = result.start;
      limit = entriesPerCall.later;
    }
  }

  #recordChanges(progress: LogProgress, newestFirst: readonly AuthoredLogEntry[]): void {
    progress.newestNumber = Math.max(progress.newestNumber ?? 0, newestFirst[0]?.number ?? 0);
    for (const change of newestFirst) {
      const { previous, row } = change;
      if (previous === null && row !== null) this.#recordAddition(row, change);
      if (previous !== null && row === null) this.#recordRemoval(previous, change);
    }
  }

  #recordAddition(row: Row, change: AuthoredLogEntry): void {
    const key = this.#getIdKey(row);
    if (change.author?.operation === 'undo') this.#restoredRows.set(key, row);
    else keepLatest(this.#latestAdditions, key, change);
  }

  /** Records a removal, unless `undo` has restored the same row later: then the id still belongs to that row. */
  #recordRemoval(row: Row, change: AuthoredLogEntry): void {
    const key = this.#getIdKey(row);
    const restoredRow = this.#restoredRows.get(key);
    this.#restoredRows.delete(key);

    const wasUndone = restoredRow !== undefined && this.#isSameRow(row, restoredRow);
    if (!wasUndone) keepLatest(this.#latestRemovals, key, change);
  }

  /** True if the rows are equal apart from the fields with `on_update`, which the node sets when a row is restored. */
  #isSameRow(a: Row, b: Row): boolean {
    return this.#space.fields.every(
      (field) =>
        field.isSetOnUpdate || isDeepStrictEqual(Row.readOrDefault(a, field), Row.readOrDefault(b, field)),
    );
  }

  #getIdKey(row: Row): IdKey {
    return toCanonicalIdKey(this.#space, readRowId(this.#space, row));
  }
}

/** Stores a moment under a key, unless the map already has a later moment for it. */
function keepLatest(moments: Map<IdKey, Moment>, key: IdKey, { at, transactionNumber }: Moment): void {
  const moment = { at, transactionNumber };
  const latest = moments.get(key);
  if (latest === undefined || compareMoments(moment, latest) > 0) moments.set(key, moment);
}
