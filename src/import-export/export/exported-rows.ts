import { createHash, type Hash } from 'node:crypto';
import { StoreError } from '../../records/model/errors.js';
import type { ExportedValues } from './encoders.js';

/** A digest of a sequence of rows, which does not depend on how they are divided into pages. */
class RowDigest {
  rowCount = 0;
  readonly #hash: Hash = createHash('sha256');

  add(rows: readonly ExportedValues[]): void {
    if (rows.length === 0) return;
    this.rowCount += rows.length;
    this.#hash.update(`${JSON.stringify(rows).slice(1, -1)},`);
  }

  read(): string {
    return this.#hash.copy().digest('hex');
  }
}

function createChangedRowsError(): StoreError {
  const message =
    'Rows have changed that were exported already, and a failover, a release or a long pause has lost their former versions: export again';
  return new StoreError('CONFLICT', message, {});
}

/** Remembers what an export has written, so that it can read the same rows again, and go on only if they are unchanged. */
export class ExportedRows {
  readonly #written = new RowDigest();
  /** The rows that were read again so far. Null once they have reached the end of the written rows. */
  #repeated: RowDigest | null = null;

  get isRepeating(): boolean {
    return this.#repeated !== null;
  }

  /** The next rows are those from the beginning of the export. */
  beginRepeating(): void {
    this.#repeated = new RowDigest();
  }

  /** Takes the next rows, and returns those that were not written yet. @throws CONFLICT if the written rows have changed */
  takeNew(rows: readonly ExportedValues[]): readonly ExportedValues[] {
    const newRows = this.#repeated === null ? rows : this.#skipRepeated(rows, this.#repeated);
    this.#written.add(newRows);
    return newRows;
  }

  /** Call it after the last row. @throws CONFLICT if written rows are missing */
  assertRepeated(): void {
    if (this.isRepeating) throw createChangedRowsError();
  }

  #skipRepeated(rows: readonly ExportedValues[], repeated: RowDigest): readonly ExportedValues[] {
    const missingCount = this.#written.rowCount - repeated.rowCount;
    repeated.add(rows.slice(0, missingCount));
    if (rows.length < missingCount) return [];
    if (repeated.read() !== this.#written.read()) throw createChangedRowsError();
    this.#repeated = null;
    return rows.slice(missingCount);
  }
}
