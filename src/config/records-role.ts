import { isDeepStrictEqual } from 'node:util';
import { asObject } from '../base/json.js';
import { isolationLevels, type Isolation } from '../extensions/declaration.js';
import type { NodeSettings } from '../records/declaration/compile.js';
import type { Instance } from './instances.js';
import { checkLimit, checkRetention } from './retention-settings.js';
import { roleKeys } from './role-keys.js';
import { type ConfigMap, valueAt } from './scopes.js';

/*
 * Reads the settings of `roles.records`, the Lua role that serves the gateway on the Tarantool nodes. `options` is
 * always the configuration of one instance in config.yaml.
 */

const recordsRole = 'roles.records';

export function hasRecordsRole(options: ConfigMap): boolean {
  const { roles } = options;
  // A single name in place of the list counts too; option-types.ts reports its wrong type.
  return Array.isArray(roles) ? roles.includes(recordsRole) : roles === recordsRole;
}

export const getRecordsRoleSettings = (options: ConfigMap): ConfigMap =>
  asObject(valueAt(options, 'roles_cfg', recordsRole));

/** Returns the settings that the nodes apply. Lua would read null as a value, so a key without a value is left out. */
function pickNodeSettings({ options }: Instance): object {
  const { changes, idempotency_max_records, idempotency_ttl, rebuild_min_rows } =
    getRecordsRoleSettings(options);
  const settings = { changes, idempotency_max_records, idempotency_ttl, rebuild_min_rows };
  return JSON.parse(JSON.stringify(settings, (_, value) => value ?? undefined));
}

export function collectNodeSettings(instances: readonly Instance[]): NodeSettings {
  const entries = instances.map((instance) => [instance.name, pickNodeSettings(instance)] as const);
  const settings = entries[0]?.[1] ?? {};
  const differing = entries.filter(([, ofNode]) => !isDeepStrictEqual(ofNode, settings));
  return { settings, settingsByNode: Object.fromEntries(differing) };
}

const settingNames = Object.keys(roleKeys);

function describeUnknownSetting(name: string): string {
  // Merely deleting this key would change what the project's code reads.
  if (name === 'read_own_writes')
    return 'was removed in 0.12.0; delete it, and if it was false, give `readOwnWrites: false` to each route or task that must not see its writes';
  return `is unknown; use ${settingNames.join(', ')}`;
}

/** Returns the transaction isolation level in the role's settings; undefined if it is absent or invalid. */
export function getConfiguredIsolation(options: ConfigMap): Isolation | undefined {
  const { isolation } = getRecordsRoleSettings(options);
  return isolationLevels.find((level) => level === isolation);
}

function checkRebuildMinRows(options: ConfigMap): readonly string[] {
  const value = getRecordsRoleSettings(options)['rebuild_min_rows'];
  return value == null ? [] : checkLimit('rebuild_min_rows', value, 'rows');
}

function checkIsolation(options: ConfigMap): readonly string[] {
  const isAbsent = getRecordsRoleSettings(options)['isolation'] === undefined;
  if (isAbsent || getConfiguredIsolation(options) !== undefined) return [];
  return [`isolation: must be ${isolationLevels.join(' or ')}`];
}

/** Returns problems: misspelled or invalid settings of the role, and settings under a misspelled role name. */
export function checkRecordsSettings(options: ConfigMap): readonly string[] {
  const settingsByRole = asObject(valueAt(options, 'roles_cfg'));
  if (settingsByRole[recordsRole] === undefined) return findMisspelledRoles(settingsByRole);

  const unknownNames = Object.keys(getRecordsRoleSettings(options)).filter(
    (name) => !settingNames.includes(name),
  );
  const problems = [
    ...unknownNames.map((name) => `${name}: ${describeUnknownSetting(name)}`),
    ...checkRetention(getRecordsRoleSettings(options)),
    ...checkIsolation(options),
    ...checkRebuildMinRows(options),
  ];
  return problems.map((problem) => `roles_cfg["${recordsRole}"].${problem}`);
}

/** Returns a problem for each role with a setting `spaces`, which suggests that `roles.records` was meant. */
function findMisspelledRoles(settingsByRole: ConfigMap): readonly string[] {
  return Object.keys(settingsByRole)
    .filter((role) => valueAt(settingsByRole, role, 'spaces') !== undefined)
    .map((role) => `roles_cfg[${JSON.stringify(role)}]: must be ${recordsRole}, the role that has spaces`);
}
