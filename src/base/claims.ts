/** The payload of a verified token. */
export type Claims = Readonly<Record<string, unknown>>;

/**
 * Returns the value of a claim, or undefined if the token lacks the claim.
 *
 * Dots in `path` lead to a nested claim, but the name at each level can also contain dots:
 * `realm_access.roles`, `https://example.com/app_metadata.tenant`. If several names match, the longest wins.
 */
export const findClaim = (claims: Claims, path: string): unknown => findNested(claims, path);

function findNested(parent: unknown, path: string): unknown {
  if (typeof parent !== 'object' || parent === null) return undefined;
  if (Object.hasOwn(parent, path)) return Reflect.get(parent, path);

  // Splits the path at each dot, from the last to the first, into a property name and the remaining path.
  for (let dot = path.lastIndexOf('.'); dot > 0; dot = path.lastIndexOf('.', dot - 1)) {
    const name = path.slice(0, dot);
    if (!Object.hasOwn(parent, name)) continue;
    const value = findNested(Reflect.get(parent, name), path.slice(dot + 1));
    if (value !== undefined) return value;
  }
  return undefined;
}
