import { isolations, type Isolation } from '../extensions/declaration.js';
import { checkRetention } from './retention-settings.js';
import { type ConfigMap, asMap, valueAt } from './scopes.js';

/*
 * A config.yaml of version 0.1 or 0.2 has the role `roles.employees`, which declared nothing: its space was a part of the application. The
 * nodes read it in the same way (cluster/…/roles/employees.lua).
 */

const formerRole = 'roles.employees';
const role = 'roles.records';

/** As version 0.3 declares it. */
const spaces = {
  employees: {
    description: 'A member of the staff.',
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'name', type: 'string', index: true },
      { name: 'position', type: 'string', index: true },
      {
        name: 'salary',
        type: 'unsigned',
        index: true,
        permission: 'salaries:read',
        description: 'In whole units of currency.',
      },
    ],
    rows: [
      [1, 'John Doe', 'Manager', 5000],
      [2, 'Jane Smith', 'Developer', 4000],
    ],
  },
};

function hasFormerRole(options: ConfigMap): boolean {
  const roles = valueAt(options, 'roles');
  return Array.isArray(roles) && roles.includes(formerRole);
}

export const hasRecordsRole = (options: ConfigMap): boolean =>
  hasFormerRole(options) || [options['roles']].flat().includes(role);

/** The settings of the role `roles.records`, or those of its predecessor by today's names. */
export function recordsSettingsOf(options: ConfigMap): ConfigMap {
  if (!hasFormerRole(options)) return asMap(valueAt(options, 'roles_cfg', role));
  const { keep_outcomes_for: kept, idempotency_ttl = kept } = asMap(
    valueAt(options, 'roles_cfg', formerRole),
  );
  return { spaces, idempotency_ttl };
}

/** As in cluster/…/roles/records.lua and employees.lua. */
const settings = ['changes', 'idempotency_max_records', 'idempotency_ttl', 'isolation', 'spaces'];
const formerSettings = [
  'idempotency_max_records',
  'idempotency_ttl',
  'keep_outcomes_at_most',
  'keep_outcomes_for',
];

export const isolationOf = (options: ConfigMap): Isolation | undefined =>
  isolations.find((each) => each === recordsSettingsOf(options)['isolation']);

const checkIsolation = (options: ConfigMap): readonly string[] =>
  recordsSettingsOf(options)['isolation'] === isolationOf(options)
    ? []
    : [`isolation: must be ${isolations.join(' or ')}`];

/** Finds misspelt or invalid settings of the role, and settings under a misspelt name of it. */
export function checkRecordsSettings(options: ConfigMap): readonly string[] {
  const roles = asMap(valueAt(options, 'roles_cfg'));
  const isFormer = hasFormerRole(options);
  const [name, known, fix] = isFormer
    ? [formerRole, formerSettings, 'rename the role to roles.records, which has more settings']
    : [role, settings, `use ${settings.join(', ')}`];
  if (!isFormer && roles[role] === undefined) {
    return Object.keys(roles)
      .filter((key) => asMap(roles[key])['spaces'] !== undefined)
      .map((key) => `roles_cfg[${JSON.stringify(key)}]: must be ${role}, the role that has spaces`);
  }
  return Object.keys(asMap(roles[name]))
    .filter((key) => !known.includes(key))
    .map((key) => `${key}: is unknown; ${fix}`)
    .concat(checkRetention(recordsSettingsOf(options)), checkIsolation(options))
    .map((problem) => `roles_cfg["${name}"].${problem}`);
}
