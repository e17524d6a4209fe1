import { stringify } from 'csv-stringify/sync';
import { BadInputError } from '../../base/errors.js';
import type { SpaceField } from '../../records/model/space.js';
import { fieldTypes, fieldTypeOf } from '../../records/values/field-types.js';
import { escapeText, hiddenMarker, incompleteMarker } from '../markers.js';
import type { Format, Transfer } from '../file-job.js';
import type { Column } from './request.js';

/** A value for each column, as the API has it in JSON. Undefined if a rule hides it. */
export type Values = readonly unknown[];

/** The text of a file, in whole lines. */
export interface Encoder {
  readonly head: string;
  rows(rows: readonly Values[]): string;
  /** The last line of an incomplete file. */
  failure(reason: string): string;
}

type CreateEncoder = (columns: readonly Column[], parameters: Transfer['parameters']) => Encoder;

const delimiters = { comma: ',', semicolon: ';', tab: '\t' };
const decimalSigns = { point: '.', comma: ',' };

const csv: CreateEncoder = (columns, parameters) => {
  const delimiter = choose('delimiter', parameters.get('delimiter') || 'comma', delimiters);
  const decimalSign = choose('decimal', parameters.get('decimal') || 'point', decimalSigns);
  // The quotes tell the empty text from null, and keep a cell whole for readers that trim, or expect another delimiter.
  const quoted = /^$|^\s|\s$|[,;\t\r\n]/;
  const lines = (records: (string | null)[][]): string =>
    stringify(records, { delimiter, record_delimiter: 'windows', quoted_match: quoted });
  const writers = columns.map(({ field }) => cellWriterOf(field, decimalSign));
  const cellsOf = (values: Values) =>
    writers.map((write, at) => {
      const value = values[at];
      return value === undefined ? hiddenMarker : value === null ? null : write(value);
    });
  return {
    // Without the byte order mark, Excel reads Windows-1252.
    head: `\uFEFF${lines([columns.map(({ title }) => title)])}`,
    rows: (rows) => lines(rows.map(cellsOf)),
    failure: (reason) => `${incompleteMarker} ${reason.replaceAll(/[\s",;]+/g, ' ')}\r\n`,
  };
};

function cellWriterOf(field: SpaceField, decimalSign: string): (value: unknown) => string {
  if (fieldTypeOf(field).input === 'json') return (value) => escapeText(JSON.stringify(value));
  if (fieldTypes[field.type].numberKind === undefined) return (value) => escapeText(String(value));
  return (value) => String(value).replace('.', decimalSign);
}

function choose(option: string, given: string, choices: Readonly<Record<string, string>>): string {
  const chosen = new Map(Object.entries(choices)).get(given);
  if (chosen === undefined)
    throw new BadInputError(option, `must be one of ${Object.keys(choices).join(', ')}`);
  return chosen;
}

const jsonl: CreateEncoder = (columns, parameters) => {
  const ofCsv = ['delimiter', 'decimal'].find((name) => parameters.has(name));
  if (ofCsv !== undefined) throw new BadInputError(ofCsv, 'is only for CSV');
  const lineOf = (values: Values): string =>
    `${JSON.stringify(Object.fromEntries(columns.map(({ title }, at) => [title, values[at]])))}\n`;
  return {
    head: '',
    rows: (rows) => rows.map(lineOf).join(''),
    failure: (reason) => `${JSON.stringify({ [incompleteMarker]: reason })}\n`,
  };
};

/** Each throws BadInputError. */
export const encoders: Readonly<Record<Format, CreateEncoder>> = { csv, jsonl };
