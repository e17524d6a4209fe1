import { Kind, OperationTypeNode, type FieldNode, type GraphQLResolveInfo, type ValueNode } from 'graphql';
import { getOperationKind } from '../../base/operation-kind.js';
import { isResolverWrapped } from './own-resolvers.js';

/*
 * The resolver of a nested field runs for each parent row, always with the same arguments and selection. These caches keep
 * what the resolver derives from the arguments and the selection. An entry lives as long as the array of `getStableNodes`.
 * Errors are not cached.
 */

type FieldNodes = readonly FieldNode[];

const stableArrays = new WeakSet<FieldNodes>();
/** The stable arrays of each execution, by their first node. Each execution has its own object `variableValues`. */
const arraysByExecution = new WeakMap<object, Map<FieldNode | undefined, FieldNodes[]>>();

/**
 * Returns `info.fieldNodes` as one array for all parent objects, so that it can be the key of a cache: graphql-js makes a new array for
 * each call of a resolver. The array stays for one execution of graphql-js, and with the gateway's executor while the document is cached.
 */
export function getStableNodes(info: Pick<GraphQLResolveInfo, 'fieldNodes' | 'variableValues'>): FieldNodes {
  const { fieldNodes } = info;
  if (stableArrays.has(fieldNodes)) return fieldNodes;

  const arraysByFirstNode = arraysByExecution.getOrInsertComputed(info.variableValues, () => new Map());
  // A field of a fragment can be merged with other fields at each place where the fragment is used.
  const arrays = arraysByFirstNode.getOrInsertComputed(fieldNodes[0], () => []);
  const known = arrays.find(
    (nodes) => nodes.length === fieldNodes.length && nodes.every((node, index) => node === fieldNodes[index]),
  );
  if (known !== undefined) return known;

  arrays.push(fieldNodes);
  stableArrays.add(fieldNodes);
  return fieldNodes;
}

/** Makes a function that depends only on the selection of a field run once for each place in an operation. */
export function cacheBySelection<Result>(
  compute: (info: GraphQLResolveInfo) => Result,
): (info: GraphQLResolveInfo) => Result {
  const entries = new WeakMap<FieldNodes, { readonly result: Result }>();
  return (info) => {
    // The first lookup is all that the gateway's executor needs, for each row.
    const entry =
      entries.get(info.fieldNodes) ??
      entries.getOrInsertComputed(getStableNodes(info), () => ({ result: compute(info) }));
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
    const key = cache.hasVariables ? info.variableValues : cache;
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
