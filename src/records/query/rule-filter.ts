import { GraphQLError, GraphQLInt } from 'graphql';
import { findClaim, type Claims } from '../../base/claims.js';
import { decideRule, flattenRule, type Permissions, type RelationRule, type Rule } from '../model/rule.js';
import { findField, findSpace, type Space, type SpaceField } from '../model/space.js';
import { maxAncestors } from '../model/tree.js';
import { isNormalizedApartFromCase, parseOperand } from '../model/values.js';
import { isIntegerType, getFieldType } from '../values/field-types.js';
import { isStoredValue, type StoredValue } from '../values/stored-value.js';
import { buildUnexpiredFilter, skipsExpiredRows, type RuleTimes } from './expiry.js';
import {
  intersectFilters,
  uniteFilters,
  createCompoundFilter,
  everyRow,
  noRow,
  negateFilter,
  type RowFilter,
  toRelationFilter,
} from './filter.js';

/*
 * Turns a row-level access rule of a space into an ordinary filter for one caller, by filling in the permissions and the claims of the
 * caller's token, and the time at which related rows count as expired (expiry.ts).
 */

/** The maximum number of values of a claim. Microsoft Entra ID lists up to 200 groups. */
export const maxClaimValues = 500;

/** What the rules know about a caller. */
export interface CallerCredentials {
  readonly permissions: Permissions;
  readonly claims: Claims;
}

interface RuleScope extends CallerCredentials {
  readonly spaces: readonly Space[];
  /** True inside an odd number of `not`. */
  readonly isNegated?: boolean;
  /** Required if a relation of the rule leads into a space with `expires`. */
  readonly times?: RuleTimes | undefined;
}

/**
 * Returns the filter of the rows that a rule allows for the caller.
 * @throws LIMIT_EXCEEDED for a claim with too many values
 */
export function buildRuleFilter(rule: Rule, space: Space, scope: RuleScope): RowFilter {
  if (typeof rule === 'boolean') return toConstantFilter(rule);
  if (rule.kind === 'permission') return toConstantFilter(scope.permissions.has(rule.permission));

  // Null if the result also depends on the row.
  const decisionByPermissions = decideRule(rule, scope.permissions);
  if (decisionByPermissions !== null) return toConstantFilter(decisionByPermissions);

  const { isNegated = false } = scope;
  if (rule.kind === 'not')
    return negateFilter(buildRuleFilter(rule.rule, space, { ...scope, isNegated: !isNegated }));
  if (rule.kind === 'condition') return { [rule.field]: { [rule.operator]: rule.operand } };
  if (rule.kind === 'claim') return compareWithClaim(findField(rule.field, space), rule.claim, scope);
  if (rule.kind === 'relation') return buildRelationFilter(rule, space, scope);

  // The rule is an `and` or an `or`.
  const parts = rule.rules.map((part) => buildRuleFilter(part, space, scope));
  if (rule.kind === 'or') return uniteFilters(parts);
  if (parts.includes(noRow)) return noRow;
  return parts.every((part) => part === everyRow) ? everyRow : intersectFilters(parts);
}

function buildRelationFilter(relation: RelationRule, space: Space, scope: RuleScope): RowFilter {
  const declared = buildRuleFilter(relation.rule, findSpace(relation.space, scope.spaces), scope);
  if (declared === noRow) return noRow;

  const existing = buildExistingRowsFilter(relation, space, scope);
  const filter = existing === everyRow ? declared : intersectFilters([declared, existing]);
  const related = toRelationFilter(relation, filter);
  if (!relation.isRecursive) return createCompoundFilter({ $related: [related] });

  // An overlong walk in a tree never grants access.
  const limit = { levels: maxAncestors, matches_beyond: scope.isNegated ?? false };
  const walk = { ...related, is_recursive: limit, ...(existing !== everyRow && { through: existing }) };
  return createCompoundFilter({ $related: [walk] });
}

/** Returns the filter of the related rows that a relation does not treat as missing. */
function buildExistingRowsFilter(
  relation: RelationRule,
  space: Space,
  { spaces, times, isNegated = false }: RuleScope,
): RowFilter {
  const relatedSpace = findSpace(relation.space, spaces);
  if (relatedSpace.expires === null || !skipsExpiredRows(relation, space, { isNegated })) return everyRow;
  if (times === undefined) throw new TypeError(`A rule leads to ${relatedSpace.name}, but has no time`);
  return buildUnexpiredFilter(relatedSpace, isNegated ? times.denying : times.granting);
}

const claimsByDeclaration = new WeakMap<readonly Space[], readonly string[]>();

/** Returns the name of each claim that a rule of these spaces tests. Cached, because inherited rules repeat many parts. */
export function listRuleClaims(spaces: readonly Space[]): readonly string[] {
  const cached = claimsByDeclaration.get(spaces);
  if (cached !== undefined) return cached;

  const parts = spaces.flatMap(({ rules }) => [...rules.values()].flatMap(flattenRule));
  const names = new Set(parts.filter((part) => part.kind === 'claim').map(({ claim }) => claim));
  const claims = [...names];
  claimsByDeclaration.set(spaces, claims);
  return claims;
}

const toConstantFilter = (matches: boolean): RowFilter => (matches ? everyRow : noRow);

/**
 * Returns the filter of the rows in which a field equals a value of a claim. Without a usable value, the result of the comparison is unknown,
 * like that with NULL in SQL. It then counts as the result that denies access: as a match inside `not`, and otherwise as none.
 */
function compareWithClaim(
  field: SpaceField,
  claim: string,
  { claims, isNegated = false }: RuleScope,
): RowFilter {
  const values = readClaimInputs(claims, claim, field).map((input) => parseOperand(input, field, field.name));
  const [first] = values;
  if (first === undefined) return toConstantFilter(isNegated);
  return { [field.name]: values.length === 1 ? { eq: first } : { in: values } };
}

/**
 * Returns the distinct values of a claim, parsed like GraphQL inputs of the field. Drops values that the field cannot
 * equal.
 * @throws LIMIT_EXCEEDED for a claim with too many values
 */
export function readClaimInputs(claims: Claims, name: string, field: SpaceField): readonly unknown[] {
  const given = [findClaim(claims, name)].flat();
  if (given.length > maxClaimValues) {
    const extensions = { code: 'LIMIT_EXCEEDED', limit: 'claimValues', max: maxClaimValues };
    throw new GraphQLError(`The claim ${name} may have ${maxClaimValues} values at most`, { extensions });
  }

  const usableValues = [...new Set(given)].filter((value) => isUnambiguous(value, field));
  return usableValues.flatMap((value) => tryParseInput(value, field) ?? []);
}

/**
 * An empty claim identifies no user, although it is valid Base64. A string field needs a string that it stores unchanged, apart from
 * `lowercase`. Trimming would make " ann" and "ann" one user, and normalizing would turn the Kelvin sign into a K.
 */
function isUnambiguous(value: unknown, field: SpaceField): boolean {
  if (value === '') return false;
  if (field.type !== 'string') return true;
  return typeof value === 'string' && isNormalizedApartFromCase(value, field);
}

/**
 * Converts a constant of a rule in config.yaml into the operand of a filter. Returns null if it does not fit the
 * field's type.
 */
export function parseRuleOperand(given: unknown, field: SpaceField): StoredValue {
  // No row has the generated id 0, but a rule can compare with it, as a filter can.
  if (field.isSerial && (given === 0 || given === '0')) return 0;
  return parseOperand(tryParseInput(given, field), field, field.name);
}

/** True for a safe integer, or for a string with an integer in plain digits. */
const isWholeNumber = (value: StoredValue): boolean =>
  typeof value === 'number' ? Number.isSafeInteger(value) : /^(0|-?[1-9]\d*)$/.test(String(value));

/** Parses a value like a GraphQL input of the field. Returns null if a filter on the field would not accept the value. */
function tryParseInput(given: unknown, field: SpaceField): unknown {
  if (!isStoredValue(given) || given === null) return null;
  // An enum is given by its stored string, whereas its GraphQL type would expect the name of a member.
  if (field.values !== null) return field.values.find((value) => value === given) ?? null;
  if (field.type === 'string' && typeof given !== 'string') return null;

  const { scalar } = getFieldType(field);
  let scalarValue = given;
  if (isIntegerType(field.type)) {
    if (!isWholeNumber(given)) return null;
    // Nodes would cast a negative number to unsigned to compare it with a large integer.
    if (field.type === 'unsigned' && Number(given) < 0) return null;
    scalarValue = scalar === GraphQLInt ? Number(given) : String(given);
  }

  try {
    const input: unknown = scalar.parseValue(scalarValue);
    // Called only to validate the input.
    parseOperand(input, field, field.name);
    return input;
  } catch {
    return null;
  }
}
