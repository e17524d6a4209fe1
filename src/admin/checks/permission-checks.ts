import { AccessPolicy } from '../../auth/access-policy.js';
import { listProjectPermissions } from '../../auth/permission-names.js';
import { splitWords } from '../../auth/roles.js';
import { closedToVisitorsWarning, decideAccessMode, servesVisitors } from '../../config/access-mode.js';
import type { Configuration } from '../../config/configuration.js';
import { listDeclaredFieldPermissions, toReadPermission } from '../../records/model/permissions.js';
import { type CheckVerdict, type DeploymentCheck, error, ok, unexamined, warning } from './findings.js';

/* Checks the permissions of visitors and roles: those from `access` of config.yaml together with those from the settings. */

/** Returns the permissions of a client without a token; null if such a client is refused, or is unrestricted. */
export function listVisitorPermissions({ settings, cluster }: Configuration): readonly string[] | null {
  if (!servesVisitors(settings, cluster)) return null;
  const { ofVisitors } = new AccessPolicy(cluster);
  return [...new Set([...ofVisitors, ...(settings.anonymousPermissions ?? [])])];
}

/** Returns the permissions of a user with each role, which include those of every user. */
export function mapRolesToPermissions({
  settings,
  cluster,
}: Configuration): ReadonlyMap<string, readonly string[]> {
  const policy = new AccessPolicy(cluster);
  const { jwtRolePermissions } = settings;
  const roles = new Set([...policy.roles, ...jwtRolePermissions.keys()]);
  return new Map(
    [...roles].map((role) => [role, [...policy.ofRole(role), ...(jwtRolePermissions.get(role) ?? [])]]),
  );
}

export const visitorsCheck: DeploymentCheck<Configuration> = {
  rule: 'Visitors can only read spaces, or only this machine can connect.',
  run: (configuration) => {
    const { settings, cluster } = configuration;
    const granted = listVisitorPermissions(configuration);
    const declaresVisitors = cluster.access?.visitors != null;
    if (granted === null)
      return declaresVisitors ? { level: 'warning', text: closedToVisitorsWarning, fix: null } : ok('off');

    const readPermissions = cluster.spaces.map(({ name }) => toReadPermission(name));
    const riskyPermissions = granted.filter((permission) => !readPermissions.includes(permission));
    if (riskyPermissions.length === 0 || decideAccessMode(settings) === 'loopback-only')
      return ok(granted.join(', ') || 'no permissions');

    const text = `every client has ${riskyPermissions.join(', ')} without a token`;
    const sources = declaresVisitors ? 'access.visitors and ANONYMOUS_PERMISSIONS' : 'ANONYMOUS_PERMISSIONS';
    return riskyPermissions.includes('cluster:manage')
      ? error(text, `remove cluster:manage from ${sources}`)
      : warning(text, `shorten ${sources}, unless this is intended`);
  },
};

export const rolesCheck: DeploymentCheck<Configuration> = {
  rule: 'No role can both read private fields and manage the cluster, or has an ambiguous name.',
  run: (configuration) => [checkRoleSeparation(configuration), ...warnOfAmbiguousRoles(configuration)],
};

/** Warns of each role whose name, as the string in a token, could also be a list that has another role. */
function warnOfAmbiguousRoles(configuration: Configuration): readonly CheckVerdict[] {
  const roles = [...mapRolesToPermissions(configuration).keys()];
  return roles.flatMap((role) => {
    const otherRoles = splitWords(role).filter((word) => word !== role && roles.includes(word));
    if (otherRoles.length === 0) return [];
    return warning(
      `the role "${role}" is ambiguous: in a token whose roles are one string, its words do not grant ${otherRoles.join(' or ')}`,
      'give the role a name without spaces',
    );
  });
}

/** Warns of roles that can both manage the cluster and read a private field: a field with its own permission. */
function checkRoleSeparation(configuration: Configuration): CheckVerdict {
  const { cluster } = configuration;
  const { ofUsers } = new AccessPolicy(cluster);
  const roles = [...mapRolesToPermissions(configuration)];
  if (roles.length === 0 && ofUsers.size === 0) return unexamined('no roles');

  const findHolders = (permission: string): readonly string[] => {
    if (ofUsers.has(permission)) return ['every user'];
    return roles.filter(([, granted]) => granted.includes(permission)).map(([role]) => role);
  };
  const overview = listProjectPermissions(cluster)
    .map((permission) => `${permission}: ${findHolders(permission).join(', ') || 'no role'}`)
    .join('; ');

  const fieldPermissions = cluster.spaces.flatMap(({ fields }) => listDeclaredFieldPermissions(fields));
  const hasBoth = (granted: readonly string[]) =>
    granted.includes('cluster:manage') && fieldPermissions.some((name) => granted.includes(name));
  const rolesWithBoth = roles.filter(([, granted]) => hasBoth(granted)).map(([role]) => role);
  const holders = hasBoth([...ofUsers]) ? ['every user'] : rolesWithBoth;
  if (holders.length === 0) return ok(overview);
  return warning(
    `${holders.join(', ')} can read private fields and manage the cluster (${overview})`,
    `use two roles in ${cluster.access === null ? 'JWT_ROLE_PERMISSIONS' : 'access.roles'}`,
  );
}
