import {
  BREAK,
  coerceInputValue,
  isInputType,
  Kind,
  typeFromAST,
  visit,
  type ASTNode,
  type DocumentNode,
  type GraphQLError,
  type GraphQLSchema,
  type VariableDefinitionNode,
} from 'graphql';
import { maxInputErrors } from '../../base/errors.js';

/*
 * graphql-js reports an invalid value (a salary of 1.5, an unknown enum value) only in a message. This file finds its field
 * and the reason after the error, so that valid requests cost nothing.
 */

export interface InvalidOperation {
  readonly schema: GraphQLSchema;
  readonly document: DocumentNode;
  readonly variables: Readonly<Record<string, unknown>>;
  /** True if a reason must not reveal names of the schema. */
  readonly hideSuggestions: boolean;
}

interface BadValue {
  readonly field: string;
  readonly reason: string;
}

const literals: ReadonlySet<Kind> = new Set([
  Kind.INT,
  Kind.FLOAT,
  Kind.STRING,
  Kind.BOOLEAN,
  Kind.NULL,
  Kind.ENUM,
  Kind.LIST,
  Kind.OBJECT,
]);

/** Adds the code BAD_USER_INPUT, the field and the reason to errors of invalid values. */
export function addCoercionDetails(errors: readonly GraphQLError[], operation: InvalidOperation): void {
  const pending = new Map<VariableDefinitionNode, BadValue[]>();
  for (const error of errors) {
    const found = badValueOf(error, operation, pending);
    if (found !== null) Object.assign(error.extensions, { code: 'BAD_USER_INPUT', ...found });
  }
}

function badValueOf(
  error: GraphQLError,
  operation: InvalidOperation,
  pending: Map<VariableDefinitionNode, BadValue[]>,
): BadValue | null {
  const node = error.nodes?.[0];
  if (node === undefined) return null;
  // Among validation errors, only those of ValuesOfCorrectTypeRule have a literal as their node.
  if (literals.has(node.kind)) return { field: pathOf(operation.document, node), reason: error.message };
  const isFromExecution =
    error.extensions['code'] === undefined || error.extensions['code'] === 'BAD_USER_INPUT';
  if (!isFromExecution) return null;
  if (node.kind === Kind.VARIABLE) return { field: pathOf(operation.document, node), reason: error.message };
  if (node.kind !== Kind.VARIABLE_DEFINITION) return null;
  // graphql-js creates one error per bad value, in the order of coercion.
  const rest = pending.get(node) ?? badValuesIn(node, operation);
  pending.set(node, rest.slice(1));
  return rest[0] ?? { field: pathOfVariable(node, operation.document), reason: error.message };
}

/** The bad values inside a variable; empty if the variable is missing. */
function badValuesIn(
  definition: VariableDefinitionNode,
  { schema, document, variables, hideSuggestions }: InvalidOperation,
): BadValue[] {
  const value = variables[definition.variable.name.value];
  const type = typeFromAST(schema, definition.type);
  if (value == null || !isInputType(type)) return [];
  const root = pathOfVariable(definition, document);
  const found: BadValue[] = [];
  const onError: Parameters<typeof coerceInputValue>[2] = (path, _value, { message: reason }) => {
    const steps = path.map((step) => (typeof step === 'number' ? `[${step}]` : `.${step}`));
    found.push({ field: root + steps.join(''), reason });
    if (found.length === maxInputErrors) throw new RangeError('More errors than graphql-js reports');
  };
  try {
    coerceInputValue(value, type, onError, hideSuggestions);
  } catch (error) {
    // Also of a value that is nested too deeply.
    if (!(error instanceof RangeError)) throw error;
  }
  return found;
}

/** The argument in which the variable is used, or the name of an unused variable. */
function pathOfVariable({ variable }: VariableDefinitionNode, document: DocumentNode): string {
  const { value: name } = variable.name;
  const path = findPath(
    document,
    (node) => node.kind === Kind.VARIABLE && node.name.value === name && node !== variable,
  );
  return path ?? name;
}

function pathOf(document: DocumentNode, wanted: ASTNode): string {
  return findPath(document, (node) => node === wanted) ?? 'unknown';
}

/** The path of the first matching node, from its argument on: `input.employees[1].salary`. */
function findPath(document: DocumentNode, isWanted: (node: ASTNode) => boolean): string | null {
  let found: string | null = null;
  visit(document, {
    enter(node, _key, parent, keys, ancestors) {
      if (parent === undefined || !isWanted(node)) return undefined;
      found = [...ancestors, parent].reduce<string>((path, step, depth) => {
        if ('kind' in step) return path + nameOf(step);
        const owner = ancestors[depth - 1];
        const isList = owner !== undefined && 'kind' in owner && owner.kind === Kind.LIST;
        return isList ? `${path}[${keys[depth]}]` : path;
      }, '');
      return BREAK;
    },
  });
  return found;
}

function nameOf(node: ASTNode): string {
  if (node.kind === Kind.ARGUMENT) return node.name.value;
  if (node.kind === Kind.OBJECT_FIELD) return `.${node.name.value}`;
  return node.kind === Kind.VARIABLE_DEFINITION ? node.variable.name.value : '';
}
