import { asObject } from '../../base/json.js';
import { withPresentKeys } from '../model/former-names.js';
import { findSpace, type Space } from '../model/space.js';
import { listFilterKeys, type FilterKey } from './filter-keys.js';
import { filterLimits } from './parse-filter.js';

/** Twice the cost of a list, because a filter by related rows also reads a second space. */
const relationCost = 20;
/** A full-text search also reads the full-text index. */
const searchCost = 10;
const nestedFilterCost = 1;
/** In a nested filter, this many values of `in` cost one unit. */
const valuesPerUnit = 10;

/**
 * Estimates what the argument `filter` adds to the cost of a GraphQL operation. Conditions on fields are free at the
 * top level; searches, relations and nested filters are not. The argument is not validated yet, so it can have any
 * shape.
 */
export function computeFilterArgumentCost(
  rootFilter: unknown,
  rootSpace: Space,
  spaces: readonly Space[],
): number {
  // Nested filters beyond this limit are not counted, because the resolver will reject the argument.
  let remainingFilters: number = filterLimits.filters;

  function estimateFilter(filter: unknown, space: Space): number {
    const input = withPresentKeys(space, asObject(filter), null);
    let cost = 0;
    for (const key of listFilterKeys(space)) {
      const value = input[key.name];
      const isFree = filter === rootFilter && isConditionKey(key);
      if (value != null && !isFree) cost += estimateKey(key, value, space);
    }
    return cost;
  }

  function estimateKey(key: FilterKey, value: unknown, space: Space): number {
    if (isConditionKey(key)) return countListValues(value) / valuesPerUnit;
    if (key.kind === 'search') return searchCost;
    if (key.kind === 'relation')
      return relationCost + chargeNestedFilters(value, findSpace(key.space, spaces));
    // The key is `and`, `or` or `not`.
    return chargeNestedFilters(value, space);
  }

  /** Returns the cost of one nested filter or a list of them, and deducts their number from `remainingFilters`. */
  function chargeNestedFilters(value: unknown, space: Space): number {
    const filters = Array.isArray(value) ? value : [value];
    const countedFilters = filters.slice(0, remainingFilters);
    remainingFilters -= countedFilters.length;
    return countedFilters.reduce(
      (sum: number, filter) => sum + nestedFilterCost + estimateFilter(filter, space),
      0,
    );
  }

  return estimateFilter(rootFilter, rootSpace);
}

const isConditionKey = ({ kind }: FilterKey): boolean => kind === 'field' || kind === 'id';

/** Returns the number of values of the operator `in` among the conditions on a field. */
function countListValues(conditions: unknown): number {
  const values = asObject(conditions)['in'];
  return Array.isArray(values) ? values.length : 0;
}
