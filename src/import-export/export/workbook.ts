import { writeXlsxStream } from 'hucre/xlsx';
import { StoreError } from '../../records/model/errors.js';
import type { SpaceField } from '../../records/model/space.js';
import { fieldTypes, getFieldType } from '../../records/values/field-types.js';
import { escapeMarker, hiddenMarker } from '../markers.js';
import type { ExportedValues } from './encoders.js';
import type { ExportColumn } from './request.js';

/*
 * Writes an export as an .xlsx workbook. A value becomes a number or a date only if a spreadsheet keeps it exactly, and otherwise a
 * string. A string cell is never a formula or an error.
 */

/** The limits of Excel: a sheet has 2^20 rows, one of which is the header. */
const maxSheetRows = 2 ** 20 - 1;
const maxCellLength = 32_767;
const maxSheetNameLength = 31;
const maxExactDigits = 15;
const maxFractionDigits = 20;

/** Spreadsheets disagree on the days before March 1900, and know no year after 9999. */
const firstTime = Date.UTC(1900, 2, 1);
const endOfTimes = Date.UTC(10_000, 0, 1);

interface Cell {
  readonly value: string | number | boolean | Date | null;
  readonly format: string;
}

/** With this format, a spreadsheet keeps `01234` as a string even if the user edits the cell. */
const textFormat = '@';

const createLimitError = (fact: string): StoreError =>
  new StoreError('LIMIT_EXCEEDED', `${fact}: export CSV or JSON Lines instead`, {});

/** @throws StoreError if a sheet cannot hold so many rows */
export function assertRowsFitSheet(rowCount: number): void {
  if (rowCount > maxSheetRows)
    throw createLimitError(`A sheet has room for ${maxSheetRows} rows, and more rows match the filter`);
}

/** Streams a workbook with one sheet, and reads `pages` only as fast as the bytes are consumed. Rejects if a limit of Excel is exceeded. */
export function encodeWorkbook(
  pages: AsyncIterable<readonly ExportedValues[]>,
  { name, columns }: { readonly name: string; readonly columns: readonly ExportColumn[] },
): AsyncIterable<Uint8Array> {
  const sheetColumns = columns.map(({ field, title }) => {
    // A cell has no time zone. An import takes the zone from this header.
    const header = field.type === 'datetime' ? `${title} (UTC)` : title;
    const usualWidth = field.type === 'string' || field.type === 'datetime' ? 24 : 12;
    return {
      title: header,
      header: escapeCellText(header),
      width: Math.max(header.length + 2, usualWidth),
      numFmt: textFormat,
      toCell: chooseCellMaker(field),
    };
  });

  async function* generateRows(): AsyncGenerator<Cell['value'][]> {
    let rowCount = 0;
    for await (const rows of pages) {
      for (const values of rows) {
        rowCount += 1;
        assertRowsFitSheet(rowCount);
        yield sheetColumns.map((column, index) => {
          const value = values[index];
          const cell =
            value === undefined ? { value: hiddenMarker, format: textFormat } : column.toCell(value);
          if (typeof cell.value === 'string' && cell.value.length > maxCellLength)
            throw createLimitError(
              `A cell has room for ${maxCellLength} characters, and ${column.title} has more in row ${rowCount + 1}`,
            );

          // The library takes formats only by column, but reads them anew for each row. So `12.50` and `0.125` keep their digits.
          column.numFmt = cell.format;
          return typeof cell.value === 'string' ? escapeCellText(cell.value) : cell.value;
        });
      }
    }
  }

  // Excel reserves the name History.
  const sheetName = /^history$/i.test(name) ? `${name}_` : name.slice(0, maxSheetNameLength);
  return writeXlsxStream(generateRows(), { name: sheetName, columns: sheetColumns, freezePane: { rows: 1 } });
}

/** Matches the `#` of a string that spells an error of Excel, such as `#N/A` or `#DIV/0!`. The library would write an error cell. */
const errorSign = /^#(?=(?:N\/A|GETTING_DATA|[A-Z/\d]+[!?])$)/;

/** Matches what the library fails to escape: the start of text that looks like an escape, and two characters that XML cannot hold. */
const unescapedCharacter = /_(?=x[\da-fA-F]{4})|[\uFFFE\uFFFF]/g;

/** Returns the text with which the library writes a string cell that reads as `text`. */
const escapeCellText = (text: string): string =>
  text.replaceAll(unescapedCharacter, escapeCharacter).replace(errorSign, escapeCharacter);

/** A workbook can write any character by its code, such as `_x000D_`. */
function escapeCharacter(character: string): string {
  const code = character.charCodeAt(0).toString(16).toUpperCase();
  return `_x${code.padStart(4, '0')}_`;
}

const withNull = (emptyFormat: string, toCell: (value: unknown) => Cell) => (value: unknown) =>
  value === null ? { value, format: emptyFormat } : toCell(value);

/** Returns the function that makes the cell for a value of the field, as the API returns that value. */
function chooseCellMaker(field: SpaceField): (value: unknown) => Cell {
  if (getFieldType(field).input === 'json')
    return withNull(textFormat, (value) => toTextCell(JSON.stringify(value)));
  if (fieldTypes[field.type].numberKind !== undefined) return withNull('General', toNumberCell);
  if (field.type === 'boolean') return withNull('General', toBooleanCell);
  if (field.type === 'date' || field.type === 'datetime') return withNull('General', toDateCell);
  return withNull(textFormat, toTextCell);
}

const toTextCell = (value: unknown): Cell => ({ value: escapeMarker(String(value)), format: textFormat });

const toBooleanCell = (value: unknown): Cell => ({ value: String(value) === 'true', format: 'General' });

function toNumberCell(value: unknown): Cell {
  const text = String(value);
  const [, integer, fraction = ''] = /^-?(\d+)(?:\.(\d+))?$/.exec(text) ?? [];
  if (integer === undefined) return toTextCell(text);

  const digitCount = (integer + fraction).replace(/^0+/, '').length;
  // An import reads a number below one millionth with an exponent, and so without the zeros of its format.
  const isTiny = text.includes('0.000000');
  if (digitCount > maxExactDigits || fraction.length > maxFractionDigits || isTiny) return toTextCell(text);
  return { value: Number(text), format: fraction === '' ? '0' : `0.${'0'.repeat(fraction.length)}` };
}

function toDateCell(value: unknown): Cell {
  const text = value instanceof Date ? value.toISOString() : String(value);
  const time = Date.parse(text);
  const isFinerThanMs = /\.\d{4}/.test(text);
  if (!(time >= firstTime && time < endOfTimes) || isFinerThanMs) return toTextCell(text);

  const timeFormat = time % 1000 === 0 ? ' hh:mm:ss' : ' hh:mm:ss.000';
  return { value: new Date(time), format: text.includes('T') ? `yyyy-mm-dd${timeFormat}` : 'yyyy-mm-dd' };
}
