import { execute, GraphQLError, subscribe, type ExecutionArgs, type ExecutionResult } from 'graphql';
import { CloseCode, makeServer, type ConnectionInitMessage, type Server } from 'graphql-ws';
import { AuthenticationUnavailableError, UnauthenticatedError } from '../../auth/errors.js';
import type { Credentials, Identity } from '../../auth/identity.js';
import { createGenerator, end, type ClosableGenerator } from '../../base/closable-generator.js';
import type { ErrorCode } from '../../graphql/errors/error-codes.js';
import { executePrepared } from '../../graphql/execute-prepared.js';
import type { OperationTracker } from '../../graphql/operation-tracker.js';
import type { Pipeline } from '../../graphql/pipeline.js';
import type { PreparedOperation } from '../../graphql/prepare-operation.js';
import { isSubscription } from '../../graphql/run-operation.js';
import type { ServedApi } from '../../graphql/served-api.js';
import type { Transport } from '../../graphql/transport.js';
import type { TraceContext } from '../../observability/operation-observer.js';
import { StoppingError } from '../../replicaset/errors.js';
import type { ActiveOperations } from '../active-operations.js';
import type { ConnectionLimiter } from '../connection-limiter.js';

/** `id` is that of the operation in graphql-ws. */
export type SendResult = (id: string, result: string) => Promise<void>;

/** What graphql-ws passes to its hooks for each socket. */
export interface SocketContext {
  readonly socketId: string;
  readonly transport: Transport;
  readonly operations: ActiveOperations;
  /** Those of the upgrade request. */
  readonly credentials: Credentials;
  /** The headers of the upgrade request. */
  readonly traceContext: TraceContext;
  /** Aborted when either side closes the socket. */
  readonly closed: AbortSignal;
  readonly close: (code: number, reason: string) => void;
  /** Sends a result, which is JSON. Resolves when the next one may be sent. */
  readonly sendResult: SendResult;
  /** Set after `connection_init`. */
  identity: Identity;
}

/** The reason to close a socket after `connection_init`. */
export class ConnectionRejectedError extends Error {
  override readonly name = 'ConnectionRejectedError';
  readonly code: ErrorCode;
  readonly closeCode: number;

  constructor(code: ErrorCode, closeCode: number, reason: string) {
    super(reason);
    this.code = code;
    this.closeCode = closeCode;
  }
}

// The registered close code for a temporary condition of the server.
const tryAgainLater = 1013;

const initTimeoutMs = 3_000;
/** For each WebSocket, and each event stream that several operations share. */
export const maxOperations = 100;

/** An operation stays with the pipeline that has prepared it. */
interface StartedOperation {
  readonly pipeline: Pipeline;
  readonly tracker: OperationTracker;
}

type SocketOperation = PreparedOperation & {
  readonly pipeline: Pipeline;
  readonly send: (result: string) => Promise<void>;
};

/** The sub-protocol `graphql-transport-ws`: graphql-ws with the checks, limits and errors of the pipeline. */
export function createSocketProtocol(api: ServedApi, connections: ConnectionLimiter): Server<SocketContext> {
  /** By the payload of `subscribe`, which the library passes to each hook. */
  const started = new WeakMap<object, StartedOperation>();
  const operationOf = (payload: object): StartedOperation => {
    const operation = started.get(payload);
    if (operation === undefined) throw new Error('A hook ran for an unknown operation');
    return operation;
  };

  return makeServer<ConnectionInitMessage['payload'], SocketContext>({
    connectionInitWaitTimeout: initTimeoutMs,
    execute(args: ExecutionArgs | SocketOperation) {
      if (!('plan' in args)) return execute(args);
      return args.live === null ? executePrepared(args) : follow(args);
    },
    subscribe: (args: ExecutionArgs | SocketOperation) => ('plan' in args ? follow(args) : subscribe(args)),
    async onConnect({ connectionParams, extra }) {
      const { pipeline } = api.current;
      const { credentials, closed } = extra;
      const authorization = authorizationIn(connectionParams) ?? credentials.authorization;
      try {
        extra.identity = await pipeline.authenticator.identify({ ...credentials, authorization });
      } catch (error) {
        throw rejectionOf(error);
      }
      const closeConnection = connections.open(extra.identity.subject);
      if (closeConnection === null)
        throw new ConnectionRejectedError('RATE_LIMITED', tryAgainLater, connections.message);
      if (closed.aborted) closeConnection();
      else closed.addEventListener('abort', closeConnection, { once: true });
      pipeline.onExpiry(extra.identity, closed, () => extra.close(CloseCode.Forbidden, tokenExpired));
      return true;
    },
    onSubscribe({ subscriptions: running, extra }, id, request) {
      const { pipeline } = api.current;
      const { isDraining } = extra.operations;
      const signal = extra.operations.open(id);
      const context = pipeline.createContext({
        transport: extra.transport,
        byGet: false,
        requestId: `${extra.socketId}:${id}`,
        traceContext: extra.traceContext,
        idempotencyKey: null,
        signal,
        identity: extra.identity,
      });
      started.set(request, { pipeline, tracker: context.tracker });
      extra.operations.keep(id, context.tracker);
      // Includes this one.
      if (Object.keys(running).length > maxOperations) return [tooManyOperations()];
      if (isDraining) return [stopping()];
      const prepared = pipeline.prepare(request, context);
      if (!('document' in prepared)) return prepared;
      if (isSubscription(prepared)) extra.operations.markSubscription(id);
      return {
        ...prepared,
        pipeline,
        send: (result) => extra.sendResult(id, result),
      } satisfies SocketOperation;
    },
    onNext({ extra: { identity } }, _id, request, { document }, result) {
      const { variables } = request;
      const { pipeline, tracker } = operationOf(request);
      return pipeline.formatResult(result, { tracker, identity, document, variables });
    },
    onComplete({ extra }, id) {
      extra.operations.end(id);
    },
    // Also for errors that the source of a subscription throws.
    onError({ extra }, id, request, errors) {
      const { pipeline, tracker } = operationOf(request);
      const formatted = pipeline.formatErrors(errors, tracker);
      extra.operations.end(id);
      return formatted;
    },
  });
}

/** Sends the results itself and yields none: the library would serialize each of them for every subscriber. */
async function follow(operation: SocketOperation): Promise<ClosableGenerator<never> | ExecutionResult> {
  const results = await operation.pipeline.subscribe(operation);
  if (!(Symbol.asyncIterator in results)) return results;
  const next = async () => {
    for await (const result of results) await operation.send(result);
    return end;
  };
  return createGenerator<never>(next, () => results.return(undefined));
}

const tokenExpired = 'The token has expired';

function rejectionOf(error: unknown): unknown {
  if (error instanceof UnauthenticatedError)
    return new ConnectionRejectedError('UNAUTHENTICATED', CloseCode.Forbidden, error.message);
  if (error instanceof AuthenticationUnavailableError)
    return new ConnectionRejectedError('AUTHENTICATION_UNAVAILABLE', tryAgainLater, error.message);
  return error;
}

export function tooManyOperations(): GraphQLError {
  const message = `A connection may run ${maxOperations} operations at once`;
  const extensions = { code: 'OVERLOADED', limit: 'operations', max: maxOperations };
  return new GraphQLError(message, { extensions });
}

const stopping = (): GraphQLError =>
  new GraphQLError('Stopping', { originalError: new StoppingError('The gateway is stopping') });

/** Browsers cannot set headers of a WebSocket: they send the token in `connection_init`. */
function authorizationIn(parameters: Readonly<Record<string, unknown>> | undefined): string | null {
  const { Authorization: capital, authorization = capital, headers } = parameters ?? {};
  if (typeof authorization === 'string') return authorization;
  // Some clients nest headers.
  return typeof headers === 'object' && headers !== null
    ? authorizationIn({ ...headers, headers: null })
    : null;
}
