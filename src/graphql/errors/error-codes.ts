/**
 * Every fixed `extensions.code` that a client can receive, on any transport; docs/errors.md explains them. Codes that
 * are named after a declared space, such as `EMPLOYEE_EXISTS`, are in records/model/errors.ts.
 *
 * `retryable` is true if the same request can succeed later, and is safe to repeat.
 */
export const errorCodes = {
  BAD_USER_INPUT: { retryable: false },
  CONSTRAINT_VIOLATED: { retryable: false },
  IDEMPOTENCY_KEY_REUSED: { retryable: false },
  RESULT_ERASED: { retryable: false },
  IDS_EXHAUSTED: { retryable: false },
  SEVERAL_SHARDS: { retryable: false },
  TRANSACTION_ABORTED: { retryable: false },
  CURSOR_EXPIRED: { retryable: false },
  CHANGES_NOT_RECORDED: { retryable: false },
  NOT_AVAILABLE: { retryable: false },
  INVALID_STORED_VALUE: { retryable: false },
  DEADLINE_EXCEEDED: { retryable: false },
  CONFLICT: { retryable: true },
  TRANSFER_REFUSED: { retryable: true },
  CLUSTER_UNAVAILABLE: { retryable: true },
  NODE_OUTDATED: { retryable: true },
  OUTCOME_UNKNOWN: { retryable: true },
  OVERLOADED: { retryable: true },
  TASK_QUEUE_FULL: { retryable: true },
  INTERNAL_SERVER_ERROR: { retryable: false },
  LIMIT_EXCEEDED: { retryable: false },
  FILTER_TOO_EXPENSIVE: { retryable: false },
  RATE_LIMITED: { retryable: true },
  // Invalid GraphQL requests.
  GRAPHQL_PARSE_FAILED: { retryable: false },
  GRAPHQL_VALIDATION_FAILED: { retryable: false },
  OPERATION_RESOLUTION_FAILURE: { retryable: false },
  PERSISTED_QUERY_NOT_FOUND: { retryable: false },
  DOCUMENT_NOT_TRUSTED: { retryable: false },
  BAD_REQUEST: { retryable: false },
  // Authentication and authorization.
  AUTHENTICATION_UNAVAILABLE: { retryable: true },
  UNAUTHENTICATED: { retryable: false },
  FORBIDDEN: { retryable: false },
  // Invalid HTTP requests.
  NOT_FOUND: { retryable: false },
  METHOD_NOT_ALLOWED: { retryable: false },
  PAYLOAD_TOO_LARGE: { retryable: false },
  UNSUPPORTED_MEDIA_TYPE: { retryable: false },
} as const;

export type ErrorCode = keyof typeof errorCodes;

export function isErrorCode(value: unknown): value is ErrorCode {
  return typeof value === 'string' && Object.hasOwn(errorCodes, value);
}
