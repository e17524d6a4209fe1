import type { GraphQLField, GraphQLNamedType, GraphQLSchema } from 'graphql';
import { callCost, findMember, createFixedListSize, type FieldCost } from '../../records/api/feature.js';
import { estimateIntrospectionCosts } from './introspection-costs.js';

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
