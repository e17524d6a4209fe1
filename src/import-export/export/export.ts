import type { PageRequest } from '../../records/api/page.js';
import { InvalidStoredValueError, StoreError } from '../../records/model/errors.js';
import { outputOf, Row } from '../../records/model/row.js';
import { isId, type SpaceField } from '../../records/model/space.js';
import { leaderMode } from '../../records/query/read-mode.js';
import type { MaskedRow } from '../../records/store/masks.js';
import type { Store } from '../../records/store/store.js';
import { fieldTypeOf } from '../../records/values/field-types.js';
import { formatFailure } from '../failure.js';
import type { Format, Transfer } from '../file-job.js';
import { encoders, type Encoder, type Values } from './encoders.js';
import { readPages } from './pages.js';
import { parseColumns, parseList, type Column } from './request.js';

/** A list as a file. It has one page in memory, and reads the next when the text of that one has been taken. */
export class Export {
  /** The number of rows so far. */
  rows = 0;
  readonly #transfer: Transfer;
  readonly #list: PageRequest;
  readonly #columns: readonly Column[];
  readonly #encoder: Encoder;

  /** @throws BadInputError, or like `Transfer.require` */
  constructor(transfer: Transfer, format: Format) {
    this.#transfer = transfer;
    this.#list = parseList(transfer);
    this.#columns = parseColumns(transfer);
    this.#encoder = encoders[format](this.#columns, transfer.parameters);
  }

  /** The number of rows that match now. */
  async count(): Promise<number> {
    const { space, filter } = this.#list;
    return (await this.#transfer.nextBatch()).read({ kind: 'count', space, filter, mode: leaderMode });
  }

  /** Yields nothing before the first page has been read. After a later failure it yields a last line that says so, and then rejects. */
  async *text(): AsyncGenerator<string, void> {
    const [encoder, { signal }] = [this.#encoder, this.#transfer];
    let hasBegun = false;
    try {
      for await (const { rows, store } of readPages(this.#transfer, this.#list)) {
        const text = (hasBegun ? '' : encoder.head) + encoder.rows(await this.#valuesOf(rows, store));
        hasBegun = true;
        this.rows += rows.length;
        yield text;
      }
    } catch (error) {
      const { message, extensions } = formatFailure(error);
      const reason = signal.aborted
        ? 'The export was stopped'
        : `${String(extensions?.['code'])}: ${message}`;
      if (hasBegun) yield encoder.failure(reason);
      throw error;
    }
  }

  async #valuesOf(rows: readonly MaskedRow[], store: Store): Promise<readonly Values[]> {
    const fields = this.#columns.map(({ field }) => field);
    const revealed = await store.revealAll(this.#list.space, rows, fields);
    const readers = fields.map((field) => ({ field, read: readerOf(field) }));
    return revealed.map((row) =>
      readers.map(({ field, read }) => (Row.hides(row, field) ? undefined : read(row))),
    );
  }
}

/** Reads a value as the API has it in JSON. A file has no place for the error of one field, so that names its row. */
function readerOf(field: SpaceField): (row: Row) => unknown {
  if (isId(field)) return ({ id }) => String(id);
  const { scalar } = fieldTypeOf(field);
  return (row) => {
    try {
      const value = outputOf(row, field);
      return value === null ? null : scalar.serialize(value);
    } catch (error) {
      const { message } =
        error instanceof InvalidStoredValueError ? error : new InvalidStoredValueError(field);
      const advice = 'correct it, or export other columns';
      throw new StoreError('INVALID_STORED_VALUE', `${message} in the row ${row.id}: ${advice}`, {});
    }
  };
}
