import { locatedError } from 'graphql';
import { errorCodes, isErrorCode, type ErrorCode } from '../../graphql/errors/error-codes.js';
import { formatError } from '../../graphql/errors/format-error.js';
import type { recordErrorKinds } from '../../records/model/errors.js';

const statusesByCode: Partial<Record<ErrorCode, number>> = {
  UNAUTHENTICATED: 401,
  FORBIDDEN: 403,
  NOT_FOUND: 404,
  CONFLICT: 409,
  RESULT_ERASED: 410,
  PAYLOAD_TOO_LARGE: 413,
  UNSUPPORTED_MEDIA_TYPE: 415,
  CONSTRAINT_VIOLATED: 422,
  IDEMPOTENCY_KEY_REUSED: 422,
  RATE_LIMITED: 429,
  INTERNAL_SERVER_ERROR: 500,
  IDS_EXHAUSTED: 500,
  INVALID_STORED_VALUE: 500,
  NOT_AVAILABLE: 501,
  DEADLINE_EXCEEDED: 504,
};

/** For the codes that begin with the name of a space, and for those of a project that end the same way. */
const statusesBySuffix: Record<keyof typeof recordErrorKinds, number> = {
  _FORBIDDEN: 403,
  _NOT_FOUND: 404,
  _EXISTS: 409,
  _CHANGED: 409,
  _IN_USE: 409,
  _OUT_OF_RANGE: 422,
};

/** Returns the HTTP status with which a route reports an error. */
export function decideErrorStatus(thrown: unknown): number {
  // With a path, the error counts as that of a resolver, which is masked unless its code is known.
  const error = locatedError(thrown, undefined, ['route']);
  const code = String(formatError({ message: error.message }, error).extensions?.['code']);
  if (isErrorCode(code)) {
    const defaultStatus = errorCodes[code].retryable ? 503 : 400;
    return statusesByCode[code] ?? defaultStatus;
  }
  const entry = Object.entries(statusesBySuffix).find(([suffix]) => code.endsWith(suffix));
  return entry?.[1] ?? 400;
}
