import type { IncomingHttpHeaders } from 'node:http';
import {
  execute,
  GraphQLError,
  parse,
  subscribe,
  type ExecutionArgs,
  type ExecutionResult,
  type GraphQLFormattedError,
} from 'graphql';
import {
  CloseCode,
  GRAPHQL_TRANSPORT_WS_PROTOCOL,
  makeServer,
  type ConnectionInitMessage,
  type Server,
  type SubscribePayload,
} from 'graphql-ws';
import { AuthenticationUnavailableError, UnauthenticatedError } from '../../auth/errors.js';
import { getLimitKey, type Credentials, type Identity } from '../../auth/identity.js';
import { createGenerator, iteratorDone, type ClosableGenerator } from '../../base/closable-generator.js';
import { isObject } from '../../base/json.js';
import {
  isPluginResponse,
  type Admission,
  type HttpRequest,
  type PluginResponse,
} from '../../graphql/admission.js';
import type { ErrorCode } from '../../graphql/errors/error-codes.js';
import { executePrepared } from '../../graphql/execute-prepared.js';
import { PatchEncoder } from '../../graphql/live/patch-encoder.js';
import type { OperationTracker } from '../../graphql/operation-tracker.js';
import type { Pipeline } from '../../graphql/pipeline.js';
import type { PreparedOperation } from '../../graphql/prepare-operation.js';
import { isSubscription, stringifyPluginResponse } from '../../graphql/run-operation.js';
import type { ServedApi } from '../../graphql/served-api.js';
import type { StartOrder } from '../../graphql/start-order.js';
import type { OperationTransport } from '../../graphql/transport.js';
import { StoppingError } from '../../replicaset/errors.js';
import { stringifyIntrospection } from '../../graphql/introspection/introspector.js';
import { addWarning, addWarningToJson } from '../../graphql/warnings.js';
import type { ActiveOperations } from './active-operations.js';
import type { ConnectionLimiter } from '../connection-limiter.js';
import { toApolloHttpRequest } from '../operation-request.js';
import { CursorReporter } from './cursor-reporter.js';

/** The state of one socket, which graphql-ws passes to its hooks as `extra`. */
export interface SocketContext {
  readonly socketId: string;
  readonly transport: OperationTransport;
  readonly operations: ActiveOperations;
  readonly order: StartOrder;
  /** The credentials of the upgrade request. */
  readonly credentials: Credentials;
  /** The URL of the upgrade request. */
  readonly url: string;
  /** The headers of the upgrade request. The `authorization` of `connection_init` replaces that header. */
  headers: IncomingHttpHeaders;
  /** Aborted when either side closes the socket. */
  readonly closed: AbortSignal;
  readonly close: (code: number, reason: string) => void;
  /** Sends a message of the protocol. Resolves when the next message may be sent. */
  readonly send: (text: string) => Promise<void>;
  /** Sends a serialized result. Resolves when the next result may be sent. */
  readonly sendResult: (operationId: string, resultJson: string) => Promise<void>;
  /** The client's identity. It has no permissions until `connection_init` is accepted. */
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
const tryAgainLaterCloseCode = 1013;

/** How long a client may take to send `connection_init`. */
const initTimeoutMs = 3_000;
/** The maximum number of concurrent operations on one WebSocket or event stream. */
const maxOperations = 100;

interface IncomingOperation {
  readonly id: string;
  readonly request: SubscribePayload;
  /** The number of operations on the socket, including the incoming operation. */
  readonly runningCount: number;
}

/** What the hooks after `onSubscribe` need to know about an operation. */
interface StartedOperation {
  /** The pipeline that has validated the operation. The operation keeps it, even if a reload of the schema creates a new pipeline. */
  readonly pipeline: Pipeline;
  /** Reports the operation to logs and metrics. */
  readonly tracker: OperationTracker;
  /** Aborted when the client has cancelled the operation, or has closed the socket. */
  readonly signal: AbortSignal;
  /** The formatted errors of a refusal that has passed through the plugins. */
  refusal?: readonly GraphQLFormattedError[] | undefined;
}

/** A validated operation, as `onSubscribe` passes it to `execute` or `subscribe`. */
type SocketOperation = PreparedOperation & {
  readonly pipeline: Pipeline;
  readonly send: (result: string) => Promise<void>;
  readonly reporter?: CursorReporter;
};

/** An operation that has ended in the plugins, so that only its response is left to send. */
interface AnsweredOperation extends ExecutionArgs {
  readonly sendResponse: () => Promise<void>;
}

type SubscribeResult = SocketOperation | AnsweredOperation | readonly GraphQLError[];

/** graphql-ws calls `execute` only for a document with a query or a mutation, but a plugin can answer any request. */
const placeholderDocument = parse('{ __typename }');

/**
 * Creates the server for the WebSocket protocol `graphql-transport-ws`. It connects the hooks of the library graphql-ws
 * to the pipeline, which validates, limits and executes operations in the same way for all transports.
 */
export function createSocketProtocol(api: ServedApi, connections: ConnectionLimiter): Server<SocketContext> {
  // The key is the payload of the `subscribe` message: the library passes the same object to each hook.
  const startedOperations = new WeakMap<object, StartedOperation>();
  const getStartedOperation = (payload: object): StartedOperation => {
    const operation = startedOperations.get(payload);
    if (operation === undefined) throw new Error('A hook ran for an unknown operation');
    return operation;
  };

  const patchEncoder = new PatchEncoder();

  /** Returns the function that turns each serialized result of an operation into the payload of its message. */
  function createPayloadEncoder(
    socket: SocketContext,
    { prepared, request }: { readonly prepared: PreparedOperation; readonly request: SubscribePayload },
  ): (result: string) => string {
    const withWarning = (result: string): string => addWarningToJson(result, socket.identity);
    const sendsPatches = prepared.live !== null && getExtensions(request, socket)['acceptPatches'] === true;
    if (!sendsPatches) return withWarning;

    const encode = patchEncoder.openStream();
    return (result) => encode(withWarning(result));
  }

  /** Registers an operation, and takes it through the checks and the plugins. */
  function startOperation(
    socket: SocketContext,
    incoming: IncomingOperation,
  ): SubscribeResult | Promise<SubscribeResult> {
    const { id, request, runningCount } = incoming;
    const { pipeline, admit } = api.current;
    const { operations } = socket;
    // A socket is draining while the gateway stops: its running operations may finish, but no new operation may start.
    const { isDraining } = operations;
    const signal = operations.open(id);
    const context = pipeline.createContext({
      transport: socket.transport,
      byGet: false,
      requestId: `${socket.socketId}:${id}`,
      traceContext: socket.headers,
      idempotencyKey: null,
      signal,
      identity: socket.identity,
    });
    startedOperations.set(request, { pipeline, tracker: context.tracker, signal });
    operations.attachTracker(id, context.tracker);

    if (runningCount > maxOperations) return [createTooManyOperationsError()];
    if (isDraining) return [createStoppingError()];

    const getHttpRequest = () => buildHttpRequest(socket, request);
    const admission = admit(request, context, { getHttpRequest, order: socket.order });
    return admission instanceof Promise
      ? admission.then((settled) => continueOperation(socket, incoming, settled))
      : continueOperation(socket, incoming, admission);
  }

  /** Converts an admission to the result of `onSubscribe`. */
  function continueOperation(
    socket: SocketContext,
    incoming: IncomingOperation,
    admission: Admission,
  ): SubscribeResult {
    const { id, request } = incoming;
    const { pipeline, signal } = getStartedOperation(request);
    // The client has left during the hooks of plugins. graphql-ws drops this error.
    if (signal.aborted) return [new GraphQLError('Cancelled')];
    if (isPluginResponse(admission)) return answerOperation(socket, incoming, admission);

    const isErrorList = !('document' in admission);
    if (isErrorList) return admission;

    const prepared = admission;
    if (isSubscription(prepared)) socket.operations.markSubscription(id);
    const toPayload = createPayloadEncoder(socket, { prepared, request });
    const reportsCursor = isSubscription(prepared) && getExtensions(request, socket)['reportCursor'] === true;
    if (!reportsCursor)
      return { ...prepared, pipeline, send: (result) => socket.sendResult(id, toPayload(result)) };

    const reporter = new CursorReporter(id, socket.send);
    const contextValue = { ...prepared.contextValue, progress: reporter };
    return {
      ...prepared,
      contextValue,
      pipeline,
      reporter,
      send: (result) => reporter.sendResult(toPayload(result)),
    };
  }

  /** Makes graphql-ws send a response of the plugins: a refusal as `error`, and any other response as `next`. */
  function answerOperation(
    socket: SocketContext,
    { id, request }: IncomingOperation,
    response: PluginResponse,
  ): SubscribeResult {
    const started = getStartedOperation(request);
    if (response.isRefusal) {
      // `onError` replaces the returned error with these errors.
      started.refusal = response.result.errors;
      return [new GraphQLError('Refused')];
    }

    const sendResponse = async (): Promise<void> => {
      const json = await stringifyPluginResponse(response);
      if (!started.signal.aborted) await socket.sendResult(id, addWarningToJson(json, socket.identity));
    };
    return { schema: started.pipeline.schema, document: placeholderDocument, sendResponse };
  }

  return makeServer<ConnectionInitMessage['payload'], SocketContext>({
    connectionInitWaitTimeout: initTimeoutMs,
    execute(args) {
      if (isAnsweredOperation(args)) return sendDirectly(args.sendResponse);
      if (!isSocketOperation(args)) return execute(args);
      if (args.introspect !== null && args.live === null) return sendIntrospection(args);
      // A live query sends a new result whenever its data changes.
      const isLiveQuery = args.live !== null;
      return isLiveQuery ? streamResults(args) : executePrepared(args);
    },
    subscribe: (args) => (isSocketOperation(args) ? streamResults(args) : subscribe(args)),
    async onConnect({ connectionParams, extra: socket }) {
      const { pipeline } = api.current;
      const authorization = findAuthorization(connectionParams) ?? socket.credentials.authorization;
      if (authorization != null) socket.headers = { ...socket.headers, authorization };
      try {
        socket.identity = await pipeline.authenticator.identify({ ...socket.credentials, authorization });
      } catch (error) {
        throw toConnectionRejection(error);
      }

      countUntilClosed(socket, connections);
      const closeAsExpired = (): void => socket.close(CloseCode.Forbidden, 'The token has expired');
      pipeline.onExpiry(socket.identity, socket.closed, closeAsExpired);
      return true;
    },
    onSubscribe({ subscriptions, extra }, id, request) {
      // Despite its name, `subscriptions` also has the queries and mutations.
      const runningCount = Object.keys(subscriptions).length;
      return startOperation(extra, { id, request, runningCount });
    },
    onNext({ extra: { identity } }, _id, request, { document }, result) {
      const { variables } = request;
      const { pipeline, tracker } = getStartedOperation(request);
      const formatted = pipeline.formatResult(result, { tracker, identity, document, variables });
      return addWarning(formatted, identity);
    },
    onComplete({ extra }, id, request) {
      // A cancelled operation has ended already, and a new operation can have its id.
      if (!getStartedOperation(request).signal.aborted) extra.operations.end(id);
    },
    // This hook also gets the errors that the source of a subscription throws.
    onError({ extra }, id, request, errors) {
      const { pipeline, tracker, signal, refusal } = getStartedOperation(request);
      const formatted = refusal ?? pipeline.formatErrors(errors, tracker);
      if (!signal.aborted) extra.operations.end(id);
      return formatted;
    },
  });
}

/** Returns the extensions by which a request asks for other messages. The legacy protocol has no such messages. */
function getExtensions(
  { extensions }: SubscribePayload,
  { transport }: SocketContext,
): Record<string, unknown> {
  return transport === GRAPHQL_TRANSPORT_WS_PROTOCOL ? (extensions ?? {}) : {};
}

/** Narrows the type of a hook's argument. The library passes on the result of `onSubscribe`, but types it as `ExecutionArgs`. */
const isSocketOperation = (args: ExecutionArgs | SocketOperation): args is SocketOperation => 'plan' in args;

const isAnsweredOperation = (args: ExecutionArgs | AnsweredOperation): args is AnsweredOperation =>
  'sendResponse' in args;

/** Returns what plugins get as `request.http`. The method is POST, because a socket carries mutations, unlike a GET. */
const buildHttpRequest = ({ url, headers }: SocketContext, body: SubscribePayload): HttpRequest =>
  toApolloHttpRequest({ method: 'POST', url, headers, body });

/** Counts a socket toward the connection limit of its user until it closes. Throws if the limit is reached. */
function countUntilClosed({ identity, closed }: SocketContext, connections: ConnectionLimiter): void {
  const release = connections.open(getLimitKey(identity));
  if (release === null)
    throw new ConnectionRejectedError('RATE_LIMITED', tryAgainLaterCloseCode, connections.limitMessage);

  // The socket may have closed during the authentication.
  if (closed.aborted) release();
  else closed.addEventListener('abort', release, { once: true });
}

/**
 * Starts a subscription or live query. Resolves to a result with errors if it cannot start, and otherwise to a generator
 * that yields nothing: its first `next` sends all results directly to the socket. If the results were yielded,
 * graphql-ws would serialize each result again for every subscriber.
 */
async function streamResults(
  operation: SocketOperation,
): Promise<ClosableGenerator<never> | ExecutionResult> {
  const results = await operation.pipeline.subscribe(operation);
  if (!(Symbol.asyncIterator in results)) return results;

  const sendAllResults = async () => {
    try {
      for await (const result of results) await operation.send(result);
      return iteratorDone;
    } finally {
      operation.reporter?.stop();
    }
  };
  const unsubscribe = () => results.return(undefined);
  return createGenerator<never>(sendAllResults, unsubscribe);
}

/** Executes an introspection. Like `streamResults`, it sends the result directly, because graphql-ws would serialize it without a pause. */
async function sendIntrospection(
  operation: SocketOperation,
): Promise<ClosableGenerator<never> | ExecutionResult> {
  const result = await executePrepared(operation);
  if (result.errors !== undefined) return result;

  const { tracker, identity } = operation.contextValue;
  return sendDirectly(async () => {
    const formatted = operation.pipeline.formatResult(result, { tracker, identity });
    await operation.send(await stringifyIntrospection(formatted));
  });
}

/** Returns a generator that yields nothing, and calls `send` when graphql-ws reads it. */
function sendDirectly(send: () => Promise<void>): ClosableGenerator<never> {
  const sendAndEnd = async () => {
    await send();
    return iteratorDone;
  };
  return createGenerator<never>(sendAndEnd, async () => iteratorDone);
}

/** Converts an authentication error to a ConnectionRejectedError. Returns any other error unchanged. */
function toConnectionRejection(error: unknown): unknown {
  if (error instanceof UnauthenticatedError)
    return new ConnectionRejectedError('UNAUTHENTICATED', CloseCode.Forbidden, error.message);
  if (error instanceof AuthenticationUnavailableError)
    return new ConnectionRejectedError('AUTHENTICATION_UNAVAILABLE', tryAgainLaterCloseCode, error.message);
  return error;
}

function createTooManyOperationsError(): GraphQLError {
  const message = `A connection may run ${maxOperations} operations at once; end one of them, or open another connection`;
  const extensions = { code: 'OVERLOADED', limit: 'operations', max: maxOperations };
  return new GraphQLError(message, { extensions });
}

const createStoppingError = (): GraphQLError =>
  new GraphQLError('Stopping', { originalError: new StoppingError('The gateway is stopping') });

/**
 * Returns the `Authorization` value in the payload of `connection_init`, or null if there is none. Browsers send their
 * token there, because they cannot set the headers of a WebSocket.
 */
function findAuthorization(payload: unknown): string | null {
  if (!isObject(payload)) return null;
  // Some clients nest the field in `headers`.
  return readAuthorizationField(payload) ?? readAuthorizationField(payload['headers']);
}

function readAuthorizationField(fields: unknown): string | null {
  if (!isObject(fields)) return null;
  const value = 'authorization' in fields ? fields['authorization'] : fields['Authorization'];
  return typeof value === 'string' ? value : null;
}
