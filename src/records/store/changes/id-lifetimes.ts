import { isDeepStrictEqual } from 'node:util';
import { keyOfId, type Id } from '../../model/ids.js';
import { idOf, Row } from '../../model/row.js';
import type { Space } from '../../model/space.js';
import type { LoggedChange } from '../../protocol/changes.js';
import type { Position } from '../../query/position.js';
import { findCommonStart, isWhole, type SearchableLog } from './shard-logs.js';

/** The place of a change among those of all spaces. */
export type Moment = Pick<LoggedChange, 'at' | 'transactionNumber'>;

const compareMoments = (a: Moment, b: Moment): number =>
  a.at - b.at || a.transactionNumber - b.transactionNumber;

/** Entries per call: few at first, because most questions are about recent changes; then as many as a node examines. */
const callSizes = { first: 20, max: 1000 };

/** The part of a log that has been read. */
interface Progress {
  readonly log: SearchableLog;
  /** The number of its newest change, or 0 if it had none. Null before the first call. */
  newest: number | null;
  /** Where the search for older changes continues; 0 at the beginning of the log. */
  before: number | undefined;
  oldestAt: number;
  start: Position;
}

/** Tells from the change log of a space whether an id has belonged to one row ever since some moment. */
export class IdLifetimes {
  readonly #space: Space;
  readonly #logs: readonly Progress[];
  /** The latest addition and the latest removal of each id. */
  readonly #added = new Map<string | number, Moment>();
  readonly #removed = new Map<string | number, Moment>();
  /** The rows that `undo` has brought back, until their removals are found. */
  readonly #restored = new Map<string | number, Row>();

  constructor(space: Space, logs: readonly SearchableLog[]) {
    this.#space = space;
    const unread = {
      newest: null,
      before: undefined,
      oldestAt: Infinity,
      start: { number: 0, at: Infinity },
    };
    this.#logs = logs.map((log) => ({ log, ...unread }));
  }

  /** Nothing is known about earlier changes. */
  get start(): Position {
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

  /** True if no row with this id was removed in the transaction of the moment or later, and none was added later. */
  hasLasted(id: Id, since: Moment): boolean {
    const { start } = this;
    const isLogged = isWhole(start) ? since.at >= start.at : since.at > start.at;
    const key = keyOfId(this.#space, id);
    const added = this.#added.get(key);
    const removed = this.#removed.get(key);
    if (added !== undefined && compareMoments(added, since) > 0) return false;
    if (removed !== undefined && compareMoments(removed, since) >= 0) return false;
    return isLogged;
  }

  async #readNewer(progress: Progress): Promise<void> {
    const { log, newest: known } = progress;
    if (known === null) return;
    let before: number | undefined;
    for (let limit = callSizes.first; before === undefined || before > known; limit = callSizes.max) {
      const result = await log.search({ filter: {}, before, limit });
      this.#note(
        progress,
        result.changes.filter(({ number }) => number > known),
      );
      before = result.before;
    }
  }

  async #readOlder(progress: Progress, at: number): Promise<void> {
    for (
      let limit = callSizes.first;
      progress.before !== 0 && progress.oldestAt >= at;
      limit = callSizes.max
    ) {
      const { changes, before, start } = await progress.log.search({
        filter: {},
        before: progress.before,
        limit,
      });
      this.#note(progress, changes);
      progress.before = before;
      progress.oldestAt = changes.at(-1)?.at ?? progress.oldestAt;
      progress.start = start;
    }
  }

  /** `changes` has the newest first. */
  #note(progress: Progress, changes: readonly LoggedChange[]): void {
    progress.newest = Math.max(progress.newest ?? 0, changes[0]?.number ?? 0);
    for (const change of changes) {
      const { previous, row } = change;
      if (previous === null && row !== null) this.#noteAddition(row, change);
      if (previous !== null && row === null) this.#noteRemoval(previous, change);
    }
  }

  #noteAddition(row: Row, change: LoggedChange): void {
    const key = this.#keyOf(row);
    if (change.author?.operation === 'undo') this.#restored.set(key, row);
    else keepLatest(this.#added, key, change);
  }

  #noteRemoval(row: Row, change: LoggedChange): void {
    const key = this.#keyOf(row);
    const restored = this.#restored.get(key);
    this.#restored.delete(key);
    if (restored === undefined || !this.#isSameRow(row, restored)) keepLatest(this.#removed, key, change);
  }

  #isSameRow(a: Row, b: Row): boolean {
    return this.#space.fields.every(
      (field) =>
        field.isUpdateTime || isDeepStrictEqual(Row.readOrDefault(a, field), Row.readOrDefault(b, field)),
    );
  }

  #keyOf(row: Row): string | number {
    return keyOfId(this.#space, idOf(this.#space, row));
  }
}

function keepLatest<Key>(moments: Map<Key, Moment>, key: Key, { at, transactionNumber }: Moment): void {
  const moment = { at, transactionNumber };
  const known = moments.get(key);
  if (known === undefined || compareMoments(moment, known) > 0) moments.set(key, moment);
}
