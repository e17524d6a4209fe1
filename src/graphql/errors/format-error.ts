import { GraphQLError, type GraphQLFormattedError } from 'graphql';
import { ForbiddenError, AuthenticationUnavailableError, UnauthenticatedError } from '../../auth/errors.js';
import { BadInputError } from '../../base/errors.js';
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

const masked: PublicError = { code: 'INTERNAL_SERVER_ERROR', message: 'Internal server error' };

/** The extension of a masked error: the log has its cause under the same id. */
export const requestIdKey = 'requestId';

/** The extension of a retryable error: with this key it is safe to repeat the whole operation. */
export const idempotencyKeyExtension = 'idempotencyKey';

/** The extension of an error that has occurred after the commit of its mutation, whatever its code means elsewhere. */
export const appliedKey = 'applied';

function maskedErrorOf(error: unknown): PublicError {
  const requestId = error instanceof GraphQLError ? error.extensions[requestIdKey] : undefined;
  return requestId === undefined ? masked : { ...masked, details: { [requestIdKey]: requestId } };
}

/**
 * Converts an error for the client, on every transport; `formatted` is its conversion by graphql-js. Unknown errors are
 * masked, and {@link internalCauseOf} returns their cause for the log. Never throws.
 */
export function formatError(formatted: GraphQLFormattedError, error: unknown): GraphQLFormattedError {
  const { message, code, details } = publicErrorOf(error) ?? maskedErrorOf(error);
  const { locations, path } = formatted;
  const isApplied = error instanceof GraphQLError && error.extensions[appliedKey] === true;
  return {
    message: isApplied
      ? `${message.replace('; nothing was applied', '')} (the writes were applied)`
      : message,
    ...(locations && { locations }),
    ...(path && { path }),
    extensions: {
      code,
      ...(isRetryableCode(code) && { retryable: true }),
      ...details,
      ...retryKeyOf(error),
      ...(isApplied && { [appliedKey]: true }),
    },
  };
}

function retryKeyOf(error: unknown): object {
  const key = error instanceof GraphQLError ? error.extensions[idempotencyKeyExtension] : undefined;
  return key === undefined ? {} : { [idempotencyKeyExtension]: key };
}

export function isRetryable(error: unknown): boolean {
  return isRetryableCode((publicErrorOf(error) ?? masked).code);
}

const isRetryableCode = (code: string): boolean => isErrorCode(code) && errorCodes[code].retryable;

/** The cause of a masked error; undefined for other errors. */
export function internalCauseOf(error: unknown): unknown {
  return publicErrorOf(error) === null ? causeOf(error) : undefined;
}

/** The error that was thrown: graphql-js wraps it to add a path, and Apollo Server to add a code. */
function causeOf(error: unknown): unknown {
  let cause = error;
  while (cause instanceof GraphQLError && cause.originalError !== undefined) cause = cause.originalError;
  return cause;
}

function publicErrorOf(error: unknown): PublicError | null {
  const cause = causeOf(error);
  return error instanceof GraphQLError && cause instanceof GraphQLError
    ? publicGraphQLError(error, cause)
    : publicDomainError(cause);
}

/** Errors of graphql-js, Apollo Server, type-graphql, plugins and this gateway. */
function publicGraphQLError(error: GraphQLError, cause: GraphQLError): PublicError | null {
  const { code = 'BAD_REQUEST', http: _http, ...details } = error.extensions;
  const { message } = error;
  if (code === masked.code) return null;
  // Of `@Authorized`.
  if (code === 'UNAUTHORIZED') return { code: 'FORBIDDEN', message };
  // Errors without a path refuse the whole request. Those of resolvers are public only if their code is known.
  const isRefusal = error === cause && error.path === undefined;
  return isErrorCode(error.extensions['code']) || isRefusal ? { code: String(code), message, details } : null;
}

/** Messages of unknown errors are never copied: they can contain hosts, files or functions. */
function publicDomainError(error: unknown): PublicError | null {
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
    return publicDomainError(new BadInputError('read.node', `must be one of ${error.knownNodes.join(', ')}`));
  }
  if (error instanceof ClusterUnavailableError) return clusterUnavailable(error);
  if (error instanceof NodeOutdatedError) {
    const { node, message } = error;
    return {
      code: 'NODE_OUTDATED',
      message: `${message}; nothing was applied. "employee-gateway check" shows the difference`,
      details: { node },
    };
  }
  if (error instanceof StoppingError) {
    return { code: 'CLUSTER_UNAVAILABLE', message: 'This gateway is stopping; nothing was applied' };
  }
  if (error instanceof CancelledError) {
    return { code: 'CLUSTER_UNAVAILABLE', message: 'The client disconnected; nothing was applied' };
  }
  if (error instanceof OverloadedError) {
    return { code: 'OVERLOADED', message: 'The request queue is full; nothing was applied' };
  }
  if (error instanceof OutOfMemoryError) {
    return { code: 'OVERLOADED', message: `${error.message}; nothing was applied` };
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

function clusterUnavailable(error: ClusterUnavailableError): PublicError {
  const { term, lastLeader, message } = error;
  const waitedMs = Math.round(error.waitedMs);
  return {
    code: 'CLUSTER_UNAVAILABLE',
    message: `${message}; nothing was applied`,
    details: { term, lastLeader, waitedMs },
  };
}
