import { inspect } from 'node:util';
import {
  GraphQLError,
  GraphQLID,
  GraphQLScalarType,
  Kind,
  print,
  type GraphQLLeafType,
  type ValueNode,
} from 'graphql';
import { InexactNumber, isExactNumber, toCanonicalNumber } from './exact-number.js';

/* The GraphQL scalars `BigInt`, `Decimal` and `Base64`, whose values are strings in JSON. */

interface NumberScalarOptions {
  readonly name: string;
  readonly description: string;
  /** Describes a valid value. Completes an error message such as `BigInt must be …`. */
  readonly rule: string;
  /** Returns the canonical form of a number, or null for an invalid text. */
  readonly parse: (text: string) => string | null;
}

/** Error messages quote this many characters of an invalid input. */
const maxExcerptLength = 50;

/**
 * Creates a scalar for numbers that are sent as strings, because JSON numbers are rounded. Input can be a number where
 * that is exact.
 */
function createNumberScalar({ name, description, rule, parse }: NumberScalarOptions): GraphQLScalarType {
  // `text` is null if the input is neither a string nor a number.
  const parseText = (
    text: string | null,
    printInput: () => string,
    nodes: ValueNode | null = null,
  ): string => {
    const parsed = text === null ? null : parse(text);
    if (parsed !== null) return parsed;
    const printedInput = printInput();
    const excerpt =
      printedInput.length > maxExcerptLength ? `${printedInput.slice(0, maxExcerptLength)}…` : printedInput;
    throw new GraphQLError(`${name} must be ${rule}, not ${excerpt}`, { nodes });
  };

  const parseValue = (value: unknown): string => {
    if (value instanceof InexactNumber)
      throw new GraphQLError(`${name} must be text here: the number has too many digits`);
    if (Number.isFinite(value) && !isExactNumber(value))
      throw new GraphQLError(`${name} must be text here: the number ${String(value)} may have been rounded`);
    const isStringOrNumber =
      typeof value === 'string' || typeof value === 'number' || typeof value === 'bigint';
    return parseText(isStringOrNumber ? String(value) : null, () => inspect(value));
  };

  return new GraphQLScalarType({
    name,
    description,
    // A number from Tarantool is exact, even 2^53, which `parseValue` would reject.
    coerceOutputValue: (value) => parseValue(typeof value === 'number' ? BigInt(value) : value),
    coerceInputValue: parseValue,
    coerceInputLiteral: (node) => {
      const isStringOrNumber =
        node.kind === Kind.INT || node.kind === Kind.FLOAT || node.kind === Kind.STRING;
      return parseText(isStringOrNumber ? node.value : null, () => print(node), node);
    },
  });
}

/** Returns an integer of up to 20 digits in plain form: `42` for `42.0` or `4.2e1`. Null for any other text. */
function parseInteger(text: string): string | null {
  const number = toCanonicalNumber(text);
  if (number === null) return null;

  const withoutZeroFraction = number.replace(/\.0+$/, '');
  return /^-?\d{1,20}$/.test(withoutZeroFraction) ? withoutZeroFraction : null;
}

export const bigIntScalar = createNumberScalar({
  name: 'BigInt',
  description:
    'An integer of up to 64 bits, as a string, because JSON numbers can be rounded. Input can also be a number.',
  rule: 'an integer such as "42"',
  parse: parseInteger,
});

export const decimalScalar = createNumberScalar({
  name: 'Decimal',
  description:
    'An exact decimal number, as a string. Input can have up to 38 digits. Values that other programs have stored can have up to 76 digits and an exponent.',
  rule: 'a number such as "12.50", with up to 38 digits',
  parse: toCanonicalNumber,
});

/** True for Base64 in its canonical form. Other forms are rejected, so that equal bytes have equal strings. */
export const isBase64 = (value: unknown): value is string =>
  typeof value === 'string' && Buffer.from(value, 'base64').toString('base64') === value;

function parseBase64(value: unknown, nodes: ValueNode | null = null): string {
  if (isBase64(value)) return value;
  throw new GraphQLError('Base64 must be a string such as "aGk=", with padding and without spaces', {
    nodes,
  });
}

export const base64Scalar = new GraphQLScalarType({
  name: 'Base64',
  description: 'Bytes in Base64 (RFC 4648), with padding.',
  coerceOutputValue: (value) => parseBase64(value),
  coerceInputValue: (value) => parseBase64(value),
  coerceInputLiteral: (node) => parseBase64(node.kind === Kind.STRING ? node.value : null, node),
});

/** Converts a stored value for a response or a file. Throws if the scalar cannot represent it. */
export function serializeStored(scalar: GraphQLLeafType, value: unknown): unknown {
  // graphql-js would accept it, but no request could name a generated id beyond 2^53.
  if (scalar === GraphQLID && typeof value === 'bigint') throw new RangeError('The id is too large');
  return scalar.coerceOutputValue(value);
}

export function isAcceptedBy(scalar: GraphQLLeafType, value: unknown): boolean {
  try {
    scalar.coerceInputValue(value);
    return true;
  } catch {
    return false;
  }
}
