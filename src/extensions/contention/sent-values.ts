import { readRowId, Row } from '../../records/model/row.js';
import type { Space, SpaceField } from '../../records/model/space.js';
import { toRowKey, type PredictedRow, type PredictedValues } from '../../records/query/read.js';
import type { StoredValue } from '../../records/values/stored-value.js';

/** A value matters only while its commit, or a read that was sent before its reply, is in flight. 256 writes can be in flight. */
const maxRows = 1_000;

/** A commit that this gateway has sent. */
export interface SentCommit {
  /** Reads that are sent after this time do not need the values: they see them, or the commit has failed. */
  neededUntil: number;
}

interface SentValue {
  readonly value: StoredValue;
  readonly commit: SentCommit;
}

/** The values that the latest commits of this gateway give to rows, if the leader accepts these commits. */
export class SentValues {
  /** By the key of the row, oldest first, and then by the name of the field. */
  readonly #rows = new Map<string, Map<string, SentValue>>();

  /** The caller must set `neededUntil` of the result when the commit has settled. */
  add(rows: readonly PredictedRow[]): SentCommit {
    const commit = { neededUntil: Infinity };
    for (const { key, values } of rows) {
      const byField = this.#rows.get(key) ?? new Map<string, SentValue>();
      for (const [{ name }, value] of values) byField.set(name, { value, commit });
      this.#rows.delete(key);
      this.#rows.set(key, byField);
    }
    for (const oldestKey of this.#rows.keys()) {
      if (this.#rows.size <= maxRows) break;
      this.#rows.delete(oldestKey);
    }
    return commit;
  }

  /** Returns the sent values that a row lacks. Its read was not sent before `readAt`. */
  findMissing(space: Space, row: Row, readAt: number): PredictedValues {
    const missing = new Map<SpaceField, StoredValue>();
    const byField = this.#rows.get(toRowKey(space, readRowId(space, row)));
    if (byField === undefined) return missing;
    for (const field of space.fields) {
      const sent = byField.get(field.name);
      if (sent === undefined || sent.commit.neededUntil < readAt) continue;
      if (sent.value !== Row.raw(row, field)) missing.set(field, sent.value);
    }
    return missing;
  }
}
