import { sleep } from '../../../src/client/time.js';
import type { MutationRequest } from '../graphql/records.js';
import { ApiError, createNoResponseError, createRetryableError } from '../graphql/response.js';
import { queryGateway } from './query.js';

const retryForMs = 60_000;
const retryDelayMs = 400;

let bookmark: string | null = null;

/**
 * Returns the bookmark of the last mutation in this tab, or null before the first mutation. A read that passes the bookmark sees that
 * write, even on a replica.
 */
export const getLastBookmark = (): string | null => bookmark;

/**
 * Sends a mutation or a transaction. Retryable errors and missing responses are retried with the same idempotency key,
 * so that the mutation is applied once. Rejects with ApiError, or with the signal's reason. If the retries end after any attempt that may
 * have been applied, the code is OUTCOME_UNKNOWN.
 */
export async function mutate<Payload>(
  {
    operation,
    input,
    laterInputs,
  }: MutationRequest<Payload> & { readonly input: { readonly idempotencyKey: string } },
  signal: AbortSignal,
): Promise<Payload> {
  const retryUntil = performance.now() + retryForMs;
  let mayBeApplied = false;
  for (;;) {
    try {
      // Each operation selects the payload of its mutation under the alias `written`.
      const { written } = await queryGateway(operation, { input, ...laterInputs }, signal);
      if (written === null) throw createNoResponseError('The response has no payload');
      if (typeof written === 'object' && 'bookmark' in written) bookmark = String(written.bookmark);
      return written;
    } catch (error) {
      signal.throwIfAborted();
      const canRetry = error instanceof ApiError && error.retryable;
      // After a long wait for a sign-in, the user decides whether to send the mutation again.
      if (!canRetry || error.code === 'UNAUTHENTICATED') throw error;

      mayBeApplied ||= error.code === 'NO_RESPONSE' || error.code === 'OUTCOME_UNKNOWN';
      if (performance.now() >= retryUntil)
        throw mayBeApplied ? createRetryableError('OUTCOME_UNKNOWN', error.message) : error;
      await sleep(retryDelayMs);
      signal.throwIfAborted();
    }
  }
}

/** Returns a key with 128 random bits. `crypto.randomUUID` is missing on pages loaded over plain HTTP from another host. */
export function newIdempotencyKey(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  const hexBytes = Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0'));
  return `console-${hexBytes.join('')}`;
}
