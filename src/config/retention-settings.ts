import { isObject } from '../base/json.js';
import { changeLogKeys } from './role-keys.js';
import type { ConfigMap } from './scopes.js';

const unitsByLimit = new Map(Object.entries(changeLogKeys).map(([name, { unit }]) => [name, unit]));

/**
 * Validates the settings of the Tarantool role `roles.records` that limit how much the nodes retain: changes, and
 * results of writes. The nodes apply them unchecked, in retention.lua and outcomes.lua.
 */
export function checkRetention(roleSettings: ConfigMap): readonly string[] {
  const { changes, idempotency_max_records: maxRecords, idempotency_ttl: ttl } = roleSettings;
  const problems = [...checkChangeLogLimits(changes)];
  if (maxRecords != null) problems.push(...checkLimit('idempotency_max_records', maxRecords, 'records'));
  if (ttl != null) problems.push(...checkLimit('idempotency_ttl', ttl, 'seconds'));
  return problems;
}

function checkChangeLogLimits(changes: unknown): readonly string[] {
  if (changes == null || typeof changes === 'boolean') return [];
  const names = [...unitsByLimit.keys()].join(', ');
  if (!isObject(changes)) return [`changes: must be false, or a map with ${names}`];
  return Object.entries(changes).flatMap(([name, value]) => {
    const unit = unitsByLimit.get(name);
    if (unit === undefined) return [`changes.${name}: is unknown; use ${names}`];
    return checkLimit(`changes.${name}`, value, unit);
  });
}

export function checkLimit(path: string, value: unknown, unit: string): readonly string[] {
  const isValid = typeof value === 'number' && Number.isInteger(value) && value >= 1;
  return isValid ? [] : [`${path}: must be a whole number of ${unit}, at least 1`];
}
