import * as fc from 'fast-check';
import {
  assertObjectType,
  getNamedType,
  isEnumType,
  isInputObjectType,
  isLeafType,
  isListType,
  isNonNullType,
  isObjectType,
  isArgument,
  isRequiredArgument,
  isRequiredInputField,
  type GraphQLField,
  type GraphQLArgument,
  type GraphQLInputField,
  type GraphQLInputType,
  type GraphQLObjectType,
  type GraphQLSchema,
} from 'graphql';
import { listMutationNames, type Space } from '../../../src/records/model/space.js';
import { fingerprintFilter } from '../../../src/records/query/cursor.js';

/*
 * Valid operations on any declared spaces, in all the ways in which GraphQL can write them: values as literals, in variables, in defaults;
 * fields in fragments, under aliases, included and skipped, at every depth. Few values of everything, so that they meet.
 */

export interface Operation {
  readonly query: string;
  readonly variables: Readonly<Record<string, unknown>>;
}

/** Writes an operation down. `cursors` are those that were answered so far: it can take one of them. */
export type GeneratedOperation = (cursors: readonly string[]) => Operation;

/** As input, and as nodes store them. */
export const values: Readonly<Record<string, readonly (string | number | boolean)[]>> = {
  Base64: ['AA==', 'AQ==', 'Ag==', 'Aw==', 'BA=='],
  BigInt: [0, 1, 2, 3, '9007199254740993'],
  Boolean: [false, true],
  Date: [1, 2, 3, 4, 5].map((day) => `2030-01-0${day}`),
  DateTime: [1, 2, 3, 4, 5].map((day) => `2030-01-0${day}T00:00:00.000Z`),
  Decimal: ['0', '0.5', '1.50', '2', '3'],
  Float: [0, 0.5, 1, 1.5, 2],
  ID: ['1', '2', '3', '4', '5'],
  Int: [0, 1, 2, 3, 4],
  String: ['a', 'b', 'ab', 'ba', 'abc'],
  UUID: [1, 2, 3, 4, 5].map((digit) => `0000000${digit}-0000-4000-8000-000000000000`),
};

const valuesByType = new Map(Object.entries(values));

/** The fake cluster has no children: rules/two-worlds.test.ts generates them for a real one. */
type Member = GraphQLArgument | GraphQLInputField;

const isRequired = (member: Member): boolean =>
  isArgument(member) ? isRequiredArgument(member) : isRequiredInputField(member);

const hasChildren = ({ type }: Member): boolean => /Of\w+Input$/.test(getNamedType(type).name);

/** A cursor of an earlier response, by its index. */
class AnsweredCursor {
  constructor(readonly index: number) {}
}

type Value = fc.Arbitrary<unknown>;
type Given = Readonly<Record<string, unknown>>;

interface Selected {
  readonly type: GraphQLObjectType;
  readonly field: GraphQLField<unknown, unknown>;
  readonly given: Given;
  readonly inside: readonly Selected[];
  /** How the values of its arguments are written. */
  readonly values: 'literal' | 'variable' | 'default' | 'inside';
  readonly place: 'operation' | 'inline' | 'fragment' | 'included' | 'skipped';
}

const places = ['operation', 'operation', 'operation', 'inline', 'fragment', 'included', 'skipped'] as const;

/** From a list to the rows of a relation of a relation. */
const maxDepth = 5;

/** Filters and orders are recursive. Input objects below this level have only their required members. */
const maxInputDepth = 5;

const mutationsOf = (space: Space): readonly string[] => [
  ...listMutationNames(space),
  `update${space.names.types}`,
  `remove${space.names.types}`,
];

/** A mutation of a space, with two sets of arguments for it. */
export interface GeneratedWrite {
  readonly space: Space;
  readonly field: GraphQLField<unknown, unknown>;
  readonly given: readonly [Given, Given];
}

export class OperationGenerator {
  readonly operations: fc.Arbitrary<GeneratedOperation>;
  /** Lists whose filter leads through combinations and relations to one condition, so that little else is forbidden. */
  readonly searches: fc.Arbitrary<GeneratedOperation>;
  readonly writes: fc.Arbitrary<GeneratedWrite>;
  /** Arguments and members of input objects that have values of their own. */
  readonly #named: Readonly<Record<string, Value>>;
  readonly #selections = new Map<string, fc.Arbitrary<readonly Selected[]>>();

  constructor(schema: GraphQLSchema, spaces: readonly Space[]) {
    const cursor = fc.oneof(
      fc.nat({ max: 30 }).map((index) => new AnsweredCursor(index)),
      madeCursorOf(spaces),
    );
    const size = fc.integer({ min: 1, max: 4 });
    this.#named = {
      after: cursor,
      before: cursor,
      first: size,
      last: size,
      idempotencyKey: fc.constantFrom('one', 'two', 'three'),
      read: fc.record({ consistency: fc.constantFrom('LEADER', 'REPLICA', 'LINEARIZABLE') }),
    };
    const [query, mutation] = [schema.getQueryType(), schema.getMutationType()];
    if (query == null || mutation == null) throw new Error('There are no queries or no mutations');
    const operationsOf = (kind: string, type: GraphQLObjectType, names: readonly string[]) =>
      fc
        .array(fc.oneof(...names.map((name) => this.#field(type, fieldOf(type, name), maxDepth))), {
          minLength: 1,
          maxLength: 2,
        })
        .map(
          (selection): GeneratedOperation =>
            (cursors) =>
              new OperationWriter(cursors).write(kind, selection),
        );
    this.operations = fc.oneof(
      operationsOf(
        'query',
        query,
        spaces.flatMap(({ names: { one, many } }) => [one, many, many]),
      ),
      operationsOf('mutation', mutation, spaces.flatMap(mutationsOf)),
    );
    this.searches = fc.oneof(...spaces.map(({ names }) => this.#search(query, fieldOf(query, names.many))));
    const writes = spaces.flatMap((space) =>
      mutationsOf(space).map((name) => ({ space, field: fieldOf(mutation, name) })),
    );
    this.writes = fc.constantFrom(...writes).chain(({ space, field }) => {
      const given = this.#given(field.args);
      return fc.record({
        space: fc.constant(space),
        field: fc.constant(field),
        given: fc.tuple(given, given),
      });
    });
  }

  #search(type: GraphQLObjectType, field: Selected['field']): fc.Arbitrary<GeneratedOperation> {
    const connection = assertObjectType(getNamedType(field.type));
    const count = this.#field(connection, fieldOf(connection, 'totalCount'), 0);
    const given = this.#oneOf(
      field.args.filter(({ name }) => name === 'filter'),
      0,
    );
    return fc.tuple(this.#field(type, field, 1), given, count).map(
      ([list, args, inner]) =>
        (cursors) =>
          new OperationWriter(cursors).write('query', [{ ...list, given: args, inside: [inner] }]),
    );
  }

  /** One member at each level. */
  #oneOf(members: readonly Member[], depth: number): fc.Arbitrary<Given> {
    if (depth > maxInputDepth) return fc.constant({});
    return fc.constantFrom(...members).chain(({ name, type }) => {
      const inner = getNamedType(type);
      const value = isInputObjectType(inner)
        ? this.#oneOf(Object.values(inner.getFields()), depth + 1)
        : this.#nonNull(inner, depth);
      return value.map((one) => ({ [name]: isListType(type) ? [one] : one }));
    });
  }

  /** Values for the arguments of a field, or the members of an input object: all that are required, and few others. */
  #given(members: readonly Member[], depth = 0): fc.Arbitrary<Given> {
    const required = members.filter(isRequired);
    const others = members.filter((member) => !isRequired(member) && !hasChildren(member));
    return fc
      .subarray(others, { maxLength: Math.min(depth > maxInputDepth ? 0 : 3, others.length) })
      .chain((chosen) =>
        fc.record(
          Object.fromEntries(
            [...required, ...chosen].map(({ name, type }) => [
              name,
              this.#named[name] ?? this.#value(type, depth),
            ]),
          ),
        ),
      );
  }

  #value(type: GraphQLInputType, depth: number): Value {
    if (!isNonNullType(type)) return fc.option(this.#nonNull(type, depth), { freq: 4 });
    return this.#nonNull(type.ofType, depth);
  }

  #nonNull(type: GraphQLInputType, depth: number): Value {
    if (isListType(type)) return fc.array(this.#value(type.ofType, depth), { maxLength: 2 });
    if (isEnumType(type)) {
      // The fake nodes compute no derived fields, which an order by a label needs.
      const served = type.getValues().filter(({ description }) => !description?.startsWith('The label'));
      return fc.constantFrom(...served.map(({ name }) => name));
    }
    if (isInputObjectType(type)) return this.#given(Object.values(type.getFields()), depth + 1);
    return fc.constantFrom(...(valuesByType.get(String(type)) ?? []));
  }

  #field(
    type: GraphQLObjectType,
    field: GraphQLField<unknown, unknown>,
    depth: number,
  ): fc.Arbitrary<Selected> {
    const inner = getNamedType(field.type);
    return fc.record({
      type: fc.constant(type),
      field: fc.constant(field),
      given: this.#given(field.args),
      inside: isObjectType(inner) ? this.#selection(inner, depth - 1) : fc.constant([]),
      values: fc.constantFrom('literal', 'variable', 'default', 'inside'),
      place: fc.constantFrom(...places),
    });
  }

  #selection(type: GraphQLObjectType, depth: number): fc.Arbitrary<readonly Selected[]> {
    const key = `${type.name} ${depth}`;
    const known = this.#selections.get(key);
    if (known !== undefined) return known;
    const fields = Object.values(type.getFields()).filter(
      (field) => depth > 0 || isLeafType(getNamedType(field.type)),
    );
    const selection = fc.array(fc.oneof(...fields.map((field) => this.#field(type, field, depth))), {
      minLength: 1,
      maxLength: 3,
    });
    this.#selections.set(key, selection);
    return selection;
  }
}

function fieldOf(type: GraphQLObjectType, name: string): GraphQLField<unknown, unknown> {
  const field = type.getFields()[name];
  if (field === undefined) throw new Error(`${type.name} has no field ${name}`);
  return field;
}

/** A cursor that no response had, of any order. */
function madeCursorOf(spaces: readonly Space[]): Value {
  const orders = spaces.flatMap(({ fields }) => fields.map(({ name, index }) => ({ name, index })));
  return fc
    .tuple(fc.constantFrom(...orders), fc.constantFrom(...Object.values(values).flat()), fc.nat({ max: 5 }))
    .map(([{ name, index }, value, id]) => [name, fingerprintFilter({}), ...(index === 0 ? [] : [value]), id])
    .map((parts) => Buffer.from(JSON.stringify(parts)).toString('base64url'));
}

/** Writes one operation, with its variables and fragments. */
class OperationWriter {
  readonly #cursors: readonly string[];
  readonly #variables: Record<string, unknown> = {};
  readonly #definitions: string[] = [];
  readonly #fragments: string[] = [];
  #fields = 0;

  constructor(cursors: readonly string[]) {
    this.#cursors = cursors;
  }

  write(kind: string, selection: readonly Selected[]): Operation {
    const text = this.#selection(selection);
    const definitions = this.#definitions.length === 0 ? '' : `(${this.#definitions.join(' ')})`;
    return {
      query: `${kind} ${definitions} ${text} ${this.#fragments.join(' ')}`,
      variables: this.#variables,
    };
  }

  #selection(selection: readonly Selected[]): string {
    return selection.length === 0
      ? ''
      : `{ ${selection.map((selected) => this.#field(selected)).join(' ')} }`;
  }

  #field({ type, field, given, inside, values: how, place }: Selected): string {
    const list = field.args
      .filter(({ name }) => name in given)
      .map((argument) => `${argument.name}: ${this.#value(argument.type, given[argument.name], how)}`);
    const name = `f${this.#fields++}: ${field.name}${list.length === 0 ? '' : `(${list.join(' ')})`}`;
    const selection = this.#selection(inside);
    switch (place) {
      case 'operation':
        return `${name} ${selection}`;
      case 'included':
        return `${name} @include(if: ${this.#variable('Boolean!', true)}) ${selection}`;
      case 'skipped':
        return `${name} @skip(if: ${this.#variable('Boolean!', true)}) ${selection}`;
      case 'inline':
        return `... { ... on ${type.name} { ${name} ${selection} } }`;
      case 'fragment': {
        const fragment = `Part${this.#fragments.length}`;
        this.#fragments.push(`fragment ${fragment} on ${type.name} { ${name} ${selection} }`);
        return `...${fragment}`;
      }
      default:
        return place satisfies never;
    }
  }

  #value(type: GraphQLInputType, given: unknown, how: Selected['values']): string {
    // A cursor of no list, as long as none was answered.
    const value =
      given instanceof AnsweredCursor
        ? (this.#cursors[given.index % Math.max(1, this.#cursors.length)] ?? 'none')
        : given;
    if (how === 'literal') return literal(type, value);
    const inner = isNonNullType(type) ? type.ofType : type;
    if (how !== 'inside' || !isInputObjectType(inner) || value === null) {
      return how === 'default' && value !== null
        ? this.#define(`${String(type)} = ${literal(type, value)}`)
        : this.#variable(type, value);
    }
    const members = Object.values(inner.getFields())
      .filter(({ name }) => name in Object(value))
      .map((member) => `${member.name}: ${this.#variable(member.type, Object(value)[member.name])}`);
    return `{ ${members.join(' ')} }`;
  }

  #variable(type: GraphQLInputType | string, value: unknown): string {
    const name = this.#define(String(type));
    this.#variables[name.slice(1)] = value;
    return name;
  }

  #define(type: string): string {
    const name = `$v${this.#definitions.length}`;
    this.#definitions.push(`${name}: ${type}`);
    return name;
  }
}

function literal(type: GraphQLInputType, value: unknown): string {
  if (isNonNullType(type)) return literal(type.ofType, value);
  if (value === null) return 'null';
  if (isListType(type) && Array.isArray(value)) {
    return `[${value.map((item) => literal(type.ofType, item)).join(' ')}]`;
  }
  if (isEnumType(type) && typeof value === 'string') return value;
  if (!isInputObjectType(type)) return JSON.stringify(value);
  const members = Object.values(type.getFields()).filter(({ name }) => name in Object(value));
  return `{${members.map(({ name, type: inner }) => `${name}: ${literal(inner, Object(value)[name])}`).join(' ')}}`;
}
