import { clientNetworkOf } from './client-network.js';
import { InvalidTokenError } from './errors.js';
import type { Identity } from './identity.js';

const subjectPrefix = 'visitor:';

const noClaims = Object.freeze({});

/** The identity of a client without a token. Rules by row apply to it. */
export const visitorAt = (address: string, permissions: Identity['permissions']): Identity => ({
  subject: subjectPrefix + clientNetworkOf(address),
  permissions,
  claims: noClaims,
  expiresAt: null,
});

export const isVisitorSubject = (subject: string): boolean => subject.startsWith(subjectPrefix);

/**
 * Limits, replays of writes and reserved streams go by subject, so no token may have that of a visitor.
 * @throws InvalidTokenError
 */
export function checkNoVisitor(identity: Identity): Identity {
  if (!isVisitorSubject(identity.subject)) return identity;
  throw new InvalidTokenError(`The subject (sub) of a token must not begin with ${subjectPrefix}`);
}
