import { GraphQLError } from 'graphql';
import { BadInputError } from '../base/errors.js';

/* The extensions of a request with which `employee-gateway/client` repeats an operation after a lost connection. */

type Extensions = Readonly<Record<string, unknown>> | null | undefined;

export interface KeyRetention {
  readonly requestTimeoutMs: number;
  /** Returns the current `idempotency_ttl` of config.yaml. Without it, only the limit under heavy load applies. */
  readonly getIdempotencyTtlMs?: () => number;
}

/** `GRACE` of storage/outcomes.lua: no size limit removes an outcome sooner than this after the deadline of its request. */
export const graceMs = 60_000;

/**
 * Checks `idempotencyKeyAgeMs`, the time since the first attempt of a mutation. Returns an error if the nodes can forget the key
 * before the deadline of this retry, and would then apply the mutation again.
 */
export function checkKeyAge(
  extensions: Extensions,
  retention: KeyRetention,
  { queuedMs }: { readonly queuedMs: number },
): GraphQLError | null {
  const sentAgeMs = extensions?.['idempotencyKeyAgeMs'];
  if (sentAgeMs === undefined) return null;
  if (typeof sentAgeMs !== 'number' || sentAgeMs < 0)
    return createInputError('idempotencyKeyAgeMs', 'must be a number of milliseconds, 0 or more');

  const ageMs = sentAgeMs + Math.ceil(queuedMs);
  const ttlMs = retention.getIdempotencyTtlMs?.() ?? Infinity;
  const maxAgeMs = Math.min(graceMs, ttlMs - retention.requestTimeoutMs);
  if (ageMs < maxAgeMs) return null;

  const message = `The first attempt was ${ageMs} ms ago, but a retry is safe for only ${maxAgeMs} ms; check whether the mutation was applied`;
  return new GraphQLError(message, { extensions: { code: 'OUTCOME_UNKNOWN', retryable: false } });
}

/** Returns `resumeAfter`, a cursor that replaces the argument `after` of a subscription to changes. Null if there is none. */
export function readResumeCursor(extensions: Extensions): string | GraphQLError | null {
  const cursor = extensions?.['resumeAfter'] ?? null;
  if (cursor === null || typeof cursor === 'string') return cursor;
  return createInputError('resumeAfter', 'must be the cursor of a change');
}

function createInputError(name: string, reason: string): GraphQLError {
  const originalError = new BadInputError(`extensions.${name}`, reason);
  return new GraphQLError(originalError.message, { originalError });
}
