import { getArgumentValues, getVariableValues, GraphQLError, type GraphQLSchema } from 'graphql';
import type { PlannedMutation } from '../records/api/feature.js';
import { Transaction, transactionDirective } from '../records/api/mutations/transaction.js';
import type { GatewayContext } from './context.js';
import type { ValidOperation } from './documents.js';
import { collectFields, indexFragments, isSkipped } from './execution/collect-fields.js';

/**
 * For a `mutation @transaction`, collects the selected mutations into `context.transaction`, which later commits them
 * together. Only the mutations that the gateway generates for its spaces can take part: a custom mutation makes this
 * function return an error. Returns null in all other cases.
 */
export function beginTransaction(
  schema: GraphQLSchema,
  { document, operation, variables }: ValidOperation,
  context: GatewayContext,
): GraphQLError | null {
  const isTransaction = operation.directives?.some(({ name }) => name.value === transactionDirective);
  if (!isTransaction) return null;

  const { variableValues } = getVariableValues(schema, operation.variableDefinitions ?? [], variables ?? {});
  // With invalid variables, no transaction is needed: execution reports them, and runs no mutation.
  if (variableValues === undefined) return null;

  const rootFields = collectFields(
    [operation.selectionSet],
    indexFragments(document),
    (selection) => !isSkipped(selection, variableValues),
  );

  const mutations = new Map<string, () => PlannedMutation>();
  const mutationFields = schema.getMutationType()?.getFields();
  for (const [responseKey, nodes] of rootFields) {
    // Fields with the same response key have equal names and arguments, so the first stands for all.
    const [node] = nodes;
    if (node === undefined) continue;

    // `__typename` has no definition.
    const field = mutationFields?.[node.name.value];
    if (field === undefined) continue;

    // Only generated mutations have `plan`, which turns their arguments into writes.
    const { plan } = field.extensions;
    if (plan === undefined) {
      const message = `@${transactionDirective} is for generated mutations: send ${field.name} in a request of its own`;
      const extensions = { code: 'GRAPHQL_VALIDATION_FAILED', http: { status: 400 } };
      return new GraphQLError(message, { nodes: node, extensions });
    }
    mutations.set(responseKey, () => plan(getArgumentValues(field, node, variableValues)));
  }

  context.transaction = new Transaction(mutations);
  return null;
}
