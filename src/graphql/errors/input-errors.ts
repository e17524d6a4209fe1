import {
  Kind,
  TypeInfo,
  visit,
  visitWithTypeInfo,
  type ASTNode,
  type FieldNode,
  type GraphQLError,
  type GraphQLField,
  type OperationDefinitionNode,
} from 'graphql';
import { BadInputError, maxInputErrors, type InputError } from '../../base/errors.js';
import type { Space } from '../../records/model/space.js';
import { indexFragments } from '../execution/collect-fields.js';
import { ArgumentCoercion } from './coerce-arguments.js';
import type { InvalidOperation } from './coercion-errors.js';
import { readSentArguments, toSentInputError } from './sent-inputs.js';

/*
 * graphql-js refuses a value of the wrong type before a resolver can check the other values, so a client would learn of its
 * mistakes one request at a time. This file finds all errors in the arguments. It runs only after such a refusal, so that
 * valid requests cost nothing.
 */

interface RefusedOperation extends InvalidOperation {
  readonly definition: OperationDefinitionNode;
  readonly spaces: readonly Space[];
  /** True if the caller may use a field (`Type.field`) or an input field (`Input.field`). */
  readonly isPermitted: (coordinate: string) => boolean;
}

interface SelectedField {
  readonly node: FieldNode;
  readonly field: GraphQLField<unknown, unknown>;
  /** The name of the field with its type, as `Type.field`. */
  readonly coordinate: string;
}

// The number of fields whose arguments are examined. Without a limit, one large variable would be coerced again for every
// field that uses it. Validation also stops after 10 errors.
const maxFields = 10;

/** Lists all invalid inputs of a field in `extensions.errors` of the first error about that field's arguments. */
export function addInputErrors(errors: readonly GraphQLError[], operation: RefusedOperation): void {
  const refusals = errors.filter(isRaisedBeforeResolver);
  if (refusals.length === 0) return;

  const fieldsByNode = mapNodesToFields(operation);
  const handledFields = new Set<SelectedField>();
  for (const error of refusals) {
    if (handledFields.size === maxFields) return;

    const node = error.nodes?.[0];
    if (node === undefined) continue;

    const field = fieldsByNode.get(node);
    if (field === undefined || handledFields.has(field)) continue;
    handledFields.add(field);

    const inputErrors = findInputErrors(field, operation);
    if (inputErrors.length > 0) error.extensions['errors'] = inputErrors;
  }
}

/** True for an error of validation or of input coercion. */
function isRaisedBeforeResolver(error: GraphQLError): boolean {
  const { code } = error.extensions;
  if (code === 'GRAPHQL_VALIDATION_FAILED') return true;

  const isFromResolver = error.nodes?.[0]?.kind === Kind.FIELD;
  return code === 'BAD_USER_INPUT' && !isFromResolver;
}

/**
 * Maps the nodes that an error can point at to the field that they belong to: the field's own node, all nodes in its
 * arguments, and the definitions of its variables. A variable that several fields use belongs to the first of them.
 */
function mapNodesToFields({
  schema,
  document,
  definition,
}: RefusedOperation): ReadonlyMap<ASTNode, SelectedField> {
  const fieldsByNode = new Map<ASTNode, SelectedField>();
  const variablesByName = new Map(
    definition.variableDefinitions?.map((node) => [node.variable.name.value, node]),
  );

  function assignNode(node: ASTNode, field: SelectedField): void {
    fieldsByNode.set(node, field);
    if (node.kind !== Kind.VARIABLE) return;

    const variable = variablesByName.get(node.name.value);
    if (variable !== undefined && !fieldsByNode.has(variable)) fieldsByNode.set(variable, field);
  }

  const typeInfo = new TypeInfo(schema);
  const visitor = visitWithTypeInfo(typeInfo, {
    Field(node) {
      const field = typeInfo.getFieldDef();
      if (field == null || field.args.length === 0) return;

      const selected = { node, field, coordinate: `${typeInfo.getParentType()?.name}.${field.name}` };
      assignNode(node, selected);
      for (const argument of node.arguments ?? []) {
        visit(argument, { enter: (innerNode) => assignNode(innerNode, selected) });
      }
    },
  });

  visit(definition, visitor);
  for (const fragment of indexFragments(document).values()) visit(fragment, visitor);
  return fieldsByNode;
}

/** Returns the type errors in the arguments of a field, followed by what its resolver would reject in the other values. */
function findInputErrors(
  { node, field, coordinate }: SelectedField,
  operation: RefusedOperation,
): readonly InputError[] {
  const definitions = operation.definition.variableDefinitions ?? [];
  const coercion = new ArgumentCoercion({ ...operation, definitions });
  const args = coercion.coerce(field.args, node.arguments ?? []);
  const typeErrors = coercion.errors;
  if (typeErrors.length === 0) return typeErrors;

  // A caller without the permissions for this field and its inputs must not learn the validation rules of the resolver.
  const mayReachResolver = [coordinate, ...coercion.coordinates].every(operation.isPermitted);
  if (!mayReachResolver) return typeErrors;

  try {
    // `checkArguments` runs the validation of the resolver, and executes nothing.
    field.extensions.checkArguments?.(args);
    return typeErrors;
  } catch (error) {
    if (!(error instanceof BadInputError)) throw error;

    // Values with a type error were replaced by null, so the resolver's complaints about them are dropped.
    const isNew = (ruleError: InputError) => !typeErrors.some((typeError) => isWithin(ruleError, typeError));
    const sentArguments = readSentArguments(node, operation.definition, operation.variables);
    const inputs = { name: field.name, args: sentArguments, spaces: operation.spaces };
    // A type error has the name that was sent, which can be the former name of a field.
    const ruleErrors = error.errors.filter(isNew).map((ruleError) => toSentInputError(ruleError, inputs));
    return [...typeErrors, ...ruleErrors.filter(isNew)].slice(0, maxInputErrors);
  }
}

/** True if `inner` is about the same input as `outer`, or about a field inside that input. */
const isWithin = (inner: InputError, outer: InputError): boolean =>
  inner.field === outer.field || inner.field.startsWith(`${outer.field}.`);
