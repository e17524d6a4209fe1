import { GraphQLError, GraphQLScalarType, Kind, valueFromASTUntyped, type ValueNode } from 'graphql';
import { InexactNumber, isRoundedInteger } from './exact-number.js';
import { loneSurrogate } from './texts.js';

/* The GraphQL scalar `JSON`. It rejects values that Tarantool would not store unchanged. */

/** The maximum nesting of a value. Tarantool encodes up to 128 levels, including those around the value. */
export const maxDepth = 100;

/** True for a 64-bit integer that is too large for JavaScript, so that parsing JSON can have rounded it. */
const isLongInteger = (value: number): boolean =>
  Math.abs(value) >= 2 ** 53 && value >= -(2 ** 63) && value <= 2 ** 64;

/** True for a number, as JSON has it, that the scalar accepts only in quotes. */
export const needsString = (number: string): boolean =>
  isLongInteger(Number(number)) || isRoundedInteger(number);

const longIntegerProblem = 'must give integers beyond 2^53 as strings';
const infinityProblem = 'must have finite numbers only';

/** Returns why a value would not be stored as it is, or null. */
function findProblem(value: unknown, depth: number): string | null {
  if (value instanceof InexactNumber)
    return isRoundedInteger(value.toJSON()) ? longIntegerProblem : infinityProblem;
  if (typeof value === 'number') {
    if (isLongInteger(value)) return longIntegerProblem;
    return Number.isFinite(value) ? null : infinityProblem;
  }
  if (typeof value === 'string')
    return loneSurrogate.test(value) ? 'must not contain half of a surrogate pair' : null;
  if (typeof value !== 'object' || value === null) return null;
  if (depth === maxDepth) return `must be nested ${maxDepth} levels deep at most`;

  // The keys of an object are checked like its values.
  const items = Array.isArray(value) ? value : Object.entries(value).flat();
  for (const item of items) {
    const problem = findProblem(item, depth + 1);
    if (problem !== null) return problem;
  }
  return null;
}

function parseValue(value: unknown, nodes: ValueNode | null = null): unknown {
  const problem = findProblem(value, 0);
  if (problem !== null) throw new GraphQLError(`JSON ${problem}`, { nodes });
  return value;
}

function hasRoundedInteger(node: ValueNode): boolean {
  if (node.kind === Kind.LIST) return node.values.some(hasRoundedInteger);
  if (node.kind === Kind.OBJECT) return node.fields.some(({ value }) => hasRoundedInteger(value));
  return node.kind === Kind.INT && isRoundedInteger(node.value);
}

/** Parses a literal, which can have variables inside. @throws GraphQLError */
function parseJsonLiteral(node: ValueNode, variables?: Readonly<Record<string, unknown>> | null): unknown {
  if (hasRoundedInteger(node)) throw new GraphQLError(`JSON ${longIntegerProblem}`, { nodes: node });
  return parseValue(valueFromASTUntyped(node, variables), node);
}

export const jsonScalar = new GraphQLScalarType({
  name: 'JSON',
  description: 'A JSON value, not a string that contains JSON. Integers beyond 2^53 are strings.',
  parseValue: (value) => parseValue(value),
  // With `coerceInputLiteral`, graphql-js would first turn the variables inside into literals, whose keys must be GraphQL names.
  parseLiteral: parseJsonLiteral,
});

const quoteLongInteger = (token: string): string =>
  /^-?\d+$/.test(token) && isLongInteger(Number(token)) ? `"${token}"` : token;

/** An integer from 2^53 on has at least 16 digits. */
const longDigitRun = /\d{16}/;
/** Matches a JSON string or number. Strings are matched whole, so that digits inside them are not mistaken for numbers. */
const stringOrNumberToken = /"[^"\\]*(?:\\.[^"\\]*)*"|[\d.e+-]+/gi;

/** Parses valid JSON text. Integers that would be rounded become strings, as in the scalar `BigInt`. */
export function parseStoredJson(text: string): unknown {
  if (!longDigitRun.test(text)) return JSON.parse(text);
  return JSON.parse(text.replace(stringOrNumberToken, quoteLongInteger));
}
