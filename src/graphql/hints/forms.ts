import {
  getNamedType,
  getNullableType,
  isEnumType,
  isInputObjectType,
  isLeafType,
  isListType,
  isNonNullType,
  isUnionType,
  type GraphQLField,
  type GraphQLInputType,
  type GraphQLOutputType,
  type GraphQLType,
} from 'graphql';
import { isObject } from '../../base/json.js';
import { hasDefault, type InputWithDefault } from '../execution/default-values.js';

/* Builds examples from the schema, and prints the forms that hints show. */

export type Field = GraphQLField<unknown, unknown>;
export type Values = Readonly<Record<string, unknown>>;

/** An argument, or a field of an input object. */
export interface Input extends InputWithDefault {
  readonly name: string;
}

/** Stands for `$name` in a value that is otherwise JSON. */
export class Variable {
  readonly name: string;
  /** Undefined if the schema lacks the declared type. */
  readonly type: GraphQLType | undefined;

  constructor(name: string, type: GraphQLType | undefined) {
    this.name = name;
    this.type = type;
  }
}

export const isValues = (value: unknown): value is Values => isObject(value) && !(value instanceof Variable);

/** As everywhere in GraphQL, a single value counts as a list of one item. */
export const toList = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [value]);

export const isRequired = (input: Input): boolean => isNonNullType(input.type) && !hasDefault(input);

export const isList = (type: GraphQLType): boolean => isListType(getNullableType(type));

/** Returns the fields of an input object, also inside a list. A scalar or enum has no fields. */
export function listInputs(type: GraphQLInputType): readonly Input[] {
  const namedType = getNamedType(type);
  return isInputObjectType(namedType) ? Object.values(namedType.getFields()) : [];
}

/** Returns the fields that can be selected on a type, and are not deprecated. */
export function listFields(type: GraphQLOutputType): readonly Field[] {
  const namedType = getNamedType(type);
  if (isLeafType(namedType) || isUnionType(namedType)) return [];
  return Object.values(namedType.getFields()).filter((field) => field.deprecationReason == null);
}

const scalarExamples: Values = {
  Base64: 'aGk=',
  BigInt: '42',
  Boolean: true,
  Date: '2026-01-31',
  DateTime: '2026-01-31T12:00:00Z',
  Decimal: '12.50',
  Float: 1.5,
  ID: 1,
  Int: 1,
  JSON: {},
  UUID: '6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234',
};

/** Returns a value of the type, with only the required fields. */
export function buildExample(
  expectedType: GraphQLInputType,
  enclosing: readonly GraphQLType[] = [],
): unknown {
  const type = getNullableType(expectedType);
  if (isListType(type)) {
    const isRecursive = enclosing.includes(getNamedType(type));
    return isRecursive ? [] : [buildExample(type.ofType, enclosing)];
  }
  if (isEnumType(type)) return type.getValues()[0]?.name;
  if (isLeafType(type)) return scalarExamples[type.name] ?? 'text';

  const required = listInputs(type).filter(isRequired);
  return Object.fromEntries(
    required.map((input) => [input.name, buildExample(input.type, [...enclosing, type])]),
  );
}

/** Prints a field with its arguments, such as `employee(id: 1)`. */
export function printCall({ name, args }: Field, values: Values): string {
  const printed = printMembers(values, args);
  return printed === '' ? name : `${name}(${printed})`;
}

function printMembers(values: Values, inputs: readonly Input[]): string {
  const members = Object.entries(values).map(([key, value]) => {
    const input = inputs.find(({ name }) => name === key);
    return `${key}: ${printValue(value, input?.type)}`;
  });
  return members.join(', ');
}

/** `type` is undefined inside a value of the scalar `JSON`. */
function printValue(value: unknown, type: GraphQLInputType | undefined): string {
  if (value instanceof Variable) return `$${value.name}`;
  if (Array.isArray(value)) return `[${value.map((item) => printValue(item, type)).join(', ')}]`;
  if (isValues(value)) {
    const members = printMembers(value, type === undefined ? [] : listInputs(type));
    return members === '' ? '{}' : `{ ${members} }`;
  }
  return isEnumType(getNamedType(type)) ? String(value) : JSON.stringify(value);
}

const wrapsRows = (type: GraphQLOutputType): boolean =>
  /(Connection|Edge|History|Payload)_*$/.test(getNamedType(type).name);

/** Prints a short selection set after a space, such as ` { nodes { id name } }`. Empty for a scalar or enum. */
export function printSelection(type: GraphQLOutputType): string {
  if (isLeafType(getNamedType(type))) return '';

  const fields = listFields(type).filter(({ args }) => !args.some(isRequired));
  const leaves = fields.filter((field) => isLeafType(getNamedType(field.type)));
  const objects = fields.filter((field) => !leaves.includes(field) && !wrapsRows(field.type));
  const rows = objects.find(({ name }) => name === 'nodes') ?? objects[0];
  if (wrapsRows(type) && rows !== undefined) return ` { ${rows.name}${printSelection(rows.type)} }`;

  const nonNullFirst = leaves.toSorted(
    (first, second) => Number(isNonNullType(second.type)) - Number(isNonNullType(first.type)),
  );
  const names = nonNullFirst.slice(0, 2).map(({ name }) => name);
  return ` { ${names.join(' ') || '__typename'} }`;
}

// A hint lists this many names at most.
const maxNames = 12;

export function listNames(items: readonly { readonly name: string }[]): string {
  const names = items
    .slice(0, maxNames)
    .map(({ name }) => name)
    .join(', ');
  return items.length > maxNames ? `${names} and ${items.length - maxNames} more` : names;
}
