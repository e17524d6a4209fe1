import { findClaim, type Claims } from '../base/claims.js';
import type { Identity } from './identity.js';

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

/** Parses `role=permission,permission`. Returns null for any other form. */
function parseGrant(
  entry: string,
): { readonly role: string; readonly permissions: readonly string[] } | null {
  const match = /^(?<role>[^=]*)=(?<list>.*)$/.exec(entry);
  const { role = '', list = '' } = match?.groups ?? {};
  if (role.trim() === '') return null;

  return { role: role.trim(), permissions: splitAndTrim(list, ',') };
}

function splitAndTrim(text: string, separator: string): string[] {
  return text.split(separator).map((part) => part.trim());
}

export const splitWords = (text: string): readonly string[] => text.split(' ').filter((word) => word !== '');

/** Returns the roles in a token. The claim may be an array or a space-separated string; other values give no roles. */
export function readRolesClaim(
  claims: Claims,
  claimName: string,
  knownRoles: readonly string[] = [],
): readonly string[] {
  const value = findClaim(claims, claimName);
  if (typeof value === 'string') return parseRolesString(value, knownRoles);
  if (Array.isArray(value)) return value.filter((role) => typeof role === 'string');
  return [];
}

/**
 * A string is a list like the `scope` of OAuth, or the only role of a user, whose name can have spaces. Words that can be either
 * grant nothing: with a known role `billing admin`, the string `staff billing admin` has only the role `staff`.
 */
function parseRolesString(text: string, knownRoles: readonly string[]): readonly string[] {
  const words = splitWords(text);
  const canBeList = words.every((word) => knownRoles.includes(word));
  if (knownRoles.includes(text) && !canBeList) return [text];

  const ambiguousIndexes = new Set<number>();
  for (const roleWords of knownRoles.map(splitWords).filter(({ length }) => length > 1)) {
    for (const start of words.keys()) {
      const spellsRole = roleWords.every((word, offset) => words[start + offset] === word);
      if (spellsRole) for (const offset of roleWords.keys()) ambiguousIndexes.add(start + offset);
    }
  }
  return words.filter((_word, index) => !ambiguousIndexes.has(index));
}

interface RoleSettings {
  readonly claimName: string;
  readonly rolePermissions: RolePermissions;
}

/** Returns the parts of an identity that depend on the roles in its token. `toPermissions` applies the settings to these roles. */
export function grantRoles(
  claims: Claims,
  { claimName, rolePermissions }: RoleSettings,
  toPermissions: (roles: readonly string[]) => Identity['permissions'],
): Pick<Identity, 'permissions' | 'grantee'> {
  const reread = (declaredRoles: readonly string[]) => {
    const roles = readRolesClaim(claims, claimName, [...declaredRoles, ...rolePermissions.keys()]);
    return { roles, permissions: toPermissions(roles) };
  };
  const { roles, permissions } = reread([]);
  const isString = typeof findClaim(claims, claimName) === 'string';
  return { permissions, grantee: { kind: 'user', roles, ...(isString && { reread }) } };
}

/** Returns the union of the permissions of the roles. An unknown role grants nothing. */
export function collectRolePermissions(roles: readonly string[], map: RolePermissions): ReadonlySet<string> {
  return new Set(roles.flatMap((role) => map.get(role) ?? []));
}
