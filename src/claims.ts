/** The payload of a verified token. */
export type Claims = Readonly<Record<string, unknown>>;

/** `name` is that of a claim, such as `https://example.com/roles`, or the path of a nested one, such as `realm_access.roles`. */
export const claimIn = (claims: Claims, name: string): unknown =>
  (Object.hasOwn(claims, name) ? [name] : name.split('.')).reduce(
    (found: unknown, key) =>
      typeof found === 'object' && found !== null
        ? Object.getOwnPropertyDescriptor(found, key)?.value
        : undefined,
    claims,
  );
