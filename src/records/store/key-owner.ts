import { getReplay, type Write } from '../query/write.js';
import type { StoreCaller } from './access.js';

/*
 * An idempotency key belongs to the caller that has used it first. Any other caller gets IDEMPOTENCY_KEY_REUSED, and so learns neither
 * the result nor whether the two inputs are equal. write/senders.lua has the part of the nodes.
 */

/** The subject of each visitor begins with this, and that of no token does. It stands for all visitors, whose addresses can change. */
const allVisitors = 'visitor:';

interface KeyOwner {
  /** Null for a caller with unrestricted access, and for a public route. */
  readonly subject: string | null;
  /** A subject is unique only within its issuer. A public route has a hash of the request's credentials here. */
  readonly issuer?: string | undefined;
}

export function findKeyOwner({ subject, claims }: StoreCaller, write: Write): KeyOwner {
  const replay = getReplay(write);
  const isPublicRoute = replay?.kind === 'response' && replay.isPublic;
  if (isPublicRoute || claims === null) return { subject: null };
  if (subject.startsWith(allVisitors)) return { subject: allVisitors };

  const issuer = claims['iss'];
  return { subject, issuer: typeof issuer === 'string' ? issuer : '' };
}
