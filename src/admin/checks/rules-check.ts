import { joinItemNames } from '../../config/instances.js';
import { decideAccessMode, servesVisitors } from '../../config/access-mode.js';
import type { Configuration } from '../../config/configuration.js';
import { findOwnConstraint } from '../../records/model/constraints.js';
import { flattenRule, type Rule } from '../../records/model/rule.js';
import {
  listDeclaredSpaces,
  findField,
  findSpace,
  ruleKinds,
  findRulePath,
  type Space,
} from '../../records/model/space.js';
import { type DeploymentCheck, type CheckVerdict, error, ok, warning } from './findings.js';
import { warnOfReadersThatWrite } from './reading-roles.js';

/**
 * Checks the row-level access rules of the spaces. A rule can compare a field with a claim of the client's token.
 * A preset fills a field of a new row from a claim, unless the client gives a value.
 */
export const rulesCheck: DeploymentCheck<Configuration> = {
  rule: 'Row-level rules have no mistakes, apply to every client, and guard hidden fields and presets.',
  run: (configuration) => {
    const { settings, cluster } = configuration;
    const { spaces } = cluster;
    const mistakes = spaces.flatMap(({ ruleMistakes }) => ruleMistakes);
    if (mistakes.length > 0)
      return mistakes.map((text) =>
        error(text, 'correct the rule: until then, clients cannot access its space'),
      );

    const warnings = [
      ...spaces.flatMap(warnOfUnguardedFields),
      ...warnOfCollatedClaims(spaces),
      ...warnOfUnguardedTrees(spaces),
      ...warnOfReadersThatWrite(configuration),
    ];
    const protectedSpaceNames = joinItemNames(spaces.filter(({ hasRules }) => hasRules));
    const allowsUnrestrictedClients =
      decideAccessMode(settings) !== 'token-required' && !servesVisitors(settings, cluster);
    if (protectedSpaceNames !== '' && allowsUnrestrictedClients) {
      const text = `the rules of ${protectedSpaceNames} do not apply to clients without a token`;
      warnings.push(warning(text, 'set JWT_JWKS_URL or JWT_KEY_FILE, or ANONYMOUS_PERMISSIONS'));
    }

    if (warnings.length > 0) return warnings;
    return ok(protectedSpaceNames || 'none are declared');
  },
};

/**
 * Warns of fields that probably lack a write rule by mistake. A field with a read rule can be set by clients that cannot read it.
 * A field with a preset can be given any value, unless a row-level rule compares that field with a claim.
 */
function warnOfUnguardedFields(space: Space): readonly CheckVerdict[] {
  if (!space.hasMutations) return [];

  const fieldsGuardedByClaims = listFieldsComparedWithClaims(space);
  const settableFields = space.fields.filter(
    ({ writeRule, isSetOnUpdate }) => writeRule === null && !isSetOnUpdate,
  );
  const fix = 'give the field a write rule; write: true keeps the current behavior';
  return settableFields.flatMap(({ name, readRule, preset }) => {
    const field = `${space.name}.${name}`;
    if (readRule !== null) return [warning(`a client that cannot read ${field} can still set it`, fix)];
    if (preset !== null && !fieldsGuardedByClaims.includes(name))
      return [warning(`a client can give ${field} another value than its claim`, fix)];
    return [];
  });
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
    const rulePath = reference.writeRule ?? findRulePath(space, 'write') ?? findRulePath(space, 'update');
    if (rulePath !== null || findOwnConstraint(space, reference, 'immutable') !== undefined) return [];
    return warning(
      `a rule follows the tree of ${space.name}, so a client that sets ${space.name}.${reference.name} changes who has access`,
      'give the field or the space a write rule; write: true keeps the current behavior',
    );
  });
}

/** Returns the names of the fields that a row-level rule of the space compares with a claim. */
function listFieldsComparedWithClaims(space: Space): readonly string[] {
  // `space.rules` is keyed by the path of a rule in config.yaml, such as `spaces.orders.read`.
  const paths = ruleKinds.flatMap((kind) => findRulePath(space, kind) ?? []);
  const rules = paths.flatMap((path) => space.rules.get(path) ?? []);
  return rules.flatMap(listOwnClaimFields);
}

/** Returns the fields of the tested row that a rule compares with a claim. A field of a related row can have the same name. */
function listOwnClaimFields(rule: Rule): readonly string[] {
  if (typeof rule === 'boolean') return [];
  if (rule.kind === 'claim') return [rule.field];
  if (rule.kind === 'not') return listOwnClaimFields(rule.rule);
  return 'rules' in rule ? rule.rules.flatMap(listOwnClaimFields) : [];
}

/** Returns `space.field` for each field with a collation that the rule, or a nested rule, compares with a claim. */
function findCollatedClaimFields(rule: Rule, space: Space, spaces: readonly Space[]): readonly string[] {
  if (typeof rule === 'boolean') return [];
  if (rule.kind === 'relation') {
    const relatedSpace = findSpace(rule.space, spaces);
    return findCollatedClaimFields(rule.rule, relatedSpace, spaces);
  }
  if (rule.kind === 'not') return findCollatedClaimFields(rule.rule, space, spaces);
  // The kinds `and` and `or`.
  if ('rules' in rule)
    return rule.rules.flatMap((operand) => findCollatedClaimFields(operand, space, spaces));
  if (rule.kind !== 'claim') return [];

  const { collation } = findField(rule.field, space);
  return collation === null ? [] : [`${space.name}.${rule.field}`];
}

/**
 * Warns if a rule compares a claim with a field that has a collation. The collation treats different strings as equal, so the claims
 * of different users can match the same row.
 */
function warnOfCollatedClaims(spaces: readonly Space[]): readonly CheckVerdict[] {
  const fields = listDeclaredSpaces(spaces).flatMap((space) =>
    [...space.rules.values()].flatMap((rule) => findCollatedClaimFields(rule, space, spaces)),
  );
  return [...new Set(fields)].map((field) =>
    warning(
      `a rule compares ${field} with a claim, and unicode_ci also ignores accents: a token for jose@exämple.com gets the rows of jose@example.com`,
      'remove the collation, unless the issuer of the tokens treats such names as one user',
    ),
  );
}
