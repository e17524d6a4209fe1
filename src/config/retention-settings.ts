import { type ConfigMap, isMap } from './scopes.js';

const logLimits = new Map([
  ['max_bytes', 'bytes'],
  ['max_rows', 'rows'],
  ['ttl', 'seconds'],
]);

/** Finds limits of `roles.records` with which a node would not start: see cluster/…/retention.lua and outcomes.lua. */
export function checkRetention({ changes, idempotency_max_records: records }: ConfigMap): readonly string[] {
  return [
    ...checkChanges(changes),
    ...(records == null ? [] : checkLimit('idempotency_max_records', records, 'records')),
  ];
}

function checkChanges(changes: unknown): readonly string[] {
  if (changes == null || typeof changes === 'boolean') return [];
  const names = [...logLimits.keys()].join(', ');
  if (!isMap(changes)) return [`changes: must be false, or a map with ${names}`];
  return Object.entries(changes).flatMap(([name, value]) => {
    const unit = logLimits.get(name);
    if (unit === undefined) return [`changes.${name}: is unknown; use ${names}`];
    return checkLimit(`changes.${name}`, value, unit);
  });
}

function checkLimit(path: string, value: unknown, unit: string): readonly string[] {
  const isValid = typeof value === 'number' && Number.isInteger(value) && value >= 1;
  return isValid ? [] : [`${path}: must be a whole number of ${unit}, at least 1`];
}
