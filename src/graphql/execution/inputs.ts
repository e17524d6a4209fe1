import {
  coerceInputLiteral,
  getArgumentValues,
  getVariableValues,
  GraphQLInputObjectType,
  GraphQLList,
  GraphQLNonNull,
  isInputType,
  Kind,
  OperationTypeNode,
  typeFromAST,
  type FieldNode,
  type GraphQLField,
  type GraphQLInputType,
  type GraphQLSchema,
  type OperationDefinitionNode,
  type ValueNode,
  type VariableValues,
} from 'graphql';
import { isObject } from '../../base/json.js';
import { getOperationKind } from '../../base/operation-kind.js';
import { hasVariableArguments } from '../../records/api/field-cache.js';
import { coerceDefault, hasDefault } from './default-values.js';

/*
 * Fast paths for valid variables and arguments: graphql-js looks up their types for each request, which takes a tenth of the time of a
 * mutation. All invalid input is still passed to graphql-js, so clients get the errors of graphql-js, and never those thrown here.
 */

export type InputValues = Readonly<Record<string, unknown>>;

export type CoerceVariables = (
  given: InputValues,
  options: { hideSuggestions: boolean },
) => ReturnType<typeof getVariableValues>;

/** A variable, or a field of an input object. */
interface InputDefinition {
  readonly name: string;
  readonly type: GraphQLInputType;
  /** Undefined if the input has no default. */
  readonly coercedDefault: unknown;
}

// The limit on variable errors that `execute` of graphql-js has.
const maxErrors = 50;

/** Returns a faster equivalent of `getVariableValues` for one operation, which must be valid. */
export function planVariables(schema: GraphQLSchema, operation: OperationDefinitionNode): CoerceVariables {
  const coerceVariables = createVariableCoercer(schema, operation);
  const isRepeated = getOperationKind(operation) === OperationTypeNode.SUBSCRIPTION;
  return isRepeated ? reuseCoercedVariables(coerceVariables) : coerceVariables;
}

/**
 * Gives all runs of a live query the same object of variables, so that its arguments are parsed once (field-cache.ts). Variables with
 * objects are coerced each time, because a resolver can change these.
 */
function reuseCoercedVariables(coerceVariables: CoerceVariables): CoerceVariables {
  const results = new WeakMap<InputValues, ReturnType<CoerceVariables>>();
  return (given, options) => {
    const known = results.get(given);
    if (known !== undefined) return known;

    const result = coerceVariables(given, options);
    const values = result.variableValues && Object.values(result.variableValues.coerced);
    const isImmutable = values?.every((value) => value === null || typeof value !== 'object') ?? false;
    if (isImmutable) results.set(given, result);
    return result;
  };
}

function createVariableCoercer(
  schema: GraphQLSchema,
  { variableDefinitions = [] }: OperationDefinitionNode,
): CoerceVariables {
  const definitions: InputDefinition[] = [];
  for (const { variable, type: typeNode, defaultValue } of variableDefinitions) {
    const type = typeFromAST(schema, typeNode);
    // Validation has ensured an input type: this check only narrows the type.
    if (!isInputType(type)) continue;
    const coercedDefault = defaultValue && coerceInputLiteral(defaultValue, type);
    definitions.push({ name: variable.name.value, type, coercedDefault });
  }

  // The fast path fills a plain object, where `__proto__` would set the prototype, and an omitted `$valueOf` would have a value.
  const canUseFastPath = definitions.every(({ name }) => !(name in Object.prototype));
  const findSources = (given: InputValues) =>
    getVariableValues(schema, variableDefinitions, given).variableValues?.sources ?? {};

  return (given, options) => {
    try {
      if (canUseFastPath)
        return { variableValues: new LazyVariableValues(coerceAll(given, definitions), given, findSources) };
    } catch {
      // graphql-js repeats the coercion below, and reports the errors.
    }
    return getVariableValues(schema, variableDefinitions, given, { maxErrors, ...options });
  };
}

type VariableSources = VariableValues['sources'];

/** The variables of one execution. `sources` is computed on access, because valid requests rarely need it. */
class LazyVariableValues implements VariableValues {
  readonly coerced: InputValues;
  readonly #given: InputValues;
  readonly #findSources: (given: InputValues) => VariableSources;
  #sources: VariableSources | null = null;

  constructor(
    coerced: InputValues,
    given: InputValues,
    findSources: (given: InputValues) => VariableSources,
  ) {
    this.coerced = coerced;
    this.#given = given;
    this.#findSources = findSources;
  }

  get sources(): VariableSources {
    this.#sources ??= this.#findSources(this.#given);
    return this.#sources;
  }
}

/** Coerces the value of each defined input, or takes its default. Throws if a value is missing or invalid. */
function coerceAll(given: InputValues, inputs: readonly InputDefinition[]): InputValues {
  const values: Record<string, unknown> = {};
  for (const { name, type, coercedDefault } of inputs) {
    if (Object.hasOwn(given, name)) values[name] = coerce(given[name], type);
    else if (coercedDefault !== undefined) values[name] = coercedDefault;
    else if (type instanceof GraphQLNonNull) throw new TypeError('A missing value');
  }
  return values;
}

const fieldListCache = new WeakMap<GraphQLInputObjectType, readonly InputDefinition[]>();

/** Coerces one value to its type. Throws if the value is invalid, or if only graphql-js can check it (`@oneOf`). */
function coerce(value: unknown, type: GraphQLInputType): unknown {
  if (type instanceof GraphQLNonNull) {
    if (value == null) throw new TypeError('A missing value');
    return coerce(value, type.ofType);
  }
  if (value == null) return null;

  if (type instanceof GraphQLList) {
    // GraphQL accepts a single value in place of a list.
    const items: readonly unknown[] = Array.isArray(value) ? value : [value];
    return items.map((item) => coerce(item, type.ofType));
  }
  if (type instanceof GraphQLInputObjectType) return coerceObject(value, type);

  const parsed: unknown = type.coerceInputValue(value);
  if (parsed === undefined) throw new TypeError('An invalid value');
  return parsed;
}

function coerceObject(value: unknown, type: GraphQLInputObjectType): InputValues {
  if (!isObject(value) || type.isOneOf) throw new TypeError('No plain input object');

  const fields = type.getFields();
  for (const name in value) {
    if (!(name in fields)) throw new TypeError('An unknown field');
  }

  return coerceAll(value, fieldListCache.getOrInsertComputed(type, listInputDefinitions));
}

const listInputDefinitions = (type: GraphQLInputObjectType): readonly InputDefinition[] =>
  Object.values(type.getFields()).map((field) => ({
    name: field.name,
    type: field.type,
    coercedDefault: coerceDefault(field),
  }));

const noArguments: InputValues = Object.freeze({});

/** Computes a value from the coerced variables. Returns undefined for an omitted variable or an invalid value. */
type ReadValue = (variables: VariableValues) => unknown;

/** The reader for one argument, or for one field of an input object. */
interface NamedReader {
  readonly name: string;
  readonly read: ReadValue;
}

/** Returns a faster equivalent of `getArgumentValues` for one field of a document. */
export function planArguments(
  field: GraphQLField<unknown, unknown>,
  node: FieldNode | undefined,
): (variables: VariableValues) => InputValues {
  if (node === undefined || field.args.length === 0) return () => noArguments;

  const argumentNodes = node.arguments ?? [];
  if (!hasVariableArguments(node)) {
    // The values are computed during the first execution, so that errors have the path of the field.
    let values: InputValues | null = null;
    return () => {
      values ??= getArgumentValues(field, node);
      return values;
    };
  }

  const readers: NamedReader[] = [];
  for (const argument of field.args) {
    const { name, type } = argument;
    const argumentNode = argumentNodes.find((each) => each.name.value === name);
    const coercedDefault = coerceDefault(argument);
    if (argumentNode !== undefined) readers.push({ name, read: planValue(argumentNode.value, type) });
    else if (coercedDefault !== undefined) readers.push({ name, read: () => coercedDefault });
  }
  return (variables) => readInto({}, readers, variables) ?? getArgumentValues(field, node, variables);
}

/** Fills `target` from the readers, and returns it. Returns null if a reader has no value: graphql-js must take over. */
function readInto(
  target: Record<string, unknown>,
  readers: readonly NamedReader[],
  variables: VariableValues,
): InputValues | null {
  for (const { name, read } of readers) {
    const value = read(variables);
    if (value === undefined) return null;
    target[name] = value;
  }
  return target;
}

/**
 * Returns a faster equivalent of `coerceInputLiteral` for one value. For an object literal it reads only the fields that
 * the literal has, whereas graphql-js visits every field of the type, and filter types have many.
 */
function planValue(node: ValueNode, type: GraphQLInputType): ReadValue {
  const readWithGraphqlJs: ReadValue = (variables) => coerceInputLiteral(node, type, variables);
  if (node.kind !== Kind.OBJECT || !(type instanceof GraphQLInputObjectType)) return readWithGraphqlJs;

  const fields = Object.values(type.getFields());
  if (type.isOneOf || fields.some(hasDefault)) return readWithGraphqlJs;

  const readers: NamedReader[] = [];
  for (const field of fields) {
    const fieldNode = node.fields.find(({ name }) => name.value === field.name);
    if (fieldNode === undefined) continue;
    readers.push({ name: field.name, read: planValue(fieldNode.value, field.type) });
  }
  return (variables) => readInto(Object.create(null), readers, variables) ?? readWithGraphqlJs(variables);
}
