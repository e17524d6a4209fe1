import type { MutationRequest } from '../graphql/records.js';
import { ApiError } from '../graphql/response.js';
import { queryGateway } from './query.js';

/* What a dialog can learn from a refused mutation. */

/**
 * Sends an input that is known to be invalid, to learn all of its problems. Resolves to the validation error of the gateway, or to null
 * after any other outcome.
 */
export async function fetchInputError({
  operation,
  input,
  laterInputs,
}: MutationRequest<unknown>): Promise<ApiError | null> {
  try {
    await queryGateway(operation, { input, ...laterInputs });
    return null;
  } catch (error) {
    const isValidationError = error instanceof ApiError && error.code === 'BAD_USER_INPUT';
    return isValidationError ? error : null;
  }
}

/**
 * True if the error proves that the mutation was not applied. A denial of access says nothing about an earlier attempt with the same
 * idempotency key, and an internal error can occur after the write.
 */
export const isDefiniteRefusal = ({ retryable, code }: ApiError): boolean =>
  !retryable && !['UNAUTHENTICATED', 'FORBIDDEN', 'INTERNAL_SERVER_ERROR'].includes(code);
