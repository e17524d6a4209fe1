import { createHash } from 'node:crypto';
import { findClaim } from '../../base/claims.js';
import { isObject } from '../../base/json.js';
import type { TaskOwner } from '../../records/query/tasks.js';
import type { StoreCaller } from '../../records/store/access.js';
import { getIssuer, type KeptCaller } from './kept-caller.js';

/*
 * The owner of a tracked task is its caller: an issuer, a subject and the kept claims. The nodes get only a digest of these, because
 * they remember a task for a day after its end, out of the reach of `erase`.
 */

/** Returns the same text for values that differ only in their order, which can change from one token of a user to the next. */
function printUnordered(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(printUnordered).toSorted().join()}]`;
  if (!isObject(value)) return JSON.stringify(value);
  const entries = Object.entries(value).map(
    ([key, item]) => `${JSON.stringify(key)}:${printUnordered(item)}`,
  );
  return `{${entries.toSorted().join()}}`;
}

export function createTaskOwner(caller: Pick<KeptCaller, 'issuer' | 'subject' | 'claims'>): TaskOwner {
  const { issuer = null, subject, claims } = caller;
  const digest = createHash('sha256').update(printUnordered({ issuer, subject, claims })).digest('base64');
  return { digest, claims: Object.keys(claims ?? {}) };
}

/** Compares the claims that the task has kept, even if a release has begun to use others since. */
export function isTaskOwner({ subject, claims }: StoreCaller, owner: TaskOwner): boolean {
  const entries = owner.claims.map((name) => [name, findClaim(claims ?? {}, name) ?? null]);
  const keptClaims = claims === null ? null : Object.fromEntries(entries);
  return createTaskOwner({ issuer: getIssuer(claims), subject, claims: keptClaims }).digest === owner.digest;
}
