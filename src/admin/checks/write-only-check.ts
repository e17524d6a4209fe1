import { AccessPolicy } from '../../auth/access-policy.js';
import type { Configuration } from '../../config/configuration.js';
import {
  createFormerPermissions,
  toReadPermission,
  toWritePermission,
  type Permissions,
} from '../../records/model/permissions.js';
import { decideRule } from '../../records/model/rule.js';
import {
  listChangeableFields,
  listDeclaredSpaces,
  findRulePath,
  type RuleKind,
  type Space,
} from '../../records/model/space.js';
import { type DeploymentCheck, type CheckVerdict, ok, warning } from './findings.js';
import { listVisitorPermissions, mapRolesToPermissions } from './permission-checks.js';

/**
 * Warns of roles, and of visitors, that may write a space but not read it. An update or a removal returns the stored row, so such a
 * caller can read rows by writing them.
 */
export const writeOnlyCheck: DeploymentCheck<Configuration> = {
  rule: 'Roles and visitors that can update or remove the rows of a space can also read it.',
  run: (configuration) => {
    const { cluster } = configuration;
    const callers = [...mapRolesToPermissions(configuration)].map(([role, granted]) => ({
      name: `the role ${role}`,
      granted,
    }));
    callers.push({ name: 'a user without a role', granted: [...new AccessPolicy(cluster).ofUsers] });
    callers.push({ name: 'every visitor', granted: listVisitorPermissions(configuration) ?? [] });

    const spaces = listDeclaredSpaces(cluster.spaces);
    // A permission for a renamed space counts under both its old and its new name.
    const addRenamedPermissions = createFormerPermissions(spaces);
    const warnings = callers.flatMap(({ name, granted }) => {
      const permissions = addRenamedPermissions(new Set(granted));
      return spaces.flatMap((space) => warnOfRevealedRows(name, space, permissions));
    });
    if (warnings.length > 0) return warnings;
    return ok('no write reveals the rows of a space that its caller cannot read');
  },
};

function warnOfRevealedRows(caller: string, space: Space, permissions: Permissions): readonly CheckVerdict[] {
  const readPermission = toReadPermission(space.name);
  const isWriteOnly = permissions.has(toWritePermission(space.name)) && !permissions.has(readPermission);
  if (!space.hasMutations || !isWriteOnly) return [];
  // To be updated or removed, a row must also pass the row-level rules `read` and `write`.
  if (!canRuleMatch(space, 'read', permissions) || !canRuleMatch(space, 'write', permissions)) return [];

  const isUpdatable = listChangeableFields(space).length > 0;
  const mutations: readonly RuleKind[] = isUpdatable ? ['update', 'remove'] : ['remove'];
  const allowedMutations = mutations.filter((kind) => canRuleMatch(space, kind, permissions));
  if (allowedMutations.length === 0) return [];

  const suggestedRules = allowedMutations.map((kind) => `${kind}: { permission: '${readPermission}' }`);
  return [
    warning(
      `${caller} lacks ${readPermission}, but can ${allowedMutations.join(' and ')} rows of ${space.name}, which returns their values`,
      `grant ${readPermission}, or add ${suggestedRules.join(' and ')} to the space`,
    ),
  ];
}

/** False only if the space has a row-level rule of this kind that refuses every row to these permissions. */
function canRuleMatch(space: Space, kind: RuleKind, permissions: Permissions): boolean {
  // `space.rules` is keyed by the path of a rule in config.yaml, such as `spaces.orders.read`.
  const path = findRulePath(space, kind);
  const rule = path === null ? undefined : space.rules.get(path);
  if (rule === undefined) return true;
  // The decision is null if it depends on the row or on the claims of the token.
  return decideRule(rule, permissions) !== false;
}
