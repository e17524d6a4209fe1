/*
 * Binds keys to issuers. A JWK with the member `iss`, a string or a list, verifies only the tokens of those issuers. The member `issuer`
 * of Entra ID is ignored: it can be a template, and the same key also signs tokens of version 1, which have another issuer.
 */
import type { webcrypto } from 'node:crypto';
import { createLocalJWKSet, decodeJwt, errors, type FlattenedJWSInput, type JWTVerifyGetKey } from 'jose';

/** The key of a token is known, but not for the token's issuer. */
export class OtherIssuerKeyError extends errors.JWKSNoMatchingKey {}

/** Keys can have further members, such as `kid` and `iss`. */
export type JsonWebKey = webcrypto.JsonWebKey & Readonly<Record<string, unknown>>;

const isUnbound = (key: JsonWebKey): boolean => key['iss'] === undefined;

/** True if a key needs `iss` to verify any token. */
export const needsBoundKeys = (settings: {
  readonly jwtIssuer: readonly string[];
  readonly jwtSharedKeys: boolean;
}): boolean => new Set(settings.jwtIssuer).size > 1 && !settings.jwtSharedKeys;

export const keyBindingAdvice =
  'give each key its "iss" in a JWKS (docs/security.md#several-issuers). If one provider signs for all issuers, set JWT_SHARED_KEYS=on';

/** Says how many keys lack `iss`. Null if all have it. */
export function describeUnboundKeys(keys: readonly JsonWebKey[]): string | null {
  const unboundCount = keys.filter(isUnbound).length;
  if (unboundCount === 0) return null;
  return `JWT_ISSUER has several issuers, but ${unboundCount} of ${keys.length} keys lack "iss"`;
}

/** Returns the key, bound to no issuer at all if it lacks `iss`. */
export const disableIfUnbound = (key: JsonWebKey): JsonWebKey => (isUnbound(key) ? { ...key, iss: [] } : key);

const listIssuers = (key: JsonWebKey): readonly unknown[] => (isUnbound(key) ? [] : [key['iss']].flat());

export const canSignFor = (key: JsonWebKey, issuer: unknown): boolean =>
  isUnbound(key) || listIssuers(key).includes(issuer);

/** Returns the claim `iss` before the signature is verified. Throws an error of jose if the payload is malformed. */
const readClaimedIssuer = ({ payload }: FlattenedJWSInput): unknown => decodeJwt(`.${String(payload)}.`).iss;

/** @throws OtherIssuerKeyError */
export function assertKeyOfIssuer(key: JsonWebKey, token: FlattenedJWSInput): void {
  if (!canSignFor(key, readClaimedIssuer(token))) throw new OtherIssuerKeyError();
}

/** Returns a function that finds the key of a token among the keys of its issuer. Two issuers can use the same key id. */
export function createKeyFinder(keys: readonly JsonWebKey[]): JWTVerifyGetKey {
  const findUnbound = createLocalJWKSet({ keys: keys.filter(isUnbound) });
  const findersByIssuer = new Map<unknown, JWTVerifyGetKey>();
  for (const issuer of new Set(keys.flatMap(listIssuers))) {
    findersByIssuer.set(issuer, createLocalJWKSet({ keys: keys.filter((key) => canSignFor(key, issuer)) }));
  }

  return async (header, token) => {
    const issuer = readClaimedIssuer(token);
    const namedKeys = keys.filter((key) => header.kid === undefined || key['kid'] === header.kid);
    const isOfOtherIssuer = namedKeys.length > 0 && !namedKeys.some((key) => canSignFor(key, issuer));
    if (isOfOtherIssuer) throw new OtherIssuerKeyError();

    const find = findersByIssuer.get(issuer) ?? findUnbound;
    return find(header, token);
  };
}
