import { asObject, isObject, parseJson } from '../../base/json.js';
import { isChangedByParsing } from '../../records/values/exact-number.js';
import { canHaveLongNumbers } from '../../records/values/json-numbers.js';
import { incompleteMarker } from '../markers.js';
import type { DecodedText } from './encoding.js';
import { splitJsonArray, type JsonRecord } from './json-array.js';
import { isTooDeep, tooDeepReason } from './json-text.js';
import { anyLineBreak, splitLines } from './lines.js';
import { CellMistake, createIncompleteExportError, createUnreadableError, quoteExcerpt } from './row-file.js';

/* Reads the objects of a JSON file: one array of objects, or JSON Lines, which has one object on each line. */

/** The number of different keys to remember. Bounds the memory if each object spells its keys in another way. */
export const maxKeys = 10_000;

export interface JsonObject {
  readonly values: Readonly<Record<string, unknown>>;
  /** A copy of `values` that `JSON.stringify` prints with all digits of the file, because parsing rounds long numbers. */
  readonly unrounded: Readonly<Record<string, unknown>>;
}

export interface JsonRecords {
  /** Streams the unparsed objects from the start of the file. @throws UnreadableFileError */
  read(): AsyncIterable<readonly JsonRecord[]>;
  /** Returns a mistake for an invalid record. @throws UnreadableFileError if the file has another format, or is a failed export */
  parse(record: JsonRecord): JsonObject | CellMistake;
}

/** `start` is the beginning of the text. */
export function openJsonRecords(text: DecodedText, start: string): JsonRecords {
  const isArray = /^\s*\[\s*[{\]]/.test(start);
  let hasSeenObject = false;

  function parse({ line, json }: JsonRecord): JsonObject | CellMistake {
    if (isTooDeep(json)) return new CellMistake(tooDeepReason);

    const values = parseJson(json);
    if (!isObject(values)) {
      const isOnlyRecordInvalid = isArray || hasSeenObject || json.startsWith('{"');
      if (!isOnlyRecordInvalid) throw createWrongFormatError(line, json);
      return new CellMistake('must be one object in valid JSON, without NaN, comments or a comma behind it');
    }

    hasSeenObject = true;
    if (incompleteMarker in values) throw createIncompleteExportError(line);
    const unrounded = canHaveLongNumbers(json) ? asObject(JSON.parse(json, keepDigits)) : values;
    return { values, unrounded };
  }

  return { read: () => (isArray ? splitJsonArray(text.readChunks()) : readLines(text)), parse };
}

const keepDigits = (_key: string, value: unknown, { source = '' }: { source?: string } = {}): unknown =>
  typeof value === 'number' && isChangedByParsing(source) ? JSON.rawJSON(source) : value;

/** Yields the lines that are not blank, chunk by chunk. */
async function* readLines(file: DecodedText): AsyncGenerator<readonly JsonRecord[]> {
  for await (const lines of splitLines(file.readChunks(), anyLineBreak)) {
    const trimmedLines = lines.map(({ line, text }) => ({ line, json: text.trim() }));
    yield trimmedLines.filter(({ json }) => json !== '');
  }
}

function createWrongFormatError(line: number, json: string): Error {
  const fix =
    json === '{'
      ? 'convert it with jq -c ., or take out its array with jq .NAME'
      : 'correct it, or import a table as .csv';
  return createUnreadableError(
    line,
    `${quoteExcerpt(json)} is neither an array of objects nor JSON Lines, which has one complete object on each line: ${fix}`,
  );
}

/** True for null, and for a string that the option `null` names. The empty string never means null, even if the option names it. */
export const isJsonNull = (value: unknown, markers: readonly string[]): boolean =>
  value === null || (typeof value === 'string' && value !== '' && markers.includes(value));
