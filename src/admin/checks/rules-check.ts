import { joinItemNames } from '../../config/instances.js';
import { allowsLocalVisitors, decideAccessMode, servesVisitors } from '../../config/access-mode.js';
import type { Configuration } from '../../config/configuration.js';
import { formatInheritance, hidesRows } from '../../records/declaration/missing-rules.js';
import { findOwnConstraint } from '../../records/model/constraints.js';
import { startsAtNow } from '../../records/model/initial-values.js';
import { toReadPermission, toWritePermission } from '../../records/model/permissions.js';
import { decideRule, flattenRule } from '../../records/model/rule.js';
import { summarizeRuleMistakes } from '../../records/model/rule-mistakes.js';
import {
  combineSpaceRules,
  findField,
  findRulePath,
  listDeclaredSpaces,
  listInputFields,
  ruleKinds,
  type Space,
} from '../../records/model/space.js';
import { toInlineYaml } from '../adopt/inline-yaml.js';
import { type DeploymentCheck, type CheckVerdict, error, ok, unexamined, warning } from './findings.js';

interface RuleFacts extends Configuration {
  /** A problem for each task that does not say whose rules apply to it. */
  readonly unsafeTasks?: readonly string[];
}

/** Checks the row-level access rules of the spaces. */
export const rulesCheck: DeploymentCheck<RuleFacts> = {
  rule: 'No row-level rule is invalid or missing, each task says whose rules apply, and rules apply to every client.',
  run: (facts) => {
    const { cluster, unsafeTasks = [] } = facts;
    const { spaces } = cluster;
    const errors = [
      ...summarizeRuleMistakes(spaces).map(({ text }) =>
        error(text, 'correct the rule: until then, clients cannot access its space'),
      ),
      ...unsafeTasks.map((text) => error(text, 'correct the task: until then, no gateway loads this code')),
    ];
    if (errors.length > 0) return errors;

    const warnings = [
      ...warnOfSettableTimes(spaces),
      ...warnOfUnruledOwners(spaces),
      ...warnOfOpenChildren(spaces),
      ...warnOfUnguardedTrees(spaces),
      ...warnOfBypassedRules(facts),
    ];
    if (warnings.length > 0) return warnings;

    const protectedSpaceNames = joinItemNames(spaces.filter(({ hasRules }) => hasRules));
    return protectedSpaceNames === '' ? unexamined('no space has rules') : ok(protectedSpaceNames);
  },
};

function warnOfBypassedRules({ settings, cluster }: Configuration): readonly CheckVerdict[] {
  const mode = decideAccessMode(settings);
  if (mode === 'token-required' || mode === 'visitors-only' || servesVisitors(settings, cluster)) return [];
  const restrictedSpaces = listDeclaredSpaces(cluster.spaces).filter(
    ({ hasRules, rules }) => hasRules && [...rules.values()].some((rule) => rule !== true),
  );
  if (restrictedSpaces.length === 0) return [];

  const text = `the rules of ${joinItemNames(restrictedSpaces)} do not apply to clients without a token`;
  const fix = allowsLocalVisitors(settings)
    ? 'write `ANONYMOUS_PERMISSIONS=none` in .env, and get a token from `employee-gateway token --sub ann`'
    : 'set JWT_JWKS_URL or JWT_KEY_FILE, or ANONYMOUS_PERMISSIONS';
  return [warning(text, fix)];
}

/** Warns of each tree that decides access, but in which no rule limits the moves. */
function warnOfUnguardedTrees(spaces: readonly Space[]): readonly CheckVerdict[] {
  const walks = spaces
    .flatMap(({ rules }) => [...rules.values()].flatMap(flattenRule))
    .filter((part) => part.kind === 'relation')
    .filter(({ isRecursive }) => isRecursive === true);

  return listDeclaredSpaces(spaces).flatMap((space) => {
    const walk = walks.find((relation) => relation.space === space.name);
    if (walk === undefined || !space.hasMutations) return [];

    const reference = findField(walk.by, space);
    const fieldRulePath = reference.writeRule ?? reference.updateRule;
    const rulePath = fieldRulePath ?? findRulePath(space, 'write') ?? findRulePath(space, 'update');
    if (rulePath !== null || findOwnConstraint(space, reference, 'immutable') !== undefined) return [];
    return warning(
      `a rule follows the tree of ${space.name}, so a client that sets ${space.name}.${reference.name} changes who has access`,
      'give the field or the space a write rule; write: true keeps the current behavior',
    );
  });
}

/** Warns of each space that stores the owners of its rows, but has no rule at all. Its permissions then cover the rows of all owners. */
function warnOfUnruledOwners(spaces: readonly Space[]): readonly CheckVerdict[] {
  return listDeclaredSpaces(spaces).flatMap((space) => {
    const owner = space.fields.find(({ preset, isSetOnUpdate }) => preset !== null && !isSetOnUpdate);
    if (owner === undefined || ruleKinds.some((kind) => findRulePath(space, kind) !== null)) return [];

    const rule = toInlineYaml({ [owner.name]: { claim: owner.preset } });
    return warning(
      `${space.name} has no rule, so its permissions cover the rows of every ${owner.name}`,
      `give ${space.name} \`read: ${rule}\` and \`write: ${rule}\`, or \`write: true\` if that is intended`,
    );
  });
}

/** Warns of each space without a `read` rule that has a nullable reference to hidden rows. With a required reference, that is a mistake. */
function warnOfOpenChildren(spaces: readonly Space[]): readonly CheckVerdict[] {
  const hidingNames = new Set(spaces.filter(hidesRows).map(({ name }) => name));
  return listDeclaredSpaces(spaces).flatMap((space) => {
    const reference = space.fields.find(
      ({ references }) => references !== null && hidingNames.has(references),
    );
    if (reference === undefined || findRulePath(space, 'read') !== null) return [];

    return warning(
      `${space.name} shows all its rows, although ${reference.name} refers to rows that can be hidden`,
      `give ${space.name} \`read: ${formatInheritance(reference, 'readable')}\`, or \`read: true\` if that is intended`,
    );
  });
}

/** Warns of each field that starts with the current time, but to which a client can give another time. */
function warnOfSettableTimes(spaces: readonly Space[]): readonly CheckVerdict[] {
  const servedSpaces = listDeclaredSpaces(spaces).filter(({ hasMutations }) => hasMutations);
  return servedSpaces.flatMap((space) =>
    listInputFields(space)
      .filter((field) => startsAtNow(field) && field.writeRule === null && admitsOrdinaryWriters(space))
      .map(({ name }) =>
        warning(
          `a client can give ${space.name}.${name} another time than now`,
          'give the field `write: false`, or `write: true` if that is intended',
        ),
      ),
  );
}

/** True if a client with only the permissions of the space can add or update some row. */
function admitsOrdinaryWriters(space: Space): boolean {
  const permissions = new Set([toReadPermission(space.name), toWritePermission(space.name)]);
  return (['add', 'update'] as const).some(
    (kind) => decideRule(combineSpaceRules(space, ['read', 'write', kind]), permissions) !== false,
  );
}
