import { getVariableValues, valueFromASTUntyped, visit } from 'graphql';
import { asObject } from '../base/json.js';
import type { PreparedOperation } from './prepare-operation.js';

/** True if the document has a read that no cache may answer: a LINEARIZABLE read, or a read with a bookmark. */
export function hasFreshRead({ schema, document, variableValues, contextValue }: PreparedOperation): boolean {
  const definitions = contextValue.tracker.definition?.variableDefinitions ?? [];
  let isFound = false;
  visit(document, {
    Argument({ name, value }) {
      if (isFound || name.value !== 'read') return;
      const used = new Set<string>();
      visit(value, { Variable: (variable) => void used.add(variable.name.value) });
      const usedDefinitions = definitions.filter(({ variable }) => used.has(variable.name.value));
      const { coerced } = getVariableValues(schema, usedDefinitions, variableValues ?? {}, { maxErrors: 1 });
      const { consistency, bookmark } = asObject(valueFromASTUntyped(value, coerced));
      isFound = consistency === 'LINEARIZABLE' || bookmark != null;
    },
  });
  return isFound;
}
