import {
  GraphQLSchema,
  isInputObjectType,
  isObjectType,
  type GraphQLInputObjectType,
  type GraphQLNamedType,
  type GraphQLObjectType,
  type GraphQLSchemaConfig,
} from 'graphql';
import type { SlicedWork } from '../../base/slices.js';

/*
 * A space has dozens of generated types, and clients use few of them. So a generated type is deferred: it gets its fields at the first
 * call of `getFields`. Code that reads or changes the fields of all types must use `forEachType`, or it would build them all.
 */

type DeferrableType = GraphQLObjectType | GraphQLInputObjectType;

export const isDeferrable = (type: GraphQLNamedType): type is DeferrableType =>
  isObjectType(type) || isInputObjectType(type);

type VisitType = (type: GraphQLNamedType) => void;

interface Deferrals {
  /** The types that have no fields yet. */
  readonly types: Set<GraphQLNamedType>;
  readonly builtTypes: GraphQLNamedType[];
  /** What each of these types will undergo, in this order. */
  readonly visitors: VisitType[];
}

const deferralsBySchema = new WeakMap<GraphQLSchema, Deferrals>();

/** Creates a schema without building the fields of `deferredTypes`. `config.types` must have every type that those fields refer to. */
export function createSchemaWithDeferredTypes(
  config: GraphQLSchemaConfig,
  deferredTypes: readonly DeferrableType[],
): GraphQLSchema {
  // The constructor searches the fields of all types for further types.
  for (const type of deferredTypes) type.getFields = getNoFields;
  const schema = new GraphQLSchema(config);

  const types = new Set<GraphQLNamedType>(deferredTypes);
  const builtTypes = Object.values(schema.getTypeMap()).filter((type) => !types.has(type));
  const deferrals: Deferrals = { types, builtTypes, visitors: [] };
  deferralsBySchema.set(schema, deferrals);
  for (const type of deferredTypes) deferFields(type, deferrals);
  return schema;
}

const getNoFields = () => ({});

function deferFields(type: DeferrableType, { types, builtTypes, visitors }: Deferrals): void {
  function getFieldsAtFirstUse() {
    // This uncovers the method of the class.
    Reflect.deleteProperty(type, 'getFields');
    types.delete(type);
    builtTypes.push(type);
    try {
      for (const visit of visitors) visit(type);
    } catch (error) {
      // Fields that have missed a visitor can lack their permission checks, and must never be used.
      type.getFields = () => {
        throw error;
      };
    }
    return type.getFields();
  }
  Object.assign(type, { getFields: getFieldsAtFirstUse });
}

export const isDeferred = (schema: GraphQLSchema, type: GraphQLNamedType): boolean =>
  deferralsBySchema.get(schema)?.types.has(type) === true;

/** Returns the types that are not deferred, or have got their fields. */
export const listBuiltTypes = (schema: GraphQLSchema): readonly GraphQLNamedType[] => [
  ...(deferralsBySchema.get(schema)?.builtTypes ?? Object.values(schema.getTypeMap())),
];

/** Visits each type once: a built type now, and a deferred type before its fields are first used. */
export function* forEachType(schema: GraphQLSchema, visit: VisitType): SlicedWork {
  const builtTypes = listBuiltTypes(schema);
  deferralsBySchema.get(schema)?.visitors.push(visit);
  for (const type of builtTypes) {
    visit(type);
    yield;
  }
}

/** Builds the fields of all deferred types. */
export function* buildDeferredTypes(schema: GraphQLSchema): SlicedWork {
  for (const type of deferralsBySchema.get(schema)?.types ?? []) {
    if ('getFields' in type) type.getFields();
    yield;
  }
}

/** Returns a view of a schema that lists only these types. It is for functions of graphql-js that would build every type. */
export function selectTypes(schema: GraphQLSchema, types: readonly GraphQLNamedType[]): GraphQLSchema {
  const typeMap = Object.fromEntries(types.map((type) => [type.name, type]));
  return Object.create(schema, { getTypeMap: { value: () => typeMap } });
}
