import { getArgumentValues, getVariableValues, GraphQLError, type GraphQLSchema } from 'graphql';
import type { PlannedMutation } from '../records/api/feature.js';
import { Transaction, transactionDirective } from '../records/api/mutations/transaction.js';
import type { GatewayContext } from './context.js';
import type { ValidOperation } from './documents.js';
import { collectFields, fragmentsOf, isSkipped } from './execution/collect-fields.js';

/** Gives the context of a `mutation @transaction` its mutations. Returns the error if one of them is not generated. */
export function beginTransaction(
  schema: GraphQLSchema,
  { document, operation, variables }: ValidOperation,
  context: GatewayContext,
): GraphQLError | null {
  if (operation.directives?.some(({ name }) => name.value === transactionDirective) !== true) return null;
  const { coerced } = getVariableValues(schema, operation.variableDefinitions ?? [], variables ?? {});
  // Execution reports invalid variables, and resolves nothing.
  if (coerced === undefined) return null;
  const selected = collectFields(
    [operation.selectionSet],
    fragmentsOf(document),
    (each) => !isSkipped(each, coerced),
  );
  const mutations = new Map<string, () => PlannedMutation>();
  for (const [key, [node]] of selected) {
    const field = node && schema.getMutationType()?.getFields()[node.name.value];
    if (node === undefined || field === undefined) continue;
    const { plan } = field.extensions;
    if (plan === undefined) {
      const message = `@${transactionDirective} is for generated mutations: send ${field.name} in a request of its own`;
      const extensions = { code: 'GRAPHQL_VALIDATION_FAILED', http: { status: 400 } };
      return new GraphQLError(message, { nodes: node, extensions });
    }
    mutations.set(key, () => plan(getArgumentValues(field, node, coerced)));
  }
  context.transaction = new Transaction(mutations);
  return null;
}
