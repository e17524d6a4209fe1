import { isInputType, typeFromAST, type GraphQLSchema, type OperationDefinitionNode } from 'graphql';
import { getUnroundedPart, markInexactNumbers } from '../records/values/json-numbers.js';

type Variables = Readonly<Record<string, unknown>>;

/** The variables of a request as `JSON.parse` gives them, and as `parseUnrounded` does. */
export interface SentVariables {
  readonly variables?: Variables | null | undefined;
  /** Undefined unless the request has long numbers. */
  readonly unroundedVariables?: unknown;
}

/** Returns a copy of the variables that fails their coercion, or null if each number reaches its type as it was sent. */
export function markInexactVariables(
  schema: GraphQLSchema,
  { variableDefinitions = [] }: OperationDefinitionNode,
  { variables, unroundedVariables }: SentVariables,
): Variables | null {
  if (variables == null || unroundedVariables === undefined) return null;

  const markedEntries = variableDefinitions.flatMap(({ variable, type: typeNode }) => {
    const name = variable.name.value;
    const type = typeFromAST(schema, typeNode);
    if (!Object.hasOwn(variables, name) || !isInputType(type)) return [];
    const marked = markInexactNumbers(variables[name], getUnroundedPart(unroundedVariables, name), type);
    return marked === variables[name] ? [] : [[name, marked] as const];
  });
  return markedEntries.length === 0 ? null : { ...variables, ...Object.fromEntries(markedEntries) };
}
