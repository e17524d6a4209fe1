import { AccessPolicy } from '../../auth/access-policy.js';
import type { Configuration } from '../../config/configuration.js';
import { toWritePermission } from '../../records/model/permissions.js';
import { flattenRule } from '../../records/model/rule.js';
import { findRulePath, listDeclaredSpaces, type Space } from '../../records/model/space.js';
import { warning, type CheckVerdict } from './findings.js';
import { mapRolesToPermissions } from './permission-checks.js';

/**
 * Warns of roles that are meant to read more rows than other users, but can also write these rows. Without a `write` rule, the `read`
 * rule decides about writes too, and a user with any role has the write permissions of all users.
 */
export function warnOfReadersThatWrite(configuration: Configuration): readonly CheckVerdict[] {
  const { cluster } = configuration;
  const policy = new AccessPolicy(cluster);
  const { ofUsers } = policy;
  const exposedSpaces = listDeclaredSpaces(cluster.spaces).filter(
    (space) => isWrittenByReadRule(space) && ofUsers.has(toWritePermission(space.name)),
  );

  return [...mapRolesToPermissions(configuration)].flatMap(([role, granted]) => {
    const isGrantedByRole = (permission: string) => granted.includes(permission) && !ofUsers.has(permission);
    const isMeantToWrite = ({ name }: Space) => policy.isListedForRole(role, toWritePermission(name));
    const widenedSpaces = exposedSpaces.filter(
      (space) => !isMeantToWrite(space) && listReadRulePermissions(space).some(isGrantedByRole),
    );
    if (widenedSpaces.length === 0) return [];

    const names = widenedSpaces.map(({ name }) => name).join(', ');
    return warning(
      `the role ${role} can also write the rows of ${names} that only it can read, because all users have the write permission`,
      'give these spaces a write rule; write: true keeps the current behavior',
    );
  });
}

function isWrittenByReadRule(space: Space): boolean {
  const hasRuleForEachWrite = (['add', 'update', 'remove'] as const).every(
    (kind) => findRulePath(space, kind) !== null,
  );
  return space.hasMutations && findRulePath(space, 'write') === null && !hasRuleForEachWrite;
}

/** Returns the permissions that the `read` rule of a space names, including those of the rules that it inherits. */
function listReadRulePermissions(space: Space): readonly string[] {
  const rule = space.rules.get(findRulePath(space, 'read') ?? '') ?? true;
  return flattenRule(rule).flatMap((part) => (part.kind === 'permission' ? part.permission : []));
}
