import {
  isAbstractType,
  isInputObjectType,
  type GraphQLField,
  type GraphQLNamedType,
  type GraphQLSchema,
} from 'graphql';
import { runAtOnce, type SlicedWork } from '../../base/slices.js';
import { isDeferred } from '../../records/api/deferred-types.js';
import { callCost, findMember, createFixedListSize, type FieldCost } from '../../records/api/feature.js';

/**
 * What the cost limit needs to know about fields, by coordinate, such as `Query.employees`: the size of a list
 * (`items`), and extra `work`. A field without an entry costs 1 for its value.
 */
export type FieldCosts = Pick<ReadonlyMap<string, FieldCost>, 'get'>;

/** The costs of the built-in fields that describe or control the cluster. */
const clusterFieldCosts: Readonly<Record<string, FieldCost>> = {
  // The argument `last` sets the size, which is 20 by default.
  'Query.leadershipHistory': { items: { by: ['last'], max: 1_000, otherwise: 20 } },
  // The largest reasonable replica set has seven nodes, each of which replicates with the six others.
  'Topology.nodes': { items: createFixedListSize(7) },
  'ClusterNode.replication': { items: createFixedListSize(6) },
  'Topology.declarationProblems': { items: createFixedListSize(20) },
  'Mutation.transferLeadership': { work: callCost },
};

export const findDeclaredCost = (
  type: GraphQLNamedType,
  field: GraphQLField<unknown, unknown>,
): FieldCost | undefined => field.extensions.cost ?? clusterFieldCosts[`${type.name}.${field.name}`];

/** Looks up the costs of the cluster's fields, of introspection, and of all fields that have `extensions.cost`. */
export const collectFieldCosts = (schema: GraphQLSchema): FieldCosts => ({
  get(coordinate) {
    if (coordinate.startsWith('__')) return runAtOnce(estimateIntrospectionCosts(schema))[coordinate];
    return findMember(schema, coordinate)?.extensions.cost ?? clusterFieldCosts[coordinate];
  },
});

/** Returns the cost of a list of average size: for example, all fields of the schema divided by all types. */
const estimateAverageList = (itemCount: number, ownerCount: number): FieldCost => ({
  items: createFixedListSize(itemCount / ownerCount),
});

/** Returns the number of arguments of each field of a type. For a deferred type, it reads the definitions instead of building the fields. */
function countArgumentsByField(schema: GraphQLSchema, type: GraphQLNamedType): number[] {
  if (!('getFields' in type)) return [];
  if (!isDeferred(schema, type))
    return Object.values(type.getFields()).map((field) => ('args' in field ? field.args.length : 0));

  const counts: number[] = [];
  for (const definition of [type.astNode, ...type.extensionASTNodes]) {
    for (const field of definition?.fields ?? [])
      counts.push('arguments' in field ? (field.arguments?.length ?? 0) : 0);
  }
  return counts;
}

/** Counts the items of all lists of one kind in the introspection of the types. */
function* countMembers(schema: GraphQLSchema) {
  const totals = {
    types: 0,
    fields: 0,
    args: 0,
    inputFields: 0,
    enumValues: 0,
    interfaces: 0,
    possibleTypes: 0,
  };
  for (const type of Object.values(schema.getTypeMap())) {
    const argumentCounts = countArgumentsByField(schema, type);
    totals.types += 1;
    if (isInputObjectType(type)) totals.inputFields += argumentCounts.length;
    else totals.fields += argumentCounts.length;
    for (const count of argumentCounts) totals.args += count;
    if ('getValues' in type) totals.enumValues += type.getValues().length;
    if ('getInterfaces' in type) totals.interfaces += type.getInterfaces().length;
    if (isAbstractType(type)) totals.possibleTypes += schema.getPossibleTypes(type).length;
    yield;
  }
  return totals;
}

type CostsByCoordinate = Readonly<Record<string, FieldCost>>;

const introspectionCosts = new WeakMap<GraphQLSchema, CostsByCoordinate>();

/**
 * Gives each list of introspection its average size in this schema, so that the total is exact if all types are read.
 * Only the first call for a schema is long.
 */
export function* estimateIntrospectionCosts(schema: GraphQLSchema): SlicedWork<CostsByCoordinate> {
  const known = introspectionCosts.get(schema);
  if (known !== undefined) return known;

  const totals = yield* countMembers(schema);
  const directives = schema.getDirectives();
  const directiveArguments = directives.flatMap(({ args }) => args);
  const directiveLocations = directives.flatMap(({ locations }) => locations);

  const costs = {
    '__Schema.types': { items: createFixedListSize(totals.types) },
    '__Schema.directives': { items: createFixedListSize(directives.length) },
    '__Type.fields': estimateAverageList(totals.fields, totals.types),
    '__Type.inputFields': estimateAverageList(totals.inputFields, totals.types),
    '__Type.enumValues': estimateAverageList(totals.enumValues, totals.types),
    '__Type.interfaces': estimateAverageList(totals.interfaces, totals.types),
    '__Type.possibleTypes': estimateAverageList(totals.possibleTypes, totals.types),
    '__Field.args': estimateAverageList(totals.args, totals.fields),
    '__Directive.args': estimateAverageList(directiveArguments.length, directives.length),
    '__Directive.locations': estimateAverageList(directiveLocations.length, directives.length),
  };
  introspectionCosts.set(schema, costs);
  return costs;
}
