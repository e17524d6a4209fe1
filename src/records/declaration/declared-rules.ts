import { asObject } from '../../base/json.js';
import { camelCase, snakeCase } from '../model/names.js';
import type { Rule } from '../model/rule.js';
import { ruleKinds, type Space, type SpaceField } from '../model/space.js';
import { filterKeysOf, type RelationKey } from '../query/filter-keys.js';
import { operatorsOf } from '../query/filter.js';
import { filterLimits } from '../query/parse-filter.js';
import { operandOf } from '../query/rule-filter.js';
import { fieldTypeOf } from '../values/field-types.js';
import { maxListLength } from '../values/filter-operators.js';
import { isEntry, isPermission, type Entry } from './declared-entries.js';

/*
 * The rules of a declaration. Only the gateway reads them: the nodes get the filters that they are for each caller. Where a filter
 * of GraphQL ignores what is empty or null, a rule has a mistake, because it would show more rows than intended.
 */

interface Place {
  readonly space: Space;
  readonly spaces: readonly Space[];
  readonly path: string;
  readonly depth: number;
  readonly relations: number;
  readonly mistakes: string[];
}

/** Adds the rules and their mistakes to a space. `given` is its entry, and `spaces` have their referrers. */
export function withRules(space: Space, given: Entry, spaces: readonly Space[]): Space {
  const [rules, mistakes] = [new Map<string, Rule>(), new Array<string>()];
  const place = { space, spaces, path: '', depth: 0, relations: 0, mistakes };
  const add = (path: string | null, rule: unknown) =>
    path && rules.set(path, parseRule(rule, { ...place, path }));
  for (const kind of ruleKinds) if (kind in given) add(`spaces.${space.name}.${kind}`, given[kind]);
  const entries = [given['fields']].flat().map(asObject);
  for (const field of space.fields) {
    const { read, write, default: preset } = entries[field.index] ?? {};
    add(field.readRule, read);
    add(field.writeRule, write);
    const path = `spaces.${space.name}.fields[${field.index}].default`;
    if (isEntry(preset) && (Object.keys(preset).length > 1 || !field.preset))
      mistake({ ...place, path }, 'must be a value, or name a claim: { claim: sub }');
  }
  const hasRules = [given, ...entries].some((entry) => ruleKinds.some((kind) => kind in entry));
  return { ...space, rules, hasRules, ruleMistakes: mistakes };
}

function mistake({ path, mistakes }: Place, problem: string): Rule {
  mistakes.push(`${path}: ${problem}`);
  return false;
}

const at = (place: Place, step: string): Place => ({ ...place, path: place.path + step });

const all = (rules: readonly Rule[]): Rule =>
  rules.length > 1 ? { kind: 'and', rules } : (rules[0] ?? false);

function parseRule(given: unknown, outer: Place): Rule {
  if (typeof given === 'boolean') return given;
  if (!isEntry(given))
    return mistake(outer, 'must be true, false, or a filter such as { author: { claim: sub } }');
  if (outer.depth > filterLimits.depth)
    return mistake(outer, `must be nested ${filterLimits.depth} levels deep at most`);
  const place = { ...outer, depth: outer.depth + 1 };
  return all(Object.entries(given).map(([name, value]) => parseKey(name, value, at(place, `.${name}`))));
}

function parseKey(name: string, value: unknown, place: Place): Rule {
  const { fields } = place.space;
  const keys = filterKeysOf(place.space);
  const field = fields.find((each) => each.name === name);
  if (name === 'permission' && (field === undefined || typeof value === 'string'))
    return isPermission(value)
      ? { kind: 'permission', permission: value }
      : mistake(place, 'must have the form salaries:read');
  if (field !== undefined) return parseConditions(value, field, place);
  const key = keys.find(
    (each) => each.name === name || (each.kind === 'relation' && each.name === camelCase(name)),
  );
  if (key?.kind === 'relation') return parseRelation(value, key, place);
  if (key?.kind === 'not') return { kind: 'not', rule: parseRule(value, place) };
  if (key?.kind === 'and' || key?.kind === 'or') {
    if (!Array.isArray(value) || value.length === 0)
      return mistake(place, 'must be a list of at least one rule');
    return { kind: key.kind, rules: value.map((each, index) => parseRule(each, at(place, `[${index}]`))) };
  }
  const names = keys.flatMap((each) =>
    each.kind === 'id' || each.kind === 'search'
      ? []
      : each.kind === 'field'
        ? each.field.name
        : snakeCase(each.name),
  );
  return mistake(place, `is unknown; use ${names.join(', ')}, permission`);
}

function parseRelation(given: unknown, { space, field, isList }: RelationKey, place: Place): Rule {
  if (place.relations === filterLimits.relations)
    return mistake(place, `must be ${filterLimits.relations} relations deep at most`);
  const other = place.spaces.find(({ name }) => name === space);
  // The other space has a problem of its own.
  if (other === undefined) return false;
  const isAny = JSON.stringify(given) === '{}';
  const rule = isAny || parseRule(given, { ...place, space: other, relations: place.relations + 1 });
  return { kind: 'relation', space, by: field.name, isList, rule };
}

function parseConditions(given: unknown, field: SpaceField, outer: Place): Rule {
  if (!isEntry(given)) return mistake(outer, 'must be a test, such as { eq: … } or { claim: sub }');
  const operators = operatorsOf(field);
  const canEqual = fieldTypeOf(field).operators.includes('equality');
  const parse = ([name, value]: readonly [string, unknown]): Rule => {
    const place = at(outer, `.${name}`);
    if (name === 'claim' && canEqual)
      return typeof value === 'string' && value !== ''
        ? { kind: 'claim', field: field.name, claim: value }
        : mistake(place, 'must be the name of a claim');
    const operator = operators.find((each) => each.name === snakeCase(name));
    const names = [...operators.map((each) => each.name), ...(canEqual ? ['claim'] : [])];
    if (operator === undefined)
      return mistake(place, `is unknown; use ${names.join(', ') || 'another field'}`);
    if ('claim' in asObject(value))
      return mistake(place, `must be a value; for a claim, write ${field.name}: { claim: … }`);
    const condition = { kind: 'condition', field: field.name, operator: operator.name } as const;
    if (operator.operand === 'flag')
      return typeof value === 'boolean'
        ? { ...condition, operand: value }
        : mistake(place, 'must be true or false');
    const type = field.values === null ? `of type ${field.type}` : `of ${field.values.join(', ')}`;
    const list = operator.operand === 'list' && Array.isArray(value) ? value : [value];
    const operands = list.map((each) => operandOf(each, field));
    if (operator.operand === 'value')
      return operands[0] == null
        ? mistake(place, `must be a value ${type}`)
        : { ...condition, operand: operands[0] };
    return operands.includes(null) || list.length > maxListLength
      ? mistake(place, `must be a list of up to ${maxListLength} values ${type}`)
      : { ...condition, operand: operands };
  };
  return all(Object.entries(given).map(parse));
}
