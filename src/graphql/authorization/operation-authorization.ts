import {
  getArgumentValues,
  getDirectiveValues,
  getNamedType,
  getVariableValues,
  GraphQLError,
  GraphQLIncludeDirective,
  GraphQLSkipDirective,
  isObjectType,
  type DocumentNode,
  type FieldNode,
  type GraphQLField,
  type GraphQLObjectType,
  type GraphQLSchema,
  type OperationDefinitionNode,
  type SelectionNode,
  type SelectionSetNode,
} from 'graphql';
import type { Identity } from '../../auth/identity.js';
import type { ValidOperation } from '../documents.js';
import {
  collectFields,
  fragmentsOf,
  selectionsInside,
  type CollectedFields,
} from '../execution/collect-fields.js';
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
    const type = schema.getRootType(operation.operation);
    // Execution reports invalid variables.
    const { coerced } = getVariableValues(schema, operation.variableDefinitions ?? [], given ?? {});
    if (type == null || coerced === undefined) return null;
    const fragments = fragmentsOf(document);
    const isIncluded = (selection: SelectionNode) => !isSkipped(selection, coerced);
    const collect = (sets: readonly SelectionSetNode[]) => collectFields(sets, fragments, isIncluded);
    const inputs = new InputCoordinates();
    for (const selected of selectedFields(type, [operation.selectionSet], collect)) {
      for (const coordinate of coordinatesOf(selected, coerced, inputs)) {
        const required = fieldPermissions.get(coordinate) ?? [];
        const permission = required.find((each) => !identity.permissions.has(each));
        if (permission !== undefined) return forbidden(coordinate, permission, selected.root);
      }
    }
    return null;
  };
}

function hasAll({ permissions }: Identity, required: ReadonlySet<string>): boolean {
  for (const permission of required) if (!permissions.has(permission)) return false;
  return true;
}

function forbidden(coordinate: string, permission: string, node: FieldNode): GraphQLError {
  return new GraphQLError(`${coordinate} needs the permission ${permission}`, {
    nodes: node,
    path: [(node.alias ?? node.name).value],
    extensions: { code: 'FORBIDDEN', coordinate, permission, http: { status: 403 } },
  });
}

function isSkipped(selection: SelectionNode, variables: Variables): boolean {
  try {
    return (
      getDirectiveValues(GraphQLSkipDirective, selection, variables)?.['if'] === true ||
      getDirectiveValues(GraphQLIncludeDirective, selection, variables)?.['if'] === false
    );
  } catch {
    // The condition is null, which execution reports.
    return false;
  }
}

interface SelectedField {
  readonly type: GraphQLObjectType;
  readonly field: GraphQLField<unknown, unknown>;
  readonly node: FieldNode;
  /** The root field that it is in, or is. */
  readonly root: FieldNode;
}

/** The fields in selection sets, at every depth. Validation ensures that those with one response key have equal arguments. */
function* selectedFields(
  type: GraphQLObjectType,
  sets: readonly SelectionSetNode[],
  collect: (sets: readonly SelectionSetNode[]) => CollectedFields,
  outer?: FieldNode,
): Generator<SelectedField> {
  for (const merged of collect(sets).values()) {
    const [node] = merged;
    const field = node && type.getFields()[node.name.value];
    // `__typename`, `__schema` and `__type` need no permission.
    if (node === undefined || field === undefined) continue;
    const root = outer ?? node;
    yield { type, field, node, root };
    const inner = getNamedType(field.type);
    if (isObjectType(inner)) yield* selectedFields(inner, selectionsInside(merged), collect, root);
  }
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
    const type = schema.getRootType(operation.operation);
    const required = new Set<string>();
    const add = (coordinate: string): void => {
      for (const permission of fieldPermissions.get(coordinate) ?? []) required.add(permission);
    };
    if (type == null) return required;
    const fragments = fragmentsOf(document);
    const collect = (sets: readonly SelectionSetNode[]) => collectFields(sets, fragments);
    const inputs = new InputCoordinates();
    for (const { field, node, root } of selectedFields(type, [operation.selectionSet], collect)) {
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
