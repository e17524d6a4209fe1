import type { Operation } from './operations.js';
import { query } from './query.js';
import type { Written } from './records.js';
import { ApiError, noResponse } from './response.js';

const retryForMs = 60_000;
const retryDelayMs = 400;

interface Keyed {
  readonly input: { readonly idempotencyKey: string };
}

/**
 * Sends an operation with one mutation. Retryable errors and missing responses are retried with the same idempotency key,
 * so that it is applied once. Rejects with ApiError, or with the signal's reason.
 */
export async function mutate(
  operation: Operation<{ readonly written: Written | null }, Keyed>,
  input: Keyed['input'],
  signal: AbortSignal,
): Promise<Written> {
  const retryUntil = performance.now() + retryForMs;
  for (;;) {
    try {
      const { written } = await query(operation, { input }, signal);
      if (written === null) throw noResponse('The response has no payload');
      return written;
    } catch (error) {
      const canRetry = error instanceof ApiError && error.retryable && performance.now() < retryUntil;
      if (!canRetry) throw error;
      await new Promise((resolve) => setTimeout(resolve, retryDelayMs));
      signal.throwIfAborted();
    }
  }
}

/** True if the mutation was refused. After other errors, this attempt or an earlier one may have been applied. */
export const isRefusal = ({ retryable, code }: ApiError): boolean =>
  !retryable && !['UNAUTHENTICATED', 'FORBIDDEN', 'INTERNAL_SERVER_ERROR'].includes(code);

/** 128 random bits. `crypto.randomUUID` is missing on pages loaded over plain HTTP from another host. */
export function newIdempotencyKey(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return `console-${Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')}`;
}
