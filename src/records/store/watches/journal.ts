import { isDeepStrictEqual } from 'node:util';
import { Row } from '../../model/row.js';
import type { Space, SpaceField } from '../../model/space.js';
import type { ChangeLogEntry } from '../../protocol/changes.js';
import type { ChangeLogPosition } from '../../query/position.js';
import type { StoredValue } from '../../values/stored-value.js';
import { listRowVersions } from '../changes/row-versions.js';
import { readJoinValue } from '../row-tests.js';
import { toValueCode } from './value-codes.js';

/** An entry of a change log, as it has arrived from one shard. */
export interface Arrival {
  readonly space: Space;
  readonly shard: string;
  readonly entry: ChangeLogEntry;
  /** The position in the shard's log that the entry follows. */
  readonly positionBefore: ChangeLogPosition;
}

/** The change of one row. */
export interface Change extends Arrival {
  /** Counts the changes of all logs in the order of their arrival. Between logs, that can differ from the order of their commits. */
  readonly offset: number;
  /** The row before and after an update, or the one row that was added or removed. */
  readonly rows: readonly Row[];
  /** The indexes of the fields that an update has changed. Null if the row was added or removed. */
  readonly changedFields: readonly number[] | null;
  /** Set if the row has only expired. Such a change looks like a removal, but is in no log, and not in the journal. */
  readonly isExpiry?: true;
}

/** Keeps the changes from `offset` on in the journal until it is released. */
export interface Hold {
  readonly offset: number;
}

/** The changes that have replaced or removed a row, by the code of one of its values. */
interface VersionIndex {
  readonly changesByCode: Map<string | null, Change[]>;
  /** The offset of the first change that is not in the index. */
  end: number;
}

/** A hold keeps at least this many changes. If more arrive, its owner must do without them. */
export const maxHeldChanges = 10_000;
const minTrimLength = 256;

/** The latest changes of all followed spaces, for as long as a probe or a run of a live query needs them. */
export class Journal {
  readonly #changes: Change[] = [];
  /** The offset of `#changes[0]`. */
  #start = 0;
  readonly #holds = new Set<Hold>();
  readonly #indexes = new Map<SpaceField, VersionIndex>();
  /** The length at which the changes that no hold needs are dropped. Dropping many at once is cheaper than one at a time. */
  #trimLength = minTrimLength;

  /** The offset that the next change will have. */
  get end(): number {
    return this.#start + this.#changes.length;
  }

  /** Each call needs a call of `release`. */
  hold(offset = this.end): Hold {
    const hold = { offset };
    this.#holds.add(hold);
    return hold;
  }

  release(hold: Hold): void {
    this.#holds.delete(hold);
    if (this.#holds.size === 0) this.#dropBefore(this.end);
  }

  add(arrival: Arrival): Change {
    if (this.#changes.length >= this.#trimLength) this.#trim();
    const { space, shard, entry, positionBefore } = arrival;
    const rows = listRowVersions(entry);
    const changedFields = listChangedFields(space, entry);
    const change = { space, shard, entry, positionBefore, offset: this.end, rows, changedFields };
    this.#changes.push(change);
    return change;
  }

  /** Records that changes can have been missed: `hasAllSince` becomes false for all offsets so far. */
  markIncomplete(): void {
    this.#dropBefore(this.end + 1);
  }

  /** True if no change since an offset was dropped or missed. */
  hasAllSince(offset: number): boolean {
    return offset >= this.#start;
  }

  /** Returns the changes since an offset, as far as the journal has them. */
  listSince(offset: number): readonly Change[] {
    return this.#changes.slice(Math.max(0, offset - this.#start));
  }

  /** Returns at least the rows with this value that the changes since an offset have replaced or removed. */
  listReplacedRows(
    { space, field, value }: { space: Space; field: SpaceField; value: StoredValue },
    offset: number,
  ): readonly Row[] {
    const index = this.#indexes.getOrInsertComputed(field, () => ({
      changesByCode: new Map<string | null, Change[]>(),
      end: 0,
    }));

    for (const change of this.listSince(index.end)) {
      const { previous } = change.entry;
      if (change.space !== space || previous === null) continue;
      const code = toValueCode(field, readJoinValue(previous, field));
      index.changesByCode.getOrInsertComputed(code, () => []).push(change);
    }
    index.end = this.end;

    const candidates = index.changesByCode.get(toValueCode(field, value)) ?? [];
    return candidates
      .filter((change) => change.offset >= offset)
      .flatMap(({ entry }) => entry.previous ?? []);
  }

  #trim(): void {
    let oldestNeeded = this.end;
    for (const { offset } of this.#holds) oldestNeeded = Math.min(oldestNeeded, offset);
    this.#dropBefore(Math.max(oldestNeeded, this.end - maxHeldChanges));
  }

  #dropBefore(offset: number): void {
    if (offset > this.#start) {
      this.#changes.splice(0, offset - this.#start);
      this.#start = offset;
      this.#indexes.clear();
    }
    this.#trimLength = Math.max(minTrimLength, 2 * this.#changes.length);
  }
}

function listChangedFields(space: Space, { previous, row }: ChangeLogEntry): readonly number[] | null {
  if (previous === null || row === null) return null;
  const differs = (field: SpaceField) => !isDeepStrictEqual(Row.raw(previous, field), Row.raw(row, field));
  return space.fields.filter(differs).map(({ index }) => index);
}
