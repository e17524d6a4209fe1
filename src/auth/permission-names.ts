import { countEdits } from '../base/edit-distance.js';
import type { AccessSource } from './access-policy.js';
import { isWildcard, listGrants } from './declared-access.js';
import { listAllPermissions } from './field-permissions.js';

/*
 * Decides which permissions a project has, and finds misspelled names. A custom permission belongs to no space, field or
 * rule: `access` grants it, and a custom operation requires it. Each of the two places thus checks the spelling of the other.
 */

/** Returns the permissions that `access` grants, and that neither the spaces nor the gateway define. */
export function listCustomPermissions({ spaces, access = null }: AccessSource): readonly string[] {
  const defined = new Set(listAllPermissions(spaces));
  const granted = listGrants(access).map(({ permission }) => permission);
  return [...new Set(granted)].filter((permission) => !isWildcard(permission) && !defined.has(permission));
}

/** Returns the permissions of the spaces and of the gateway, and the custom permissions. */
export const listProjectPermissions = (source: AccessSource): readonly string[] => [
  ...listAllPermissions(source.spaces),
  ...listCustomPermissions(source),
];

/** Two edits cover a forgotten plural ending, or two slips. With three, unrelated short names would match. */
const maxTypoEdits = 2;

/** Returns the known permission of which `name` is probably a misspelling, or null. */
export function findSimilarPermission(name: string, known: readonly string[]): string | null {
  const candidates = known.map((permission) => ({
    permission,
    edits: countEdits(name.toLowerCase(), permission.toLowerCase()),
  }));
  const [closest] = candidates.toSorted((a, b) => a.edits - b.edits);
  if (closest === undefined || closest.edits > maxTypoEdits) return null;
  return closest.permission;
}

/** Says that a permission is unknown, and suggests a similar permission. Without a similar permission, gives `advice`. */
export function describeUnknownPermission(
  name: string,
  known: readonly string[],
  advice = `use ${known.join(', ')}`,
): string {
  const similar = findSimilarPermission(name, known);
  const fix = similar === null ? advice : `did you mean ${similar}?`;
  return `unknown permission ${JSON.stringify(name)}; ${fix}`;
}
