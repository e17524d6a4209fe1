import {
  Kind,
  visit,
  type DocumentNode,
  type GraphQLSchema,
  type OperationDefinitionNode,
  type VariableDefinitionNode,
} from 'graphql';
import type { ValidOperation } from '../documents.js';
import type { InputValues } from './inputs.js';
import { planOperation, type OperationPlan } from './plan.js';

type FindPlan = (variables: InputValues) => OperationPlan | null;

/** Bounds the memory of an operation with many conditions. graphql-js executes further combinations of their values. */
const maxPlansPerOperation = 8;

/**
 * Creates the function that returns the plan for a request, or null if graphql-js must execute it. An operation has one plan for each
 * combination of the variables in its `@skip` and `@include`. Plans are cached for as long as their document.
 */
export function createPlanner(schema: GraphQLSchema): (valid: ValidOperation) => OperationPlan | null {
  const finders = new WeakMap<OperationDefinitionNode, FindPlan>();
  return ({ document, operation, variables }) => {
    const findPlan = finders.getOrInsertComputed(operation, () =>
      createPlanFinder(schema, document, operation),
    );
    return findPlan(variables ?? {});
  };
}

function createPlanFinder(
  schema: GraphQLSchema,
  document: DocumentNode,
  operation: OperationDefinitionNode,
): FindPlan {
  const onlyPlan = planOperation(schema, document, operation);
  const definitions = onlyPlan === null ? listConditionVariables(document, operation) : [];
  if (definitions.length === 0) return () => onlyPlan;

  const plans = new Map<string, OperationPlan | null>();
  return (variables) => {
    const conditions = readConditions(definitions, variables);
    if (conditions === null) return null;

    const key = [...conditions.values()].join();
    if (!plans.has(key) && plans.size < maxPlansPerOperation)
      plans.set(key, planOperation(schema, document, operation, conditions));
    return plans.get(key) ?? null;
  };
}

function listConditionVariables(
  document: DocumentNode,
  operation: OperationDefinitionNode,
): readonly VariableDefinitionNode[] {
  const names = new Set<string>();
  visit(document, {
    Directive(directive) {
      for (const { name, value } of directive.arguments ?? []) {
        if (name.value === 'if' && value.kind === Kind.VARIABLE) names.add(value.name.value);
      }
    },
  });
  return (operation.variableDefinitions ?? []).filter(({ variable }) => names.has(variable.name.value));
}

/** Returns null if a value is no boolean. graphql-js then reports the error. */
function readConditions(
  definitions: readonly VariableDefinitionNode[],
  variables: InputValues,
): Map<string, boolean> | null {
  const conditions = new Map<string, boolean>();
  for (const { variable, defaultValue } of definitions) {
    const name = variable.name.value;
    const declaredDefault = defaultValue?.kind === Kind.BOOLEAN ? defaultValue.value : null;
    const value = Object.hasOwn(variables, name) ? variables[name] : declaredDefault;
    if (typeof value !== 'boolean') return null;
    conditions.set(name, value);
  }
  return conditions;
}
