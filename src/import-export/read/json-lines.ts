import { asObject, isObject, parseJson } from '../../base/json.js';
import { fieldTypeOf } from '../../records/values/field-types.js';
import { jsonScalar } from '../../records/values/json.js';
import { incompleteMarker } from '../markers.js';
import { ignoredColumn, report, type Column, type Columns, type Draft } from './columns.js';
import type { Text } from './encoding.js';
import { problemWithDuplicate, withoutCommas, type Headers, type Target } from './headers.js';
import { findIgnored } from './ignored-columns.js';
import { isTooDeep, quoteLongNumbers, tooDeepReason } from './json-text.js';
import { anyLineBreak, splitLines } from './lines.js';
import {
  incompleteFile,
  maxProblemsOfLine,
  Mistake,
  quote,
  unreadable,
  type Pass,
  type ReadOptions,
} from './row-file.js';

/** The lines that are not empty, in a list for each chunk. */
async function* readLines(text: Text): AsyncGenerator<readonly { line: number; json: string }[]> {
  for await (const lines of splitLines(text.chunks(), anyLineBreak))
    yield lines
      .map((each) => ({ line: each.line, json: each.text.trim() }))
      .filter(({ json }) => json !== '');
}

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

const ignoredKey: Key = {
  target: 'skipped',
  column: ignoredColumn,
  numberColumn: ignoredColumn,
  isJson: false,
};

/** The keys of all lines. The pass over the rows reports what is wrong with a line. */
async function collectKeys(text: Text): Promise<readonly string[]> {
  const names = new Set<string>();
  for await (const lines of readLines(text))
    for (const { json } of lines) {
      const object = isTooDeep(json) ? {} : asObject(parseJson(json));
      for (const name in object) if (names.size < maxKeys) names.add(name.trim());
    }
  return [...names];
}

interface Scope {
  readonly headers: Headers;
  readonly columns: Columns;
  readonly options: ReadOptions;
}

/** Needs a pass of its own: only all keys tell which of them a name spells best. */
async function findIgnoredKeys(
  text: Text,
  { headers, columns, options }: Scope,
): Promise<ReadonlySet<string>> {
  const { ignore = [] } = options;
  if (ignore.length === 0) return new Set();
  const names = await collectKeys(text);
  const { indexes, warnings } = findIgnored(ignore, { names, headerLine: null }, headers);
  for (const warning of warnings) columns.warnings.add(warning);
  return new Set(names.filter((_, index) => indexes.has(index)));
}

/** Rejects with UnreadableFileError. */
export async function jsonLinesPass(text: Text, scope: Scope): Promise<Pass> {
  const { headers, columns, options } = scope;
  const ignored = await findIgnoredKeys(text, scope);
  const keys = new Map<string, Key>();
  const byTarget = new Map<Target, Key>();

  function findKey(name: string): Key | undefined {
    const target = ignored.has(name.trim()) ? 'ignored' : headers.find(name);
    if (target === undefined) return undefined;
    if (target === 'skipped') columns.add(name, target);
    if (target === 'skipped' || target === 'ignored') {
      if (keys.size < maxKeys) keys.set(name, ignoredKey);
      return ignoredKey;
    }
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
    if (isTooDeep(json)) {
      report(row, null, json, new Mistake(tooDeepReason));
      return row;
    }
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
      if (key === undefined)
        row.problems.push(
          headers.problemWithUnknown(name, line, { own: withoutCommas(name), all: [withoutCommas(name)] }),
        );
      else if (
        typeof key.target === 'object' &&
        row.values[key.target.index] !== undefined &&
        !key.target.isKey
      )
        row.problems.push(
          problemWithDuplicate(name, names.find((other) => findKey(other) === key) ?? name, line),
        );
      else if (value === null || (value !== '' && value === options.null)) key.column(row, null);
      else if (key.isJson) key.column(row, outlineOf(value), value);
      else if (typeof value === 'number') key.numberColumn(row, String(exact[name]));
      else if (typeof value !== 'object' || key.target === 'skipped') key.column(row, outlineOf(value));
      else
        report(row, name, outlineOf(value), new Mistake('must be a single value, not an object or a list'));
    }
    return row;
  }

  return async function* () {
    for await (const lines of readLines(text)) yield () => lines.map(toRow);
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
