import type { GraphQLError } from 'graphql';
import { limitExceeded } from './limits.js';

// A JSON field can have 100 levels, and stands inside an input.
const max = 128;

/** Must be called before anything else reads the variables: filters are recursive, and so is the code that coerces them. */
export const checkVariableDepth = (variables: unknown): GraphQLError | null =>
  isDeeper(variables, max + 1)
    ? limitExceeded('variableDepth', `A variable may be nested ${max} deep at most`, { max })
    : null;

function isDeeper(value: unknown, levels: number): boolean {
  if (typeof value !== 'object' || value === null) return false;
  if (levels === 0) return true;
  for (const item of Array.isArray(value) ? value : Object.values(value))
    if (isDeeper(item, levels - 1)) return true;
  return false;
}
