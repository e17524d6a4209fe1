/**
 * Each table maps a name of a released version to the current name, so that existing programs, settings, alerts and
 * dashboards keep working. New code uses only the current names.
 */

/** Environment settings. Null means that the setting no longer has an effect. */
export const deprecatedSettings: Readonly<Record<string, string | null>> = {
  PAGES: 'WEB_UIS',
  // The only value of the deprecated setting was `yes`.
  DANGEROUSLY_SERVE_EVERYBODY_WITHOUT_IDENTITY: 'DANGEROUSLY_ALLOW_UNAUTHENTICATED',
  // Instead, run several gateways behind a load balancer.
  WORKERS: null,
};

export const deprecatedPermissions: Readonly<Record<string, string>> = { 'cluster:steer': 'cluster:manage' };

/** Metric names, without their prefix. The gateway exports each metric under both names. */
export const deprecatedMetrics: Readonly<Record<string, string>> = {
  node_leads: 'node_is_leader',
  replication_follows: 'replication_up',
  requests_under_way: 'requests_in_flight',
};

/** Labels of metrics, attributes of spans, and keys of log lines. The gateway writes both names. */
export const deprecatedKeys: Readonly<Record<string, string>> = {
  ending: 'result',
  'employee_gateway.ending': 'employee_gateway.result',
  keptBack: 'suppressed',
};

/** Returns a copy of `values` in which each value also appears under its deprecated key, if there is one. */
export function withDeprecatedKeys<Value>(
  values: Readonly<Record<string, Value>>,
): Readonly<Record<string, Value>> {
  const result = { ...values };
  for (const [deprecatedKey, currentKey] of Object.entries(deprecatedKeys)) {
    const value = values[currentKey];
    if (value !== undefined) result[deprecatedKey] = value;
  }
  return result;
}
