import { isDeepStrictEqual } from 'node:util';
import { AccessPolicy } from '../../auth/access-policy.js';
import { asObject } from '../../base/json.js';
import type { Configuration } from '../../config/configuration.js';
import { listChangePermissions } from '../../records/api/mutations/update.js';
import { asDeclaredList, type DeclaredMap } from '../../records/declaration/declared-entries.js';
import { nameFieldInPath } from '../../records/model/field-paths.js';
import {
  findExpiryRulePath,
  listPermissionsToOverwrite,
  takesOnlyItsClaim,
} from '../../records/model/implied-rules.js';
import {
  createFormerPermissions,
  toReadPermission,
  toWritePermission,
  type Permissions,
} from '../../records/model/permissions.js';
import { decideRule, listSubrules, type Rule } from '../../records/model/rule.js';
import {
  combineSpaceRules,
  listChangeableFields,
  listDeclaredSpaces,
  listInputFields,
  type Space,
  type SpaceField,
} from '../../records/model/space.js';
import { previousRelease } from '../../tarantool/protocol-version.js';
import { toInlineYaml } from '../adopt/inline-yaml.js';
import { listChangedDefaults, type WritingCode } from './changed-defaults.js';
import { type ClusterFacts, listReachableNodes } from './cluster-facts.js';
import { type CheckVerdict, type DeploymentCheck, ok, warning } from './findings.js';
import { listVisitorPermissions, mapRolesToPermissions } from './permission-checks.js';

/*
 * Lists what a valid declaration allows in the previous version, but not in this one. Each fix has the safe line first, and both of its
 * lines are valid in the previous version. What this version refuses to load is an error of another check.
 */

export const upgradeChecks: Readonly<
  Record<string, DeploymentCheck<Configuration & ClusterFacts & WritingCode>>
> = {
  upgrade: {
    rule: 'While nodes or gateways of the previous version run: this version denies nothing that they allow, and the files rely on no changed default.',
    run: (facts) => {
      if (!runsPreviousVersion(facts)) return [];
      const warnings = [...listNewDenials(facts), ...listChangedDefaults(facts)];
      return warnings.length > 0 ? warnings : ok(`the files give the same access as in ${previousRelease}`);
    },
  },
};

const runsPreviousVersion = (facts: ClusterFacts): boolean =>
  listReachableNodes(facts).some(({ status }) => {
    const gatewayVersions = status.declaration?.gatewayVersions?.map(({ version }) => version) ?? [];
    return [status.packageVersion, ...gatewayVersions].includes(previousRelease);
  });

export function listNewDenials(configuration: Configuration): readonly CheckVerdict[] {
  const { spaces, declaration } = configuration.cluster;
  const callers = listCallers(configuration);
  return listDeclaredSpaces(spaces).flatMap((space) => {
    const entry = asObject(asObject(declaration.given)[space.name]);
    const writableFields = space.isReadOnly ? [] : listInputFields(space);
    return [
      ...warnOfWriteOnlyCallers(space, callers),
      ...writableFields.flatMap((field) => [
        ...warnOfPreset(space, field),
        ...warnOfUpdate(space, field, entry),
      ]),
      ...warnOfNegatedClaims(space),
    ];
  });
}

interface Caller {
  readonly name: string;
  readonly permissions: Permissions;
}

function listCallers(configuration: Configuration): readonly Caller[] {
  const { cluster } = configuration;
  const roles = [...mapRolesToPermissions(configuration)];
  const grants = [
    { name: 'visitors', granted: listVisitorPermissions(configuration) ?? [] },
    { name: 'users without a role', granted: [...new AccessPolicy(cluster).ofUsers] },
    ...roles.map(([role, granted]) => ({ name: `the role ${role}`, granted })),
  ];
  const addFormerPermissions = createFormerPermissions(listDeclaredSpaces(cluster.spaces));
  return grants.map(({ name, granted }) => ({ name, permissions: addFormerPermissions(new Set(granted)) }));
}

function warnOfWriteOnlyCallers(space: Space, callers: readonly Caller[]): readonly CheckVerdict[] {
  const readPermission = toReadPermission(space.name);
  const kinds =
    listChangeableFields(space).length > 0 ? (['update', 'remove'] as const) : (['remove'] as const);
  const losesAccess = ({ permissions }: Caller) =>
    permissions.has(toWritePermission(space.name)) &&
    !permissions.has(readPermission) &&
    kinds.some(
      (kind) => decideRule(combineSpaceRules(space, ['read', 'write', kind]), permissions) !== false,
    );
  const names = callers.filter(losesAccess).map(({ name }) => name);
  if (!space.hasMutations || names.length === 0) return [];

  const declaresRule = (kind: string) => space.rules.has(`spaces.${space.name}.${kind}`);
  const safeRule = toInlineYaml({ permission: readPermission });
  const safeLines = kinds.map((kind) =>
    declaresRule(kind)
      ? `\`permission: "${readPermission}"\` to its rule ${kind}`
      : `\`${kind}: ${safeRule}\``,
  );
  if (!declaresRule('write') && !declaresRule('add')) safeLines.push('`add: true`');
  const grant = declaresRule('read')
    ? `check that its read rule limits their rows, and grant ${readPermission}`
    : `first limit their rows by a read rule such as \`read: { author: { claim: sub } }\`, and only then grant ${readPermission}`;
  return [
    warning(
      `${names.join(', ')} will no longer ${kinds.join(' or ')} rows of ${space.name} without ${readPermission}`,
      `add ${safeLines.join(' and ')} to ${space.name}. To keep these writes, ${grant}`,
    ),
  ];
}

/** True if a rule matches only rows that have the claim of the preset in the field. */
function requiresPreset(rule: Rule, field: SpaceField): boolean {
  if (typeof rule === 'boolean') return !rule;
  if (rule.kind === 'and') return rule.rules.some((part) => requiresPreset(part, field));
  if (rule.kind === 'or') return rule.rules.every((part) => requiresPreset(part, field));
  return rule.kind === 'claim' && rule.field === field.name && rule.claim === field.preset;
}

function warnOfPreset(space: Space, field: SpaceField): readonly CheckVerdict[] {
  if (!takesOnlyItsClaim(space, field)) return [];
  if (requiresPreset(combineSpaceRules(space, ['read', 'write']), field)) return [];

  // A rule cannot compare a claim with a field that has a collation.
  const safeRule =
    field.collation === null ? toInlineYaml({ [field.name]: { claim: field.preset } }) : 'false';
  const [key, owner] = field.isKey ? ['add', 'space'] : ['write', 'field'];
  return [
    warning(
      `${space.name}.${field.name} will take only the claim ${field.preset}`,
      `give the ${owner} \`${key}: ${safeRule}\`; \`${key}: true\` keeps the present behavior`,
    ),
  ];
}

/** Warns of the implied rules of an update, unless the `update` rule of the field has them already. */
function warnOfUpdate(space: Space, field: SpaceField, spaceEntry: DeclaredMap): readonly CheckVerdict[] {
  if (field.writeRule !== null || !listChangeableFields(space).includes(field)) return [];
  const entry = asObject(asDeclaredList(spaceEntry['fields'])[field.index]);

  const formerPermissions = listChangePermissions(space, field);
  const newPermissions = listPermissionsToOverwrite(field).filter(
    (name) => !formerPermissions.includes(name),
  );
  const demands = newPermissions.map((permission) => ({
    text: `the permission ${permission}`,
    rule: { permission } as unknown,
  }));
  if (field.readRule !== null) demands.push({ text: 'its read rule', rule: entry['read'] });
  if (field === space.expires && findExpiryRulePath(space) !== null)
    demands.push({ text: 'the remove rule, if the row then expires sooner', rule: spaceEntry['remove'] });

  const declaredParts = 'update' in entry ? [entry['update']] : [];
  const knownParts = [true, ...declaredParts, ...asDeclaredList(asObject(entry['update'])['and'])];
  const newDemands = demands.filter(({ rule }) => !knownParts.some((part) => isDeepStrictEqual(part, rule)));
  if (newDemands.length === 0) return [];

  const parts = [...declaredParts, ...newDemands.map(({ rule }) => rule)];
  const safeRule = toInlineYaml(parts.length > 1 ? { and: parts } : parts[0]);
  return [
    warning(
      `an update of ${space.name}.${field.name} will need ${newDemands.map(({ text }) => text).join(' and ')}`,
      `give the field \`update: ${safeRule}\`; \`write: true\` keeps the present behavior`,
    ),
  ];
}

function listNegatedClaims(rule: Rule, isNegated: boolean): readonly string[] {
  if (typeof rule === 'boolean') return [];
  if (rule.kind === 'claim') return isNegated ? [rule.claim] : [];
  const isPartNegated = rule.kind === 'not' ? !isNegated : isNegated;
  return listSubrules(rule).flatMap((part) => listNegatedClaims(part, isPartNegated));
}

function warnOfNegatedClaims(space: Space): readonly CheckVerdict[] {
  return [...space.rules].flatMap(([path, rule]) => {
    const claims = [...new Set(listNegatedClaims(rule, false))].join(' or ');
    if (claims === '') return [];
    return warning(
      `\`not\` in ${nameFieldInPath(path, space)} will no longer admit a caller without the claim ${claims}`,
      'nothing needs to change if such callers should be denied. To keep their access, give their tokens the claim, or admit them by a `permission` in the rule',
    );
  });
}
