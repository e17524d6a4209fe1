/*
 * Lua has one empty table for `{}` and `[]`, and Tarantool 3.8 forgets which of them config.yaml had. So a node of 0.11.0 can have
 * stored the rule `{ notes: {} }` as `{ notes: [] }`, which is a mistake.
 */
import { isObject } from '../../base/json.js';
import { ruleKinds } from '../../records/model/space.js';

/** The keys of a space and of a field that hold filters. */
const filterKeys: ReadonlySet<string> = new Set([...ruleKinds, 'rules', 'derived']);

/** Returns the key `spaces` of a node with the empty maps that its config.yaml has in rules and derived fields. */
export function restoreEmptyMaps(spaces: unknown): unknown {
  return mapValues(spaces, restoreInEntry);
}

/** Takes a space or a field. */
function restoreInEntry(entry: unknown): unknown {
  return mapValues(entry, (value, key) => {
    if (key === 'fields' && Array.isArray(value)) return value.map(restoreInEntry);
    // The name of a rule can be `in`, which is no operator here.
    if (key === 'rules' && isObject(value)) return mapValues(value, restoreInFilter);
    return filterKeys.has(key) ? restoreInFilter(value) : value;
  });
}

/** In a filter, only the operator `in` takes an empty list. */
function restoreInFilter(value: unknown): unknown {
  if (Array.isArray(value)) return value.length === 0 ? {} : value.map(restoreInFilter);
  return mapValues(value, (item, key) => (key === 'in' ? item : restoreInFilter(item)));
}

/** Returns anything but a map unchanged. */
function mapValues(map: unknown, convert: (value: unknown, key: string) => unknown): unknown {
  if (!isObject(map)) return map;
  return Object.fromEntries(Object.entries(map).map(([key, value]) => [key, convert(value, key)]));
}
