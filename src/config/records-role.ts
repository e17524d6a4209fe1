import { asObject } from '../base/json.js';
import { isolationLevels, type Isolation } from '../extensions/declaration.js';
import { checkLimit, checkRetention } from './retention-settings.js';
import { roleKeys } from './role-keys.js';
import { type ConfigMap, valueAt } from './scopes.js';

/*
 * Reads the settings of `roles.records`, the Lua role that serves the gateway on the Tarantool nodes. `options` is
 * always the configuration of one instance in config.yaml.
 *
 * A config.yaml for version 0.1 or 0.2 names the former role `roles.employees` instead, which has one built-in space.
 * Like the nodes (roles/employees.lua), the gateway treats that role as `roles.records` with a declaration of that space.
 */

const formerRole = 'roles.employees';
const recordsRole = 'roles.records';

/** The built-in space of the former role, as version 0.3 declares it. */
const formerRoleSpaces = {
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

/** True if the instance has `roles.records`, or the former role. */
export function hasRecordsRole(options: ConfigMap): boolean {
  if (hasFormerRole(options)) return true;
  const { roles } = options;
  // A single name in place of the list counts too; option-types.ts reports its wrong type.
  return Array.isArray(roles) ? roles.includes(recordsRole) : roles === recordsRole;
}

/** Returns the settings of `roles.records`. For an instance with the former role, returns the equivalent settings. */
export function getRecordsRoleSettings(options: ConfigMap): ConfigMap {
  if (!hasFormerRole(options)) return asObject(valueAt(options, 'roles_cfg', recordsRole));

  const formerSettings = asObject(valueAt(options, 'roles_cfg', formerRole));
  const { idempotency_ttl: ttl, keep_outcomes_for: deprecatedTtl } = formerSettings;
  return { spaces: formerRoleSpaces, idempotency_ttl: ttl === undefined ? deprecatedTtl : ttl };
}

const settingNames = Object.keys(roleKeys);
/** The settings that roles/employees.lua accepts. */
const formerSettingNames = [
  'idempotency_max_records',
  'idempotency_ttl',
  'keep_outcomes_at_most',
  'keep_outcomes_for',
];

/** Returns the transaction isolation level in the role's settings; undefined if it is absent or invalid. */
export function getConfiguredIsolation(options: ConfigMap): Isolation | undefined {
  const { isolation } = getRecordsRoleSettings(options);
  return isolationLevels.find((level) => level === isolation);
}

function checkRebuildMinRows(options: ConfigMap): readonly string[] {
  const value = getRecordsRoleSettings(options)['rebuild_min_rows'];
  return value == null ? [] : checkLimit('rebuild_min_rows', value, 'rows');
}

function checkReadOwnWrites(options: ConfigMap): readonly string[] {
  const value = getRecordsRoleSettings(options)['read_own_writes'] ?? false;
  return typeof value === 'boolean' ? [] : ['read_own_writes: must be true or false'];
}

function checkIsolation(options: ConfigMap): readonly string[] {
  const isAbsent = getRecordsRoleSettings(options)['isolation'] === undefined;
  if (isAbsent || getConfiguredIsolation(options) !== undefined) return [];
  return [`isolation: must be ${isolationLevels.join(' or ')}`];
}

/** Returns problems: misspelled or invalid settings of the role, and settings under a misspelled role name. */
export function checkRecordsSettings(options: ConfigMap): readonly string[] {
  const settingsByRole = asObject(valueAt(options, 'roles_cfg'));
  const isFormer = hasFormerRole(options);
  if (!isFormer && settingsByRole[recordsRole] === undefined) return findMisspelledRoles(settingsByRole);

  const role = isFormer ? formerRole : recordsRole;
  const knownNames = isFormer ? formerSettingNames : settingNames;
  const fix = isFormer
    ? 'rename the role to roles.records, which has more settings'
    : `use ${settingNames.join(', ')}`;
  const unknownNames = Object.keys(asObject(settingsByRole[role])).filter(
    (name) => !knownNames.includes(name),
  );

  const problems = [
    ...unknownNames.map((name) => `${name}: is unknown; ${fix}`),
    ...checkRetention(getRecordsRoleSettings(options)),
    ...checkIsolation(options),
    ...checkReadOwnWrites(options),
    ...checkRebuildMinRows(options),
  ];
  return problems.map((problem) => `roles_cfg["${role}"].${problem}`);
}

/** Returns a problem for each role with a setting `spaces`, which suggests that `roles.records` was meant. */
function findMisspelledRoles(settingsByRole: ConfigMap): readonly string[] {
  return Object.keys(settingsByRole)
    .filter((role) => valueAt(settingsByRole, role, 'spaces') !== undefined)
    .map((role) => `roles_cfg[${JSON.stringify(role)}]: must be ${recordsRole}, the role that has spaces`);
}
