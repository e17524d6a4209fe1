/** Returns a JWT that a client can read, and that no gateway accepts. */
export const createUnsignedToken = (claims: object): string =>
  `e30.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.`;
