import type { Row } from '../../model/row.js';
import { everyRow } from '../../query/filter.js';
import { toReadRowsKey, type Read, type SeenRead } from '../../query/read.js';

/** Limits the wasted reads if the code takes another way this time. */
const maxRows = 100;

type RowReader = (read: Read<'row'>) => Promise<Row | null>;

const isPlainRowRead = (read: Read): read is Read<'row'> =>
  read.kind === 'row' && (read.rule ?? everyRow) === everyRow && read.viewpoint === undefined;

/** A renamed space has other rows under each of its names. */
const toKey = (read: Read): string => `${read.space.name} ${toReadRowsKey(read)}`;

/**
 * A repeated run mostly reads the same rows as the refused run. So its first read also fetches the rows that followed it then. That
 * shortens the time in which a write of another gateway can refuse the run again.
 *
 * The rows are kept only for the event-loop iteration of their last reply. Code that waits for anything else reads them anew.
 */
export class ReadAhead {
  readonly #rows = new Map<string, Row | null>();
  readonly #expectedReads: Read<'row'>[] = [];
  #fetching: Promise<void> | undefined;

  constructor(refusedReads: readonly SeenRead[]) {
    for (const { read } of refusedReads.slice(0, maxRows)) {
      if (!isPlainRowRead(read)) break;
      this.#expectedReads.push(read);
    }
  }

  /** Resolves to the stored row, or to undefined if the caller must read it. Never rejects. */
  async take(read: Read, readRow: RowReader): Promise<Row | null | undefined> {
    if (!isPlainRowRead(read)) return undefined;
    this.#fetching ??= this.#fetch(readRow);
    await this.#fetching;
    const key = toKey(read);
    const row = this.#rows.get(key);
    // Code that polls a row must see it change.
    this.#rows.delete(key);
    return row;
  }

  async #fetch(readRow: RowReader): Promise<void> {
    const reading = this.#expectedReads.map(async (read) => this.#rows.set(toKey(read), await readRow(read)));
    await Promise.allSettled(reading);
    setImmediate(() => this.#rows.clear());
  }
}
