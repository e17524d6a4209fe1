import {
  getArgumentValues,
  getNamedType,
  getVariableValues,
  GraphQLError,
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
import { isVisitorSubject } from '../../auth/visitors.js';
import { refusalOf } from '../../records/model/permissions.js';
import type { ValidOperation } from '../documents.js';
import {
  appliesTo,
  collectFields,
  fragmentsOf,
  isSkipped,
  keyOfSelections,
  objectTypesOf,
  selectionsInside,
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

interface SelectedField {
  readonly type: GraphQLObjectType;
  readonly field: GraphQLField<unknown, unknown>;
  readonly node: FieldNode;
  /** The root field that it is in, or is. */
  readonly root: FieldNode;
}

/**
 * The fields of an operation at every depth, for each type that an object can have. Validation ensures that those with one response
 * key have equal arguments.
 */
function* selectedFields(
  schema: GraphQLSchema,
  { document, operation }: Pick<ValidOperation, 'document' | 'operation'>,
  isIncluded: (selection: SelectionNode) => boolean = () => true,
): Generator<SelectedField> {
  const scope = { schema, fragments: fragmentsOf(document) };
  const seen = new Set<string>();
  function* visit(
    type: GraphQLObjectType,
    sets: readonly SelectionSetNode[],
    outer?: FieldNode,
  ): Generator<SelectedField> {
    const key = keyOfSelections(type, sets);
    if (seen.has(key)) return;
    seen.add(key);
    const applies = (selection: SelectionNode) => appliesTo(type, selection, scope) && isIncluded(selection);
    for (const merged of collectFields(sets, scope.fragments, applies).values()) {
      const [node] = merged;
      const field = node && type.getFields()[node.name.value];
      // `__typename`, `__schema` and `__type` need no permission.
      if (node === undefined || field === undefined) continue;
      const root = outer ?? node;
      yield { type, field, node, root };
      for (const inner of objectTypesOf(getNamedType(field.type), schema))
        yield* visit(inner, selectionsInside(merged), root);
    }
  }
  const type = schema.getRootType(operation.operation);
  if (type != null) yield* visit(type, [operation.selectionSet]);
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
