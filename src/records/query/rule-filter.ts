import { GraphQLError, GraphQLInt } from 'graphql';
import { claimIn, type Claims } from '../../base/claims.js';
import { decideRule, type Permissions, type Rule } from '../model/rule.js';
import { findField, findSpace, type Space, type SpaceField } from '../model/space.js';
import { parseOperand, toNormal } from '../model/values.js';
import { isIntegerType, fieldTypeOf } from '../values/field-types.js';
import { sameSymbols } from '../values/filter-operators.js';
import { isStoredValue, type StoredValue } from '../values/stored-value.js';
import { allOf, anyOf, combined, everyRow, noRow, notOf, type Conditions, type RowFilter } from './filter.js';

/** Microsoft Entra ID lists up to 200 groups. The nodes have the same limit: read/conditions.lua. */
export const maxClaimValues = 500;

/** What the rules know about a caller. */
export interface Token {
  readonly permissions: Permissions;
  readonly claims: Claims;
}

interface RuleScope extends Token {
  readonly spaces: readonly Space[];
  /** True if the nodes lack the role, so that the gateway tests all filters. */
  readonly isPlain: boolean;
}

/** The filter that a rule of `space` is for one caller. @throws LIMIT_EXCEEDED for a claim with too many values */
export function filterOfRule(rule: Rule, space: Space, scope: RuleScope): RowFilter {
  const decided = decideRule(rule, scope.permissions);
  if (decided !== null || typeof rule === 'boolean' || rule.kind === 'permission')
    return decided ? everyRow : noRow;
  if (rule.kind === 'not') return notOf(filterOfRule(rule.rule, space, scope));
  if (rule.kind === 'condition') return { [rule.field]: { [rule.operator]: rule.operand } };
  if (rule.kind === 'claim') return compareWithClaim(findField(rule.field, space), rule.claim, scope);
  if (rule.kind === 'relation') {
    const filter = filterOfRule(rule.rule, findSpace(rule.space, scope.spaces), scope);
    const related = { space: rule.space, by: rule.by, is_list: rule.isList, filter };
    return filter === noRow ? noRow : combined({ $related: [related] });
  }
  const parts = rule.rules.map((each) => filterOfRule(each, space, scope));
  if (rule.kind === 'or') return anyOf(parts);
  if (parts.includes(noRow)) return noRow;
  return parts.every((part) => part === everyRow) ? everyRow : allOf(parts);
}

/** The filter of the rows in which a field equals a value of a claim. Every path compares claims by this filter. */
function compareWithClaim(field: SpaceField, claim: string, { claims, isPlain }: RuleScope): RowFilter {
  const values = inputsOfClaim(claims, claim, field).map((input) => parseOperand(input, field, field.name));
  const [first] = values;
  if (first === undefined) return noRow;
  const equal: Conditions = values.length === 1 ? { eq: first } : { in: values };
  if (field.collation === null) return { [field.name]: equal };

  // With a collation, `eq` and `in` also find spellings that `unique` keeps apart, such as ı for i. Ranges do not.
  const pinTo = (value: StoredValue): Conditions => ({
    gte: value,
    lte: value,
    ...(isPlain && { [sameSymbols.name]: value }),
  });
  if (values.length === 1) return { [field.name]: { ...equal, ...pinTo(first) } };
  const pinned = values.map((value) => ({ [field.name]: pinTo(value) }));
  return allOf([{ [field.name]: equal }, anyOf(pinned)]);
}

/** The values of a claim that a field can equal, as GraphQL would give them. @throws LIMIT_EXCEEDED */
export function inputsOfClaim(claims: Claims, name: string, field: SpaceField): readonly unknown[] {
  const given = [claimIn(claims, name)].flat();
  if (given.length > maxClaimValues) {
    const extensions = { code: 'LIMIT_EXCEEDED', limit: 'claimValues', max: maxClaimValues };
    throw new GraphQLError(`The claim ${name} may have ${maxClaimValues} values at most`, { extensions });
  }
  // A field that trims and normalizes texts would make " ann" and "ann" one user.
  const isExact = (value: unknown) =>
    field.type !== 'string' ||
    (typeof value === 'string' && value !== '' && toNormal(value, field) === value);
  return [...new Set(given)].flatMap((value) => (isExact(value) ? (inputOf(value, field) ?? []) : []));
}

/** A value of config.yaml, as the operand of a filter. Null if it has another type. */
export const operandOf = (given: unknown, field: SpaceField): StoredValue =>
  parseOperand(inputOf(given, field), field, field.name);

/** Null for a value that no filter of the field accepts. Digits count for an integer. */
function inputOf(given: unknown, field: SpaceField): unknown {
  const { scalar } = fieldTypeOf(field);
  if (!isStoredValue(given) || given === null) return null;
  if (field.values !== null) return field.values.find((value) => value === given) ?? null;
  const isInteger = isIntegerType(field.type);
  const isWhole =
    typeof given === 'number' ? Number.isSafeInteger(given) : /^(0|-?[1-9]\d*)$/.test(String(given));
  if (isInteger ? !isWhole : field.type === 'string' && typeof given !== 'string') return null;
  // Nodes would compare it as unsigned with their large integers.
  if (field.type === 'unsigned' && Number(given) < 0) return null;
  try {
    const input: unknown = scalar.parseValue(
      !isInteger ? given : scalar === GraphQLInt ? Number(given) : String(given),
    );
    parseOperand(input, field, field.name);
    return input;
  } catch {
    return null;
  }
}
