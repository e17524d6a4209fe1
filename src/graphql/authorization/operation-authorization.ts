import {
  getArgumentValues,
  getVariableValues,
  GraphQLError,
  type DocumentNode,
  type FieldNode,
  type GraphQLSchema,
  type OperationDefinitionNode,
  type SelectionNode,
} from 'graphql';
import type { Identity } from '../../auth/identity.js';
import { isVisitorSubject } from '../../auth/visitors.js';
import { refusalOf } from '../../records/model/permissions.js';
import type { ValidOperation } from '../documents.js';
import { isSkipped } from '../execution/collect-fields.js';
import { selectedFields, type SelectedField } from '../execution/selected-fields.js';
import { InputCoordinates } from './input-coordinates.js';
import type { FieldPermissions } from './permission-table.js';

type Variables = Readonly<Record<string, unknown>>;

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
  const maxRequiredPermissions = createMaxRequiredPermissions(schema, fieldPermissions);
  return ({ document, operation, variables: given }, identity) => {
    // Most identities have every permission that the operation could need, whatever its variables are.
    if (hasAll(identity, maxRequiredPermissions(operation, document))) return null;
    // Execution reports invalid variables.
    const { coerced } = getVariableValues(schema, operation.variableDefinitions ?? [], given ?? {});
    if (coerced === undefined) return null;
    const isIncluded = (selection: SelectionNode) => !isSkipped(selection, coerced);
    const inputs = new InputCoordinates();
    for (const selected of selectedFields(schema, { document, operation }, isIncluded)) {
      for (const coordinate of coordinatesOf(selected, coerced, inputs)) {
        const required = fieldPermissions.get(coordinate) ?? [];
        const permission = required.find((each) => !identity.permissions.has(each));
        if (permission !== undefined)
          return forbidden(refusalOf(coordinate, permission), selected.root, identity);
      }
    }
    return null;
  };
}

function hasAll({ permissions }: Identity, required: ReadonlySet<string>): boolean {
  for (const permission of required) if (!permissions.has(permission)) return false;
  return true;
}

function forbidden(
  { message, extensions }: ReturnType<typeof refusalOf>,
  node: FieldNode,
  { subject }: Identity,
): GraphQLError {
  const path = [(node.alias ?? node.name).value];
  return new GraphQLError(isVisitorSubject(subject) ? `${message}: sign in, and send the token` : message, {
    nodes: node,
    path,
    extensions: { ...extensions, http: { status: 403 } },
  });
}

/** A root field, and the input fields and enum values in the arguments of any field: of literals, variables and defaults. */
function* coordinatesOf(
  { type, field, node, root }: SelectedField,
  variables: Variables,
  inputs: InputCoordinates,
): Generator<string> {
  if (node === root) yield `${type.name}.${field.name}`;
  let values: Variables;
  try {
    values = getArgumentValues(field, node, variables);
  } catch {
    // A required argument is missing or null. Execution reports it, and does not resolve the field.
    return;
  }
  for (const argument of field.args) yield* inputs.inValue(values[argument.name], argument.type);
}

/**
 * Returns every permission that an operation can need with any variables: for skipped fields too, and for every value that
 * its arguments could have. Cached for as long as the document.
 */
export function createMaxRequiredPermissions(
  schema: GraphQLSchema,
  fieldPermissions: FieldPermissions,
): (operation: OperationDefinitionNode, document: DocumentNode) => ReadonlySet<string> {
  const cache = new WeakMap<OperationDefinitionNode, ReadonlySet<string>>();

  function find(operation: OperationDefinitionNode, document: DocumentNode): ReadonlySet<string> {
    const required = new Set<string>();
    const add = (coordinate: string): void => {
      for (const permission of fieldPermissions.get(coordinate) ?? []) required.add(permission);
    };
    const inputs = new InputCoordinates();
    for (const { type, field, node, root } of selectedFields(schema, { document, operation })) {
      if (node === root) add(`${type.name}.${field.name}`);
      for (const argument of field.args) {
        const given = node.arguments?.find(({ name }) => name.value === argument.name);
        for (const coordinate of inputs.possibleIn(given?.value, argument)) add(coordinate);
      }
    }
    return required;
  }

  return (operation, document) => {
    const required = cache.get(operation) ?? find(operation, document);
    cache.set(operation, required);
    return required;
  };
}
