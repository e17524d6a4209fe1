import { deriveFieldNames } from '../../../import-export/folder/derived-names.js';
import type { FolderTable } from '../../../import-export/folder/folder.js';
import type { CellSettings } from '../../../import-export/read/cell-settings.js';
import type { ContentOptions } from '../../../import-export/read/content.js';
import { isBlank } from '../../../import-export/read/csv-records.js';
import { createUnreadableError } from '../../../import-export/read/row-file.js';
import { openTable, type Table, type TableRecord } from '../../../import-export/read/table.js';
import { ColumnProfile } from './column-profile.js';
import { cellTypes, scalarTypes } from './probes.js';

/* Reads a table once, and sums up each of its columns. */

/** A space can have 100 fields, and can need one for a generated id. */
const maxColumns = 99;
/** Bounds the memory for a very wide file. A spreadsheet can save as many columns, most of them empty. */
const maxPositions = 16_384;

export interface SurveyedColumn {
  /** From 0. */
  readonly position: number;
  /** Empty if the column has no header. */
  readonly header: string;
  /** The name of a field for the column. */
  readonly name: string;
  readonly profile: ColumnProfile;
}

export interface TableSurvey {
  readonly file: FolderTable;
  readonly hasHeader: boolean;
  /** Null for JSON and for a sheet. */
  readonly delimiter: string | null;
  readonly warnings: ReadonlySet<string>;
  /** Without the columns that have neither a header nor a value. */
  readonly columns: readonly SurveyedColumn[];
  readonly rowCount: number;
  /** True if any cell is null. Such a file tells null from the empty string. */
  readonly hasNulls: boolean;
  /** The positions of the CSV columns that have a value without quotes. */
  readonly unquotedColumns: ReadonlySet<number>;
  /** The lines of the rows with more cells than the header. Their cells can be in the wrong columns, so nothing is inferred from them. */
  readonly overlongLines: ReadonlySet<number>;
  /** Reads the rows again, including the overlong ones. */
  records(): AsyncIterable<readonly TableRecord[]>;
}

/** Rejects with UnreadableFileError. */
export async function surveyTable(
  file: FolderTable,
  options: ContentOptions,
  signal: AbortSignal,
): Promise<TableSurvey> {
  const table = await openTable(file.source, options);
  const profiles = new TableProfile(table, options);
  for await (const records of table.records()) {
    signal.throwIfAborted();
    for (const record of records) profiles.add(record);
  }

  const columns = profiles.finish();
  const isOneSentence = columns.length === 1 && /\s\S+\s/.test(columns[0]?.header ?? '');
  const isProse = isOneSentence || profiles.overlongLines.size > profiles.rowCount / 4;
  if (isProse && /\.txt$/i.test(file.fileName) && options.delimiter === undefined)
    throw createUnreadableError(
      null,
      'The file looks like a document: if it is a table, name its --delimiter',
    );

  return {
    file,
    hasHeader: table.headers !== null,
    delimiter: table.delimiter,
    warnings: table.warnings,
    columns,
    rowCount: profiles.rowCount,
    hasNulls: columns.some(({ profile }) => profile.valueCount + profile.blankCount < profiles.rowCount),
    unquotedColumns: table.unquotedColumns,
    overlongLines: profiles.overlongLines,
    async *records() {
      for await (const records of table.records()) {
        signal.throwIfAborted();
        yield records;
      }
    },
  };
}

function isOverlong({ cells }: TableRecord, { headers }: Table): boolean {
  if (headers === null || cells.length <= headers.length) return false;
  return cells.slice(headers.length).some((cell) => !isBlank(cell ?? null));
}

/** Has a profile for each column. New columns can appear in any row of a JSON file, or of a file without a header. */
class TableProfile {
  rowCount = 0;
  readonly overlongLines = new Set<number>();
  readonly #table: Table;
  readonly #settings: CellSettings;
  readonly #profiles: ColumnProfile[] = [];

  constructor(table: Table, options: ContentOptions) {
    this.#table = table;
    this.#settings = {
      ...options,
      // A time without an offset fits `datetime` in any zone.
      zone: null,
      prefersDecimalPoint: table.prefersDecimalPoint,
      ambiguities: { cellCount: 0, unsettledColumns: new Set() },
    };
  }

  add(record: TableRecord): void {
    const { line, cells, kinds } = record;
    if (isOverlong(record, this.#table)) this.overlongLines.add(line);
    if (this.overlongLines.has(line)) return;

    this.rowCount += 1;
    for (const [position, text] of cells.entries()) {
      if (text == null) continue;
      // The option `decimal` is about numbers in text. A number of JSON or of a sheet always comes with a point.
      const needsComma = kinds?.[position] === 'number' && this.#settings.decimal === 'comma';
      this.#getProfile(position).add(
        { line, text: needsComma ? text.replace('.', ',') : text },
        kinds?.[position],
      );
    }
  }

  finish(): readonly SurveyedColumn[] {
    const headers = this.#table.headers ?? Array.from(this.#profiles, () => '');
    if (headers.filter((header) => header !== '').length > maxColumns) throw createTooWideError();
    const names = deriveFieldNames(headers);
    const columns = headers.flatMap((header, position) => {
      const isUnused = header === '' && !this.#profiles[position]?.valueCount;
      return isUnused
        ? []
        : { position, header, name: names[position] ?? '', profile: this.#getProfile(position) };
    });
    const isOnlyNote = columns.length === 1 && this.rowCount === 0;
    if (columns.length === 0 || isOnlyNote) throw createUnreadableError(null, 'The file has no table');
    if (columns.length > maxColumns) throw createTooWideError();

    for (const { profile } of columns) profile.finish();
    return columns;
  }

  #getProfile(position: number): ColumnProfile {
    const knownProfile = this.#profiles[position];
    if (knownProfile !== undefined) return knownProfile;

    if (position >= maxPositions) throw createTooWideError();
    // The import does not parse the strings of a JSON file again.
    const types = this.#table.isJson ? scalarTypes : cellTypes;
    const profile = new ColumnProfile(this.#table.headers?.[position] ?? '', this.#settings, types);
    this.#profiles[position] = profile;
    return profile;
  }
}

const createTooWideError = () =>
  createUnreadableError(
    null,
    `The file has more than ${maxColumns} columns: split it, or declare its space by hand and import it with --ignore`,
  );
