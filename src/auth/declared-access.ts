import { isObject } from '../base/json.js';
import { isPermission, type ReportProblem } from '../records/declaration/declared-entries.js';
import { type KeyDefinitions, shapes } from '../records/declaration/key-definition.js';
import type { RolePermissions } from './roles.js';

/*
 * Parses the key `access` of config.yaml, which gives permissions to visitors, to all signed-in users, and to roles. The nodes only hash
 * and store this key.
 */

/** The lists of `access` as they are written, possibly with wildcards. */
export interface DeclaredAccess {
  /** Null if the key is absent. An empty list declares visitors without permissions. */
  readonly visitors: readonly string[] | null;
  readonly users: readonly string[];
  readonly roles: RolePermissions;
}

/** The permissions that stand for reading and for writing all spaces. */
export const wildcards = { read: '*:read', write: '*:write' } as const;

export const isWildcard = (permission: unknown): permission is string =>
  permission === wildcards.read || permission === wildcards.write;

export const accessKeys = {
  visitors: {
    type: 'any',
    shape: shapes.permissions,
    description:
      "The permissions of [visitors](security.md#visitors), who send no token, such as `['articles:read']`. Signed-in users have them too.",
  },
  users: {
    type: 'any',
    shape: shapes.permissions,
    description: "The permissions of every signed-in user. `'*:read'` and `'*:write'` stand for all spaces.",
  },
  roles: {
    type: 'any',
    shape: shapes.permissionsByRole,
    description:
      "The further permissions of each role that a token can name, such as `{ hr: ['salaries:read'] }`.",
  },
} satisfies KeyDefinitions;

const keyNames = Object.keys(accessKeys);

/** True for a key without a value, which Tarantool 2.6 reads as an empty string. */
const isAbsent = (value: unknown): boolean => value == null || value === '';

/** Parses the value of `access`; `access` is null if config.yaml has none. Each problem begins with a path, such as `access.users[0]`. */
export function parseAccess(given: unknown): {
  readonly access: DeclaredAccess | null;
  readonly problems: readonly string[];
} {
  if (isAbsent(given)) return { access: null, problems: [] };

  const problems: string[] = [];
  const report: ReportProblem = (path, problem) => {
    problems.push(`${path}: ${problem}`);
  };

  const entries = new Map(parseEntries(given, 'access', report));
  for (const key of entries.keys()) {
    if (!keyNames.includes(key)) report(`access.${key}`, `is unknown; use ${keyNames.join(', ')}`);
  }

  const visitors = entries.get('visitors');
  const roles = parseEntries(entries.get('roles'), 'access.roles', report).map(
    ([role, list]) => [role, parsePermissions(list, `access.roles.${role}`, report)] as const,
  );
  const access = {
    visitors: isAbsent(visitors) ? null : parsePermissions(visitors, 'access.visitors', report),
    users: parsePermissions(entries.get('users'), 'access.users', report),
    roles: new Map(roles),
  };
  return { access, problems };
}

function parseEntries(map: unknown, path: string, report: ReportProblem): [key: string, value: unknown][] {
  // Lua does not tell an empty map from an empty list, so a node can return either.
  const isEmptyList = Array.isArray(map) && map.length === 0;
  if (isAbsent(map) || isEmptyList) return [];
  if (isObject(map)) return Object.entries(map);

  const example = path === 'access' ? "users: ['*:read']" : "support: ['*:read']";
  report(path, `must be a map, such as { ${example} }`);
  return [];
}

function parsePermissions(list: unknown, path: string, report: ReportProblem): readonly string[] {
  if (isAbsent(list)) return [];
  if (!Array.isArray(list)) {
    report(path, "must be a list of permissions, such as ['rooms:read']");
    return [];
  }

  const permissions: string[] = [];
  for (const [index, item] of list.entries()) {
    if (isPermission(item) || isWildcard(item)) permissions.push(item);
    else report(`${path}[${index}]`, "must have the form 'rooms:read', or be '*:read' or '*:write'");
  }
  return permissions;
}

/** Returns each permission or wildcard in `access`, with the path of its list. */
export function listGrants(access: DeclaredAccess | null): readonly { path: string; permission: string }[] {
  if (access === null) return [];
  const lists = [
    { path: 'access.visitors', permissions: access.visitors ?? [] },
    { path: 'access.users', permissions: access.users },
    ...[...access.roles].map(([role, permissions]) => ({ path: `access.roles.${role}`, permissions })),
  ];
  return lists.flatMap(({ path, permissions }) => permissions.map((permission) => ({ path, permission })));
}
