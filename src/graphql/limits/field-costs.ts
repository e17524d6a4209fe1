import {
  isEnumType,
  isInputObjectType,
  isInterfaceType,
  isObjectType,
  isUnionType,
  type GraphQLSchema,
} from 'graphql';
import { findSpace, type Space } from '../../records/model/space.js';
import { filterCostOf } from '../../records/query/filter-cost.js';

/** The fields of a project's own operations have it as `extensions.cost`. */
interface FieldCost {
  /** In addition to its values: for calls to the cluster, scanned rows, a transaction. */
  readonly work?: number;
  /** The work for a value of the argument `filter`. */
  readonly filter?: (given: unknown) => number;
  /** Size of the field, if it is a list. */
  readonly items?: Items;
  /** Sizes of lists that are fields of its value. */
  readonly itemsOf?: Readonly<Record<string, Items>>;
}

/** The estimated size of a list: the value of an argument in `by`, up to `max`, or `otherwise`. */
export interface Items {
  readonly by?: readonly string[];
  readonly max: number;
  readonly otherwise: number;
}

export type FieldCosts = ReadonlyMap<string, FieldCost>;

const fixed = (count: number): Items => ({ max: count, otherwise: count });

const page: Items = { by: ['first', 'last'], max: 200, otherwise: 20 };

// One call to the cluster. Rows by id share one.
const call = 10;
// Counting takes several calls, until all rows in the range of the filter are scanned.
const count = 100;

const listOf = (name: string, spaces: readonly Space[]): FieldCost => {
  const space = findSpace(name, spaces);
  return {
    work: call,
    filter: (given) => filterCostOf(given, space, spaces),
    itemsOf: { nodes: page, edges: page },
  };
};

/** Of the types of a declared space. Lists of relations share calls, but each takes its own work on the node. */
const spaceCosts = (
  { name, names, referrers }: Space,
  spaces: readonly Space[],
): Readonly<Record<string, FieldCost>> => ({
  [`Query.${names.many}`]: listOf(name, spaces),
  [`Subscription.${names.changed}`]: {
    filter: (given) => filterCostOf(given, findSpace(name, spaces), spaces),
  },
  [`${names.type}Connection.totalCount`]: { work: count },
  [`Mutation.add${names.type}`]: { work: call },
  [`Mutation.add${names.types}`]: { work: call },
  [`Mutation.update${names.type}`]: { work: call },
  [`Mutation.remove${names.type}`]: { work: call },
  [`Add${names.types}Payload.${names.many}`]: { items: fixed(100) },
  ...Object.fromEntries(
    referrers.map(({ graphqlName, space }) => [`${names.type}.${graphqlName}`, listOf(space, spaces)]),
  ),
});

const table: Readonly<Record<string, FieldCost>> = {
  'PageInfo.hasNextPage': { work: call },
  'PageInfo.hasPreviousPage': { work: call },
  'Query.leadershipHistory': { items: { by: ['last'], max: 1_000, otherwise: 20 } },
  // The largest reasonable replica set has seven nodes.
  'Topology.nodes': { items: fixed(7) },
  'ClusterNode.replication': { items: fixed(6) },
  'Topology.declarationProblems': { items: fixed(20) },
  'Mutation.transferLeadership': { work: call },
};

/** By coordinate, such as `Query.employees`. Other fields cost only their values. */
export function fieldCostsOf(schema: GraphQLSchema, spaces: readonly Space[]): FieldCosts {
  const ofSpaces = spaces.flatMap((space) => Object.entries(spaceCosts(space, spaces)));
  return new Map([
    ...Object.entries(table),
    ...ofSpaces,
    ...costsInExtensions(schema),
    ...Object.entries(introspectionCosts(schema)),
  ]);
}

const costsInExtensions = (schema: GraphQLSchema): (readonly [string, FieldCost])[] =>
  Object.values(schema.getTypeMap())
    .filter(isObjectType)
    .flatMap((type) =>
      Object.values(type.getFields()).flatMap(({ name, extensions: { cost } }) =>
        cost == null ? [] : [[`${type.name}.${name}`, cost] as const],
      ),
    );

/** Lists of introspection have their average size in this schema: the total is exact if all types are read. */
function introspectionCosts(schema: GraphQLSchema): Readonly<Record<string, FieldCost>> {
  const types = Object.values(schema.getTypeMap());
  const directives = schema.getDirectives();
  const withFields = types.filter((type) => isObjectType(type) || isInterfaceType(type));
  const fields = withFields.flatMap((type) => Object.values(type.getFields()));
  const inputFields = types.filter(isInputObjectType).flatMap((type) => Object.values(type.getFields()));
  const enumValues = types.filter(isEnumType).flatMap((type) => type.getValues());
  const average = (items: readonly unknown[], owners: readonly unknown[]) => ({
    items: fixed(items.length / owners.length),
  });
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
