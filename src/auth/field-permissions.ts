import { getTopologiesQueryName } from '../records/model/names.js';
import { historyPermission, listSpacePermissions } from '../records/model/permissions.js';
import type { Space } from '../records/model/space.js';

/**
 * The permissions that each member of the GraphQL schema requires, by its schema coordinate: `Type.field`,
 * `Input.field` or `Enum.VALUE`. The key `Input.field: null` applies when a client sets that input field to null.
 */
export type RequiredPermissions = Readonly<Record<string, readonly string[]>>;

/**
 * Returns the permissions that the root fields about the cluster require. It needs the declared spaces only for the name of the query
 * that lists all topologies: that name changes if it would collide with a query of a space.
 */
export const buildClusterFieldPermissions = (spaces: readonly Space[]): RequiredPermissions => ({
  'Query.topology': ['cluster:read'],
  [`Query.${getTopologiesQueryName(spaces)}`]: ['cluster:read'],
  'Query.leadershipHistory': ['cluster:read'],
  'Mutation.transferLeadership': ['cluster:manage'],
  'Subscription.leadershipChanged': ['cluster:read'],
  'Subscription.topologyChanged': ['cluster:read'],
  'Subscription.topologySnapshots': ['cluster:read'],
});

/** Allows reading the schema through `_service` of Apollo Federation while introspection is off. */
export const subgraphPermission = 'subgraph:compose';

/** The permissions that belong to no space. */
export const gatewayPermissions: readonly string[] = [
  'cluster:read',
  'cluster:manage',
  subgraphPermission,
  historyPermission,
];

/** Lists the permissions that the gateway and these spaces define. permission-names.ts adds those of custom operations. */
export const listAllPermissions = (spaces: readonly Space[]): readonly string[] => [
  ...listSpacePermissions(spaces),
  ...gatewayPermissions,
];
