import { getOperationAST, Kind, OperationTypeNode, type GraphQLError, type GraphQLSchema } from 'graphql';
import type { Logger } from 'pino';
import type { Identity } from '../../auth/identity.js';
import { getErrorMessage } from '../../base/errors.js';
import { redactTuples } from '../../observability/log.js';
import { describeOperation } from '../../observability/operation-log.js';
import { MutationOutcomeUnknownError } from '../../records/model/errors.js';
import type { Space } from '../../records/model/space.js';
import { OutcomeUnknownError, TransferUnconfirmedError } from '../../replicaset/errors.js';
import type { FieldPermissions } from '../authorization/permission-table.js';
import { hidesSuggestions, type SchemaVisibility } from '../documents.js';
import { addHints } from '../hints/hints.js';
import type { OperationTracker } from '../operation-tracker.js';
import { addCoercionDetails, type InvalidOperation } from './coercion-errors.js';
import { explainLateCall } from './deadline.js';
import {
  appliedKey,
  findInternalCause,
  isRetryable,
  idempotencyKeyExtension,
  requestIdKey,
} from './format-error.js';
import { addInputErrors } from './input-errors.js';
import { logOperatorAdvice } from './operator-advice.js';
import { nameSentInputs } from './sent-inputs.js';

/** What is known of an operation that has errors. `document` and `variables` are absent after an early failure. */
export interface FailedOperation {
  readonly tracker: OperationTracker;
  readonly identity?: Identity;
  /**
   * The name of the operation that the client has requested. Needed only for an invalid document: otherwise the name is
   * taken from the tracker.
   */
  readonly operationName?: string | null | undefined;
  readonly document?: InvalidOperation['document'] | null | undefined;
  readonly variables?: InvalidOperation['variables'] | null | undefined;
}

/** Adds details to errors, and logs the causes that clients do not get. Must be called before the errors are formatted. */
export type ErrorHandler = (errors: readonly GraphQLError[], operation: FailedOperation) => void;

interface ErrorHandlerOptions extends SchemaVisibility {
  readonly spaces: readonly Space[];
  readonly logger: Logger;
  readonly requestTimeoutMs: number;
  readonly permissions: FieldPermissions;
}

export function createErrorHandler(schema: GraphQLSchema, options: ErrorHandlerOptions): ErrorHandler {
  const { logger, permissions, requestTimeoutMs, spaces } = options;
  const hideSuggestions = hidesSuggestions(options);

  /** Adds the paths of invalid input values, the reasons, and the forms to write to the errors about the request. */
  function addInputDetails(errors: readonly GraphQLError[], failed: FailedOperation): void {
    const { tracker, identity, document, variables, operationName } = failed;
    if (document == null) return;

    const operation = { schema, document, variables: variables ?? {}, hideSuggestions };
    addCoercionDetails(errors, operation);

    const definition = getOperationAST(document, operationName ?? tracker.definition?.name?.value);
    if (definition == null) return;

    const isPermitted = (coordinate: string): boolean => {
      const required = permissions.get(coordinate) ?? [];
      return required.every((permission) => identity?.permissions.has(permission));
    };
    addInputErrors(errors, { ...operation, definition, isPermitted, spaces });
    if (!hideSuggestions) addHints(errors, { ...operation, definition, spaces });
  }

  /** True for the error of a write or of custom code. The errors of generated queries are about their own arguments. */
  function canNameUnsentInput({ nodes }: GraphQLError, { definition }: OperationTracker): boolean {
    if (definition?.operation !== OperationTypeNode.QUERY)
      return definition?.operation !== OperationTypeNode.SUBSCRIPTION;
    const node = nodes?.[0];
    const field = node?.kind === Kind.FIELD ? schema.getQueryType()?.getFields()[node.name.value] : undefined;
    return field?.extensions.isPersonal === true;
  }

  /** Logs a write that may or may not have been applied. Every such write is logged, because an operator may have to check it. */
  function logUnknownOutcome(error: GraphQLError, tracker: OperationTracker): void {
    const details = describeUnknownOutcome(error);
    if (details !== null) logger.warn({ ...describeOperation(tracker), ...details }, 'Outcome unknown');
  }

  /** Logs a cause that is hidden from the client, and tags the error with the request id of that log line. */
  function logAndTagInternalError(error: GraphQLError, tracker: OperationTracker): void {
    const cause = findInternalCause(error);
    if (cause === undefined) return;

    error.extensions[requestIdKey] = tracker.requestId;
    logger.error(
      { ...describeOperation(tracker), err: cause, path: error.path },
      'Internal error in operation',
    );
  }

  return (errors, operation) => {
    addInputDetails(errors, operation);

    const { tracker } = operation;
    // The idempotency key with which the client can safely send the whole mutation again.
    const retryKey = tracker.idempotencyKeys?.repetitionKey ?? null;
    for (const error of errors) {
      if (canNameUnsentInput(error, tracker))
        nameSentInputs(error, {
          definition: tracker.definition,
          variables: operation.variables ?? {},
          spaces,
        });
      explainLateCall(error, { tracker, timeoutMs: requestTimeoutMs });
      // The extensions are copied, because they can belong to a cause that other operations share.
      Object.assign(error, { extensions: { ...error.extensions } });
      markIfApplied(error, tracker);
      if (retryKey !== null && isRetryable(error)) error.extensions[idempotencyKeyExtension] = retryKey;
      logUnknownOutcome(error, tracker);
      logOperatorAdvice(error, logger, describeOperation(tracker));
      logAndTagInternalError(error, tracker);
    }
  };
}

/** Marks an error that has occurred in a mutation whose writes were already committed. */
function markIfApplied(error: GraphQLError, tracker: OperationTracker): void {
  // `idempotencyKeys.applied` has the response keys (names or aliases) of the committed mutations.
  const rootResponseKey = error.path?.[0] ?? '';
  if (tracker.idempotencyKeys?.applied.has(rootResponseKey)) error.extensions[appliedKey] = true;
}

/** Returns the log fields for a mutation or a leadership transfer whose outcome is unknown; null for other errors. */
function describeUnknownOutcome({ originalError: error, path, extensions }: GraphQLError): object | null {
  if (error instanceof TransferUnconfirmedError) {
    return { path, to: error.to, reason: getErrorMessage(error.cause) };
  }
  if (!(error instanceof MutationOutcomeUnknownError)) return null;

  const callError = error.cause;
  if (!(callError instanceof OutcomeUnknownError)) return null;

  // Tarantool quotes rows in its messages. They are cut out, because they can contain personal data.
  return {
    path,
    idempotencyKey: extensions[idempotencyKeyExtension] ?? error.details.idempotencyKey,
    attempts: callError.attempts.map((attempt) => ({ ...attempt, message: redactTuples(attempt.message) })),
    reason: redactTuples(getErrorMessage(callError.cause)),
  };
}
