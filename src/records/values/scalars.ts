import { inspect } from 'node:util';
import { GraphQLError, GraphQLScalarType, Kind, print, type GraphQLLeafType, type ValueNode } from 'graphql';
import { isExactNumber, plainNumber } from './exact-number.js';

interface TextScalar {
  readonly name: string;
  readonly description: string;
  /** Completes `BigInt must be`. */
  readonly rule: string;
  /** Returns null for an invalid text. */
  readonly parse: (text: string) => string | null;
}

/** A scalar that travels as text, because JSON numbers are rounded. Input can be a number where that is exact. */
function textScalar({ name, description, rule, parse }: TextScalar): GraphQLScalarType {
  const parseText = (text: string | null, shown: string, nodes: ValueNode | null = null): string => {
    const parsed = text === null ? null : parse(text);
    if (parsed !== null) return parsed;
    const excerpt = shown.length > 50 ? `${shown.slice(0, 50)}…` : shown;
    throw new GraphQLError(`${name} must be ${rule}, not ${excerpt}`, { nodes });
  };
  const parseValue = (value: unknown): string => {
    if (Number.isFinite(value) && !isExactNumber(value))
      throw new GraphQLError(`${name} must be text here: the number ${String(value)} can be a rounded one`);
    const isText = typeof value === 'string' || typeof value === 'number' || typeof value === 'bigint';
    return isText ? parseText(String(value), inspect(value)) : parseText(null, inspect(value));
  };
  return new GraphQLScalarType({
    name,
    description,
    // A number from a node is exact, even 2^53, which `parseValue` would reject.
    serialize: (value) => parseValue(typeof value === 'number' ? BigInt(value) : value),
    parseValue,
    parseLiteral: (node) => {
      const isText = node.kind === Kind.INT || node.kind === Kind.FLOAT || node.kind === Kind.STRING;
      return parseText(isText ? node.value : null, print(node), node);
    },
  });
}

export const bigIntScalar = textScalar({
  name: 'BigInt',
  description:
    'An integer of up to 64 bits, as a string, because JSON numbers can be rounded. Input can also be a number.',
  rule: 'an integer such as "42"',
  parse: (text) => /^-?\d{1,20}(?=(\.0+)?$)/.exec(plainNumber(text) ?? '')?.[0] ?? null,
});

export const decimalScalar = textScalar({
  name: 'Decimal',
  description:
    'An exact decimal number, as a string. Values to store have up to 38 digits; those of other programs can have 76, and an exponent.',
  rule: 'a number such as "12.50", with up to 38 digits',
  parse: plainNumber,
});

/** Only the canonical form, so that equal bytes have equal texts. */
export const isBase64 = (value: unknown): value is string =>
  typeof value === 'string' && Buffer.from(value, 'base64').toString('base64') === value;

function parseBase64(value: unknown, nodes: ValueNode | null = null): string {
  if (isBase64(value)) return value;
  throw new GraphQLError('Base64 must be a text such as "aGk=", with padding and without spaces', { nodes });
}

export const base64Scalar = new GraphQLScalarType({
  name: 'Base64',
  description: 'Bytes in Base64 (RFC 4648), with padding.',
  serialize: (value) => parseBase64(value),
  parseValue: (value) => parseBase64(value),
  parseLiteral: (node) => parseBase64(node.kind === Kind.STRING ? node.value : null, node),
});

export function isAcceptedBy(scalar: GraphQLLeafType, value: unknown): boolean {
  try {
    scalar.parseValue(value);
    return true;
  } catch {
    return false;
  }
}
