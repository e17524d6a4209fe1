import { hash } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import type { Clock } from '../base/clock.js';
import { InvalidTokenError, UnauthenticatedError } from './errors.js';
import type { Authenticator, Identity } from './identity.js';
import { collectRolePermissions, grantRoles, type RolePermissions } from './roles.js';
import { verifyToken, type TokenKeys, type TokenRules } from './verify-token.js';

interface TokenAuthenticatorOptions {
  readonly keys: TokenKeys;
  readonly rules: TokenRules;
  /** True if users of different issuers can have the same subject. */
  readonly hasSeparateSubjects?: boolean;
  /** The name of the claim that lists the roles of the user. */
  readonly rolesClaim: string;
  readonly rolePermissions: RolePermissions;
  readonly clock: Clock;
}

interface VerifiedIdentity {
  readonly identity: Identity;
  readonly expiresAt: number;
  /** Version of the keys that verified the token. */
  readonly version: number;
}

/** The cache needs one entry of about 400 bytes for each concurrent user. */
const maxCachedIdentities = 10_000;

/**
 * Authenticates by bearer token: `Authorization: Bearer <JWT>`. Verifying a signature takes longer than most steps of an
 * operation, so the identity is cached, by the hash of the token, until the token expires or the keys change.
 */
export function createTokenAuthenticator(options: TokenAuthenticatorOptions): Authenticator {
  const { keys, rules, rolesClaim, rolePermissions, clock, hasSeparateSubjects = false } = options;
  const cache = new LRUCache<string, VerifiedIdentity>({ max: maxCachedIdentities });

  /** Returns the cached identity, or null if there is none that is still valid. Deletes an outdated entry. */
  function findCached(tokenHash: string): Identity | null {
    const entry = cache.get(tokenHash);
    if (entry === undefined) return null;

    const isValid = entry.version === keys.version && entry.expiresAt > clock.date().getTime();
    if (isValid) return entry.identity;
    cache.delete(tokenHash);
    return null;
  }

  async function verifyAndCache(token: string, tokenHash: string): Promise<Identity> {
    // The version is read first: if the keys change during the verification, the entry must count as outdated.
    const { version } = keys;
    const { subject, expiresAt, claims } = await verifyToken(token, { keys, rules, now: clock.date() });
    const granted = grantRoles(claims, { claimName: rolesClaim, rolePermissions }, (roles) =>
      collectRolePermissions(roles, rolePermissions),
    );
    const limits = hasSeparateSubjects && { limitKey: JSON.stringify([claims.iss, subject]) };
    const identity: Identity = { subject, ...limits, ...granted, claims, expiresAt };

    // The version is null if the keys were fetched only during this verification. The token is then cached at its next use.
    if (version !== null) cache.set(tokenHash, { identity, expiresAt, version });
    return identity;
  }

  return {
    withoutToken: 'refused',
    identify({ authorization }) {
      const token = parseBearerToken(authorization);
      keys.refreshIfStale();
      const tokenHash = hash('sha256', token, 'base64');
      return findCached(tokenHash) ?? verifyAndCache(token, tokenHash);
    },
  };
}

/** Captures the token of `Bearer <token>`, with the characters that RFC 6750 allows. */
const bearerPattern = /^Bearer +([\w.~+/=-]+)$/i;

/**
 * Returns the token in the value of an `Authorization` header.
 * @throws UnauthenticatedError if the header is missing or malformed
 */
export function parseBearerToken(authorization: string | null): string {
  if (authorization === null || authorization.trim() === '') {
    throw new UnauthenticatedError('Send a token: Authorization: Bearer <token>');
  }
  const token = bearerPattern.exec(authorization.trim())?.[1];
  if (token === undefined) throw new InvalidTokenError('Authorization must have the form: Bearer <token>');
  return token;
}
