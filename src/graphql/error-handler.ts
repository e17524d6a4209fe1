import type { GraphQLError, GraphQLSchema } from 'graphql';
import type { Logger } from 'pino';
import { addCoercionDetails, type InvalidOperation } from './coercion-errors.js';
import { internalCauseOf, isRetryable, idempotencyKeyExtension, requestIdKey } from './format-error.js';
import { describeOperation } from '../observability/operation-log.js';
import type { OperationTracker } from './operation-tracker.js';

/** `document` and `variables` are absent if the operation failed before they were known. */
export interface FailedOperation {
  readonly tracker: OperationTracker;
  readonly document?: InvalidOperation['document'] | null | undefined;
  readonly variables?: InvalidOperation['variables'] | null | undefined;
}

/** Adds details to errors, and logs the causes that clients do not get. Must be called before the errors are formatted. */
export type ErrorHandler = (errors: readonly GraphQLError[], operation: FailedOperation) => void;

export function createErrorHandler(
  schema: GraphQLSchema,
  { logger, introspection }: { readonly logger: Logger; readonly introspection: boolean },
): ErrorHandler {
  const hideSuggestions = !introspection;
  return (errors, { tracker, document, variables }) => {
    if (document != null)
      addCoercionDetails(errors, { schema, document, variables: variables ?? {}, hideSuggestions });
    const repetitionKey = tracker.idempotencyKeys?.repetitionKey ?? null;
    for (const error of errors) {
      if (repetitionKey !== null && isRetryable(error))
        error.extensions[idempotencyKeyExtension] = repetitionKey;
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
