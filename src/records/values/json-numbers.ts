import {
  getNullableType,
  isInputObjectType,
  isListType,
  type GraphQLInputType,
  type GraphQLLeafType,
} from 'graphql';
import { isObject } from '../../base/json.js';
import { InexactNumber, isChangedByParsing, isRounded, isRoundedInteger } from './exact-number.js';

/*
 * `JSON.parse` makes a float of each number, and only a float may be rounded. So a text with long numbers is parsed twice. The second
 * result, called "unrounded", has these numbers as strings, and tells the code that knows their types what was sent. Other texts
 * cost one search, where a reviver would make all parsing several times slower.
 */

/**
 * Matches a value that is a number with 16 digits or more, or with an exponent, and captures what precedes it. A float holds all other
 * numbers. The same characters can be within a string. No group is repeated: V8 runs out of stack after some million repetitions.
 */
const longNumberPattern = /((?:^|[:,[])\s*)(-?(?:[\d.]{16}|[\d.]{1,15}e)[\d.e+-]*)/gi;

/** Like `longNumberPattern`, for a number in a list or an object. Without the alternative `^`, the search is three times as fast. */
const nestedLongNumberPattern = /[:,[]\s*-?(?:[\d.]{16}|[\d.]{1,15}e)/i;
const bareNumberPattern = /^\s*-?\d/;

/** False if `JSON.parse` changes no number of a text. */
export const canHaveLongNumbers = (json: string): boolean =>
  nestedLongNumberPattern.test(json) || bareNumberPattern.test(json);

/** Puts quotes around each long number that `needsQuotes` chooses. `json` must be valid. */
function quoteNumbers(json: string, needsQuotes: (number: string) => boolean): string {
  let position = 0;
  let isInString = false;
  return json.replace(longNumberPattern, (match: string, prefix: string, number: string, offset: number) => {
    for (; position < offset; position++) {
      if (json[position] === '\\') position += 1;
      else if (json[position] === '"') isInString = !isInString;
    }
    return !isInString && needsQuotes(number) ? `${prefix}"${number}"` : match;
  });
}

/** Returns undefined if no number needs quotes. */
function parseWithQuotes(json: string, needsQuotes: (number: string) => boolean): unknown {
  if (!canHaveLongNumbers(json)) return undefined;
  const quoted = quoteNumbers(json, needsQuotes);
  return quoted.length === json.length ? undefined : JSON.parse(quoted);
}

const isUnsafe = (number: string): boolean => Math.abs(Number(number)) > Number.MAX_SAFE_INTEGER;

/**
 * Parses valid JSON, with a string for each number that parsing changes. A number beyond 2^53 is a string too, because its sender can
 * have rounded it. Returns undefined if the text has no such number.
 */
export const parseUnrounded = (json: string): unknown =>
  parseWithQuotes(json, (number) => isUnsafe(number) || isChangedByParsing(number));

/** True for a number that reaches code as a string if no type says that it is a float. */
export function isKeptAsString(number: string): boolean {
  return /^-?\d+$/.test(number) ? isUnsafe(number) : isRounded(number);
}

/**
 * Parses valid JSON whose types are unknown. Integers beyond 2^53 are strings, and so are fractions whose digits no float has. Returns
 * undefined if the text has no such number.
 */
export const parseWithLongNumbersAsStrings = (json: string): unknown => parseWithQuotes(json, isKeptAsString);

/** Returns the part of an unrounded value under a key or an index. */
export const getUnroundedPart = (unrounded: unknown, key: string | number): unknown =>
  typeof unrounded === 'object' && unrounded !== null ? Reflect.get(unrounded, key) : undefined;

/**
 * Replaces each number that its type would not get exactly by an `InexactNumber`, which every scalar refuses. Returns `value` itself
 * if it has no such number.
 */
export function markInexactNumbers(value: unknown, unrounded: unknown, inputType: GraphQLInputType): unknown {
  if (unrounded === undefined) return value;
  const type = getNullableType(inputType);
  if (isListType(type)) {
    // GraphQL accepts a single value in place of a list.
    if (!Array.isArray(value)) return markInexactNumbers(value, unrounded, type.ofType);
    return mapParts(value, (item, index) =>
      markInexactNumbers(item, getUnroundedPart(unrounded, index), type.ofType),
    );
  }
  if (!isInputObjectType(type)) return markLeaf(value, unrounded, type);
  if (!isObject(value)) return value;

  return mapParts(value, (member, name) => {
    const field = type.getFields()[name];
    if (field === undefined) return member;
    return markInexactNumbers(member, getUnroundedPart(unrounded, name), field.type);
  });
}

/** For each scalar that must not round: whether it refuses a number of `parseUnrounded`. */
const refusalsByScalar = new Map<string, (number: string) => boolean>([
  ['ID', () => true],
  ['BigInt', () => true],
  ['Decimal', () => true],
  // An `Int` refuses a large number by itself.
  ['Int', (number) => !isUnsafe(number)],
  ['JSON', isRoundedInteger],
]);

function markLeaf(value: unknown, unrounded: unknown, type: GraphQLLeafType): unknown {
  if (typeof value === 'object' && value !== null)
    return mapParts(value, (part, key) => markLeaf(part, getUnroundedPart(unrounded, key), type));
  if (typeof value === 'string' || typeof unrounded !== 'string') return value;

  // Infinity is null by now if the value was serialized again.
  const isRefused = !Number.isFinite(Number(unrounded)) || refusalsByScalar.get(type.name)?.(unrounded);
  return isRefused ? new InexactNumber(unrounded) : value;
}

/** Maps the items of a list, or the members of an object. Returns `container` itself if no part changes. */
function mapParts(container: object, map: (part: unknown, key: string | number) => unknown): object {
  if (Array.isArray(container)) {
    const items = container.map(map);
    return items.every((item, index) => item === container[index]) ? container : items;
  }
  const entries = Object.entries(container).map(([key, part]) => [key, map(part, key)] as const);
  const isSame = entries.every(([key, part]) => part === Reflect.get(container, key));
  return isSame ? container : Object.fromEntries(entries);
}
