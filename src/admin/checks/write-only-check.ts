import type { Configuration } from '../../config/configuration.js';
import {
  createFormerPermissions,
  readOf,
  writeOf,
  type Permissions,
} from '../../records/model/permissions.js';
import { decideRule } from '../../records/model/rule.js';
import {
  changeableFieldsOf,
  declaredOf,
  rulePathOf,
  type RuleKind,
  type Space,
} from '../../records/model/space.js';
import { type Check, type Finding, ok, warning } from './findings.js';

/** An update or a removal returns the stored row, so the permission to write reveals it. */
export const writeOnlyCheck: Check<Configuration> = {
  rule: 'Roles and visitors that can update or remove the rows of a space can also read it.',
  run: ({ settings, cluster }) => {
    const callers = [...settings.jwtRolePermissions].map(([role, granted]) => ({
      name: `the role ${role}`,
      granted,
    }));
    if (settings.anonymousPermissions !== null)
      callers.push({ name: 'every visitor', granted: settings.anonymousPermissions });
    const spaces = declaredOf(cluster.spaces);
    const withFormerNames = createFormerPermissions(spaces);
    const found = callers.flatMap(({ name, granted }) =>
      spaces.flatMap((space) => warnOfRevealedRows(name, space, withFormerNames(new Set(granted)))),
    );
    return found.length > 0 ? found : ok('no write reveals the rows of a space that its caller cannot read');
  },
};

function warnOfRevealedRows(caller: string, space: Space, permissions: Permissions): readonly Finding[] {
  const canMatch = (kind: RuleKind): boolean => {
    const rule = space.rules.get(rulePathOf(space, kind) ?? '') ?? true;
    return decideRule(rule, permissions) !== false;
  };
  const isWriteOnly = permissions.has(writeOf(space.name)) && !permissions.has(readOf(space.name));
  if (!space.hasMutations || !isWriteOnly || !canMatch('read') || !canMatch('write')) return [];
  const kinds: readonly RuleKind[] = changeableFieldsOf(space).length > 0 ? ['update', 'remove'] : ['remove'];
  const allowed = kinds.filter(canMatch);
  if (allowed.length === 0) return [];
  const rules = allowed.map((kind) => `${kind}: { permission: '${readOf(space.name)}' }`).join(' and ');
  return [
    warning(
      `${caller} lacks ${readOf(space.name)}, but can ${allowed.join(' and ')} rows of ${space.name}, which returns their values`,
      `grant ${readOf(space.name)}, or add ${rules} to the space`,
    ),
  ];
}
