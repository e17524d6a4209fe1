import type { Authenticator, Identity } from '../../../src/auth/identity.js';
import { permissions } from '../spaces.js';

export function identityWith(...given: readonly string[]): Identity {
  return { subject: 'someone', permissions: new Set(given), claims: {}, expiresAt: null };
}

/** Authenticates every request, with only these permissions. */
export function withPermissions(...given: readonly string[]): Authenticator {
  return { identify: () => identityWith(...given) };
}

/** Authenticates every request, with all permissions except these. */
export function withoutPermissions(...missing: readonly string[]): Authenticator {
  return withPermissions(...permissions.filter((permission) => !missing.includes(permission)));
}
