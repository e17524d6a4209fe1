import {
  isEnumType,
  isInputObjectType,
  isInterfaceType,
  isObjectType,
  isUnionType,
  type GraphQLSchema,
} from 'graphql';
import { callCost, extensionsIn, fixed, type FieldCost } from '../../records/api/feature.js';

export type FieldCosts = ReadonlyMap<string, FieldCost>;

/** Of the fields that belong to no space. */
const table: Readonly<Record<string, FieldCost>> = {
  'Query.leadershipHistory': { items: { by: ['last'], max: 1_000, otherwise: 20 } },
  // The largest reasonable replica set has seven nodes.
  'Topology.nodes': { items: fixed(7) },
  'ClusterNode.replication': { items: fixed(6) },
  'Topology.declarationProblems': { items: fixed(20) },
  'Mutation.transferLeadership': { work: callCost },
};

/** By coordinate, such as `Query.employees`. Other fields cost only their values. */
export function fieldCostsOf(schema: GraphQLSchema): FieldCosts {
  const costs = new Map(Object.entries({ ...table, ...introspectionCosts(schema) }));
  for (const [coordinate, { cost }] of extensionsIn(schema)) if (cost != null) costs.set(coordinate, cost);
  return costs;
}

const average = (items: readonly unknown[], owners: readonly unknown[]): FieldCost => ({
  items: fixed(items.length / owners.length),
});

/** Lists of introspection have their average size in this schema: the total is exact if all types are read. */
function introspectionCosts(schema: GraphQLSchema): Readonly<Record<string, FieldCost>> {
  const types = Object.values(schema.getTypeMap());
  const directives = schema.getDirectives();
  const withFields = types.filter((type) => isObjectType(type) || isInterfaceType(type));
  const fields = withFields.flatMap((type) => Object.values(type.getFields()));
  const inputFields = types.filter(isInputObjectType).flatMap((type) => Object.values(type.getFields()));
  const enumValues = types.filter(isEnumType).flatMap((type) => type.getValues());
  return {
    '__Schema.types': { items: fixed(types.length) },
    '__Schema.directives': { items: fixed(directives.length) },
    '__Type.fields': average(fields, types),
    '__Type.inputFields': average(inputFields, types),
    '__Type.enumValues': average(enumValues, types),
    '__Type.interfaces': average(
      withFields.flatMap((type) => type.getInterfaces()),
      types,
    ),
    '__Type.possibleTypes': average(
      types.flatMap((type) =>
        isInterfaceType(type) || isUnionType(type) ? schema.getPossibleTypes(type) : [],
      ),
      types,
    ),
    '__Field.args': average(
      fields.flatMap(({ args }) => args),
      fields,
    ),
    '__Directive.args': average(
      directives.flatMap(({ args }) => args),
      directives,
    ),
    '__Directive.locations': average(
      directives.flatMap(({ locations }) => locations),
      directives,
    ),
  };
}
