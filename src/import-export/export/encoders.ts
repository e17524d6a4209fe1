import { stringify } from 'csv-stringify/sync';
import { BadInputError } from '../../base/errors.js';
import type { SpaceField } from '../../records/model/space.js';
import { fieldTypes, getFieldType } from '../../records/values/field-types.js';
import type { FileFormat, FileJob } from '../file-job.js';
import { escapeText, hiddenMarker, incompleteMarker } from '../markers.js';
import { nullMarkers, spreadsheetErrors } from '../read/null-markers.js';
import { parseChoice } from '../read/options.js';
import { TotalsFinder } from '../read/totals-finder.js';
import type { ExportColumn } from './request.js';

/** One row: a value for each column, as the API returns it in JSON. Undefined stands for a value that the caller may not read. */
export type ExportedValues = readonly unknown[];

/** Produces the text of an exported file, always in whole lines. */
export interface FileEncoder {
  /** The text before the first row. */
  readonly head: string;
  encodeRows(rows: readonly ExportedValues[]): string;
  /** Returns the last line of a failed export, which marks the file as incomplete. */
  encodeFailure(reason: string): string;
}

type CreateEncoder = (columns: readonly ExportColumn[], parameters: FileJob['parameters']) => FileEncoder;

const delimiters = { comma: ',', semicolon: ';', tab: '\t' };
const decimalSigns = { point: '.', comma: ',' };

const nullLookalikes = [...nullMarkers, ...spreadsheetErrors].map((marker) => RegExp.escape(marker));

/**
 * Matches a cell that is empty, begins or ends with white space, or has any delimiter or a line break. Quotes distinguish the empty
 * string and a string such as `NULL` or `#N/A` from null.
 * They also keep a cell intact for programs that trim cells, or that expect another delimiter.
 */
const needsQuotes = new RegExp(String.raw`^$|^\s|\s$|[,;\t\r\n]|^(${nullLookalikes.join('|')})$`);

/** Without the byte order mark, Excel reads a file as Windows-1252. */
const byteOrderMark = '\uFEFF';

const createCsvEncoder: CreateEncoder = (columns, parameters) => {
  const delimiterName = parseChoice('delimiter', parameters.get('delimiter'), ['comma', 'semicolon', 'tab']);
  const delimiter = delimiters[delimiterName ?? 'comma'];
  const decimal = parseChoice('decimal', parameters.get('decimal'), ['point', 'comma']) ?? 'point';
  const formatters = columns.map(({ field }) => createCellFormatter(field, decimalSigns[decimal]));
  const titles = columns.map(({ title }) => title);

  function formatCells(values: ExportedValues): (string | null)[] {
    return formatters.map((format, index) => {
      const value = values[index];
      if (value === undefined) return hiddenMarker;
      return value === null ? null : format(value);
    });
  }

  function formatLines(records: (string | null)[][], { quoted } = { quoted: false }): string {
    return stringify(records, { delimiter, record_delimiter: 'windows', quoted, quoted_match: needsQuotes });
  }

  // An import asks about a row without an id that has the sums of the rows above it, unless quotes mark its numbers.
  const amounts = columns.flatMap(({ field }, index) =>
    isNumber(field) && !field.isKey && field.references === null ? index : [],
  );
  const hasIds = columns.some(({ field }) => field.isKey && field.isSerial && field.references === null);
  const finder = hasIds ? null : new TotalsFinder({ amounts, keys: [], decimal });

  function encodeRows(rows: readonly ExportedValues[]): string {
    const records = rows.map(formatCells);
    const addsUp = records.map((cells) => finder?.add({ line: 0, cells }) === true);
    if (!addsUp.includes(true)) return formatLines(records);
    return records.map((cells, index) => formatLines([cells], { quoted: addsUp[index] === true })).join('');
  }

  return {
    head: byteOrderMark + formatLines([titles]),
    encodeRows,
    encodeFailure(reason) {
      const reasonInOneCell = reason.replaceAll(/[\s",;]+/g, ' ');
      return `${incompleteMarker} ${reasonInOneCell}\r\n`;
    },
  };
};

const isNumber = (field: SpaceField): boolean => fieldTypes[field.type].numberKind !== undefined;

function createCellFormatter(field: SpaceField, decimalSign: string): (value: unknown) => string {
  if (getFieldType(field).input === 'json') return (value) => escapeText(JSON.stringify(value));

  // Strings get an apostrophe if a spreadsheet would run them as formulas. Numbers do not: `-5` must stay a number.
  if (isNumber(field)) return (value) => String(value).replace('.', decimalSign);
  return (value) => escapeText(String(value));
}

/** @throws BadInputError */
export function assertNoCsvOption(parameters: FileJob['parameters']): void {
  const csvOption = ['delimiter', 'decimal'].find((name) => parameters.has(name));
  if (csvOption !== undefined) throw new BadInputError(csvOption, 'is only for CSV');
}

const createJsonLinesEncoder: CreateEncoder = (columns, parameters) => {
  assertNoCsvOption(parameters);

  function formatLine(values: ExportedValues): string {
    const object = Object.fromEntries(columns.map(({ title }, index) => [title, values[index]]));
    return `${JSON.stringify(object)}\n`;
  }

  return {
    head: '',
    encodeRows: (rows) => rows.map(formatLine).join(''),
    encodeFailure: (reason) => `${JSON.stringify({ [incompleteMarker]: reason })}\n`,
  };
};

/** For each format of text, the function that creates its encoder. The function throws BadInputError for an invalid parameter. */
export const encoderFactories: Readonly<Record<Exclude<FileFormat, 'xlsx'>, CreateEncoder>> = {
  csv: createCsvEncoder,
  jsonl: createJsonLinesEncoder,
};
