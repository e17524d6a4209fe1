import {
  InvalidStoredValueError,
  MomentLostError,
  NodeLimitError,
  StoreError,
} from '../../records/model/errors.js';
import { readOutputValue, Row } from '../../records/model/row.js';
import { isId, type Space, type SpaceField } from '../../records/model/space.js';
import type { RowSortKey } from '../../records/query/order.js';
import { leaderMode } from '../../records/query/read-mode.js';
import type { SharedMoment } from '../../records/query/read.js';
import { getFieldType } from '../../records/values/field-types.js';
import { serializeStored } from '../../records/values/scalars.js';
import { formatFailure } from '../failure.js';
import type { FileFormat, FileJob } from '../file-job.js';
import { incompleteMarker } from '../markers.js';
import { assertNoCsvOption, encoderFactories, type FileEncoder, type ExportedValues } from './encoders.js';
import { ExportedRows } from './exported-rows.js';
import { readPages, type ExportPage } from './pages.js';
import { createExportPlan, findNextPlan, type ExportPlan } from './plans.js';

/** For this time, the nodes wait for the client to ask for the next page. After a longer pause, they need their change logs. */
export const holdSeconds = 30;
/** Each failover, release or long pause can cost a moment. Without progress in between, a further attempt would fail too. */
const maxLostMoments = 5;

/**
 * Streams the rows of a space that match a filter, as of one moment, as CSV, JSON Lines or a workbook. Only one page of rows is in memory: the next page is read
 * when the consumer asks for more of the file.
 */
export class Exporter {
  /** The number of rows exported so far. */
  rowCount = 0;
  /** Is replaced if a release changes the declaration. */
  #plan: ExportPlan;
  /** Null for a workbook, which is no text. */
  readonly #encoder: FileEncoder | null;

  /** @throws BadInputError for an invalid parameter, GraphQLHttpError for a missing permission */
  constructor(job: FileJob, format: FileFormat) {
    this.#plan = createExportPlan(job);
    if (format === 'xlsx') assertNoCsvOption(job.parameters);
    this.#encoder = format === 'xlsx' ? null : encoderFactories[format](this.#plan.columns, job.parameters);
  }

  /** Resolves to the number of rows that match the filter now. */
  async countMatchingRows(): Promise<number> {
    const { space, filter } = this.#plan.request;
    const store = await this.#plan.job.beginBatch();
    return store.read({ kind: 'count', space, filter, mode: leaderMode });
  }

  /**
   * Yields the file, one page at a time. If the first page fails, it rejects without having yielded. After a later failure it yields
   * a last line that marks the file as incomplete, and then rejects.
   */
  stream(): AsyncIterable<string | Uint8Array> {
    return this.#encoder === null ? this.#streamWorkbook() : this.#streamText(this.#encoder);
  }

  async *#streamText(encoder: FileEncoder): AsyncGenerator<string, void> {
    let hasBegun = false;
    try {
      for await (const values of this.#readPages()) {
        const head = hasBegun ? '' : encoder.head;
        const text = head + encoder.encodeRows(values);

        hasBegun = true;
        this.rowCount += values.length;
        yield text;
      }
    } catch (error) {
      const reason = this.#describeFailure(error);
      if (hasBegun) yield encoder.encodeFailure(reason);
      throw error;
    }
  }

  async *#streamWorkbook(): AsyncGenerator<string | Uint8Array, void> {
    // The library is loaded on first use, so that it does not slow the start of the program.
    const { assertRowsFitSheet, encodeWorkbook } = await import('./workbook.js');
    // The count only refuses a large export early. If counting is too expensive, the export fails at the first row too many.
    assertRowsFitSheet(await this.countMatchingRows().catch(() => 0));

    const chunks = encodeWorkbook(this.#readAndCountPages(), {
      name: this.#plan.job.space.name,
      columns: this.#plan.columns,
    });
    // The library writes the beginning of the archive before it asks for a row. These bytes must wait for the first page.
    const heldChunks: Uint8Array[] = [];
    let hasBegun = false;
    try {
      for await (const chunk of chunks) {
        heldChunks.push(chunk);
        if (this.rowCount === 0) continue;
        hasBegun = true;
        yield* heldChunks.splice(0);
      }
      yield* heldChunks;
    } catch (error) {
      // No program opens an archive without its end. The line tells a client why the download has ended.
      if (hasBegun) yield `\n${incompleteMarker} ${this.#describeFailure(error)}\n`;
      throw error;
    }
  }

  /** If the nodes lose the moment, the export goes on with a new moment, provided that its first rows are those that were exported. */
  async *#readPages(): AsyncGenerator<readonly ExportedValues[]> {
    const exported = new ExportedRows();
    let moment: SharedMoment = { holdSeconds };
    let lostMoments = 0;
    let readKey: RowSortKey | null = null;
    while (true) {
      try {
        for await (const page of readPages(this.#plan, readKey, moment)) {
          const newValues = exported.takeNew(await this.#readValues(page));
          readKey = page.endKey;
          if (exported.isRepeating) continue;
          lostMoments = 0;
          yield newValues;
        }
        break;
      } catch (error) {
        if (error instanceof MomentLostError && lostMoments < maxLostMoments) {
          lostMoments += 1;
          moment = { holdSeconds };
          readKey = null;
          exported.beginRepeating();
          continue;
        }
        const nextPlan = findNextPlan(this.#plan);
        if (nextPlan === null) throw error;
        this.#plan = nextPlan;
      }
    }
    exported.assertRepeated();
  }

  async *#readAndCountPages(): AsyncGenerator<readonly ExportedValues[]> {
    for await (const values of this.#readPages()) {
      yield values;
      // The library asks for the next page only when it has accepted all rows of this page.
      this.rowCount += values.length;
    }
  }

  #describeFailure(error: unknown): string {
    const { message, extensions } = formatFailure(error);
    if (this.#plan.job.signal.aborted) return 'The export was stopped';
    return `${String(extensions?.['code'])}: ${message}`;
  }

  /** Resolves to the values of the exported columns, with undefined where a rule hides a value from the caller. */
  async #readValues({ rows, store }: ExportPage): Promise<readonly ExportedValues[]> {
    const fields = this.#plan.columns.map(({ field }) => field);
    const revealedRows = await store.revealAll(this.#plan.request.space, rows, fields);
    const readers = fields.map((field) => ({
      field,
      read: createValueReader(this.#plan.request.space, field),
    }));
    return revealedRows.map((row) =>
      readers.map(({ field, read }) => (Row.hides(row, field) ? undefined : read(row))),
    );
  }
}

/** Returns a function that reads the field from a row, as the API would return it in JSON. */
function createValueReader(space: Space, field: SpaceField): (row: Row) => unknown {
  // The API returns the field `id` as a GraphQL ID, which is a string even for a numeric key.
  if (isId(field)) return ({ id }) => String(id);

  const { scalar } = getFieldType(field);
  return (row) => {
    try {
      const value = readOutputValue(row, field);
      return value === null ? null : serializeStored(scalar, value);
    } catch (error) {
      // Unlike a GraphQL response, a file has no place for the error of one field. So the export fails, and names the row.
      if (error instanceof NodeLimitError) throw error;
      const { message } =
        error instanceof InvalidStoredValueError ? error : new InvalidStoredValueError(field);
      const details = { space: space.name, id: String(row.id) };
      const advice = 'correct it, or export other columns';
      throw new StoreError('INVALID_STORED_VALUE', `${message} in the row ${details.id}: ${advice}`, details);
    }
  };
}
