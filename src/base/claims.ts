/** The payload of a verified token. */
export type Claims = Readonly<Record<string, unknown>>;

/**
 * The value of a claim, or undefined. `path` leads to a nested claim by dots, and the name at each level can have dots itself:
 * `realm_access.roles`, `https://example.com/app_metadata.tenant`. Of several names that fit, the longest wins.
 */
export const claimIn = (claims: Claims, path: string): unknown => findNested(claims, path);

function findNested(parent: unknown, path: string): unknown {
  if (typeof parent !== 'object' || parent === null) return undefined;
  if (Object.hasOwn(parent, path)) return Reflect.get(parent, path);
  for (let dot = path.lastIndexOf('.'); dot > 0; dot = path.lastIndexOf('.', dot - 1)) {
    const name = path.slice(0, dot);
    if (!Object.hasOwn(parent, name)) continue;
    const value = findNested(Reflect.get(parent, name), path.slice(dot + 1));
    if (value !== undefined) return value;
  }
  return undefined;
}
