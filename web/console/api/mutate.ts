import type { Mutation } from '../graphql/records.js';
import { ApiError, noResponse } from '../graphql/response.js';
import { query } from './query.js';

const retryForMs = 60_000;
const retryDelayMs = 400;

let bookmark: string | null = null;

/** That of the last mutation of this page; null before the first. */
export const lastBookmark = (): string | null => bookmark;

/**
 * Sends an operation with one mutation. Retryable errors and missing responses are retried with the same idempotency key,
 * so that it is applied once. Rejects with ApiError, or with the signal's reason.
 */
export async function mutate<Payload>(
  operation: Mutation<Payload>,
  input: { readonly idempotencyKey: string },
  signal: AbortSignal,
): Promise<Payload> {
  const retryUntil = performance.now() + retryForMs;
  for (;;) {
    try {
      const { written } = await query(operation, { input }, signal);
      if (written === null) throw noResponse('The response has no payload');
      if (typeof written === 'object' && 'bookmark' in written) bookmark = String(written.bookmark);
      return written;
    } catch (error) {
      const canRetry = error instanceof ApiError && error.retryable && performance.now() < retryUntil;
      if (!canRetry) throw error;
      await new Promise((resolve) => setTimeout(resolve, retryDelayMs));
      signal.throwIfAborted();
    }
  }
}

/** Sends an input that is known to be invalid. Resolves to its errors; to null if the gateway does not report them. */
export const inputErrorOf = (operation: Mutation<unknown>, input: object): Promise<ApiError | null> =>
  query(operation, { input }).then(
    () => null,
    (error: unknown) => (error instanceof ApiError && error.code === 'BAD_USER_INPUT' ? error : null),
  );

/** True if the mutation was refused. After other errors, this attempt or an earlier one may have been applied. */
export const isRefusal = ({ retryable, code }: ApiError): boolean =>
  !retryable && !['UNAUTHENTICATED', 'FORBIDDEN', 'INTERNAL_SERVER_ERROR'].includes(code);

/** 128 random bits. `crypto.randomUUID` is missing on pages loaded over plain HTTP from another host. */
export function newIdempotencyKey(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return `console-${Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')}`;
}
