import { getOperationAST, type GraphQLError, type GraphQLSchema } from 'graphql';
import type { Logger } from 'pino';
import type { Identity } from '../../auth/identity.js';
import { messageOf } from '../../base/errors.js';
import { cutTuples } from '../../observability/log.js';
import { describeOperation } from '../../observability/operation-log.js';
import { MutationOutcomeUnknownError } from '../../records/model/errors.js';
import { OutcomeUnknownError, TransferUnconfirmedError } from '../../replicaset/errors.js';
import type { FieldPermissions } from '../authorization/permission-table.js';
import { hidesSuggestions, type SchemaVisibility } from '../documents.js';
import type { OperationTracker } from '../operation-tracker.js';
import { addCoercionDetails, type InvalidOperation } from './coercion-errors.js';
import { explainLateCall } from './deadline.js';
import {
  appliedKey,
  internalCauseOf,
  isRetryable,
  idempotencyKeyExtension,
  requestIdKey,
} from './format-error.js';
import { addInputErrors } from './input-errors.js';

/** `document` and `variables` are absent if the operation failed before they were known. */
export interface FailedOperation {
  readonly tracker: OperationTracker;
  readonly identity?: Identity;
  /** The default is that of the tracker, which knows none in an invalid document. */
  readonly operationName?: string | null | undefined;
  readonly document?: InvalidOperation['document'] | null | undefined;
  readonly variables?: InvalidOperation['variables'] | null | undefined;
}

/** Adds details to errors, and logs the causes that clients do not get. Must be called before the errors are formatted. */
export type ErrorHandler = (errors: readonly GraphQLError[], operation: FailedOperation) => void;

interface ErrorHandlerOptions extends SchemaVisibility {
  readonly logger: Logger;
  readonly requestTimeoutMs: number;
  readonly permissions: FieldPermissions;
}

export function createErrorHandler(schema: GraphQLSchema, options: ErrorHandlerOptions): ErrorHandler {
  const { logger, permissions, requestTimeoutMs } = options;
  const hideSuggestions = hidesSuggestions(options);
  return (errors, { tracker, identity, document, variables, operationName }) => {
    if (document != null) {
      const operation = { schema, document, variables: variables ?? {}, hideSuggestions };
      const isPermitted = (coordinate: string): boolean =>
        (permissions.get(coordinate) ?? []).every((each) => identity?.permissions.has(each));
      addCoercionDetails(errors, operation);
      const definition = getOperationAST(document, operationName ?? tracker.definition?.name?.value);
      if (definition != null) addInputErrors(errors, { ...operation, definition, isPermitted });
    }
    const repetitionKey = tracker.idempotencyKeys?.repetitionKey ?? null;
    for (const error of errors) {
      explainLateCall(error, { tracker, timeoutMs: requestTimeoutMs });
      // A copy: the extensions can be those of a cause that other operations share.
      if (tracker.idempotencyKeys?.applied.has(error.path?.[0] ?? ''))
        Object.assign(error, { extensions: { ...error.extensions, [appliedKey]: true } });
      if (repetitionKey !== null && isRetryable(error))
        error.extensions[idempotencyKeyExtension] = repetitionKey;
      const unknown = explainUnknownOutcome(error);
      // Without a rate limit: each of these can need an operator.
      if (unknown !== null) logger.warn({ ...describeOperation(tracker), ...unknown }, 'Outcome unknown');
      const cause = internalCauseOf(error);
      if (cause === undefined) continue;
      error.extensions[requestIdKey] = tracker.requestId;
      logger.error(
        { ...describeOperation(tracker), err: cause, path: error.path },
        'Internal error in operation',
      );
    }
  };
}

/** The log fields for OUTCOME_UNKNOWN, with the path and the key of the client's error; null for other errors. */
function explainUnknownOutcome({ originalError: error, path, extensions }: GraphQLError): object | null {
  if (error instanceof TransferUnconfirmedError)
    return { path, to: error.to, reason: messageOf(error.cause) };
  if (!(error instanceof MutationOutcomeUnknownError && error.cause instanceof OutcomeUnknownError))
    return null;
  return {
    path,
    idempotencyKey: extensions[idempotencyKeyExtension] ?? error.details.idempotencyKey,
    attempts: error.cause.attempts.map((each) => ({ ...each, message: cutTuples(each.message) })),
    reason: cutTuples(messageOf(error.cause.cause)),
  };
}
