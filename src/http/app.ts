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
import { joinWave } from '../base/waves.js';
import { errorBody, HttpRequestError, pathOf, requestIdOf } from './operation-request.js';
import { closeLingering, endWithError } from './raw-response.js';
import { readJsonBodies, tooLarge, unsupported } from './request-body.js';

interface AppOptions {
  readonly logger: Logger;
  /** The allowed methods by path, for responses with status 405. */
  readonly methods: ReadonlyMap<string, string>;
  readonly maxRequestBytes: number;
  readonly keepAliveTimeoutMs: number;
  readonly isStopping: () => boolean;
  /** Called for every request that is rejected here, except for 404, 405 and 500. */
  readonly onRejection: (code: ErrorCode) => void;
}

// Enough for 4 MiB at 0.6 Mbit/s; it ends requests that are sent byte by byte.
const receiveTimeoutMs = 60_000;

// For queries by GET. Longer URLs are refused by most proxies, and by some browsers.
const maxHeadBytes = 64 * 1024;

/** No route has a schema, and the schema compilers are 20 % of the modules that a start loads. */
const noCompiler = () => () => {
  throw new Error('Routes must not have a schema');
};

/** What all routes share: request ids, limits, and errors in the format of GraphQL. */
export function createApp(options: AppOptions): FastifyInstance {
  const { logger, methods, maxRequestBytes, keepAliveTimeoutMs, isStopping, onRejection } = options;
  const app = Fastify({
    // Only errors are logged, below.
    logger: false,
    schemaController: { compilersFactory: { buildValidator: noCompiler, buildSerializer: noCompiler } },
    bodyLimit: maxRequestBytes,
    requestTimeout: receiveTimeoutMs,
    keepAliveTimeout: keepAliveTimeoutMs,
    requestIdHeader: false,
    genReqId: ({ headers }) => requestIdOf(headers),
    // During a stop, requests on open connections are still served.
    return503OnClosing: false,
    http: { maxHeaderSize: maxHeadBytes },
    clientErrorHandler: endInvalidRequest,
    // Clients join paths to a base URL with or without a slash at its end.
    routerOptions: { ignoreTrailingSlash: true, ignoreDuplicateSlashes: true },
  });
  readJsonBodies(app, { maxBytes: maxRequestBytes });

  // Hooks use callbacks, because a promise for each request costs more than their work.
  app.addHook('onRequest', (request, reply, done) => {
    void reply.header('x-request-id', request.id);
    joinWave(done);
  });
  // A kept connection would delay the stop.
  app.addHook('onSend', (_request, reply, _payload, done) => {
    if (isStopping()) void reply.header('connection', 'close');
    done();
  });

  function reject(reply: FastifyReply, status: number, code: ErrorCode, message: string): FastifyReply {
    onRejection(code);
    return reply.code(status).send(errorBody(code, message));
  }
  const rejectWith = (reply: FastifyReply, { status, code, message }: HttpRequestError): FastifyReply =>
    reject(reply, status, code, message);

  app.setErrorHandler((error: FastifyError, request, reply) => {
    if (!request.raw.complete) closeLingering(request.raw.socket);
    if (error instanceof UnauthenticatedError) {
      void reply.header('www-authenticate', challengeOf(error));
      return reject(reply, 401, 'UNAUTHENTICATED', error.message);
    }
    if (error instanceof AuthenticationUnavailableError) {
      void reply.header('retry-after', '1');
      return reject(reply, 503, 'AUTHENTICATION_UNAVAILABLE', error.message);
    }
    if (error instanceof HttpRequestError) return rejectWith(reply, error);
    if (error instanceof GraphQLHttpError) {
      const { status, headers } = error.head;
      onRejection(error.code);
      return reply
        .code(status)
        .headers(headers)
        .send({ errors: [formatError(error.toJSON(), error)] });
    }
    if (error instanceof ForbiddenError) return reject(reply, 403, 'FORBIDDEN', error.message);
    const status = error.statusCode ?? 500;
    // Of Fastify, before it calls our parser.
    if (status === 413) return rejectWith(reply, tooLarge(maxRequestBytes));
    if (status === 415) return rejectWith(reply, unsupported(notJson));
    const code = codes.get(status) ?? (status < 500 ? 'BAD_REQUEST' : 'INTERNAL_SERVER_ERROR');
    if (code !== 'INTERNAL_SERVER_ERROR') return reject(reply, status, code, error.message);
    logger.error({ err: error, requestId: request.id }, 'Internal error in request');
    return reply.code(500).send(errorBody(code, 'Internal server error', { requestId: request.id }));
  });

  app.setNotFoundHandler((request, reply) => {
    const path = pathOf(request.url);
    const allowed = methods.get(path) ?? methods.get(path.replace(/[^/]+$/, ':file'));
    if (allowed === undefined) return reply.code(404).send(errorBody('NOT_FOUND', 'Not found'));
    const message = `Method ${request.method} not allowed; use ${allowed}`;
    return reply.code(405).header('allow', allowed).send(errorBody('METHOD_NOT_ALLOWED', message));
  });

  closeUnusedConnections(app);
  return app;
}

const codes: ReadonlyMap<number, ErrorCode> = new Map([
  [404, 'NOT_FOUND'],
  [405, 'METHOD_NOT_ALLOWED'],
]);

const notJson = 'The body must be JSON: send the header content-type: application/json';

/** The response to what Node cannot parse, or has not received in time. */
function endInvalidRequest({ code: cause }: { readonly code: string }, socket: Socket): void {
  if (cause === 'ECONNRESET' || socket.destroyed) return;
  const [status, code, message] = invalidRequests[cause] ?? notHttp;
  endWithError(socket, new HttpRequestError(status, code, message));
}

const notHttp = [
  400,
  'BAD_REQUEST',
  'This is not valid HTTP: encode the parameters of the URL with encodeURIComponent',
] as const;

const invalidRequests: Readonly<Record<string, readonly [number, ErrorCode, string]>> = {
  ERR_HTTP_REQUEST_TIMEOUT: [408, 'BAD_REQUEST', 'The request was not received in time'],
  HPE_HEADER_OVERFLOW: [
    431,
    'PAYLOAD_TOO_LARGE',
    `The URL and the headers may have ${maxHeadBytes} bytes together: send the query by POST`,
  ],
};

/** RFC 6750, 3: no error for a request without a token. The messages are ASCII without quotation marks. */
function challengeOf(error: UnauthenticatedError): string {
  return error instanceof InvalidTokenError
    ? `Bearer error="invalid_token", error_description="${error.message}"`
    : 'Bearer';
}

/** Browsers open connections in advance. Node's stop closes idle connections, but waits for those without any request yet. */
function closeUnusedConnections(app: FastifyInstance): void {
  const connections = new Set<Socket>();
  app.server.on('connection', (connection: Socket) => {
    connections.add(connection);
    connection.once('close', () => connections.delete(connection));
  });
  app.addHook('preClose', async () => {
    for (const connection of connections) if (connection.bytesRead === 0) connection.destroy();
  });
}
