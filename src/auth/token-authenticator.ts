import { hash } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import type { Clock } from '../base/clock.js';
import { InvalidTokenError, UnauthenticatedError } from './errors.js';
import type { Authenticator, Identity } from './identity.js';
import { permissionsOf, rolesIn, type RolePermissions } from './roles.js';
import { verifyToken, type TokenKeys, type TokenRules } from './verify-token.js';

interface TokenAuthenticatorOptions {
  readonly keys: TokenKeys;
  readonly rules: TokenRules;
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

// Concurrent users; about 400 bytes each.
const maxCached = 10_000;

/**
 * Authenticates by bearer token: `Authorization: Bearer <JWT>`. Verifying a signature takes longer than most steps of an
 * operation, so the identity is cached, by the hash of the token, until the token expires or the keys change.
 */
export function createTokenAuthenticator(options: TokenAuthenticatorOptions): Authenticator {
  const { keys, rules, rolesClaim, rolePermissions, clock } = options;
  const cache = new LRUCache<string, VerifiedIdentity>({ max: maxCached });

  function findCached(digest: string): Identity | null {
    const found = cache.get(digest);
    if (found === undefined) return null;
    if (found.version === keys.version && found.expiresAt > clock.date().getTime()) return found.identity;
    cache.delete(digest);
    return null;
  }

  async function verify(token: string, digest: string): Promise<Identity> {
    // Read before the verification: the keys can change meanwhile.
    const { version } = keys;
    const { subject, expiresAt, claims } = await verifyToken(token, { keys, rules, now: clock.date() });
    const identity: Identity = {
      subject,
      permissions: permissionsOf(rolesIn(claims, rolesClaim), rolePermissions),
      claims,
      expiresAt,
    };
    if (version !== null) cache.set(digest, { identity, expiresAt, version });
    return identity;
  }

  return {
    withoutToken: 'refused',
    identify({ authorization }) {
      const token = tokenIn(authorization);
      keys.refreshIfStale();
      const digest = hash('sha256', token, 'base64');
      return findCached(digest) ?? verify(token, digest);
    },
  };
}

/** @throws UnauthenticatedError */
export function tokenIn(authorization: string | null): string {
  if (authorization === null || authorization.trim() === '') {
    throw new UnauthenticatedError('Send a token: Authorization: Bearer <token>');
  }
  const token = /^Bearer +([\w.~+/=-]+)$/i.exec(authorization.trim())?.[1];
  if (token === undefined) throw new InvalidTokenError('Authorization must have the form: Bearer <token>');
  return token;
}
