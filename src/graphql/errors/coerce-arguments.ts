import {
  getNullableType,
  isEnumType,
  isInputObjectType,
  isListType,
  isNonNullType,
  Kind,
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
import { maxInputErrors, messageOf, requiredInput, type InputError } from '../../base/errors.js';

type Values = Readonly<Record<string, unknown>>;

interface CoercionOptions {
  readonly definitions: readonly VariableDefinitionNode[];
  /** As the client sent them. */
  readonly variables: Values;
  readonly hideSuggestions: boolean;
}

/** A part of the document, or of a variable. */
type Given = { readonly node: ValueNode } | { readonly value: unknown };

// Ends the recursion in a deeply nested variable, and cuts the name of an unknown field.
const maxPathLength = 1000;

const scalarRules: Readonly<Record<string, string>> = {
  Base64: 'must be Base64, such as "aGk="',
  BigInt: 'must be a whole number, such as "42"',
  Boolean: 'must be true or false',
  Date: 'must be a day without a time, such as "2026-01-31"',
  DateTime: 'must be a date with time and offset, such as "2026-01-31T12:00:00Z"',
  Decimal: 'must be a number of up to 38 digits, such as "12.50"',
  Float: 'must be a number',
  ID: 'must be an id',
  Int: 'must be a whole number',
  String: 'must be a text',
  UUID: 'must be a UUID, such as "6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234"',
};

const literalsOf = (nodes: readonly (ArgumentNode | ObjectFieldNode)[]): Map<string, Given> =>
  new Map(nodes.map(({ name, value }) => [name.value, { node: value }]));

/** Null if it is no object. */
function membersOf(given: Given): Map<string, Given> | null {
  if ('node' in given) return given.node.kind === Kind.OBJECT ? literalsOf(given.node.fields) : null;
  if (typeof given.value !== 'object' || Array.isArray(given.value)) return null;
  return new Map(Object.entries(given.value ?? {}).map(([name, value]) => [name, { value }]));
}

/** A single value is a list of one. */
function itemsOf(given: Given): readonly Given[] {
  if ('value' in given) return [given.value].flat().map((value) => ({ value }));
  return given.node.kind === Kind.LIST ? given.node.values.map((node) => ({ node })) : [given];
}

/** Coerces the arguments of one field like graphql-js, but continues after an invalid value, which becomes null. */
export class ArgumentCoercion {
  readonly errors: InputError[] = [];
  /** The input fields that have a value, as `Input.field`. */
  readonly coordinates = new Set<string>();
  readonly #options: CoercionOptions;

  constructor(options: CoercionOptions) {
    this.#options = options;
  }

  coerce(args: readonly GraphQLArgument[], nodes: readonly ArgumentNode[]): Values {
    return this.#fields(args, literalsOf(nodes), '');
  }

  #fields(
    fields: readonly (GraphQLArgument | GraphQLInputField)[],
    members: Map<string, Given>,
    prefix: string,
  ): Values {
    const values: Record<string, unknown> = Object.create(null);
    for (const { name, type, defaultValue } of fields) {
      const given = members.get(name) ?? { value: undefined };
      const value = this.#value(given, type, prefix + name);
      values[name] = this.#require(value === undefined ? defaultValue : value, type, prefix + name);
      members.delete(name);
    }
    for (const name of members.keys()) this.#invalid(prefix + name.slice(0, maxPathLength), 'is unknown');
    return values;
  }

  #require(value: unknown, type: GraphQLInputType, path: string): unknown {
    return value == null && isNonNullType(type) ? this.#report(requiredInput(path)) : value;
  }

  #value(given: Given, expected: GraphQLInputType, path: string): unknown {
    if (this.errors.length === maxInputErrors) return null;
    if (path.length > maxPathLength) return this.#invalid(path, 'is nested too deeply');
    if ('value' in given && given.value == null) return given.value;
    if ('node' in given && given.node.kind === Kind.NULL) return null;
    if ('node' in given && given.node.kind === Kind.VARIABLE)
      return this.#variable(given.node.name.value, expected, path);
    const type = getNullableType(expected);
    if (isInputObjectType(type)) return this.#object(given, type, path);
    if (!isListType(type)) return this.#leaf(given, type, path);
    return itemsOf(given).map((item, index) => {
      const itemPath = `${path}[${index}]`;
      return this.#require(this.#value(item, type.ofType, itemPath), type.ofType, itemPath);
    });
  }

  #variable(name: string, type: GraphQLInputType, path: string): unknown {
    const { definitions, variables } = this.#options;
    const definition = definitions.find(({ variable }) => variable.name.value === name);
    const sent = Object.hasOwn(variables, name) ? variables[name] : undefined;
    const node = sent === undefined ? definition?.defaultValue : undefined;
    const value = this.#value(node ? { node } : { value: sent }, type, path);
    return value == null && definition?.type.kind === Kind.NON_NULL_TYPE
      ? this.#report(requiredInput(path))
      : value;
  }

  #object(given: Given, type: GraphQLInputObjectType, path: string): Values | null {
    const members = membersOf(given);
    if (members === null) return this.#invalid(path, 'must be an object');
    const values = this.#fields(Object.values(type.getFields()), members, `${path}.`);
    for (const name in values) if (values[name] != null) this.coordinates.add(`${type.name}.${name}`);
    return values;
  }

  #leaf(given: Given, type: GraphQLLeafType, path: string): unknown {
    try {
      return 'node' in given
        ? type.parseLiteral(given.node, this.#options.variables)
        : type.parseValue(given.value);
    } catch (error) {
      const value = 'node' in given ? valueFromASTUntyped(given.node) : given.value;
      return this.#invalid(path, this.#reasonOf(type, value, error));
    }
  }

  #reasonOf(type: GraphQLLeafType, value: unknown, error: unknown): string {
    if (isEnumType(type)) {
      const names = type.getValues().map(({ name }) => name);
      return `must be one of ${this.#options.hideSuggestions ? 'the allowed values' : names.join(', ')}`;
    }
    // The limits of `Int` would mislead: those of the field can be narrower.
    if (type.name === 'Int' && typeof value === 'number' && Math.abs(value) >= 2 ** 31)
      return value > 0 ? 'is too large' : 'is too small';
    const message = messageOf(error);
    if (message.startsWith(`${type.name} must be text here`))
      return 'must be sent as a text in quotes: a number with so many digits can be a rounded one';
    return scalarRules[type.name] ?? /^JSON (must .*)/.exec(message)?.[1] ?? 'is invalid';
  }

  #invalid(field: string, reason: string): null {
    return this.#report({ field, code: 'INVALID', reason });
  }

  /** One error for each field: the null that replaces an invalid value is not reported as missing. */
  #report(error: InputError): null {
    if (this.errors.length < maxInputErrors && this.errors.at(-1)?.field !== error.field)
      this.errors.push(error);
    return null;
  }
}
