/**
 * The names that released versions had, and what they are called now. Programs, settings, alerts and dashboards that use them keep working.
 * Nothing new uses them.
 */

/** Settings. Null: has no effect any more. */
export const deprecatedSettings: Readonly<Record<string, string | null>> = {
  PAGES: 'WEB_UIS',
  // Its only value was `yes`.
  DANGEROUSLY_SERVE_EVERYBODY_WITHOUT_IDENTITY: 'DANGEROUSLY_ALLOW_UNAUTHENTICATED',
  // Run several gateways behind a load balancer.
  WORKERS: null,
};

export const deprecatedPermissions: Readonly<Record<string, string>> = { 'cluster:steer': 'cluster:manage' };

/** Metrics, without their prefix. The gateway has both. */
export const deprecatedMetrics: Readonly<Record<string, string>> = {
  node_leads: 'node_is_leader',
  replication_follows: 'replication_up',
  requests_under_way: 'requests_in_flight',
};

/** Labels of metrics, attributes of spans, and keys of log lines. The gateway writes both. */
const deprecatedKeys: Readonly<Record<string, string>> = {
  ending: 'result',
  'employee_gateway.ending': 'employee_gateway.result',
  keptBack: 'suppressed',
};

/** The values, each under its deprecated names as well. */
export function withDeprecatedKeys<Value>(
  values: Readonly<Record<string, Value>>,
): Readonly<Record<string, Value>> {
  const copies = Object.entries(deprecatedKeys).flatMap(([deprecated, name]) => {
    const value = values[name];
    return value === undefined ? [] : [[deprecated, value] as const];
  });
  return { ...values, ...Object.fromEntries(copies) };
}
