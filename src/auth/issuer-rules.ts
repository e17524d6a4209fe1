import { ConfigError } from '../base/errors.js';
import type { Rule } from '../records/model/rule.js';
import { combineSpaceRules, findRulePath, listDeclaredSpaces, type Space } from '../records/model/space.js';

/* Finds the row-level rules that would take the users of two issuers for one user. */

export interface IssuerSettings {
  readonly jwtIssuer: readonly string[];
  readonly jwtSharedSubjects: boolean;
}

/** True if two users can have the same `sub`, because they have different issuers. */
export const hasSeparateSubjects = ({ jwtIssuer, jwtSharedSubjects }: IssuerSettings): boolean =>
  new Set(jwtIssuer).size > 1 && !jwtSharedSubjects;

/**
 * The claims by which an issuer names its users, without regard to other issuers: those of OpenID Connect Core, 5.7, and their
 * counterparts at Cognito, Entra ID, Okta and Firebase. The values of other claims, such as a tenant, are the application's own.
 */
const userClaims: ReadonlySet<string> = new Set([
  'sub',
  'email',
  'phone_number',
  'preferred_username',
  'name',
  'username',
  'cognito:username',
  'upn',
  'uid',
  'user_id',
]);

export const issuerRuleAdvice =
  'store the issuer in a field, and add `issuer: { claim: iss }` beside that test (docs/security.md#several-issuers). ' +
  'If the claim means the same user at every issuer, set JWT_SHARED_SUBJECTS=on';

/** Returns a message for each rule that tests a claim of a user without `iss`. Each message begins with the path of its rule. */
export function findRulesWithoutIssuer(
  spaces: readonly Space[],
  settings: IssuerSettings,
): readonly string[] {
  if (!hasSeparateSubjects(settings)) return [];
  return listDeclaredSpaces(spaces).flatMap((space) =>
    listAppliedRules(space).flatMap(({ path, rules }) => {
      const [claim] = rules.flatMap(listClaimsWithoutIssuer);
      if (claim === undefined) return [];
      return `${path}: tests the claim ${claim} without iss, but JWT_ISSUER has several issuers, whose users can have the same ${claim}`;
    }),
  );
}

/** @throws ConfigError if a rule tests a claim of a user without `iss` */
export function assertRulesTestIssuer(spaces: readonly Space[], settings: IssuerSettings): void {
  const problems = findRulesWithoutIssuer(spaces, settings);
  if (problems.length > 0)
    throw new ConfigError('The rules do not fit JWT_ISSUER', [
      ...problems,
      `in each rule, ${issuerRuleAdvice}`,
    ]);
}

/**
 * Returns the rules that decide access, without those that apply only together with a test of `iss`: `read` applies with each other
 * rule, and `write` with each rule of a write. Named rules count in the rules that use them.
 */
function listAppliedRules(space: Space): readonly { path: string; rules: readonly Rule[] }[] {
  const isReadBound = requiresIssuer(combineSpaceRules(space, ['read']));
  const isWriteBound = isReadBound || requiresIssuer(combineSpaceRules(space, ['write']));
  const updatePath = findRulePath(space, 'update');
  const paths = [
    findRulePath(space, 'read'),
    ...(isReadBound ? [] : [findRulePath(space, 'write'), ...space.fields.map(({ readRule }) => readRule)]),
    ...(isWriteBound ? [] : listWriteRulePaths(space)),
  ];

  // The stored and the changed row of an update are tested apart.
  const updateRules = space.updateCases?.flatMap(({ before, after }) => [before, after]);
  return paths
    .filter((path) => path !== null)
    .map((path) => {
      const declaredRules = [space.rules.get(path) ?? true];
      return { path, rules: path === updatePath ? (updateRules ?? declaredRules) : declaredRules };
    });
}

const listWriteRulePaths = (space: Space): readonly (string | null)[] => [
  findRulePath(space, 'add'),
  findRulePath(space, 'update'),
  findRulePath(space, 'remove'),
  ...space.fields.flatMap(({ writeRule, updateRule }) => [writeRule, updateRule]),
];

function listClaimsWithoutIssuer(rule: Rule): readonly string[] {
  if (typeof rule === 'boolean') return [];
  if (rule.kind === 'claim') return userClaims.has(rule.claim) ? [rule.claim] : [];
  if (rule.kind === 'not' || rule.kind === 'relation') return listClaimsWithoutIssuer(rule.rule);
  if (rule.kind === 'permission' || rule.kind === 'condition') return [];

  const isBound = rule.kind === 'and' && requiresIssuer(rule);
  return isBound ? [] : rule.rules.flatMap(listClaimsWithoutIssuer);
}

/** True if a row matches only for the tokens of the issuer that the row, or the one row that it refers to, names. */
function requiresIssuer(rule: Rule): boolean {
  if (typeof rule === 'boolean') return false;
  if (rule.kind === 'claim') return rule.claim === 'iss';
  if (rule.kind === 'and') return rule.rules.some(requiresIssuer);
  if (rule.kind === 'or') return rule.rules.every(requiresIssuer);
  // The rows of a list can have different issuers.
  return rule.kind === 'relation' && !rule.isList && rule.isRecursive !== true && requiresIssuer(rule.rule);
}
