import {
  extendSchema,
  GraphQLSchema,
  isEnumType,
  isInputObjectType,
  isObjectType,
  parse,
  type GraphQLFieldExtensions,
  type GraphQLNamedType,
  type GraphQLResolveInfo,
} from 'graphql';
import { Names } from '../model/names.js';
import { formerOf } from '../model/former-names.js';
import type { Space, SpaceField } from '../model/space.js';
import type { GivenRow } from '../query/children.js';
import type { Input } from '../query/inputs.js';
import type { Step } from '../query/write.js';
import type { MaskedWritten } from '../store/masks.js';

/**
 * The estimated size of a list: the value or the length of an argument in `by`, up to `max`, or `otherwise`. A list that lacks its
 * arguments in `by` counts with its real rows if the estimate is above the limit.
 */
export interface Items {
  readonly by?: readonly string[];
  readonly max: number;
  readonly otherwise: number;
}

export interface FieldCost {
  /** In addition to its values: for calls to the cluster, scanned rows, a transaction. */
  readonly work?: number;
  /** The work for a value of the argument `filter`. */
  readonly filter?: (given: unknown) => number;
  /** Size of the field, if it is a list. */
  readonly items?: Items;
  /** Sizes of lists that are fields of its value. */
  readonly itemsOf?: Readonly<Record<string, Items>>;
}

/** One call to the cluster, or one transaction. Rows by id share a call. */
export const callCost = 10;

export const fixed = (count: number): Items => ({ max: count, otherwise: count });

/** A generated mutation with its arguments. */
export interface PlannedMutation {
  readonly idempotencyKey: unknown;
  /** With their children. */
  readonly rows: readonly GivenRow[];
  /** The steps of its rows, then those of each list of children. @throws BadInputError */
  readonly parse: () => readonly (readonly Step[])[];
  /** `first` is the place of its first row. */
  readonly payloadOf: (written: MaskedWritten, first: number) => object;
}

declare module 'graphql' {
  interface GraphQLFieldExtensions<_TSource, _TContext, _TArgs> {
    /** Permissions. Also of input fields and enum values. */
    requires?: readonly string[];
    /** Permissions for an explicit null in an input field. */
    nullRequires?: readonly string[];
    cost?: FieldCost;
    /** The checks of the resolver, without its effects. Any value can be null. @throws BadInputError */
    checkArguments?: (args: Input) => void;
    /** True if its value can depend on the subject and the claims of the caller. */
    isPersonal?: boolean;
    /** True for the field of `Subscription` that has a live query. */
    isLive?: boolean;
    /** Of a field that no live query can have: what to do instead. */
    notLive?: string;
    /** Of a generated mutation. */
    plan?: (args: Input) => PlannedMutation;
    /** The name before it gave way to another. */
    wantedName?: string;
    /** Its name before a field was renamed: former-names.ts. */
    formerName?: string;
    /** Of the copy that has such a name. */
    presentName?: string;
    /** Why clients should no longer use it. */
    deprecation?: string;
  }
}

type Extensions = GraphQLFieldExtensions<unknown, unknown>;

/** The schema guarantees the types of source, arguments and context. */
type Resolver = (source: never, args: never, context: never, info: GraphQLResolveInfo) => unknown;

/** A field, an input field or an enum value. A field without a resolver is a property or a method of its source. */
export interface Member extends Extensions {
  readonly resolve?: Resolver;
  readonly subscribe?: Resolver;
}

/** By coordinate: `Type.field`, `Input.field`, `Enum.VALUE`. */
export type Members = Readonly<Record<string, Member>>;

/** An addition to a schema. */
export interface Addition {
  /** In the schema definition language. */
  readonly typeDefs: string;
  /** Definitions that several additions can have, by name. */
  readonly shared?: Readonly<Record<string, string>>;
  /** Scalars and enums that `typeDefs` refers to. */
  readonly types?: readonly GraphQLNamedType[];
  readonly members: Members;
}

export interface Api {
  readonly spaces: readonly Space[];
  /** Has all that the schema has so far. */
  readonly names: Names;
}

/** What one feature of the API adds for one space: types, resolvers, permissions and costs. */
export type Feature = (space: Space, api: Api) => Addition | readonly Addition[];

/** A feature that is about all spaces. */
export type SchemaFeature = (api: Api) => Addition | readonly Addition[];

export const forEachSpace =
  (...features: readonly Feature[]): SchemaFeature =>
  (api) =>
    api.spaces.flatMap((space) => {
      const additions = features.flatMap((feature) => feature(space, api));
      return space.renamedTo === null
        ? additions
        : [...additions, ...additions.map((each) => deprecateRoots(each, space))];
    });

function deprecateRoots({ members }: Addition, space: Space): Addition {
  const roots = Object.keys(members).filter((coordinate) =>
    /^(Query|Mutation|Subscription)\./.test(coordinate),
  );
  return { typeDefs: '', members: membersOf(roots, (coordinate) => [coordinate, historyOfSpace(space)]) };
}

/** For a member that leads to the rows of a space. */
export const historyOfSpace = ({ renamedTo }: Space): Member =>
  renamedTo === null ? {} : { deprecation: `The space is now named ${renamedTo}.` };

/** For a member that is named after a field, by `nameOf`. */
export const historyOf = (
  field: SpaceField,
  nameOf = ({ graphqlName }: SpaceField) => graphqlName,
): Member => ({
  ...(field.renamedFrom !== null && { formerName: nameOf(formerOf(field)) }),
  ...(field.deprecation !== null && { deprecation: field.deprecation }),
});

export function addFeatures(
  schema: GraphQLSchema,
  spaces: readonly Space[],
  features: readonly SchemaFeature[],
): GraphQLSchema {
  const names = new Names(
    Object.values(schema.getTypeMap()).flatMap((type) => [
      type.name,
      ...Object.keys(isObjectType(type) ? type.getFields() : {}).map((field) => `${type.name}.${field}`),
    ]),
  );
  const additions = spaces.length === 0 ? [] : features.flatMap((feature) => feature({ spaces, names }));
  // Generated definitions are valid, and checking those of many spaces takes long.
  return extend(schema, additions, { assumeValidSDL: true });
}

/** @throws Error if a member is not in the schema */
export function extend(
  schema: GraphQLSchema,
  additions: readonly Addition[],
  options: { readonly assumeValidSDL: boolean },
): GraphQLSchema {
  const shared = new Map(additions.flatMap((addition) => Object.entries(addition.shared ?? {})));
  const text = [...shared.values(), ...additions.map(({ typeDefs }) => typeDefs)].join('\n');
  const types = new Set(additions.flatMap((addition) => addition.types ?? []));
  const config = schema.toConfig();
  const typed = new GraphQLSchema({ ...config, types: [...config.types, ...types] });
  const extended =
    text.trim() === '' ? typed : extendSchema(typed, parse(text, { noLocation: true }), options);
  for (const [coordinate, member] of additions.flatMap(({ members }) => Object.entries(members))) {
    const { resolve, subscribe, ...extensions } = member;
    const target = findMember(extended, coordinate);
    if (target === undefined) throw new Error(`${coordinate} is not in the schema`);
    Object.assign(target, resolve && { resolve }, subscribe && { subscribe });
    target.extensions = { ...target.extensions, ...extensions };
  }
  return extended;
}

export function findMember(
  schema: GraphQLSchema,
  coordinate: string,
): { extensions: Extensions } | undefined {
  const [typeName = '', name = ''] = coordinate.split('.');
  const type = schema.getType(typeName);
  if (isEnumType(type)) return type.getValue(name) ?? undefined;
  return isObjectType(type) || isInputObjectType(type) ? type.getFields()[name] : undefined;
}

/** The extensions of all members, with their coordinates. */
export function* extensionsIn(schema: GraphQLSchema): Iterable<readonly [string, Extensions]> {
  for (const type of Object.values(schema.getTypeMap())) {
    const fields = isObjectType(type) || isInputObjectType(type) ? Object.values(type.getFields()) : [];
    for (const { name, extensions } of isEnumType(type) ? type.getValues() : fields)
      yield [`${type.name}.${name}`, extensions];
  }
}

export const membersOf = <T>(items: readonly T[], define: (item: T) => readonly [string, Member]): Members =>
  Object.fromEntries(items.map(define));
