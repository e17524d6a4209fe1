import { GraphQLError, GraphQLScalarType, Kind, type ValueNode } from 'graphql';

const monthLengths = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];

/** True for a day that exists, such as `2026-01-31`. Without a Date, which is slow for the millions of an import. */
export function isDate(value: unknown): value is string {
  if (typeof value !== 'string' || !/^\d{4}-\d\d-\d\d$/.test(value)) return false;
  const [year, month, day] = [Number(value.slice(0, 4)), Number(value.slice(5, 7)), Number(value.slice(8))];
  if (month === 2 && day === 29) return year % (year % 100 === 0 ? 400 : 4) === 0;
  return day >= 1 && day <= (monthLengths[month - 1] ?? 0);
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
