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
import { fragmentsOf } from '../execution/collect-fields.js';
import { ArgumentCoercion } from './coerce-arguments.js';
import type { InvalidOperation } from './coercion-errors.js';

/*
 * graphql-js refuses a value of the wrong type before a resolver can check the other values. This file finds all errors in the
 * arguments after such a refusal, so that valid requests cost nothing.
 */

interface RefusedOperation extends InvalidOperation {
  readonly definition: OperationDefinitionNode;
  readonly isPermitted: (coordinate: string) => boolean;
}

interface SelectedField {
  readonly node: FieldNode;
  readonly field: GraphQLField<unknown, unknown>;
  readonly coordinate: string;
}

// As many as validation reports errors. Each field can use the same large variable.
const maxFields = 10;

/** Adds `extensions.errors` to the first error about the arguments of each field. */
export function addInputErrors(errors: readonly GraphQLError[], operation: RefusedOperation): void {
  const refusals = errors.filter(isRefusal);
  if (refusals.length === 0) return;
  const owners = findOwners(operation);
  const seen = new Set<SelectedField>();
  for (const { nodes: [node] = [], extensions } of refusals) {
    const owner = node && owners.get(node);
    if (owner === undefined || seen.has(owner) || seen.size === maxFields) continue;
    seen.add(owner);
    const found = inputErrorsOf(owner, operation);
    if (found.length > 0) extensions['errors'] = found;
  }
}

/** False for the errors of resolvers, which have their field as node. */
const isRefusal = ({ extensions: { code }, nodes }: GraphQLError): boolean =>
  code === 'GRAPHQL_VALIDATION_FAILED' || (code === 'BAD_USER_INPUT' && nodes?.[0]?.kind !== Kind.FIELD);

/** Maps each field, the nodes in its arguments, and the definitions of their variables to that field. */
function findOwners({ schema, document, definition }: RefusedOperation): ReadonlyMap<ASTNode, SelectedField> {
  const owners = new Map<ASTNode, SelectedField>();
  const variables = new Map(definition.variableDefinitions?.map((each) => [each.variable.name.value, each]));
  const types = new TypeInfo(schema);
  const visitor = visitWithTypeInfo(types, {
    Field(node) {
      const field = types.getFieldDef();
      if (field == null || field.args.length === 0) return;
      const owner = { node, field, coordinate: `${types.getParentType()?.name}.${field.name}` };
      const enter = (part: ASTNode): void => {
        owners.set(part, owner);
        const variable = part.kind === Kind.VARIABLE && variables.get(part.name.value);
        if (variable && !owners.has(variable)) owners.set(variable, owner);
      };
      enter(node);
      for (const argument of node.arguments ?? []) visit(argument, { enter });
    },
  });
  for (const each of [definition, ...fragmentsOf(document).values()]) visit(each, visitor);
  return owners;
}

function inputErrorsOf(
  { node, field, coordinate }: SelectedField,
  operation: RefusedOperation,
): readonly InputError[] {
  const coercion = new ArgumentCoercion({
    ...operation,
    definitions: operation.definition.variableDefinitions ?? [],
  });
  const args = coercion.coerce(field.args, node.arguments ?? []);
  const { errors, coordinates } = coercion;
  // An identity that would not reach the resolver must not learn its rules.
  if (errors.length === 0 || ![coordinate, ...coordinates].every(operation.isPermitted)) return errors;
  try {
    field.extensions.checkArguments?.(args);
    return errors;
  } catch (error) {
    if (!(error instanceof BadInputError)) throw error;
    const others = error.errors.filter((other) => !errors.some((known) => isWithin(other, known)));
    return [...errors, ...others].slice(0, maxInputErrors);
  }
}

const isWithin = (inner: InputError, outer: InputError): boolean =>
  `${inner.field}.`.startsWith(`${outer.field}.`);
