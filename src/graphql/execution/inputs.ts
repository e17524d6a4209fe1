import {
  getArgumentValues,
  getVariableValues,
  GraphQLInputObjectType,
  GraphQLList,
  GraphQLNonNull,
  isInputType,
  Kind,
  typeFromAST,
  type FieldNode,
  type GraphQLField,
  type GraphQLInputType,
  type GraphQLSchema,
  type OperationDefinitionNode,
  type ValueNode,
  valueFromAST,
} from 'graphql';
import { isObject } from '../../base/json.js';

/*
 * Fast paths for valid variables and arguments: graphql-js looks up their types for each request, which takes a tenth of the time of a
 * mutation. It still handles all invalid input, so the errors are its own.
 */

export type InputValues = Readonly<Record<string, unknown>>;

/** A variable, or a field of an input object. */
interface Input {
  readonly name: string;
  readonly type: GraphQLInputType;
  readonly defaultValue: unknown;
}

// The limit of graphql-js.
const maxErrors = 50;

/** Returns a function with the results of `getVariableValues`. The operation must be valid. */
export function planVariables(schema: GraphQLSchema, { variableDefinitions = [] }: OperationDefinitionNode) {
  const variables = variableDefinitions.flatMap(({ variable, type: node, defaultValue }) => {
    const type = typeFromAST(schema, node);
    return isInputType(type)
      ? { name: variable.name.value, type, defaultValue: valueFromAST(defaultValue, type) }
      : [];
  });
  // Assigning this key would set the prototype.
  const isAssignable = variables.every(({ name }) => name !== '__proto__');
  return (
    given: InputValues,
    options: { hideSuggestions: boolean },
  ): ReturnType<typeof getVariableValues> => {
    try {
      if (isAssignable) return { coerced: coerceAll(given, variables) };
    } catch {
      // Reported below.
    }
    return getVariableValues(schema, variableDefinitions, given, { maxErrors, ...options });
  };
}

function coerceAll(given: InputValues, inputs: readonly Input[]): InputValues {
  const values: Record<string, unknown> = {};
  for (const { name, type, defaultValue } of inputs) {
    if (Object.hasOwn(given, name)) values[name] = coerce(given[name], type);
    else if (defaultValue !== undefined) values[name] = defaultValue;
    else if (type instanceof GraphQLNonNull) throw new TypeError('A missing value');
  }
  return values;
}

const fieldLists = new WeakMap<GraphQLInputObjectType, readonly Input[]>();

/** Throws if the value is invalid. */
function coerce(value: unknown, type: GraphQLInputType): unknown {
  if (type instanceof GraphQLNonNull) {
    if (value == null) throw new TypeError('A missing value');
    return coerce(value, type.ofType);
  }
  if (value == null) return null;
  if (type instanceof GraphQLList) return [value].flat().map((item) => coerce(item, type.ofType));
  if (type instanceof GraphQLInputObjectType) return coerceObject(value, type);
  const parsed: unknown = type.parseValue(value);
  if (parsed === undefined) throw new TypeError('An invalid value');
  return parsed;
}

function coerceObject(value: unknown, type: GraphQLInputObjectType): InputValues {
  if (!isObject(value) || type.isOneOf) throw new TypeError('No plain input object');
  const fields = type.getFields();
  for (const name in value) if (!(name in fields)) throw new TypeError('An unknown field');
  let list = fieldLists.get(type);
  if (list === undefined) fieldLists.set(type, (list = Object.values(fields)));
  return coerceAll(value, list);
}

const none: InputValues = Object.freeze({});

/** Returns a function with the results of `getArgumentValues`. */
export function planArguments(
  field: GraphQLField<unknown, unknown>,
  node: FieldNode | undefined,
): (variables: InputValues) => InputValues {
  if (node === undefined || field.args.length === 0) return () => none;
  const { arguments: given = [] } = node;
  if (!given.some(({ value }) => usesVariables(value))) {
    // Computed during execution, so that errors have the path of the field.
    let values: InputValues | null = null;
    return () => (values ??= getArgumentValues(field, node));
  }
  const sources = field.args.flatMap(({ name, type, defaultValue }) => {
    const value = given.find((each) => each.name.value === name)?.value;
    if (value !== undefined) return { name, read: planValue(value, type) };
    return defaultValue === undefined ? [] : { name, read: () => defaultValue };
  });
  return (variables) => fill({}, sources, variables) ?? getArgumentValues(field, node, variables);
}

interface Source {
  readonly name: string;
  readonly read: (variables: InputValues) => unknown;
}

/** Null for an omitted variable, or an invalid value. */
function fill(
  values: Record<string, unknown>,
  sources: readonly Source[],
  variables: InputValues,
): InputValues | null {
  for (const { name, read } of sources) if ((values[name] = read(variables)) === undefined) return null;
  return values;
}

/** Returns a function with the results of `valueFromAST`, which visits all fields of a filter, also those that are not given. */
function planValue(node: ValueNode, type: GraphQLInputType): Source['read'] {
  const read: Source['read'] = (variables) => valueFromAST(node, type, variables);
  if (node.kind !== Kind.OBJECT || !(type instanceof GraphQLInputObjectType) || type.isOneOf) return read;
  const fields = Object.values(type.getFields());
  if (fields.some(({ defaultValue }) => defaultValue !== undefined)) return read;
  const sources = fields.flatMap((field) => {
    const value = node.fields.find(({ name }) => name.value === field.name)?.value;
    return value === undefined ? [] : { name: field.name, read: planValue(value, field.type) };
  });
  return (variables) => fill(Object.create(null), sources, variables) ?? read(variables);
}

function usesVariables(node: ValueNode): boolean {
  if (node.kind === Kind.LIST) return node.values.some(usesVariables);
  if (node.kind === Kind.OBJECT) return node.fields.some(({ value }) => usesVariables(value));
  return node.kind === Kind.VARIABLE;
}
