import { execute, type ExecutionResult } from 'graphql';
import { executePlan } from './execution/execute-plan.js';
import { limitResponse } from './limits/response-size.js';
import type { PreparedOperation } from './prepare-operation.js';

/** Executes a query, a mutation, or one event of a subscription. */
export function executePrepared(operation: PreparedOperation): ExecutionResult | Promise<ExecutionResult> {
  const { plan, contextValue, variableValues, hideSuggestions, rootValue } = operation;
  const result =
    plan === null
      ? execute(operation)
      : executePlan(plan, { contextValue, variableValues, hideSuggestions, rootValue });
  return result instanceof Promise
    ? result.then((settled) => limitResponse(settled, operation))
    : limitResponse(result, operation);
}
