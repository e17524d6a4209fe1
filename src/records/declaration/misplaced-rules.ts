import { asObject, isObject } from '../../base/json.js';
import { ruleKinds } from '../model/space.js';
import { asDeclaredList, type DeclaredMap } from './declared-entries.js';
import { formatHint, hintAtKey } from './hints.js';
import { spaceKeys } from './space-keys.js';

/* Recognizes a named rule that stands directly in its space, and not under `rules`. */

/** Keys that, at any depth, make a value look like a rule. */
const ruleWords = new Set([
  'and',
  'or',
  'not',
  'claim',
  'permission',
  'eq',
  'ne',
  'in',
  'is_null',
  'gt',
  'gte',
  'lt',
  'lte',
]);

const isOperator = (key: string) => ruleWords.has(key) && !['and', 'or', 'not'].includes(key);

/** Returns a hint for an unknown key of a space, or ''. `declaration` has the YAML of all spaces. */
export function hintAtNamedRule(key: string, entry: DeclaredMap, declaration: DeclaredMap): string {
  const hint = formatHint(`to declare a named rule, move ${key} under rules:`);
  const usedNames = Object.values(declaration).flatMap(listRules).flatMap(listNames);
  if (usedNames.includes(key)) return hint;

  // A key such as `delete` or `reed` has a rule too, but is probably meant as a known key.
  const resemblesKnownKey = hintAtKey(key, Object.keys(spaceKeys)) !== '';
  return !resemblesKnownKey && looksLikeRule(entry[key], declaration) ? hint : '';
}

/** Lists the unchecked rules of a space and of its fields. */
function listRules(space: unknown): readonly unknown[] {
  const entry = asObject(space);
  const owners = [entry, ...asDeclaredList(entry['fields']).map(asObject)];
  const rules = owners.flatMap((owner) => ruleKinds.map((kind) => owner[kind]));
  return [...rules, ...Object.values(asObject(entry['rules']))];
}

/** Lists the strings in a rule, except for the operands of its conditions. */
function listNames(rule: unknown): readonly string[] {
  if (typeof rule === 'string') return [rule];
  if (Array.isArray(rule)) return rule.flatMap(listNames);
  return Object.entries(asObject(rule)).flatMap(([key, value]) => (isOperator(key) ? [] : listNames(value)));
}

function looksLikeRule(value: unknown, declaration: DeclaredMap): boolean {
  if (!isObject(value)) return false;
  const declaredNames = Object.values(declaration).flatMap((space) =>
    Object.keys(asObject(asObject(space)['rules'])),
  );
  const inheritableNames = new Set<unknown>(['readable', 'writable', ...declaredNames]);
  return Object.entries(value).some(
    ([key, nested]) =>
      ruleWords.has(key) || inheritableNames.has(nested) || looksLikeRule(nested, declaration),
  );
}
