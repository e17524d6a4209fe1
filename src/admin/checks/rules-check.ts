import { joinItemNames } from '../../config/instances.js';
import { allowsLocalVisitors, decideAccessMode, servesVisitors } from '../../config/access-mode.js';
import type { Configuration } from '../../config/configuration.js';
import { listClaimComparisons } from '../../records/model/claim-comparisons.js';
import { findOwnConstraint } from '../../records/model/constraints.js';
import { flattenRule } from '../../records/model/rule.js';
import { summarizeRuleMistakes } from '../../records/model/rule-mistakes.js';
import { listDeclaredSpaces, findField, findRulePath, type Space } from '../../records/model/space.js';
import { type DeploymentCheck, type CheckVerdict, error, ok, warning } from './findings.js';
import { warnOfOpenRows } from './open-rows.js';
import { warnOfReadersThatWrite } from './reading-roles.js';
import { warnOfUnguardedFields } from './settable-fields.js';

/**
 * Checks the row-level access rules of the spaces. A rule can compare a field with a claim of the client's token.
 * A preset fills a field of a new row from a claim, unless the client gives a value.
 */
export const rulesCheck: DeploymentCheck<Configuration> = {
  rule: 'Row-level rules have no mistakes, apply to every client, and guard hidden fields, presets and times.',
  run: (configuration) => {
    const { cluster } = configuration;
    const { spaces } = cluster;
    const mistakes = summarizeRuleMistakes(spaces);
    if (mistakes.length > 0)
      return mistakes.map(({ text }) =>
        error(text, 'correct the rule: until then, clients cannot access its space'),
      );

    const warnings = [
      ...warnOfUnguardedFields(cluster),
      ...warnOfOpenRows(spaces),
      ...warnOfCollatedClaims(spaces),
      ...warnOfUnguardedTrees(spaces),
      ...warnOfReadersThatWrite(configuration),
      ...warnOfBypassedRules(configuration),
    ];
    if (warnings.length > 0) return warnings;

    const protectedSpaceNames = joinItemNames(spaces.filter(({ hasRules }) => hasRules));
    return ok(protectedSpaceNames || 'none are declared');
  },
};

function warnOfBypassedRules({ settings, cluster }: Configuration): readonly CheckVerdict[] {
  const mode = decideAccessMode(settings);
  if (mode === 'token-required' || servesVisitors(settings, cluster)) return [];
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

/**
 * Warns if a rule compares a claim with a field that has a collation. The collation treats different strings as equal, so the claims
 * of different users can match the same row.
 */
function warnOfCollatedClaims(spaces: readonly Space[]): readonly CheckVerdict[] {
  const fields = listDeclaredSpaces(spaces)
    .flatMap((space) => listClaimComparisons(space, spaces))
    .filter(({ space, fieldName }) => findField(fieldName, space).collation !== null)
    .map(({ space, fieldName }) => `${space.name}.${fieldName}`);
  return [...new Set(fields)].map((field) =>
    warning(
      `a rule compares ${field} with a claim, and unicode_ci also ignores accents: a token for jose@exämple.com gets the rows of jose@example.com`,
      'remove the collation, unless the issuer of the tokens treats such names as one user',
    ),
  );
}
