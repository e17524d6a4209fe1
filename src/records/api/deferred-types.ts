import { GraphQLSchema, OperationTypeNode, type GraphQLInterfaceType, type GraphQLNamedType } from 'graphql';
import type { SlicedWork } from '../../base/slices.js';

/*
 * A space has dozens of generated types and root fields, and clients use few of them. So they are deferred: a schema knows only their
 * names until they are first read. Code that changes the fields of all types must use `forEachType`, or it would build them all.
 *
 * In these functions, a root type appears as several parts. Each is an object type with the root type's name and some of its fields.
 */

export const isRootTypeName = (name: string): boolean => ['Query', 'Mutation', 'Subscription'].includes(name);

type VisitType = (type: GraphQLNamedType) => void;

/** The state of the deferred types of one schema. */
export class Deferrals {
  readonly builtTypes: GraphQLNamedType[] = [];
  /** What each further type will undergo, in this order. */
  readonly visitors: VisitType[] = [];
  /** Returns the text from which a type is built. Null for a type that is not generated. */
  readonly printSource: (typeName: string) => string | null;

  constructor(printSource: Deferrals['printSource']) {
    this.printSource = printSource;
  }

  /** Call it when a type has got its fields. */
  complete(type: GraphQLNamedType): void {
    this.builtTypes.push(type);
    for (const visit of this.visitors) visit(type);
  }
}

export const deferralsBySchema = new WeakMap<GraphQLSchema, Deferrals>();

/** Returns the types that have got their fields. */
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

/** Builds all root fields. Reading them at once would hold the gateway, because there are a dozen for each space. */
export function* buildRootFields(schema: GraphQLSchema): SlicedWork {
  for (const operation of Object.values(OperationTypeNode)) {
    const fields = schema.getRootType(operation)?.getFields() ?? {};
    for (const name of Object.keys(fields)) {
      Reflect.get(fields, name);
      yield;
    }
  }
}

/** True if two schemas generate a type from the same text. */
export function isGeneratedAlike(
  typeName: string,
  schemas: readonly [GraphQLSchema, GraphQLSchema],
): boolean {
  const [first, second] = schemas.map((schema) => deferralsBySchema.get(schema)?.printSource(typeName));
  return first != null && first === second;
}

/**
 * Returns a view of a schema that lists only these types. It is for functions of graphql-js that would build every type. The view does not
 * inherit `assumeValid`.
 */
export function selectTypes(schema: GraphQLSchema, types: readonly GraphQLNamedType[]): GraphQLSchema {
  const typeMap = Object.fromEntries(types.map((type) => [type.name, type]));
  return Object.assign(new GraphQLSchema({ directives: schema.getDirectives() }), {
    getTypeMap: () => typeMap,
    getType: (name: string) => (Object.hasOwn(typeMap, name) ? typeMap[name] : undefined),
    getQueryType: () => schema.getQueryType(),
    getMutationType: () => schema.getMutationType(),
    getSubscriptionType: () => schema.getSubscriptionType(),
    getImplementations: (type: GraphQLInterfaceType) => schema.getImplementations(type),
  });
}
