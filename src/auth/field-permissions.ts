import { topologiesQueryOf } from '../records/model/names.js';
import { historyPermission, permissionsOfSpaces } from '../records/model/permissions.js';
import type { Space } from '../records/model/space.js';

/** By coordinate: `Type.field`, `Input.field`, `Enum.VALUE`. An input field with an explicit null is `Input.field: null`. */
export type RequiredPermissions = Readonly<Record<string, readonly string[]>>;

/** Of the root fields that belong to no space. */
export const clusterPermissionsOf = (spaces: readonly Space[]): RequiredPermissions => ({
  'Query.topology': ['cluster:read'],
  [`Query.${topologiesQueryOf(spaces)}`]: ['cluster:read'],
  'Query.leadershipHistory': ['cluster:read'],
  'Mutation.transferLeadership': ['cluster:manage'],
  'Subscription.leadershipChanged': ['cluster:read'],
  'Subscription.topologyChanged': ['cluster:read'],
  'Subscription.topologySnapshots': ['cluster:read'],
});

/** For `_service` of a subgraph, if introspection is off. */
export const subgraphPermission = 'subgraph:compose';

/** Settings map the roles in a token to these. */
export const permissionsWith = (spaces: readonly Space[]): readonly string[] => [
  ...permissionsOfSpaces(spaces),
  'cluster:read',
  'cluster:manage',
  subgraphPermission,
  historyPermission,
];
