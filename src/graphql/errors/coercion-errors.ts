import {
  BREAK,
  isInputType,
  Kind,
  typeFromAST,
  validateInputValue,
  visit,
  type ASTNode,
  type DocumentNode,
  type GraphQLError,
  type GraphQLSchema,
  type VariableDefinitionNode,
} from 'graphql';
import { maxInputErrors } from '../../base/errors.js';

/*
 * graphql-js reports an invalid value (a salary of 1.5, an unknown enum value) only in a message. This file finds the path
 * of that value, and the reason. It runs only after an error has occurred, so that valid requests cost nothing.
 */

export interface InvalidOperation {
  readonly schema: GraphQLSchema;
  readonly document: DocumentNode;
  readonly variables: Readonly<Record<string, unknown>>;
  /** True if a reason must not reveal names of the schema. */
  readonly hideSuggestions: boolean;
}

interface BadValue {
  /** The path of the value, such as `input.employees[1].salary`. */
  readonly field: string;
  readonly reason: string;
}

const literalKinds: ReadonlySet<Kind> = new Set<Kind>([
  Kind.INT,
  Kind.FLOAT,
  Kind.STRING,
  Kind.BOOLEAN,
  Kind.NULL,
  Kind.ENUM,
  Kind.LIST,
  Kind.OBJECT,
]);

/** For each variable, the bad values that have not been matched with an error yet. */
type UnmatchedValues = Map<VariableDefinitionNode, BadValue[]>;

/** Adds the code BAD_USER_INPUT, the field and the reason to errors of invalid values. */
export function addCoercionDetails(errors: readonly GraphQLError[], operation: InvalidOperation): void {
  const unmatched: UnmatchedValues = new Map();
  for (const error of errors) {
    const badValue = takeBadValue(error, operation, unmatched);
    if (badValue !== null) Object.assign(error.extensions, { code: 'BAD_USER_INPUT', ...badValue });
  }
}

/** Returns the value that an error is about, and removes it from `unmatched`. Null if the error is not about a value. */
function takeBadValue(
  error: GraphQLError,
  operation: InvalidOperation,
  unmatched: UnmatchedValues,
): BadValue | null {
  const { document } = operation;
  const node = error.nodes?.[0];
  if (node === undefined) return null;

  // Among validation errors, only those of ValuesOfCorrectTypeRule have a literal as their node.
  if (literalKinds.has(node.kind)) return { field: findNodePath(document, node), reason: error.message };

  // The remaining cases are about the values of variables, which graphql-js checks only during execution. A validation
  // error can point at a variable too, but has another code, and is not about the value.
  const { code } = error.extensions;
  const isFromExecution = code === undefined || code === 'BAD_USER_INPUT';
  if (!isFromExecution) return null;
  if (node.kind === Kind.VARIABLE) return { field: findNodePath(document, node), reason: error.message };
  if (node.kind !== Kind.VARIABLE_DEFINITION) return null;

  // graphql-js creates one error per bad value, in the order of coercion, so each error takes the next value.
  const badValues = unmatched.get(node) ?? findBadValuesInVariable(node, operation);
  unmatched.set(node, badValues.slice(1));
  return badValues[0] ?? { field: findVariablePath(node, document), reason: error.message };
}

/** Coerces a variable again to collect its bad values. Returns an empty list if the variable is missing. */
function findBadValuesInVariable(
  definition: VariableDefinitionNode,
  { schema, document, variables, hideSuggestions }: InvalidOperation,
): BadValue[] {
  const value = variables[definition.variable.name.value];
  const type = typeFromAST(schema, definition.type);
  if (value == null || !isInputType(type)) return [];

  const variablePath = findVariablePath(definition, document);
  const found: BadValue[] = [];
  const onError = ({ message: reason }: GraphQLError, path: readonly (string | number)[]): void => {
    const steps = path.map((step) => (typeof step === 'number' ? `[${step}]` : `.${step}`));
    found.push({ field: variablePath + steps.join(''), reason });
    if (found.length === maxInputErrors) throw new RangeError('More errors than graphql-js reports');
  };

  try {
    validateInputValue(value, type, onError, hideSuggestions);
  } catch (error) {
    // A RangeError ends the search early: from `onError`, or from a stack overflow in a deeply nested value.
    if (!(error instanceof RangeError)) throw error;
  }
  return found;
}

/** Returns the path of the first use of a variable, or the name of the variable if it is unused. */
function findVariablePath({ variable }: VariableDefinitionNode, document: DocumentNode): string {
  const { value: name } = variable.name;
  const path = findPath(
    document,
    (node) => node.kind === Kind.VARIABLE && node.name.value === name && node !== variable,
  );
  return path ?? name;
}

function findNodePath(document: DocumentNode, wanted: ASTNode): string {
  return findPath(document, (node) => node === wanted) ?? 'unknown';
}

/** Returns the path of the first matching node, beginning with the name of its argument. Null if no node matches. */
function findPath(document: DocumentNode, isWanted: (node: ASTNode) => boolean): string | null {
  let path: string | null = null;
  visit(document, {
    enter(node, _key, parent, keys, ancestors) {
      if (parent === undefined || !isWanted(node)) return undefined;
      path = formatPath([...ancestors, parent], keys);
      return BREAK;
    },
  });
  return path;
}

/**
 * Formats the way from the document down to a value. As in `visit` of graphql-js, an ancestor is a node or an array of
 * nodes, and `keys[depth]` is the property or index that leads from `ancestors[depth]` to its child.
 */
function formatPath(
  ancestors: readonly (ASTNode | readonly ASTNode[])[],
  keys: readonly (string | number)[],
): string {
  let path = '';
  let enclosingNode: ASTNode | undefined;
  for (const [depth, ancestor] of ancestors.entries()) {
    const isNode = 'kind' in ancestor;
    if (isNode) {
      path += formatPathSegment(ancestor);
      enclosingNode = ancestor;
    } else if (enclosingNode?.kind === Kind.LIST) {
      path += `[${keys[depth]}]`;
    }
  }
  return path;
}

function formatPathSegment(node: ASTNode): string {
  if (node.kind === Kind.ARGUMENT) return node.name.value;
  if (node.kind === Kind.OBJECT_FIELD) return `.${node.name.value}`;
  if (node.kind === Kind.VARIABLE_DEFINITION) return node.variable.name.value;
  return '';
}
