/*
 * Reads JSON whose keys have escapes, which `JSON.parse` of Node.js 24 and 26 can misread (https://github.com/nodejs/node/issues/63785).
 *
 * V8 looks for a key among those that earlier objects had at the same position, whether or not they came from JSON. It compares them with
 * the first characters of the key's source, as many as the decoded key has, and does not decode these. After an object with the key
 * `gr\u0`, the source `gr\u00f6\u00dfe` (five characters, decoded) therefore gives that key. The compared characters include the first
 * backslash, so a result is right unless one of its keys has a backslash.
 *
 * The gateway shares this file: src/base/json-parse-repair.ts.
 */

/** The source text of each string, number, boolean and null, by its parent and its key. */
export type JsonSources = Map<object, ReadonlyMap<string, string>>;

/** An array or object whose closing bracket has not been reached. */
interface OpenValue {
  /** Null for the object that holds the value of the whole text. */
  readonly parent: OpenValue | null;
  /** The keys that have been read; null for an array. */
  readonly keys: string[] | null;
  readonly values: unknown[];
  /** The source text of the values by key; null if the caller wants no sources. */
  readonly sources: Map<string, string> | null;
}

/** Returns what `parse` should return for the text, and throws its errors. */
export function parseJsonExactly(text: string, parse = JSON.parse): ReturnType<JSON['parse']> {
  const value: unknown = parse(text);
  const canBeMisread = text.includes('\\') && hasKeyWithBackslash(value);
  return canBeMisread ? Reflect.get(buildJsonRoot(text), '') : value;
}

function hasKeyWithBackslash(root: unknown): boolean {
  const pending = [root];
  while (pending.length > 0) {
    const value = pending.pop();
    if (Array.isArray(value)) {
      for (const item of value) if (typeof item === 'object') pending.push(item);
    } else if (isRecord(value)) {
      // In V8, this loop is several times as fast as `Object.entries`.
      for (const key in value) {
        if (key.includes('\\')) return true;
        if (typeof value[key] === 'object' && Object.hasOwn(value, key)) pending.push(value[key]);
      }
    }
  }
  return false;
}

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;

/**
 * Builds the value of a valid JSON text, and fills `sources`. Returns an object with that value as its property `''`, which is the
 * first parent that a reviver sees. `JSON.parse` decodes only single tokens here. Nesting needs no recursion, so any depth works.
 */
export function buildJsonRoot(text: string, sources?: JsonSources): object {
  function open(parent: OpenValue | null, keys: string[] | null): OpenValue {
    return { parent, keys, values: [], sources: sources === undefined ? null : new Map() };
  }

  function close({ keys, values, sources: ownSources }: OpenValue): object {
    // Unlike an assignment, `fromEntries` makes an ordinary property of `__proto__`.
    const value = keys === null ? values : Object.fromEntries(keys.map((key, index) => [key, values[index]]));
    if (ownSources !== null) sources?.set(value, ownSources);
    return value;
  }

  let current = open(null, ['']);
  let position = 0;
  while (position < text.length) {
    const character = text.charAt(position);
    const { parent } = current;
    let end = position + 1;
    if (character === '{' || character === '[') {
      current = open(current, character === '{' ? [] : null);
    } else if (parent !== null && (character === '}' || character === ']')) {
      parent.values.push(close(current));
      current = parent;
    } else if (!isSeparator(character)) {
      end = character === '"' ? findStringEnd(text, position) : findLiteralEnd(text, position);
      addToken(current, text.slice(position, end));
    }
    position = end;
  }
  return close(current);
}

/** Adds a string, number, boolean or null: as a key if an object waits for one, and otherwise as a value. */
function addToken({ keys, values, sources }: OpenValue, token: string): void {
  if (keys?.length === values.length) {
    keys.push(JSON.parse(token));
    return;
  }
  sources?.set(keys?.at(-1) ?? String(values.length), token);
  // `Number` is several times as fast, and gives NaN for the other tokens.
  const number = Number(token);
  values.push(Number.isNaN(number) ? JSON.parse(token) : number);
}

/** True for a comma, a colon or white space. Outside of strings, valid JSON has no other control characters. */
const isSeparator = (character: string): boolean =>
  character === ',' || character === ':' || character <= ' ';

/** Returns the position after the string that begins at `start`. */
function findStringEnd(text: string, start: number): number {
  let position = start + 1;
  while (text[position] !== '"') position += text[position] === '\\' ? 2 : 1;
  return position + 1;
}

/** Returns the position after the number, boolean or null that begins at `start`. */
function findLiteralEnd(text: string, start: number): number {
  literalPattern.lastIndex = start;
  literalPattern.test(text);
  return literalPattern.lastIndex;
}

const literalPattern = /[\w.+-]+/y;
