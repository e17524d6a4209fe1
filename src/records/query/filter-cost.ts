import { asObject } from '../../base/json.js';
import { withPresentKeys } from '../model/former-names.js';
import { findSpace, type Space } from '../model/space.js';
import { filterKeysOf } from './filter-keys.js';
import { filterLimits } from './parse-filter.js';

// A relation reads a second space for the rows of the first: twice the cost of a list.
const relation = 20;
// A search reads the index of words, too.
const search = 10;
const valuesPerUnit = 10;

/** The cost of the filters inside a filter. The value is not validated yet. Counting stops where the resolver will refuse it. */
export function filterCostOf(given: unknown, root: Space, spaces: readonly Space[]): number {
  let left: number = filterLimits.filters;
  function costInside(filter: unknown, space: Space): number {
    const keys = withPresentKeys(space, asObject(filter), null);
    let sum = 0;
    for (const key of filterKeysOf(space)) {
      const value = keys[key.name];
      if (value == null) continue;
      if (key.kind === 'relation') sum += relation + costOf(value, findSpace(key.space, spaces));
      else if (key.kind === 'search') sum += search;
      else if (key.kind !== 'field' && key.kind !== 'id') sum += costOf(value, space);
      else if (filter !== given) sum += lengthOf(asObject(value)['in']) / valuesPerUnit;
    }
    return sum;
  }
  function costOf(value: unknown, space: Space): number {
    const filters = (Array.isArray(value) ? value : [value]).slice(0, left);
    left -= filters.length;
    return filters.reduce((sum: number, filter) => sum + 1 + costInside(filter, space), 0);
  }
  return costInside(given, root);
}

const lengthOf = (list: unknown): number => (Array.isArray(list) ? list.length : 0);
