import { topologiesQueryOf } from '../records/model/names.js';
import {
  permissionsOfSpaces,
  requiredPermissionsOf,
  type RequiredPermissions,
} from '../records/model/permissions.js';
import type { Space } from '../records/model/space.js';

/**
 * The permissions that each part of the schema requires, by coordinate: `Type.field`, `Input.field`, `Enum.VALUE`. Every field
 * of Query, Mutation and Subscription is here, and everything below them that is more private. Without one of its permissions, an
 * operation with such a root field, input or value is rejected, and any other such field is null, with an error.
 */
export const fieldPermissionsOf = (spaces: readonly Space[]): RequiredPermissions => ({
  ...requiredPermissionsOf(spaces),
  'Query.topology': ['cluster:read'],
  [`Query.${topologiesQueryOf(spaces)}`]: ['cluster:read'],
  'Query.leadershipHistory': ['cluster:read'],
  'Mutation.transferLeadership': ['cluster:manage'],
  'Subscription.leadershipChanged': ['cluster:read'],
  'Subscription.topologyChanged': ['cluster:read'],
  'Subscription.topologySnapshots': ['cluster:read'],
});

/** Settings map the roles in a token to these. */
export const permissionsWith = (spaces: readonly Space[]): readonly string[] => [
  ...permissionsOfSpaces(spaces),
  'cluster:read',
  'cluster:manage',
];
