import { getClientNetwork } from './client-network.js';
import { InvalidTokenError } from './errors.js';
import type { Identity } from './identity.js';

const subjectPrefix = 'visitor:';

const noClaims = Object.freeze({});

/**
 * Returns the identity of a visitor, which is known only by its network address. Its claims are empty rather than null, so that row-level
 * rules apply.
 */
export const createVisitorIdentity = (address: string, permissions: Identity['permissions']): Identity => ({
  subject: subjectPrefix + getClientNetwork(address),
  permissions,
  grantee: { kind: 'visitor' },
  claims: noClaims,
  expiresAt: null,
});

export const isVisitorSubject = (subject: string): boolean => subject.startsWith(subjectPrefix);

/**
 * Returns the identity of a token, unless its subject looks like the subject of a visitor. Limits, idempotency keys and
 * event streams belong to a subject, so the token would share them with that visitor.
 * @throws InvalidTokenError
 */
export function checkNotVisitor(identity: Identity): Identity {
  if (!isVisitorSubject(identity.subject)) return identity;
  throw new InvalidTokenError(`The subject (sub) of a token must not begin with ${subjectPrefix}`);
}
