import { asObject } from '../../base/json.js';
import { snakeCase } from '../model/names.js';
import { filterOperators } from '../values/filter-operators.js';
import type { NewerForm } from './key-definition.js';

/* The values of keys that came in a later version than their keys. */

const inheritedRules: readonly unknown[] = ['readable', 'writable'];
/** The keys of a rule whose values are data, which can happen to be the word `readable`. */
const valueKeys = ['claim', ...filterOperators.map(({ name }) => name)];

function listInheritedRules(rule: unknown, path: string): readonly string[] {
  if (inheritedRules.includes(rule)) return [path];
  if (Array.isArray(rule))
    return rule.flatMap((item, index) => listInheritedRules(item, `${path}[${index}]`));
  return Object.entries(asObject(rule))
    .filter(([key]) => !valueKeys.includes(snakeCase(key)))
    .flatMap(([key, value]) => listInheritedRules(value, `${path}.${key}`));
}

const isClaim = (value: unknown): boolean => 'claim' in asObject(value);

function listConditions(uniqueKeys: unknown): readonly string[] {
  if (!Array.isArray(uniqueKeys)) return [];
  return uniqueKeys.flatMap((key, index) => ('where' in asObject(key) ? `[${index}].where` : []));
}

export const newerForms = {
  inheritedRule: { since: '0.6.0', find: (rule) => listInheritedRules(rule, '') },
  limitOfBytes: { since: '0.6.0', find: (_limit, field) => (field['type'] === 'varbinary' ? [''] : []) },
  claimOnUpdate: { since: '0.7.0', find: (onUpdate) => (isClaim(onUpdate) ? ['.claim'] : []) },
  textType: { since: '0.7.0', find: (type) => (type === 'text' ? [''] : []) },
  initialValue: {
    since: '0.7.0',
    find: (value, field) => (field['is_nullable'] === true && value !== null && !isClaim(value) ? [''] : []),
  },
  conditionalKey: { since: '0.10.0', find: listConditions },
} satisfies Record<string, NewerForm>;
