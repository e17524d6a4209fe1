import { GraphQLError, GraphQLScalarType, Kind, type ValueNode } from 'graphql';
import { isDate } from '../../base/calendar.js';

/** Returns the trimmed date, or throws. `nodes` locates an invalid literal in the GraphQL document. */
function parse(value: unknown, nodes: ValueNode | null = null): string {
  const text = typeof value === 'string' ? value.trim() : null;
  if (isDate(text)) return text;
  throw new GraphQLError('Date must be an existing day without a time, such as "2026-01-31"', { nodes });
}

export const dateScalar = new GraphQLScalarType({
  name: 'Date',
  description: 'A day without a time or a zone, such as "2026-01-31".',
  coerceOutputValue: (value) => parse(value),
  coerceInputValue: (value) => parse(value),
  coerceInputLiteral: (node) => parse(node.kind === Kind.STRING ? node.value : null, node),
});
