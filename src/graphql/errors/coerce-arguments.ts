import {
  getNullableType,
  isEnumType,
  isInputObjectType,
  isListType,
  isNonNullType,
  Kind,
  replaceVariables,
  valueFromASTUntyped,
  type ArgumentNode,
  type GraphQLArgument,
  type GraphQLInputField,
  type GraphQLInputObjectType,
  type GraphQLInputType,
  type GraphQLLeafType,
  type ObjectFieldNode,
  type ValueNode,
  type VariableDefinitionNode,
} from 'graphql';
import {
  maxInputErrors,
  getErrorMessage,
  createRequiredInputError,
  type InputError,
} from '../../base/errors.js';
import { InexactNumber } from '../../records/values/exact-number.js';
import { coerceDefault } from '../execution/default-values.js';

type Values = Readonly<Record<string, unknown>>;

interface CoercionOptions {
  readonly definitions: readonly VariableDefinitionNode[];
  /** The variables as the client sent them, before coercion. */
  readonly variables: Values;
  readonly hideSuggestions: boolean;
}

/** An input before coercion: a `node` of the document, or a JSON `value` from a variable (undefined if omitted). */
type RawInput = { readonly node: ValueNode } | { readonly value: unknown };

/** A GraphQL `Int` is a signed 32-bit integer. */
const intLimit = 2 ** 31;

// The longest path in an error. The limit ends the recursion in a deeply nested variable, and shortens the name of an unknown field.
const maxPathLength = 1000;

/** What a value of each scalar must be, as the rest of a sentence that begins with the name of the value. */
export const scalarRules: Readonly<Record<string, string>> = {
  Base64: 'must be Base64, such as "aGk="',
  BigInt: 'must be a whole number, such as "42"',
  Boolean: 'must be true or false',
  Date: 'must be a day without a time, such as "2026-01-31"',
  DateTime: 'must be a date with time and offset, such as "2026-01-31T12:00:00Z"',
  Decimal: 'must be a number of up to 38 digits, such as "12.50"',
  Float: 'must be a number',
  ID: 'must be an id',
  Int: 'must be a whole number',
  String: 'must be a string',
  UUID: 'must be a UUID, such as "6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234"',
};

const indexLiteralsByName = (nodes: readonly (ArgumentNode | ObjectFieldNode)[]): Map<string, RawInput> =>
  new Map(nodes.map(({ name, value }) => [name.value, { node: value }]));

/** Returns the members of an input object by name, or null if the input is not an object. */
function readMembers(input: RawInput): Map<string, RawInput> | null {
  if ('node' in input) return input.node.kind === Kind.OBJECT ? indexLiteralsByName(input.node.fields) : null;
  if (typeof input.value !== 'object' || Array.isArray(input.value)) return null;

  const entries = Object.entries(input.value ?? {});
  return new Map(entries.map(([name, value]) => [name, { value }]));
}

/** Returns the items of a list. As everywhere in GraphQL, a single value counts as a list of one item. */
function readItems(input: RawInput): readonly RawInput[] {
  if ('value' in input) {
    return Array.isArray(input.value) ? input.value.map((value: unknown) => ({ value })) : [input];
  }
  return input.node.kind === Kind.LIST ? input.node.values.map((node) => ({ node })) : [input];
}

/**
 * Coerces the arguments of one field like graphql-js, but continues after an invalid value, so that a client learns of
 * all its mistakes at once. An invalid value becomes null, and gets an entry in `errors` with its path, such as
 * `input.rows[1].price`.
 */
export class ArgumentCoercion {
  readonly errors: InputError[] = [];
  /** The schema coordinates (`Input.field`) of the input fields that have a value, so that their permissions can be checked. */
  readonly coordinates = new Set<string>();
  readonly #options: CoercionOptions;

  constructor(options: CoercionOptions) {
    this.#options = options;
  }

  /** Returns the values of the arguments, and fills `errors` and `coordinates`. */
  coerce(args: readonly GraphQLArgument[], nodes: readonly ArgumentNode[]): Values {
    return this.#coerceFields(args, indexLiteralsByName(nodes), '');
  }

  /** Coerces each declared field, and removes it from `members`. The members that remain are reported as unknown. */
  #coerceFields(
    fields: readonly (GraphQLArgument | GraphQLInputField)[],
    members: Map<string, RawInput>,
    pathPrefix: string,
  ): Values {
    const values: Record<string, unknown> = Object.create(null);
    for (const field of fields) {
      const { name, type } = field;
      const path = pathPrefix + name;
      const input = members.get(name) ?? { value: undefined };
      const coerced = this.#coerceValue(input, type, path);
      const value = coerced === undefined ? coerceDefault(field) : coerced;
      values[name] = this.#checkRequired(value, type, path);
      members.delete(name);
    }

    for (const name of members.keys()) {
      this.#reportInvalid(pathPrefix + name.slice(0, maxPathLength), 'is unknown');
    }
    return values;
  }

  /** Returns the value, or reports it as missing if its type does not allow null. */
  #checkRequired(value: unknown, type: GraphQLInputType, path: string): unknown {
    if (value == null && isNonNullType(type)) return this.#report(createRequiredInputError(path));
    return value;
  }

  /** Returns the coerced value: undefined if the input is omitted, and null if it is null or invalid. */
  #coerceValue(input: RawInput, expectedType: GraphQLInputType, path: string): unknown {
    if (this.errors.length === maxInputErrors) return null;
    if (path.length > maxPathLength) return this.#reportInvalid(path, 'is nested too deeply');

    if ('node' in input) {
      const { node } = input;
      if (node.kind === Kind.NULL) return null;
      if (node.kind === Kind.VARIABLE) return this.#coerceVariable(node.name.value, expectedType, path);
    } else if (input.value == null) {
      return input.value;
    }

    const type = getNullableType(expectedType);
    if (isInputObjectType(type)) return this.#coerceObject(input, type, path);
    if (isListType(type)) return this.#coerceList(input, type.ofType, path);
    return this.#coerceLeaf(input, type, path);
  }

  #coerceList(input: RawInput, itemType: GraphQLInputType, path: string): unknown[] {
    return readItems(input).map((item, index) => {
      const itemPath = `${path}[${index}]`;
      const value = this.#coerceValue(item, itemType, itemPath);
      return this.#checkRequired(value, itemType, itemPath);
    });
  }

  #coerceVariable(name: string, type: GraphQLInputType, path: string): unknown {
    const { definitions, variables } = this.#options;
    const definition = definitions.find(({ variable }) => variable.name.value === name);
    const sentValue = Object.hasOwn(variables, name) ? variables[name] : undefined;

    const defaultNode = definition?.defaultValue;
    const usesDefault = sentValue === undefined && defaultNode !== undefined;
    const input = usesDefault ? { node: defaultNode } : { value: sentValue };
    const value = this.#coerceValue(input, type, path);

    const isRequired = definition?.type.kind === Kind.NON_NULL_TYPE;
    if (value == null && isRequired) return this.#report(createRequiredInputError(path));
    return value;
  }

  #coerceObject(input: RawInput, type: GraphQLInputObjectType, path: string): Values | null {
    const members = readMembers(input);
    if (members === null) return this.#reportInvalid(path, 'must be an object');

    const values = this.#coerceFields(Object.values(type.getFields()), members, `${path}.`);
    for (const name in values) {
      if (values[name] != null) this.coordinates.add(`${type.name}.${name}`);
    }
    return values;
  }

  #coerceLeaf(input: RawInput, type: GraphQLLeafType, path: string): unknown {
    try {
      if ('value' in input) return type.coerceInputValue(input.value);
      // Only `JSON` has literals with variables inside, and lacks `coerceInputLiteral`.
      if (type.coerceInputLiteral) return type.coerceInputLiteral(replaceVariables(input.node));
      return type.parseLiteral(input.node, this.#options.variables);
    } catch (error) {
      const value = 'node' in input ? valueFromASTUntyped(input.node) : input.value;
      return this.#reportInvalid(path, this.#explainInvalidLeaf(type, value, error));
    }
  }

  /** Returns a reason that can follow the path in a message, such as "must be a number". */
  #explainInvalidLeaf(type: GraphQLLeafType, value: unknown, error: unknown): string {
    if (isEnumType(type)) {
      if (this.#options.hideSuggestions) return 'must be one of the allowed values';
      const names = type.getValues().map(({ name }) => name);
      return `must be one of ${names.join(', ')}`;
    }

    // Naming the range of `Int` would mislead, because the field can have a narrower range.
    if (type.name === 'Int' && typeof value === 'number') {
      if (value >= intLimit) return 'is too large';
      if (value <= -intLimit) return 'is too small';
    }

    // The gateway's exact numeric scalars throw this message for a number that may have lost digits.
    const message = getErrorMessage(error);
    const isInexactId = type.name === 'ID' && value instanceof InexactNumber;
    if (isInexactId || message.startsWith(`${type.name} must be text here`)) {
      return 'must be sent as a string: a number with so many digits may have been rounded';
    }

    const rule = scalarRules[type.name];
    if (rule !== undefined) return rule;

    // The scalar `JSON` states the violated rule itself, as "JSON must …".
    const jsonRule = /^JSON (must .*)/.exec(message)?.[1];
    return jsonRule ?? 'is invalid';
  }

  #reportInvalid(field: string, reason: string): null {
    return this.#report({ field, code: 'INVALID', reason });
  }

  /** Records an error, and returns the null that replaces the value. */
  #report(error: InputError): null {
    // The null that replaces an invalid value must not be reported again as missing.
    const isAlreadyReported = this.errors.at(-1)?.field === error.field;
    if (!isAlreadyReported && this.errors.length < maxInputErrors) this.errors.push(error);
    return null;
  }
}
