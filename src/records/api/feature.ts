import {
  isEnumType,
  isInputObjectType,
  isObjectType,
  type GraphQLFieldExtensions,
  type GraphQLNamedType,
  type GraphQLResolveInfo,
  type GraphQLSchema,
} from 'graphql';
import type { NameRegistry } from '../model/names.js';
import { toFormerField } from '../model/former-names.js';
import type { Space, SpaceField } from '../model/space.js';
import type { UnparsedRow } from '../query/children.js';
import type { Input } from '../query/inputs.js';
import type { WriteStep } from '../query/write.js';
import type { MaskedWritten } from '../store/masks.js';

/*
 * The GraphQL API of the spaces is assembled from features. A feature is a function that returns type definitions, and the resolvers and
 * metadata of their members. A member is a field, an input field or an enum value, and is addressed by its coordinate, such as
 * `Employee.salary`.
 */

/** How to estimate the size of a list, for the cost limit of an operation. */
export interface ListSizeEstimate {
  /**
   * The arguments whose value or length is the size, such as `first`. If an operation omits these arguments, and its
   * estimated cost is above the limit, it still runs, and the list is charged for the rows that it actually returns.
   */
  readonly by?: readonly string[];
  readonly max: number;
  /** The size if no argument determines the size. */
  readonly otherwise: number;
  /** The argument without which the list has at most one item. */
  readonly singleWithout?: string;
}

export interface FieldCost {
  /** The cost of database calls, scanned rows or a transaction. It is added to the cost of the returned values. */
  readonly work?: number;
  /** Returns the additional cost for a value of the argument `filter`. */
  readonly filter?: (filter: unknown) => number;
  /** The size of the field, if the field is a list. */
  readonly items?: ListSizeEstimate;
  /** The sizes of lists inside the returned object, by field name, such as `nodes` in a connection. */
  readonly nestedListSizes?: Readonly<Record<string, ListSizeEstimate>>;
}

/** The cost of one database call, or of one transaction. Rows that are read by id share a call. */
export const callCost = 10;

/** Returns a list size that depends on no argument. */
export const createFixedListSize = (count: number): ListSizeEstimate => ({ max: count, otherwise: count });

/** A generated mutation that is bound to its arguments, but not yet validated or applied. */
export interface PlannedMutation {
  readonly idempotencyKey: unknown;
  /** The input rows, followed by the child rows that are nested in them. */
  readonly rows: readonly UnparsedRow[];
  /**
   * Returns the steps of the write, each of which changes one row. The first list has the steps of the top-level rows, and
   * a further list follows for each list of children.
   * @throws BadInputError
   */
  readonly parse: () => readonly (readonly WriteStep[])[];
  /** Builds the GraphQL result. `firstRowIndex` is the position of this mutation's first row among all written rows. */
  readonly buildPayload: (written: MaskedWritten, firstRowIndex: number) => object;
}

declare module 'graphql' {
  interface GraphQLFieldExtensions<_TSource, _TContext, _TArgs> {
    /** The permissions that a client needs to use this field, input field or enum value. */
    requires?: readonly string[];
    /** The permissions that a client needs to pass an explicit null in this input field. */
    nullRequires?: readonly string[];
    cost?: FieldCost;
    /** The stored fields that a field of a row type reads from its row. If it is absent, the resolver gets whole rows. */
    usesFields?: readonly SpaceField[];
    /**
     * True for a nullable field whose resolver needs only the id of its row. The executor can then start the resolver
     * before the row has been read: base/previews.ts.
     */
    needsOnlyId?: boolean;
    /**
     * Validates the arguments as the resolver does, without any effect. It finds further errors in a request that is
     * already refused, so any value can be null, in place of a value of the wrong type.
     * @throws BadInputError
     */
    checkArguments?: (args: Input) => void;
    /** True if the field's value can depend on the subject and the claims of the caller. */
    isPersonal?: boolean;
    /** True for the field of `Subscription` that has a live query. */
    isLive?: boolean;
    /** Set if live queries cannot select the field. The text tells the client what to do instead. */
    notLive?: string;
    /** Binds a generated mutation to its arguments. Absent on all other fields. */
    plan?: (args: Input) => PlannedMutation;
    /** The name that the field would have without a name conflict. */
    wantedName?: string;
    /** The name that the member had before a rename. former-names.ts adds a deprecated alias with this name. */
    formerName?: string;
    /** The current name of the member for which this member is a deprecated alias. */
    presentName?: string;
    /** The reason why clients should no longer use the member. */
    deprecation?: string;
  }
}

type Extensions = GraphQLFieldExtensions<unknown, unknown>;

/** Any resolver. `never` lets each resolver declare its own parameter types, which the schema guarantees. */
type Resolver = (source: never, args: never, context: never, info: GraphQLResolveInfo) => unknown;

/** The resolvers and metadata of a member. Without a resolver, a field is read from the source object's property or method. */
export interface SchemaMember extends Extensions {
  readonly resolve?: Resolver;
  readonly subscribe?: Resolver;
}

export type SchemaMembers = Readonly<Record<string, SchemaMember>>;

/** An addition whose whole text exists from the start. A schema gets each such object once, so several spaces can share it. */
export interface WrittenAddition {
  /** Definitions in the GraphQL schema definition language. */
  readonly typeDefs?: string;
  /** Scalars and enums that definitions refer to. */
  readonly types?: readonly GraphQLNamedType[];
  /** By coordinate. */
  readonly members?: SchemaMembers;
}

/** Returns the definitions of fields or enum values in the schema definition language, and their members by name. */
export type GenerateMembers = () => { readonly definitions: string; readonly members?: SchemaMembers };

/** A type that is generated when it is first used. */
export interface GeneratedType {
  readonly keyword: 'type' | 'input' | 'enum';
  readonly name: string;
  readonly description?: string | undefined;
  /** The name of a row type. This type gets the fields that the row type has so far. A field that is added later replaces its copy. */
  readonly copiesFieldsOf?: string;
  readonly generate: GenerateMembers;
}

/** Further fields of a type, which are generated when they are first used. */
export interface GeneratedFields {
  readonly typeName: string;
  readonly isInput?: boolean;
  readonly names: readonly string[];
  readonly generate: GenerateMembers;
}

export type SchemaAddition = WrittenAddition | GeneratedType | GeneratedFields;

export interface FeatureContext {
  readonly spaces: readonly Space[];
  /** The allocator of GraphQL names, which knows all names that the schema has so far. */
  readonly names: NameRegistry;
}

/** Returns what a feature adds for one space. This runs for all spaces at each reload, so it should only choose names. */
export type SpaceFeature = (space: Space, api: FeatureContext) => readonly SchemaAddition[];

/** Returns what a feature adds for all spaces, in portions. The gateway can serve requests between two portions. */
export type SchemaFeature = (api: FeatureContext) => Iterable<readonly SchemaAddition[]>;

/** Combines features into one that applies them to every space. */
export function forEachSpace(...features: readonly SpaceFeature[]): SchemaFeature {
  return function* (api) {
    for (const space of api.spaces) {
      for (const feature of features) yield feature(space, api);
    }
  };
}

/** Adds a query, a mutation or a subscription of a space. It is deprecated if the space only keeps a former API working. */
export function defineRootField(
  space: Space,
  { root, name }: { readonly root: 'Query' | 'Mutation' | 'Subscription'; readonly name: string },
  generateField: () => { readonly definition: string; readonly member: SchemaMember },
): GeneratedFields {
  function generate() {
    const { definition, member } = generateField();
    return { definitions: definition, members: { [name]: { ...member, ...buildSpaceDeprecation(space) } } };
  }
  return { typeName: root, names: [name], generate };
}

/** Returns the metadata that deprecates a member which uses a space by its former name. Empty for a current space. */
export const buildSpaceDeprecation = ({ renamedTo }: Space): SchemaMember =>
  renamedTo === null ? {} : { deprecation: `The space is now named ${renamedTo}.` };

/**
 * Returns the former name and the deprecation reason, if any, for a member that is named after a field.
 * `toMemberName` derives the name of the member from the field.
 */
export function buildFieldDeprecation(
  field: SpaceField,
  toMemberName = ({ graphqlName }: SpaceField) => graphqlName,
): SchemaMember {
  const member: SchemaMember = {};
  if (field.renamedFrom !== null) member.formerName = toMemberName(toFormerField(field));
  if (field.deprecation !== null) member.deprecation = field.deprecation;
  return member;
}

/** Returns the member at a coordinate, or undefined if the schema has no such member. */
export function findMember(
  schema: GraphQLSchema,
  coordinate: string,
): { extensions: Extensions } | undefined {
  const [typeName = '', name = ''] = coordinate.split('.');
  return findMemberOfType(schema.getType(typeName), name);
}

export function findMemberOfType(
  type: GraphQLNamedType | undefined,
  name: string,
): { extensions: Extensions } | undefined {
  // `getValue` would index the values before their aliases are added.
  if (isEnumType(type)) return type.getValues().find((value) => value.name === name);
  return isObjectType(type) || isInputObjectType(type) ? type.getFields()[name] : undefined;
}

/** Builds one member for each item. */
export function buildSchemaMembers<T>(
  items: readonly T[],
  toEntry: (item: T) => readonly [key: string, member: SchemaMember],
): Record<string, SchemaMember> {
  // For an object with a prototype, V8 would create a hidden class for each key.
  const members: Record<string, SchemaMember> = Object.create(null);
  for (const [key, member] of items.map(toEntry)) members[key] = member;
  return members;
}
