import { joinItemNames } from '../../config/instances.js';
import { allowsLocalVisitors, decideAccessMode, servesVisitors } from '../../config/access-mode.js';
import type { Configuration } from '../../config/configuration.js';
import { startsAtNow } from '../../records/model/initial-values.js';
import { toReadPermission, toWritePermission } from '../../records/model/permissions.js';
import { decideRule } from '../../records/model/rule.js';
import { summarizeRuleMistakes } from '../../records/model/rule-mistakes.js';
import {
  combineSpaceRules,
  listDeclaredSpaces,
  listInputFields,
  type Space,
} from '../../records/model/space.js';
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
        error(
          text,
          'correct config.yaml: until then, clients cannot access a space with a missing or invalid rule',
        ),
      ),
      ...unsafeTasks.map((text) => error(text, 'correct the task: until then, no gateway loads this code')),
    ];
    if (errors.length > 0) return errors;

    const warnings = [...warnOfSettableTimes(spaces), ...warnOfBypassedRules(facts)];
    if (warnings.length > 0) return warnings;

    const protectedSpaceNames = joinItemNames(spaces.filter(({ hasRules }) => hasRules));
    return protectedSpaceNames === '' ? unexamined('no space has rules') : ok(protectedSpaceNames);
  },
};

function warnOfBypassedRules({ settings, cluster }: Configuration): readonly CheckVerdict[] {
  const mode = decideAccessMode(settings);
  if (mode === 'token-required' || mode === 'visitors-only' || servesVisitors(settings, cluster)) return [];
  const restrictedSpaces = listDeclaredSpaces(cluster.spaces).filter(
    (space) => space.hasRules && space.isRestricted,
  );
  if (restrictedSpaces.length === 0) return [];

  const text = `the rules of ${joinItemNames(restrictedSpaces)} do not apply to clients without a token`;
  const fix = allowsLocalVisitors(settings)
    ? 'write `ANONYMOUS_PERMISSIONS=none` in .env, and get a token from `employee-gateway token --sub ann`'
    : 'set JWT_JWKS_URL or JWT_KEY_FILE, or ANONYMOUS_PERMISSIONS';
  return [warning(text, fix)];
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
