import {
  getArgumentValues,
  GraphQLError,
  type DocumentNode,
  type FieldNode,
  type GraphQLSchema,
  type OperationDefinitionNode,
  type SelectionNode,
  type VariableValues,
} from 'graphql';
import type { Identity } from '../../auth/identity.js';
import { isVisitorSubject } from '../../auth/visitors.js';
import { describeMissingPermission } from '../../records/model/permissions.js';
import type { ValidOperation } from '../documents.js';
import { isSkipped } from '../execution/collect-fields.js';
import { planVariables } from '../execution/inputs.js';
import { walkSelectedFields, type SelectedField } from '../execution/selected-fields.js';
import { InputCoordinates } from './input-coordinates.js';
import type { FieldPermissions } from './permission-table.js';

/** Returns the error for an operation that the identity must not execute, or null. */
type AuthorizeOperation = (operation: ValidOperation, identity: Identity) => GraphQLError | null;

/**
 * Checks root fields, and the input fields and enum values in the arguments of all fields, before anything is executed.
 * field-authorization.ts checks the fields below the root.
 */
export function createOperationAuthorizer(
  schema: GraphQLSchema,
  fieldPermissions: FieldPermissions,
): AuthorizeOperation {
  const getMaxRequiredPermissions = createMaxRequiredPermissions(schema, fieldPermissions);

  return ({ document, operation, variables }, identity) => {
    // Fast path: most identities have every permission that the operation could need, whatever its variables are.
    const maxRequired = getMaxRequiredPermissions(operation, document);
    if (maxRequired !== null && hasAllPermissions(identity, maxRequired)) return null;

    // The coercion is that of the executor, which accepts more than graphql-js: an input can omit a field named `valueOf`.
    const { variableValues } = planVariables(schema, operation)(variables ?? {}, { hideSuggestions: true });
    // With invalid variables, execution reports their errors and resolves nothing.
    if (variableValues === undefined) return null;

    const isIncluded = (selection: SelectionNode) => !isSkipped(selection, variableValues);
    const inputs = new InputCoordinates();
    for (const selected of walkSelectedFields(schema, { document, operation }, isIncluded)) {
      for (const coordinate of listUsedCoordinates(selected, variableValues, inputs)) {
        const required = fieldPermissions.get(coordinate) ?? [];
        const missing = required.find((permission) => !identity.permissions.has(permission));
        if (missing !== undefined) {
          return createForbiddenError({ coordinate, permission: missing }, selected.root, identity);
        }
      }
    }
    return null;
  };
}

function hasAllPermissions({ permissions }: Identity, required: ReadonlySet<string>): boolean {
  for (const permission of required) if (!permissions.has(permission)) return false;
  return true;
}

function createForbiddenError(
  { coordinate, permission }: { readonly coordinate: string; readonly permission: string },
  node: FieldNode,
  { subject, permissions }: Identity,
): GraphQLError {
  const { message, extensions } = describeMissingPermission(coordinate, permission, permissions);
  const path = [(node.alias ?? node.name).value];
  const canTokenHelp = isVisitorSubject(subject) && permissions.unattainable?.has(permission) !== true;
  const advice = canTokenHelp ? ': sign in, and send the token' : '';
  return new GraphQLError(message + advice, {
    nodes: node,
    path,
    extensions: { ...extensions, http: { status: 403 } },
  });
}

/**
 * Yields the schema coordinates to check for one selected field: `Type.field` if it is a root field, and each
 * `Input.field` and `Enum.VALUE` in its arguments, whether from a literal, a variable or a default.
 */
function* listUsedCoordinates(
  { type, field, node, root }: SelectedField,
  variables: VariableValues,
  inputs: InputCoordinates,
): Generator<string> {
  if (node === root) yield `${type.name}.${field.name}`;

  let values: Readonly<Record<string, unknown>>;
  try {
    values = getArgumentValues(field, node, variables);
  } catch {
    // A required argument is missing or null. Execution reports it, and does not resolve the field.
    return;
  }

  for (const argument of field.args) yield* inputs.listUsed(values[argument.name], argument.type);
}

/**
 * Creates a function that returns every permission that an operation can need with any variables: for skipped fields too,
 * and for every value that its arguments could have. It returns null if these values have too many types. The result is cached for as long as the parsed document exists.
 */
export function createMaxRequiredPermissions(
  schema: GraphQLSchema,
  fieldPermissions: FieldPermissions,
): (operation: OperationDefinitionNode, document: DocumentNode) => ReadonlySet<string> | null {
  const cache = new WeakMap<OperationDefinitionNode, ReadonlySet<string> | null>();

  function collectPermissions(
    operation: OperationDefinitionNode,
    document: DocumentNode,
  ): ReadonlySet<string> | null {
    const required = new Set<string>();
    const addPermissions = (coordinate: string): void => {
      for (const permission of fieldPermissions.get(coordinate) ?? []) required.add(permission);
    };
    const inputs = new InputCoordinates();
    for (const { type, field, node, root } of walkSelectedFields(schema, { document, operation })) {
      if (node === root) addPermissions(`${type.name}.${field.name}`);

      for (const argument of field.args) {
        const argumentNode = node.arguments?.find(({ name }) => name.value === argument.name);
        for (const coordinate of inputs.listPossible(argumentNode?.value, argument))
          addPermissions(coordinate);
      }
    }
    return inputs.isComplete ? required : null;
  }

  return (operation, document) =>
    cache.getOrInsertComputed(operation, () => collectPermissions(operation, document));
}
