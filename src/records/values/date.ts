import { GraphQLError, GraphQLScalarType, Kind, type ValueNode } from 'graphql';

/** True for a day that exists, such as `2026-01-31`. JavaScript takes February 30 for March 2. */
export function isDate(value: unknown): value is string {
  if (typeof value !== 'string' || !/^\d{4}-\d\d-\d\d$/.test(value)) return false;
  const midnight = new Date(value);
  return !Number.isNaN(midnight.getTime()) && midnight.toISOString().startsWith(value);
}

function parse(value: unknown, nodes: ValueNode | null = null): string {
  const text = typeof value === 'string' ? value.trim() : null;
  if (isDate(text)) return text;
  throw new GraphQLError('Date must be an existing day without a time, such as "2026-01-31"', { nodes });
}

export const dateScalar = new GraphQLScalarType({
  name: 'Date',
  description: 'A day without a time or a zone, such as "2026-01-31".',
  serialize: (value) => parse(value),
  parseValue: (value) => parse(value),
  parseLiteral: (node) => parse(node.kind === Kind.STRING ? node.value : null, node),
});
