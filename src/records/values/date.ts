import { GraphQLError, GraphQLScalarType, Kind, type ValueNode } from 'graphql';

const maxMonthLengths = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];

function isLeapYear(year: number): boolean {
  const isCentury = year % 100 === 0;
  return isCentury ? year % 400 === 0 : year % 4 === 0;
}

/** True for a day that exists, such as `2026-01-31`. Avoids `Date`, which is too slow for imports of millions of rows. */
export function isDate(value: unknown): value is string {
  if (typeof value !== 'string' || !/^\d{4}-\d\d-\d\d$/.test(value)) return false;

  const year = Number(value.slice(0, 4));
  const month = Number(value.slice(5, 7));
  const day = Number(value.slice(8));
  if (month === 2 && day === 29) return isLeapYear(year);
  return day >= 1 && day <= (maxMonthLengths[month - 1] ?? 0);
}

/** Returns the trimmed date, or throws. `nodes` locates an invalid literal in the GraphQL document. */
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
