import { Kind, OperationTypeNode, type FieldNode, type GraphQLResolveInfo, type ValueNode } from 'graphql';
import { getOperationKind } from '../../base/operation-kind.js';
import { isResolverWrapped } from './own-resolvers.js';

/*
 * The resolver of a nested field runs for each parent row, always with the same arguments and selection. These caches keep
 * what the resolver derives from the arguments and the selection. An entry lives as long as the array `info.fieldNodes`. The
 * gateway's executor keeps that array while the document is cached, and graphql-js keeps it for one execution. Errors are not
 * cached.
 */

/** Makes a function that depends only on the selection of a field run once for each place in an operation. */
export function cacheBySelection<Result>(
  compute: (info: GraphQLResolveInfo) => Result,
): (info: GraphQLResolveInfo) => Result {
  const entries = new WeakMap<readonly FieldNode[], { readonly result: Result }>();
  return (info) => {
    let entry = entries.get(info.fieldNodes);
    if (entry === undefined) {
      entry = { result: compute(info) };
      entries.set(info.fieldNodes, entry);
    }
    return entry.result;
  };
}

/** Like `cacheBySelection`, for a function that also depends on the arguments. With variables, it runs once per operation. */
export function cacheByArguments<Args, Result extends object>(
  compute: (args: Args, info: GraphQLResolveInfo) => Result,
): (args: Args, info: GraphQLResolveInfo) => Result {
  const getCache = cacheBySelection((info) => {
    const hasVariables = info.fieldNodes.some(hasVariableArguments);
    // A root field is resolved once per execution. Only a live query has further executions with the same variables.
    const isRootField = info.path.prev === undefined;
    const isUsedOnce =
      hasVariables && isRootField && getOperationKind(info.operation) !== OperationTypeNode.SUBSCRIPTION;
    if (isUsedOnce) return null;
    // A plugin that wraps the resolver can pass other arguments in each call.
    if (isResolverWrapped(info)) return null;
    return { hasVariables, results: new WeakMap<object, Result>() };
  });

  return (args, info) => {
    const cache = getCache(info);
    if (cache === null) return compute(args, info);

    // Each operation has its own object `variableValues`, so a result that depends on variables is not reused by the next one.
    const key = cache.hasVariables ? info.variableValues : info.fieldNodes;
    let result = cache.results.get(key);
    if (result === undefined) {
      result = compute(args, info);
      cache.results.set(key, result);
    }
    return result;
  };
}

/** True if any argument of a field is or contains a variable. */
export const hasVariableArguments = (field: FieldNode): boolean =>
  (field.arguments ?? []).some(({ value }) => usesVariables(value));

function usesVariables(node: ValueNode): boolean {
  if (node.kind === Kind.LIST) return node.values.some(usesVariables);
  if (node.kind === Kind.OBJECT) return node.fields.some(({ value }) => usesVariables(value));
  return node.kind === Kind.VARIABLE;
}
