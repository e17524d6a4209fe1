import {
  isEnumType,
  isInputObjectType,
  isInterfaceType,
  isObjectType,
  isUnionType,
  type GraphQLField,
  type GraphQLNamedType,
  type GraphQLSchema,
} from 'graphql';
import { memoize } from '../../base/memoize.js';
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
    if (coordinate.startsWith('__')) return estimateIntrospectionCosts(schema)[coordinate];
    return findMember(schema, coordinate)?.extensions.cost ?? clusterFieldCosts[coordinate];
  },
});

/** Returns the cost of a list of average size: for example, all fields of the schema (`items`) divided by all types (`owners`). */
const estimateAverageList = (items: readonly unknown[], owners: readonly unknown[]): FieldCost => ({
  items: createFixedListSize(items.length / owners.length),
});

/** Gives each list of introspection its average size in this schema, so that the total is exact if all types are read. */
const estimateIntrospectionCosts = memoize((schema: GraphQLSchema): Readonly<Record<string, FieldCost>> => {
  const types = Object.values(schema.getTypeMap());
  const typesWithFields = types.filter((type) => isObjectType(type) || isInterfaceType(type));
  const abstractTypes = types.filter((type) => isInterfaceType(type) || isUnionType(type));

  const fields = typesWithFields.flatMap((type) => Object.values(type.getFields()));
  const fieldArguments = fields.flatMap(({ args }) => args);
  const inputFields = types.filter(isInputObjectType).flatMap((type) => Object.values(type.getFields()));
  const enumValues = types.filter(isEnumType).flatMap((type) => type.getValues());
  const interfaces = typesWithFields.flatMap((type) => type.getInterfaces());
  const possibleTypes = abstractTypes.flatMap((type) => schema.getPossibleTypes(type));

  const directives = schema.getDirectives();
  const directiveArguments = directives.flatMap(({ args }) => args);
  const directiveLocations = directives.flatMap(({ locations }) => locations);

  return {
    '__Schema.types': { items: createFixedListSize(types.length) },
    '__Schema.directives': { items: createFixedListSize(directives.length) },
    '__Type.fields': estimateAverageList(fields, types),
    '__Type.inputFields': estimateAverageList(inputFields, types),
    '__Type.enumValues': estimateAverageList(enumValues, types),
    '__Type.interfaces': estimateAverageList(interfaces, types),
    '__Type.possibleTypes': estimateAverageList(possibleTypes, types),
    '__Field.args': estimateAverageList(fieldArguments, fields),
    '__Directive.args': estimateAverageList(directiveArguments, directives),
    '__Directive.locations': estimateAverageList(directiveLocations, directives),
  };
});
