import type { GraphQLError } from 'graphql';
import { createLimitError } from './limits.js';

// The value of a JSON field can have 100 levels, and is itself nested in input objects.
const maxDepth = 128;

/**
 * Returns an error if a variable is nested too deeply, or else null. Call it before anything else reads the variables:
 * filters are recursive, and the code that coerces them could overflow the stack.
 */
export function checkVariableDepth(variables: unknown): GraphQLError | null {
  // The object that holds the variables is one more level.
  if (!isDeeperThan(variables, maxDepth + 1)) return null;

  const rule = `A variable may be nested ${maxDepth} deep at most`;
  return createLimitError('variableDepth', rule, { max: maxDepth });
}

function isDeeperThan(value: unknown, levels: number): boolean {
  if (typeof value !== 'object' || value === null) return false;
  if (levels === 0) return true;

  const children = Array.isArray(value) ? value : Object.values(value);
  for (const child of children) {
    if (isDeeperThan(child, levels - 1)) return true;
  }
  return false;
}
