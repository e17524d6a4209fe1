import { AccessPolicy, type AccessSource } from '../../../auth/access-policy.js';
import { listGrants, wildcards } from '../../../auth/declared-access.js';
import { sortDistinct } from '../../../base/sort-distinct.js';
import { toReadPermission, toWritePermission } from '../../../records/model/permissions.js';
import type { Space } from '../../../records/model/space.js';
import type { DeclarationMatches } from './matches.js';

/* Compares the permissions that `access` grants in two versions of config.yaml. The settings of the gateways are not known here. */

type Permissions = ReadonlySet<string>;

interface GrantChange {
  readonly gained: readonly string[];
  readonly lost: readonly string[];
}

const noChange: GrantChange = { gained: [], lost: [] };

/** Returns lines such as `users gain rooms:read`. A role's line omits what all users gain or lose. */
export function describeGrantChanges(
  files: { readonly before: AccessSource; readonly after: AccessSource },
  matches: DeclarationMatches,
): readonly string[] {
  const before = new AccessPolicy(files.before);
  const after = new AccessPolicy(files.after);
  const newNames = mapPermissionsToNewNames(matches);
  const rename = (permissions: Permissions): Permissions =>
    new Set([...permissions].map((permission) => newNames.get(permission) ?? permission));

  function compare(select: (policy: AccessPolicy) => Permissions, reported = noChange): GrantChange {
    const former = rename(select(before));
    const next = rename(select(after));
    return {
      gained: [...next].filter((name) => !former.has(name) && !reported.gained.includes(name)),
      lost: [...former].filter((name) => !next.has(name) && !reported.lost.includes(name)),
    };
  }

  /** Names the wildcard behind each gained permission that none of these lists has by name. */
  function markWildcards({ gained, lost }: GrantChange, paths: readonly string[]): GrantChange {
    const grants = listGrants(files.after.access ?? null).filter(({ path }) => paths.includes(path));
    const named = rename(new Set(grants.map(({ permission }) => permission)));
    const marked = gained.map((name) => (named.has(name) ? name : `${name} (by ${toWildcard(name)})`));
    return { gained: marked, lost };
  }

  const visitorPaths = ['access.visitors'];
  const userPaths = [...visitorPaths, 'access.users'];
  const ofVisitors = compare((policy) => policy.ofVisitors);
  const ofUsers = compare((policy) => policy.ofUsers);
  const roles = sortDistinct([...before.roles, ...after.roles]);
  const roleLines = roles.flatMap((role) => {
    const change = compare((policy) => policy.ofRole(role), ofUsers);
    const marked = markWildcards(change, [...userPaths, `access.roles.${role}`]);
    return describeChange(`users with the role ${role}`, marked);
  });

  return [
    ...describeChange('visitors', markWildcards(ofVisitors, visitorPaths)),
    ...describeChange('users', markWildcards(ofUsers, userPaths)),
    ...roleLines,
  ];
}

const toWildcard = (permission: string): string =>
  permission.endsWith(':read') ? wildcards.read : wildcards.write;

function describeChange(grantees: string, { gained, lost }: GrantChange): readonly string[] {
  const lines: string[] = [];
  if (gained.length > 0) lines.push(`${grantees} gain ${gained.toSorted().join(', ')}`);
  if (lost.length > 0) lines.push(`${grantees} lose ${lost.toSorted().join(', ')}`);
  return lines;
}

const listNames = (space: Space | null): readonly string[] =>
  [space?.name, space?.renamedFrom].filter((name) => name != null);

/** Maps the permissions under each earlier name of a space to those under its new name, so that a rename is no change. */
function mapPermissionsToNewNames({ spaces }: DeclarationMatches): ReadonlyMap<string, string> {
  const presentNames = new Set(spaces.map(({ space }) => space.name));
  const newNames = new Map<string, string>();
  for (const { space, before } of spaces) {
    const earlierNames = [...listNames(space), ...listNames(before)].filter(
      (name) => !presentNames.has(name),
    );
    for (const name of earlierNames) {
      newNames.set(toReadPermission(name), toReadPermission(space.name));
      newNames.set(toWritePermission(name), toWritePermission(space.name));
    }
  }
  return newNames;
}
