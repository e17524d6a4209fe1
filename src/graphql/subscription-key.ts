import {
  getOperationAST,
  isObjectType,
  visit,
  type GraphQLSchema,
  type OperationDefinitionNode,
} from 'graphql';
import { listBuiltTypes } from '../records/api/deferred-types.js';
import { RowChange } from '../records/store/changes/row-change.js';
import { collectFields, indexFragments } from './execution/collect-fields.js';
import { buildCallerCacheKey } from './plugins.js';
import type { PreparedOperation } from './prepare-operation.js';

/**
 * Returns the key by which subscriptions share work. Subscriptions with the same document and the same key get the same
 * result for an event, so the event is executed once for all of them. `sampleEvent` is any event of the subscription.
 */
export function buildSubscriptionKey(prepared: PreparedOperation, sampleEvent: unknown): string {
  const { operationName = null, variableValues = null, contextValue } = prepared;

  // For row changes, the arguments of the root field (cursor and filter) only select the events, and do not affect
  // the result. The resolver of any other subscription can use its arguments.
  const variables = sampleEvent instanceof RowChange ? pickVariablesBelowRoot(prepared) : variableValues;

  // `store.key` is equal for callers who may see the same data. A personal field is computed by custom code of the
  // project, and can also depend on who the caller is.
  const callerKey = maySelectPersonalField(prepared)
    ? buildCallerCacheKey(contextValue)
    : contextValue.store.key;

  return JSON.stringify([operationName, variables, callerKey]);
}

/** True if the document selects a field with the name of a personal field, on whatever type. */
function maySelectPersonalField({ schema, document }: PreparedOperation): boolean {
  const personalNames = findPersonalFieldNames(schema);
  if (personalNames.size === 0) return false;

  let isFound = false;
  visit(document, {
    Field({ name }) {
      if (personalNames.has(name.value)) isFound = true;
    },
  });
  return isFound;
}

const personalNamesCache = new WeakMap<GraphQLSchema, ReadonlySet<string>>();

/** Returns the names of the personal fields: custom code computes them, and can use the identity of the caller. */
function findPersonalFieldNames(schema: GraphQLSchema): ReadonlySet<string> {
  const cached = personalNamesCache.get(schema);
  if (cached !== undefined) return cached;

  // Only custom operations are personal, and their types are never deferred.
  const types = listBuiltTypes(schema).filter(isObjectType);
  const fields = types.flatMap((type) => Object.values(type.getFields()));
  const names = new Set(fields.filter(({ extensions }) => extensions.isPersonal).map(({ name }) => name));
  personalNamesCache.set(schema, names);
  return names;
}

function pickVariablesBelowRoot(prepared: PreparedOperation): [name: string, value: unknown][] {
  const variables = Object.entries(prepared.variableValues ?? {});
  return variables.filter(([name]) => findVariableNamesBelowRoot(prepared).has(name));
}

const variableNamesCache = new WeakMap<OperationDefinitionNode, ReadonlySet<string>>();

/** A visitor of graphql-js returns this value to skip the children of a node. */
const skipChildren = false;

/** Returns the names of the variables that the document uses outside the arguments of the root field. */
function findVariableNamesBelowRoot({ document, operationName }: PreparedOperation): ReadonlySet<string> {
  const operation = getOperationAST(document, operationName);
  if (operation == null) return new Set();

  const cached = variableNamesCache.get(operation);
  if (cached !== undefined) return cached;

  const rootFields = collectFields([operation.selectionSet], indexFragments(document));
  const rootNodes = [...rootFields.values()].flat();
  const rootArguments = rootNodes.flatMap((node) => node.arguments ?? []);

  const names = new Set<string>();
  visit(document, {
    VariableDefinition: () => skipChildren,
    Argument: (node) => (rootArguments.includes(node) ? skipChildren : undefined),
    Variable({ name }) {
      names.add(name.value);
    },
  });
  variableNamesCache.set(operation, names);
  return names;
}
