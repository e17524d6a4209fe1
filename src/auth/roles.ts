import { claimIn, type Claims } from '../base/claims.js';
import { deprecatedPermissions } from '../base/deprecated-names.js';

export type RolePermissions = ReadonlyMap<string, readonly string[]>;

/** Parses `hr=employees:read,salaries:read; operator=cluster:read`. Returns the map, or all problems. */
export function parseRolePermissions(
  text: string,
): { readonly map: RolePermissions } | { readonly problems: readonly string[] } {
  const map = new Map<string, readonly string[]>();
  const problems: string[] = [];
  for (const entry of text.split(';').map((part) => part.trim())) {
    if (entry === '') continue;
    const [, role = '', list = ''] = /^([^=]*)=(.*)$/.exec(entry)?.map((part) => part.trim()) ?? [];
    if (role === '') {
      problems.push(`${JSON.stringify(entry)} is not of the form role=permission,permission`);
      continue;
    }
    if (map.has(role)) problems.push(`role ${JSON.stringify(role)} is listed twice`);
    map.set(
      role,
      list
        .split(',')
        .map((name) => name.trim())
        .map((name) => deprecatedPermissions[name] ?? name),
    );
  }
  if (map.size === 0 && problems.length === 0) problems.push('it has no role');
  return problems.length === 0 ? { map } : { problems };
}

/** What is wrong with permissions that are not in `known`. */
export function findUnknownPermissions(map: RolePermissions, known: readonly string[]): readonly string[] {
  return [...map].flatMap(([role, names]) =>
    describeUnknown(names, known).map((problem) => `role ${JSON.stringify(role)}: ${problem}`),
  );
}

/** The same for a list. */
export const describeUnknown = (names: readonly string[], known: readonly string[]): readonly string[] =>
  names
    .filter((name) => !known.includes(name))
    .map((name) => `unknown permission ${JSON.stringify(name)}; use ${known.join(', ')}`);

/** The roles in a token: an array, or a string with spaces in between. */
export function rolesIn(claims: Claims, claim: string): readonly string[] {
  const value = claimIn(claims, claim);
  if (typeof value === 'string') return value.split(' ').filter((role) => role !== '');
  return Array.isArray(value) ? value.filter((role) => typeof role === 'string') : [];
}

/** The union of the permissions of these roles. Unknown roles have none. */
export function permissionsOf(roles: readonly string[], map: RolePermissions): ReadonlySet<string> {
  return new Set(roles.flatMap((role) => map.get(role) ?? []));
}
