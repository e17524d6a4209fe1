import { findClaim, type Claims } from '../base/claims.js';
import { deprecatedPermissions } from '../base/deprecated-names.js';

/** Maps each role that a token can have to the permissions that the role grants. */
export type RolePermissions = ReadonlyMap<string, readonly string[]>;

/** Parses `hr=employees:read,salaries:read; operator=cluster:read`. Returns the map, or all problems. */
export function parseRolePermissions(
  text: string,
): { readonly map: RolePermissions } | { readonly problems: readonly string[] } {
  const map = new Map<string, readonly string[]>();
  const problems: string[] = [];

  for (const entry of splitAndTrim(text, ';')) {
    if (entry === '') continue;
    const grant = parseGrant(entry);
    if (grant === null) {
      problems.push(`${JSON.stringify(entry)} is not of the form role=permission,permission`);
      continue;
    }
    if (map.has(grant.role)) problems.push(`role ${JSON.stringify(grant.role)} is listed twice`);
    map.set(grant.role, grant.permissions);
  }

  if (problems.length > 0) return { problems };
  if (map.size === 0) return { problems: ['it has no role'] };
  return { map };
}

/** Parses `role=permission,permission`, and replaces deprecated permission names. Returns null for any other form. */
function parseGrant(
  entry: string,
): { readonly role: string; readonly permissions: readonly string[] } | null {
  const match = /^(?<role>[^=]*)=(?<list>.*)$/.exec(entry);
  const { role = '', list = '' } = match?.groups ?? {};
  if (role.trim() === '') return null;

  const permissions = splitAndTrim(list, ',').map((name) => deprecatedPermissions[name] ?? name);
  return { role: role.trim(), permissions };
}

function splitAndTrim(text: string, separator: string): string[] {
  return text.split(separator).map((part) => part.trim());
}

/** Returns the roles in a token. The claim may be an array or a space-separated string; other values give no roles. */
export function readRolesClaim(claims: Claims, claimName: string): readonly string[] {
  const value = findClaim(claims, claimName);
  if (typeof value === 'string') return value.split(' ').filter((role) => role !== '');
  if (Array.isArray(value)) return value.filter((role) => typeof role === 'string');
  return [];
}

/** Returns the union of the permissions of the roles. An unknown role grants nothing. */
export function collectRolePermissions(roles: readonly string[], map: RolePermissions): ReadonlySet<string> {
  return new Set(roles.flatMap((role) => map.get(role) ?? []));
}
