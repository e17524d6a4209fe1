import type { Socket } from 'node:net';
import Fastify, { type FastifyError, type FastifyInstance, type FastifyReply } from 'fastify';
import type { Logger } from 'pino';
import {
  ForbiddenError,
  AuthenticationUnavailableError,
  InvalidTokenError,
  UnauthenticatedError,
} from '../auth/errors.js';
import type { ErrorCode } from '../graphql/errors/error-codes.js';
import { formatError } from '../graphql/errors/format-error.js';
import { GraphQLHttpError } from '../graphql/errors/http-error.js';
import type { Clock } from '../base/clock.js';
import { joinWave } from '../base/waves.js';
import { closeConnectionsWhenIdle } from './idle-connections.js';
import {
  asksForWebSocket,
  buildErrorBody,
  HttpRequestError,
  getRoutePath,
  chooseRequestId,
} from './operation-request.js';
import { enableLingeringClose, endWithError } from './raw-response.js';
import { addJsonBodyParser, createBodyTooLargeError, createUnsupportedMediaError } from './request-body.js';
import { dataHeaders } from './security-headers.js';

declare module 'fastify' {
  interface FastifyRequest {
    /** When the head of the request has arrived, on the monotonic clock. */
    receivedAt: number;
  }
}

interface AppOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** The allowed methods by path, for responses with status 405. */
  readonly methods: ReadonlyMap<string, string>;
  /** The path that responses with status 404 point to. */
  readonly graphqlPath: string;
  readonly maxRequestBytes: number;
  readonly keepAliveTimeoutMs: number;
  readonly isStopping: () => boolean;
  /** Called for every request that is rejected here, except for 404, 405 and 500. */
  readonly onRejection: (code: ErrorCode) => void;
}

// The time to receive a whole request: enough for 4 MiB at 0.6 Mbit/s. The limit ends requests that are sent byte by byte.
const receiveTimeoutMs = 60_000;

// The maximum size of the URL and the headers together, with room for a query that is sent by GET.
// Longer URLs are refused by most proxies, and by some browsers.
const maxHeadBytes = 64 * 1024;

const nodeServerOptions = {
  maxHeaderSize: maxHeadBytes,
  // How often Node.js looks for requests that have exceeded their time. Its default would add up to 30 s to that limit.
  connectionsCheckingInterval: 1_000,
  // A request that offers another protocol, such as `Upgrade: h2c`, is served as plain HTTP.
  shouldUpgradeCallback: asksForWebSocket,
};

/** Replaces Fastify's schema compilers, which no route needs. They would be 20 % of the modules loaded at startup. */
const buildDisabledCompiler = () => () => {
  throw new Error('Routes must not have a schema');
};

/** Creates the Fastify app with what all routes share: request ids, limits, and errors in the format of GraphQL. */
export function createApp(options: AppOptions): FastifyInstance {
  const { clock, maxRequestBytes, keepAliveTimeoutMs, isStopping } = options;
  const app = Fastify({
    // Only errors are logged, by `addErrorHandler`.
    logger: false,
    schemaController: {
      compilersFactory: { buildValidator: buildDisabledCompiler, buildSerializer: buildDisabledCompiler },
    },
    bodyLimit: maxRequestBytes,
    requestTimeout: receiveTimeoutMs,
    keepAliveTimeout: keepAliveTimeoutMs,
    requestIdHeader: false,
    genReqId: ({ headers }) => chooseRequestId(headers),
    // During a shutdown, requests on open connections are still served.
    return503OnClosing: false,
    http: nodeServerOptions,
    clientErrorHandler: endInvalidRequest,
    frameworkErrors: (error, _request, reply) => {
      options.onRejection('BAD_REQUEST');
      sendInvalidPath(error, reply);
    },
    // Clients join paths to a base URL with or without a slash at its end.
    routerOptions: { ignoreTrailingSlash: true, ignoreDuplicateSlashes: true },
  });
  addJsonBodyParser(app, { maxBytes: maxRequestBytes });

  app.decorateRequest('receivedAt', 0);
  // Hooks use callbacks, because a promise for each request costs more than their work.
  app.addHook('onRequest', (request, reply, done) => {
    request.receivedAt = clock.now();
    void reply.header('x-request-id', request.id);
    // Requests that arrive together continue as one batch (a wave), which takes less CPU time.
    joinWave(done);
  });
  // A keep-alive connection would delay the shutdown.
  app.addHook('onSend', (_request, reply, _payload, done) => {
    if (isStopping()) void reply.header('connection', 'close');
    done();
  });

  addErrorHandler(app, options);
  addNotFoundHandler(app, options);
  closeConnectionsWhenIdle(app.server);
  return app;
}

/** Responds to each error of a hook or route with a GraphQL error. Unexpected errors are logged and get status 500. */
function addErrorHandler(app: FastifyInstance, { logger, maxRequestBytes, onRejection }: AppOptions): void {
  app.setErrorHandler((error: FastifyError, request, reply) => {
    // If the client is still sending its body, closing the socket would reset the connection, and the client would lose
    // the response. A lingering close keeps reading for a while before it closes.
    if (!request.raw.complete) enableLingeringClose(request.raw.socket);

    if (error instanceof GraphQLHttpError) {
      const { status, headers } = error.head;
      onRejection(error.code);
      const errors = [formatError(error.toJSON(), error)];
      return reply.code(status).headers(headers).send({ errors });
    }

    const rejection = classifyError(error, maxRequestBytes);
    if (rejection === null) {
      logger.error({ err: error, requestId: request.id }, 'Internal error in request');
      const body = buildErrorBody('INTERNAL_SERVER_ERROR', 'Internal server error', {
        requestId: request.id,
      });
      return reply.code(500).send(body);
    }

    const { status, code, message, headers = {} } = rejection;
    onRejection(code);
    return reply.code(status).headers(headers).send(buildErrorBody(code, message));
  });
}

/** The response to a request that has failed for an expected reason. */
interface Rejection {
  readonly status: number;
  readonly code: ErrorCode;
  readonly message: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Returns the response to an expected error, or null for an internal error. */
function classifyError(error: FastifyError, maxRequestBytes: number): Rejection | null {
  const { message } = error;
  if (error instanceof UnauthenticatedError) {
    const headers = { 'www-authenticate': formatBearerChallenge(error) };
    return { status: 401, code: 'UNAUTHENTICATED', message, headers };
  }
  if (error instanceof AuthenticationUnavailableError) {
    return { status: 503, code: 'AUTHENTICATION_UNAVAILABLE', message, headers: { 'retry-after': '1' } };
  }
  if (error instanceof HttpRequestError) return error;
  if (error instanceof ForbiddenError) return { status: 403, code: 'FORBIDDEN', message };

  // Errors of Fastify and its plugins have a status. Fastify raises 413 and 415 before it calls our body parser.
  const status = error.statusCode ?? 500;
  if (status === 413) return createBodyTooLargeError(maxRequestBytes);
  if (status === 415) {
    return createUnsupportedMediaError(
      'The body must be JSON: send the header content-type: application/json',
    );
  }
  if (status === 404) return { status, code: 'NOT_FOUND', message };
  if (status === 405) return { status, code: 'METHOD_NOT_ALLOWED', message };
  if (status < 500) return { status, code: 'BAD_REQUEST', message };
  return null;
}

const lastPathSegment = /[^/]+$/;

/** Responds with 405 if the path exists for other methods, and otherwise with 404. */
function addNotFoundHandler(app: FastifyInstance, { methods, graphqlPath }: AppOptions): void {
  const notFoundMessage = `Not found. For GraphQL, POST to ${graphqlPath} with a JSON body such as {"query": "{ __typename }"}`;
  app.setNotFoundHandler((request, reply) => {
    const path = getRoutePath(request.url);
    // A path such as `/export/employees.csv` is listed as `/export/:file`.
    const fileRoute = path.replace(lastPathSegment, ':file');
    const allowedMethods = methods.get(path) ?? methods.get(fileRoute);
    if (allowedMethods === undefined)
      return reply.code(404).send(buildErrorBody('NOT_FOUND', notFoundMessage));

    const message = `Method ${request.method} not allowed; use ${allowedMethods}`;
    return reply
      .code(405)
      .header('allow', allowedMethods)
      .send(buildErrorBody('METHOD_NOT_ALLOWED', message));
  });
}

/** Responds to a request whose path the router has refused. No hook runs for such a request. */
function sendInvalidPath({ statusCode = 400 }: FastifyError, reply: FastifyReply): void {
  const message =
    statusCode === 414
      ? 'A segment of the path is too long'
      : 'The path is not valid: encode its segments with encodeURIComponent';
  const headers = { ...dataHeaders, 'x-request-id': reply.request.id };
  void reply.code(statusCode).headers(headers).send(buildErrorBody('BAD_REQUEST', message));
}

/** Responds to a request that Node cannot parse or has not received in time, and ends its connection. */
function endInvalidRequest(error: { readonly code: string }, socket: Socket): void {
  if (error.code === 'ECONNRESET' || socket.destroyed) return;
  endWithError(socket, createInvalidRequestError(error.code));
}

function createInvalidRequestError(nodeErrorCode: string): HttpRequestError {
  if (nodeErrorCode === 'ERR_HTTP_REQUEST_TIMEOUT') {
    return new HttpRequestError(408, 'BAD_REQUEST', 'The request was not received in time');
  }
  if (nodeErrorCode === 'HPE_HEADER_OVERFLOW') {
    const message = `The URL and the headers may have ${maxHeadBytes} bytes together: send the query by POST`;
    return new HttpRequestError(431, 'PAYLOAD_TOO_LARGE', message);
  }
  const message = 'This is not valid HTTP: encode the parameters of the URL with encodeURIComponent';
  return new HttpRequestError(400, 'BAD_REQUEST', message);
}

/**
 * Returns the value of `WWW-Authenticate`, which names no error if the request had no token (RFC 6750, 3). Our messages
 * are ASCII without quotation marks, so they need no escaping.
 */
function formatBearerChallenge(error: UnauthenticatedError): string {
  return error instanceof InvalidTokenError
    ? `Bearer error="invalid_token", error_description="${error.message}"`
    : 'Bearer';
}
