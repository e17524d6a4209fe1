import {
  describeUnknownPermission,
  findSimilarPermission,
  listProjectPermissions,
} from '../auth/permission-names.js';
import { isPermission } from '../records/declaration/declared-entries.js';
import type { ClusterDefinition } from './cluster-config.js';
import type { Settings } from './settings.js';

/*
 * Compares JWT_ROLE_PERMISSIONS and ANONYMOUS_PERMISSIONS with config.yaml. A release changes the file under a running
 * gateway, whose environment cannot follow. So no finding here stops a release or a reload: a permission that the file
 * lacks grants nothing.
 */

interface PermissionFindings {
  /** Settings that are most likely wrong. A gateway does not start with them. */
  readonly mistakes: readonly string[];
  /** Permissions that resemble no known permission, such as those of a space that a rollback has removed. */
  readonly leftovers: readonly string[];
}

export function inspectPermissionSettings(
  settings: Settings,
  cluster: ClusterDefinition,
): PermissionFindings {
  const known = listProjectPermissions(cluster);
  const mistakes: string[] = [];
  const leftovers: string[] = [];

  for (const { setting, permission } of listPermissionsInSettings(settings)) {
    if (known.includes(permission)) continue;
    const isTypo = !isPermission(permission) || findSimilarPermission(permission, known) !== null;
    if (isTypo) {
      mistakes.push(`${setting}: ${describeUnknownPermission(permission, known)}`);
    } else {
      const advice = 'it grants nothing while config.yaml lacks it: correct or remove it';
      leftovers.push(`${setting}: ${describeUnknownPermission(permission, known, advice)}`);
    }
  }

  const needsTokens = settings.jwtJwksUrl !== null || settings.jwtKeyFile !== null;
  if (needsTokens && cluster.access === null && settings.jwtRolePermissions.size === 0)
    mistakes.push('no token has a permission: add access to config.yaml, or set JWT_ROLE_PERMISSIONS');
  return { mistakes, leftovers };
}

/** Returns all findings as warnings, for a gateway that runs already. */
export function warnOfPermissionSettings(settings: Settings, cluster: ClusterDefinition): readonly string[] {
  const { mistakes, leftovers } = inspectPermissionSettings(settings, cluster);
  return [
    ...mistakes.map((mistake) => `A gateway cannot start with these settings: ${mistake}`),
    ...leftovers,
  ];
}

function listPermissionsInSettings({
  jwtRolePermissions,
  anonymousPermissions,
}: Settings): readonly { setting: string; permission: string }[] {
  const lists = [...jwtRolePermissions].map(([role, permissions]) => ({
    setting: `JWT_ROLE_PERMISSIONS: role ${JSON.stringify(role)}`,
    permissions,
  }));
  lists.push({ setting: 'ANONYMOUS_PERMISSIONS', permissions: anonymousPermissions ?? [] });
  return lists.flatMap(({ setting, permissions }) =>
    permissions.map((permission) => ({ setting, permission })),
  );
}
