import { asObject, isObject, parseJson } from '../../json.js';
import { fieldTypeOf } from '../../records/values/field-types.js';
import { jsonScalar } from '../../records/values/json.js';
import { incompleteMarker } from '../markers.js';
import { report, type Column, type Columns, type Draft } from './columns.js';
import type { Text } from './encoding.js';
import { problemWithDuplicate, type Headers, type Target } from './headers.js';
import {
  incompleteFile,
  maxProblemsOfLine,
  maxRowLength,
  Mistake,
  quote,
  unreadable,
  type Pass,
} from './row-file.js';

/** All lines, in a list for each chunk. */
async function* splitLines(text: Text): AsyncGenerator<readonly { line: number; json: string }[]> {
  let [line, rest] = [1, ''];
  for await (const chunk of text.chunks()) {
    if (rest.length > maxRowLength)
      throw unreadable(
        line,
        `The line has more than ${maxRowLength} characters: write each row on a line of its own`,
      );
    rest += chunk;
    if (!/[\r\n]/.test(chunk)) continue;
    // A CR at the end can be half of a line break.
    const lines = rest.split(/\r?\n|\r(?!$)/);
    rest = lines.pop() ?? '';
    yield lines.map((json) => ({ line: line++, json: json.trim() }));
  }
  yield [{ line, json: rest.trim() }];
}

/** Parsing would round a number with 16 digits or more, so it becomes a text. */
const quoteLongNumbers = (json: string): string =>
  json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.e+-]*/gi, (token) =>
    /^-?[\d.]{16}/.test(token) ? `"${token}"` : token,
  );

/** The text of a single value. A list or an object can be too deep to write. */
const outlineOf = (value: unknown): string =>
  Array.isArray(value) ? '[…]' : isObject(value) ? '{…}' : String(value);

/** Bounds the memory if each line spells its keys in another way. */
const maxKeys = 10_000;

interface Key {
  readonly target: Target;
  readonly column: Column;
  /** The options about spellings are for texts only. */
  readonly numberColumn: Column;
  readonly isJson: boolean;
}

export function jsonLinesPass(
  text: Text,
  { headers, columns }: { headers: Headers; columns: Columns },
): Pass {
  const keys = new Map<string, Key>();
  const byTarget = new Map<Target, Key>();

  function findKey(name: string): Key | undefined {
    const target = keys.get(name)?.target ?? headers.find(name);
    if (target === undefined) return undefined;
    const isJson = typeof target === 'object' && fieldTypeOf(target).scalar === jsonScalar;
    const key = byTarget.get(target) ?? {
      target,
      column: columns.add(name, target),
      numberColumn: columns.add(name, target, { decimal: 'point' }),
      isJson,
    };
    byTarget.set(target, key);
    if (keys.size < maxKeys) keys.set(name, key);
    return key;
  }

  function toRow({ line, json }: { line: number; json: string }): Draft {
    const row: Draft = { line, values: [], problems: [] };
    const object = parseJson(json);
    if (!isObject(object)) {
      if (keys.size === 0 && !json.startsWith('{"')) throw notJsonLines(line, json);
      report(
        row,
        null,
        json,
        new Mistake('must be one object in valid JSON, without NaN, comments or a comma behind it'),
      );
      return row;
    }
    if (incompleteMarker in object) throw incompleteFile(line);
    const exact = /[\d.]{16}/.test(json) ? asObject(parseJson(quoteLongNumbers(json))) : object;
    const names = Object.keys(object);
    for (const name of names) {
      if (row.problems.length >= maxProblemsOfLine) break;
      const key = keys.get(name) ?? findKey(name);
      const value = object[name];
      if (key === undefined) row.problems.push(headers.problemWithUnknown(name, line));
      else if (
        typeof key.target === 'object' &&
        row.values[key.target.index] !== undefined &&
        !key.target.isKey
      )
        row.problems.push(
          problemWithDuplicate(name, names.find((other) => findKey(other) === key) ?? name, line),
        );
      else if (value === null) key.column(row, null);
      else if (key.isJson) key.column(row, outlineOf(value), value);
      else if (typeof value === 'number') key.numberColumn(row, String(exact[name]));
      else if (typeof value !== 'object' || key.target === 'skipped') key.column(row, outlineOf(value));
      else
        report(row, name, outlineOf(value), new Mistake('must be a single value, not an object or a list'));
    }
    return row;
  }

  return async function* () {
    for await (const lines of splitLines(text))
      yield () => lines.filter(({ json }) => json !== '').map(toRow);
  };
}

function notJsonLines(line: number, json: string): Error {
  const fix = json.startsWith('[')
    ? `convert a list with jq -c '.[]'`
    : json === '{'
      ? 'convert it with jq -c .'
      : 'correct it, or import a table as .csv';
  return unreadable(
    line,
    `${quote(json)} is not JSON Lines, which has one complete object on each line: ${fix}`,
  );
}
