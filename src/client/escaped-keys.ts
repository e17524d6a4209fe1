/*
 * Reads JSON whose keys have escapes, which `JSON.parse` of some releases of V8 can misread (https://github.com/nodejs/node/issues/63785).
 *
 * V8 looks for a key among those that earlier objects had at the same position, whether or not they came from JSON. It compares them with
 * the first characters of the key's source, as many as the decoded key has, and does not decode these. After an object with the key
 * `gr\u0`, the source `gr\u00f6\u00dfe` (five characters, decoded) therefore gives that key. The compared characters include the first
 * backslash, so a result is right unless one of its keys has a backslash.
 */

/** An array or object whose closing bracket has not been reached. */
interface OpenValue {
  /** Null for the array that holds the value of the whole text. */
  readonly parent: OpenValue | null;
  /** The keys that have been read; null for an array. */
  readonly keys: string[] | null;
  readonly values: unknown[];
}

/** Returns what `JSON.parse` should return for the text, and throws its errors. */
export function parseJsonExactly(text: string): ReturnType<JSON['parse']> {
  const value: unknown = JSON.parse(text);
  const canBeMisread = text.includes('\\') && hasKeyWithBackslash(value);
  return canBeMisread ? buildJsonValue(text) : value;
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

/** Builds the value of a valid JSON text. `JSON.parse` decodes only single tokens here. Nesting needs no recursion, so any depth works. */
export function buildJsonValue(text: string): unknown {
  const root: OpenValue = { parent: null, keys: null, values: [] };
  let current = root;
  let position = 0;
  while (position < text.length) {
    const character = text.charAt(position);
    const { parent } = current;
    let end = position + 1;
    if (character === '{' || character === '[') {
      current = { parent: current, keys: character === '{' ? [] : null, values: [] };
    } else if (parent !== null && (character === '}' || character === ']')) {
      parent.values.push(close(current));
      current = parent;
    } else if (!isSeparator(character)) {
      end = character === '"' ? findStringEnd(text, position) : findLiteralEnd(text, position);
      addToken(current, text.slice(position, end));
    }
    position = end;
  }
  return root.values[0];
}

/** Unlike an assignment, `fromEntries` makes an ordinary property of `__proto__`. */
const close = ({ keys, values }: OpenValue): object =>
  keys === null ? values : Object.fromEntries(keys.map((key, index) => [key, values[index]]));

/** Adds a string, number, boolean or null: as a key if an object waits for one, and otherwise as a value. */
function addToken({ keys, values }: OpenValue, token: string): void {
  if (keys?.length === values.length) {
    keys.push(JSON.parse(token));
    return;
  }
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
