import { GraphQLError, GraphQLScalarType, valueFromASTUntyped, type ValueNode } from 'graphql';
import { loneSurrogate } from './texts.js';

/** Tarantool encodes up to 128 levels, those of the row included. */
const maxDepth = 100;

/** Tarantool stores such a number as an integer, but parsing JSON can have rounded it. */
const isLongInteger = (value: number): boolean =>
  Math.abs(value) >= 2 ** 53 && value >= -(2 ** 63) && value <= 2 ** 64;

/** Returns why a value would not be stored as it is, or null. */
function problemWith(value: unknown, depth: number): string | null {
  if (typeof value === 'number' && isLongInteger(value)) return 'must have integers beyond 2^53 as text';
  if (typeof value === 'number') return Number.isFinite(value) ? null : 'must have finite numbers only';
  if (typeof value === 'string')
    return loneSurrogate.test(value) ? 'must not contain half of a surrogate pair' : null;
  if (typeof value !== 'object' || value === null) return null;
  if (depth === maxDepth) return `must be nested ${maxDepth} levels deep at most`;
  for (const item of Array.isArray(value) ? value : Object.entries(value).flat()) {
    const problem = problemWith(item, depth + 1);
    if (problem !== null) return problem;
  }
  return null;
}

function parseValue(value: unknown, nodes: ValueNode | null = null): unknown {
  const problem = problemWith(value, 0);
  if (problem !== null) throw new GraphQLError(`JSON ${problem}`, { nodes });
  return value;
}

export const jsonScalar = new GraphQLScalarType({
  name: 'JSON',
  description: 'A JSON value, not its text. Integers beyond 2^53 are strings.',
  parseValue: (value) => parseValue(value),
  parseLiteral: (node, variables) => parseValue(valueFromASTUntyped(node, variables), node),
});

const quoteLongInteger = (token: string): string =>
  /^-?\d+$/.test(token) && isLongInteger(Number(token)) ? `"${token}"` : token;

/** Parses valid JSON text. Integers that would be rounded become strings, as with `BigInt`. */
export const parseStoredJson = (text: string): unknown =>
  JSON.parse(
    /\d{16}/.test(text) ? text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|[\d.e+-]+/gi, quoteLongInteger) : text,
  );
