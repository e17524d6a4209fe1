import { GraphQLError, OperationTypeNode, type GraphQLSchema } from 'graphql';
import type { Logger } from 'pino';
import type { ClassType } from 'type-graphql';
import { onExpiry, type Authenticator, type Credentials, type Identity } from '../auth/identity.js';
import { fieldPermissionsOf, permissionsWith } from '../auth/field-permissions.js';
import { asError } from '../errors.js';
import type { Clock } from '../clock.js';
import type { RecordContext } from '../records/context.js';
import { privatePermissionsOf } from '../records/permissions.js';
import { RecordReader } from '../records/reader.js';
import type { Space } from '../records/space.js';
import { RecordWriter } from '../records/writer.js';
import { IdempotencyKeys } from '../records/idempotency-keys.js';
import { collectFields, fragmentsOf } from './execution/collect-fields.js';
import { createLeadershipFeed } from '../leadership/feed.js';
import type { LeadershipContext } from '../leadership/leadership.resolver.js';
import type {
  CancelSignal,
  ReplicaSet,
  ReplicaSetObserver,
  ReplicaSetAdmin,
} from '../replicaset/replica-set.js';
import { addCoercionDetails, type InvalidOperation } from './coercion-errors.js';
import { buildGatewaySchema } from './build-schema.js';
import { authorizedFieldsOf, validateFieldPermissions } from './permission-table.js';
import { resolvers as ownResolvers } from './resolvers.js';
import { createOperationAuthorizer, type ValidOperation } from './operation-authorization.js';
import type { ErrorCode } from './error-codes.js';
import { internalCauseOf, isRetryable, idempotencyKeyExtension, requestIdKey } from './format-error.js';
import { describeOperation } from '../observability/operation-log.js';
import type { OperationObserver, TraceContext } from '../observability/operation-observer.js';
import { OperationTracker } from './operation-tracker.js';
import type { TransportInfo } from './transport.js';
import { addFieldAuthorization, DeniedFields, type FieldAuthContext } from './field-authorization.js';

/** The context of resolvers: one per operation. */
export interface GatewayContext extends RecordContext, LeadershipContext, FieldAuthContext, TransportInfo {
  readonly tracker: OperationTracker;
}

/** What a transport knows of an operation before it is parsed. */
export interface OperationSource extends TransportInfo {
  readonly requestId: string;
  /** Headers that can name a trace; null on transports without headers. */
  readonly traceContext?: TraceContext | null;
  /** The value of the header `Idempotency-Key`. */
  readonly idempotencyKey: string | null;
  /** Aborted when the client disconnects. */
  readonly signal: CancelSignal;
  readonly identity: Identity;
}

/** The steps that are the same for an operation on every transport. */
export interface Pipeline {
  readonly schema: GraphQLSchema;
  readonly spaces: readonly Space[];
  /** Every permission that an identity can have. */
  readonly permissions: readonly string[];
  /**
   * Authenticates a request; must be called before its body is read. Rejects, or throws, with UnauthenticatedError or
   * AuthenticationUnavailableError.
   */
  identify(credentials: Credentials): Identity | Promise<Identity>;
  /** Calls back when the identity expires; long-lived connections must then close. Never calls back after the signal. */
  onExpiry(identity: Identity, signal: AbortSignal, callback: () => void): void;
  /** Counts a request that was rejected before it became an operation. */
  rejectRequest(code: ErrorCode): void;
  /** Must be called when the operation is received: its deadline counts from here. */
  createContext(source: OperationSource): GatewayContext;
  /** The last check before execution: permissions and idempotency key. Returns the error, or null. */
  admit(operation: ValidOperation, context: GatewayContext): GraphQLError | null;
  /** Adds details to errors and logs internal ones. Must be called before they are formatted. */
  handleErrors(errors: readonly GraphQLError[], operation: FailedOperation): void;
}

/** `document` and `variables` are null if the operation failed before they were known. */
export interface FailedOperation {
  readonly tracker: OperationTracker;
  readonly document: InvalidOperation['document'] | null | undefined;
  readonly variables: InvalidOperation['variables'] | null | undefined;
}

export interface PipelineOptions {
  /** The declared spaces. */
  readonly spaces: readonly Space[];
  readonly replicaSet: ReplicaSet & ReplicaSetObserver & ReplicaSetAdmin;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly requestTimeoutMs: number;
  readonly authenticator: Authenticator;
  /** False if errors must not reveal names of the schema. */
  readonly introspection: boolean;
  /** Beside those of the gateway. Default: those of resolvers.ts. */
  readonly resolvers?: readonly ClassType[] | undefined;
  readonly observers?: readonly OperationObserver[];
}

export function createPipeline(options: PipelineOptions): Pipeline {
  const { spaces, replicaSet, clock, logger, requestTimeoutMs } = options;
  const { authenticator, introspection, observers = [], resolvers = ownResolvers } = options;
  const schema = buildGatewaySchema(spaces, resolvers);
  const permissions = validateFieldPermissions(
    { ...authorizedFieldsOf(resolvers), ...fieldPermissionsOf(spaces) },
    schema,
  );
  const authorize = createOperationAuthorizer(schema, permissions);
  addFieldAuthorization(schema, permissions);
  const reader = new RecordReader(replicaSet, clock);
  const writer = new RecordWriter(replicaSet, clock);
  const privatePermissions = spaces.flatMap(({ fields }) => privatePermissionsOf(fields));
  const leadership = createLeadershipFeed(replicaSet, clock);

  return {
    schema,
    spaces,
    permissions: permissionsWith(spaces),
    identify: (credentials) => authenticator.identify(credentials),
    rejectRequest(code) {
      for (const observer of observers) observer.requestRejected?.(code);
    },
    onExpiry: (identity, signal, callback) => onExpiry(identity, callback, { clock, signal }),
    createContext({ requestId, idempotencyKey, signal, identity, transport, byGet, traceContext = null }) {
      const { subject } = identity;
      // Without a spread, which V8 does not optimize: this runs for every operation.
      const tracker = new OperationTracker({
        requestId,
        transport,
        traceContext,
        subject,
        clock,
        observers,
      });
      return {
        tracker,
        identity,
        deniedFields: new DeniedFields(),
        transport,
        byGet,
        deadlineAt: tracker.startedAt + requestTimeoutMs,
        signal,
        spaces,
        reader,
        writer,
        readModes: new Map(),
        leadership,
        operator: replicaSet,
        idempotencyKeys: new IdempotencyKeys(idempotencyKey),
        // A replay reveals whether its values equal the first ones, so only the owner can replay what it may not read.
        repeatableBy: privatePermissions.every((each) => identity.permissions.has(each)) ? null : subject,
      };
    },
    admit: (operation, context) =>
      authorize(operation, context.identity) ?? checkIdempotencyKey(operation, context),
    handleErrors(errors, { tracker, document, variables }) {
      if (document != null)
        addCoercionDetails(errors, {
          schema,
          document,
          variables: variables ?? {},
          hideSuggestions: !introspection,
        });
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
    },
  };
}

/** Returns the error of an invalid key, before any mutation is applied. */
function checkIdempotencyKey(
  { document, operation, extensions }: ValidOperation,
  { idempotencyKeys, tracker }: GatewayContext,
): GraphQLError | null {
  if (operation.operation !== OperationTypeNode.MUTATION) return null;
  const responseKeys = [...collectFields([operation.selectionSet], fragmentsOf(document)).keys()];
  try {
    idempotencyKeys.begin(extensions?.['idempotencyKey'], responseKeys);
  } catch (error) {
    return new GraphQLError('Invalid idempotency key', { originalError: asError(error) });
  }
  tracker.idempotencyKeys = idempotencyKeys;
  return null;
}
