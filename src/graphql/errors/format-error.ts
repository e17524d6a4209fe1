import { GraphQLError, type GraphQLFormattedError } from 'graphql';
import { ForbiddenError, AuthenticationUnavailableError, UnauthenticatedError } from '../../auth/errors.js';
import { BadInputError, hasOperatorAdvice } from '../../base/errors.js';
import { OperationError } from '../../extensions/api.js';
import { StoreError } from '../../records/model/errors.js';
import {
  CancelledError,
  ClusterUnavailableError,
  NodeOutdatedError,
  OutOfMemoryError,
  OverloadedError,
  StoppingError,
  TransferRefusedError,
  TransferUnconfirmedError,
  UnknownNodeError,
} from '../../replicaset/errors.js';
import { errorCodes, isErrorCode, type ErrorCode } from './error-codes.js';

/** The part of an error that a client receives. */
interface PublicError {
  /** Plugins can have codes of their own. */
  readonly code: ErrorCode | (string & {});
  readonly message: string;
  readonly details?: Readonly<Record<string, unknown>>;
}

/** What a client gets in place of an unexpected error. */
const maskedError: PublicError = { code: 'INTERNAL_SERVER_ERROR', message: 'Internal server error' };

/** A key in the `extensions` of a masked error. Its value is the request id under which the cause is logged. */
export const requestIdKey = 'requestId';

/** A key in the `extensions` of a retryable error. Its value is the idempotency key for a safe retry of the whole operation. */
export const idempotencyKeyExtension = 'idempotencyKey';

/** A key in the `extensions` of any error. Its value is true if the mutation was committed before the error occurred. */
export const appliedKey = 'applied';

function readExtension(error: unknown, name: string): unknown {
  return error instanceof GraphQLError ? error.extensions[name] : undefined;
}

function maskError(error: unknown): PublicError {
  const requestId = readExtension(error, requestIdKey);
  if (requestId === undefined) return maskedError;
  return { ...maskedError, details: { [requestIdKey]: requestId } };
}

/**
 * Converts an error for the client, on every transport. `formatted` is the same error as graphql-js would send it, and
 * supplies the path and locations. Unknown errors are masked; `findInternalCause` returns their cause for the log. Never throws.
 */
export function formatError(formatted: GraphQLFormattedError, error: unknown): GraphQLFormattedError {
  const { message, code, details } = toPublicError(error) ?? maskError(error);
  const retryKey = readExtension(error, idempotencyKeyExtension);
  const isApplied = readExtension(error, appliedKey) === true;

  const extensions: Record<string, unknown> = {
    code,
    ...(isRetryableCode(code) && { retryable: true }),
    ...details,
  };
  if (retryKey !== undefined) extensions[idempotencyKeyExtension] = retryKey;
  if (isApplied) extensions[appliedKey] = true;

  const { locations, path } = formatted;
  return {
    message: isApplied ? rewordAsApplied(message) : message,
    ...(locations && { locations }),
    ...(path && { path }),
    extensions,
  };
}

/** Corrects the message of an error that came after the commit, for example from reading the mutation's result. */
function rewordAsApplied(message: string): string {
  return `${message.replace('; this attempt was not applied', '')} (the writes were applied)`;
}

export function isRetryable(error: unknown): boolean {
  const { code } = toPublicError(error) ?? maskedError;
  return isRetryableCode(code);
}

const isRetryableCode = (code: string): boolean => isErrorCode(code) && errorCodes[code].retryable;

/** Returns the cause of an error that is masked for the client, or undefined for a public error. */
export function findInternalCause(error: unknown): unknown {
  return toPublicError(error) === null ? unwrapError(error) : undefined;
}

/** Returns the message of an error that only the operator gets, or null if the error has none. */
export function findOperatorAdvice(error: unknown): string | null {
  const cause = unwrapError(error);
  if (cause instanceof NodeOutdatedError)
    return `${cause.message}. "employee-gateway check" shows the difference`;
  if (cause instanceof OutOfMemoryError)
    return `${cause.message}. Removals need memory too: release a higher memtx.memory, which needs no restart`;
  return hasOperatorAdvice(cause) ? cause.message : null;
}

/** Returns the error that was thrown: graphql-js wraps it to add a path, and Apollo Server to add a code. */
function unwrapError(error: unknown): unknown {
  let cause = error;
  while (cause instanceof GraphQLError && cause.originalError !== undefined) cause = cause.originalError;
  return cause;
}

/** Returns what a client may see of an error, or null if the error must be masked. */
function toPublicError(error: unknown): PublicError | null {
  const cause = unwrapError(error);
  const converted =
    error instanceof GraphQLError && cause instanceof GraphQLError
      ? convertGraphQLError(error, cause)
      : convertDomainError(cause);
  return converted !== null && hasOperatorAdvice(cause)
    ? { ...converted, message: cause.clientMessage }
    : converted;
}

/** Converts an error that was thrown as a GraphQLError, by a library, a plugin or the gateway. Null if it must be masked. */
function convertGraphQLError(error: GraphQLError, cause: GraphQLError): PublicError | null {
  // The extension `http` only sets the status of the response, and is not sent.
  const { code = 'BAD_REQUEST', http: _http, ...details } = error.extensions;
  const { message } = error;
  if (code === maskedError.code) return null;

  // An error of a resolver has a path, and is public only if its code is known.
  // An error without a path and without a wrapped cause refuses the request itself, and is public with any code.
  const refusesWholeRequest = error === cause && error.path === undefined;
  const hasKnownCode = isErrorCode(error.extensions['code']);
  if (!refusesWholeRequest && !hasKnownCode) return null;
  return { code: String(code), message, details };
}

/**
 * Converts the gateway's own error classes. Null for any other error, whose message could reveal hosts, files or
 * functions.
 */
function convertDomainError(error: unknown): PublicError | null {
  if (error instanceof BadInputError) {
    const { field, reason, errors, message } = error;
    return { code: 'BAD_USER_INPUT', message, details: { field, reason, errors } };
  }
  if (error instanceof OperationError || error instanceof StoreError) return error;
  if (error instanceof UnauthenticatedError) return { code: 'UNAUTHENTICATED', message: error.message };
  if (error instanceof AuthenticationUnavailableError)
    return { code: 'AUTHENTICATION_UNAVAILABLE', message: error.message };
  if (error instanceof ForbiddenError) return { code: 'FORBIDDEN', message: error.message };
  if (error instanceof UnknownNodeError) {
    const reason = `must be one of ${error.knownNodes.join(', ')}`;
    return convertDomainError(new BadInputError('read.node', reason));
  }
  return convertClusterError(error);
}

/** Converts the errors of calls to the Tarantool cluster. Null for any other error. */
function convertClusterError(error: unknown): PublicError | null {
  if (error instanceof ClusterUnavailableError) return convertClusterUnavailable(error);
  if (error instanceof NodeOutdatedError) {
    const { node, message } = error;
    return {
      code: 'NODE_OUTDATED',
      message: `${message}; this attempt was not applied. Try again later`,
      details: { node },
    };
  }
  if (error instanceof StoppingError) {
    return { code: 'CLUSTER_UNAVAILABLE', message: 'This gateway is stopping; this attempt was not applied' };
  }
  if (error instanceof CancelledError) {
    return { code: 'CLUSTER_UNAVAILABLE', message: 'The client disconnected; this attempt was not applied' };
  }
  if (error instanceof OverloadedError) {
    const { message, queue } = error;
    return { code: 'OVERLOADED', message, details: { queue } };
  }
  if (error instanceof OutOfMemoryError) {
    return { code: 'OVERLOADED', message: `${error.message}; this attempt was not applied. Try again later` };
  }
  if (error instanceof TransferRefusedError) {
    const { reason, leader, message } = error;
    return { code: 'TRANSFER_REFUSED', message, details: { reason, leader } };
  }
  if (error instanceof TransferUnconfirmedError) {
    const { message } = error;
    return { code: 'OUTCOME_UNKNOWN', message: `${message}; query topology` };
  }
  return null;
}

function convertClusterUnavailable(error: ClusterUnavailableError): PublicError {
  const { term, lastLeader, message } = error;
  const waitedMs = Math.round(error.waitedMs);
  return {
    code: 'CLUSTER_UNAVAILABLE',
    message: `${message}; this attempt was not applied`,
    details: { term, lastLeader, waitedMs },
  };
}
