import { getVariableValues, valueFromASTUntyped, visit, type ValueNode } from 'graphql';
import { asObject } from '../base/json.js';
import type { PreparedOperation } from './prepare-operation.js';

/**
 * True if no cache may answer the operation, because an argument `read` in its document asks for fresh data: either with LINEARIZABLE
 * consistency, or with a bookmark.
 */
export function hasFreshRead(operation: PreparedOperation): boolean {
  let isFound = false;
  visit(operation.document, {
    Argument({ name, value }) {
      if (isFound || name.value !== 'read') return;

      const { consistency, bookmark } = asObject(evaluateArgument(value, operation));
      isFound = consistency === 'LINEARIZABLE' || bookmark != null;
    },
  });
  return isFound;
}

/** Returns the value of an argument with its variables filled in. Coerces only the variables that the argument uses. */
function evaluateArgument(
  value: ValueNode,
  { schema, variableValues, contextValue }: PreparedOperation,
): unknown {
  const usedNames = new Set<string>();
  visit(value, {
    Variable({ name }) {
      usedNames.add(name.value);
    },
  });

  const definitions = contextValue.tracker.definition?.variableDefinitions ?? [];
  const usedDefinitions = definitions.filter(({ variable }) => usedNames.has(variable.name.value));
  const used = getVariableValues(schema, usedDefinitions, variableValues ?? {}, { maxErrors: 1 });
  return valueFromASTUntyped(value, used.variableValues?.coerced);
}
