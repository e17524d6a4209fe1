/*
 * Gives YAML scalars the types that Tarantool gives them (third_party/lua-yaml), which follows neither YAML 1.1
 * nor 1.2: `yes` is a boolean and `True` a string; `0x1F` is a number and `0o17` a string.
 */
import type { Scalar } from 'yaml';

/** What the `!!` of a tag such as `!!str` stands for. */
const coreTagPrefix = 'tag:yaml.org,2002:';

const leadingInteger = /^\s*[+-]?\d+/;
const leadingDecimal = /^\s*[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?/i;

/** Returns `str` for a scalar tagged `!!str`, and so on; null without a tag of YAML's core schema. */
export function getCoreTagName({ tag }: Scalar): string | null {
  if (tag === undefined || !tag.startsWith(coreTagPrefix)) return null;
  return tag.slice(coreTagPrefix.length);
}

/** Returns the typed value of a scalar that was parsed as a string. */
export function resolveYamlScalar(scalar: Scalar): unknown {
  const text = String(scalar.value);
  switch (getCoreTagName(scalar) ?? '') {
    case 'str':
      return text;
    case 'int':
      return parseLeadingNumber(text, leadingInteger);
    case 'float':
      return parseLeadingNumber(text, leadingDecimal);
    case 'bool':
      return text === 'true' || text === 'yes';
    case 'binary':
      return Buffer.from(text, 'base64');
    default:
      return scalar.type === 'PLAIN' ? parseUnquotedScalar(text) : text;
  }
}

/** Ignores what follows the number, and returns 0 if the string does not begin with a number, as C does. */
function parseLeadingNumber(text: string, pattern: RegExp): number {
  const match = pattern.exec(text);
  return match === null ? 0 : Number(match[0]);
}

const keywords: ReadonlyMap<string, boolean | null> = new Map([
  ['~', null],
  ['null', null],
  ['true', true],
  ['yes', true],
  ['false', false],
  ['no', false],
]);

function parseUnquotedScalar(text: string): unknown {
  if (keywords.has(text)) return keywords.get(text);
  return parseNumber(text) ?? text;
}

const integerPattern = /^[+-]?\d+$/;
/** Matches `1.5`, `1.`, `.5` and `1e-3`. */
const decimalPattern = /^(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i;
const infinityPattern = /^inf(?:inity)?$/i;
/** Matches `nan` and `nan(payload)`. */
const nanPattern = /^nan(?:\(\w*\))?$/i;
/** Matches `0x1F`, and `0x1.8p3`, which is 1.5 * 2 ** 3. The lookahead requires at least one digit. */
const hexadecimalPattern =
  /^0x(?=\.?[\da-f])(?<whole>[\da-f]*)\.?(?<fraction>[\da-f]*)(?:p(?<exponent>[+-]?\d+))?$/i;

/** Parses what strtoll, strtoull and strtod of C accept. Returns null for anything else. */
function parseNumber(text: string): number | null {
  if (integerPattern.test(text)) {
    const integer = BigInt(text.replace(/^\+/, ''));
    return Number(clampTo64Bits(integer));
  }

  const magnitude = parseUnsignedFloat(text.replace(/^[+-]/, ''));
  if (magnitude === null) return null;
  return text.startsWith('-') ? -magnitude : magnitude;
}

const maxUint64 = 2n ** 64n - 1n;
const minInt64 = -(2n ** 63n);

function clampTo64Bits(integer: bigint): bigint {
  if (integer > maxUint64) return maxUint64;
  if (integer < minInt64) return minInt64;
  return integer;
}

const bitsPerHexDigit = 4;

function parseUnsignedFloat(text: string): number | null {
  if (decimalPattern.test(text)) return Number(text);
  if (infinityPattern.test(text)) return Infinity;
  if (nanPattern.test(text)) return NaN;

  const hexParts = hexadecimalPattern.exec(text)?.groups;
  if (hexParts === undefined) return null;
  const { whole = '', fraction = '', exponent = '0' } = hexParts;
  // All digits are read as one integer, which is then shifted by the length of the fraction.
  const mantissa = Number(`0x${whole}${fraction}`);
  const fractionBits = bitsPerHexDigit * fraction.length;
  return mantissa * 2 ** (Number(exponent) - fractionBits);
}
