import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { ApolloServerPlugin } from '@apollo/server';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { Logger } from 'pino';
import { type Authenticator, allowAll } from '../auth/identity.js';
import type { Clock } from '../clock.js';
import { OperatorError } from '../errors.js';
import { packageRoot } from '../package-root.js';
import type { ReplicaSet, ReplicaSetObserver, ReplicaSetAdmin } from '../replicaset/replica-set.js';
import { createApolloServer } from '../graphql/apollo.js';
import { eventStream, negotiateMediaType } from '../graphql/media-type.js';
import { isVisit, sendApiNotice } from './api-notice.js';
import { createApp } from './app.js';
import { printGatewaySchema } from '../graphql/build-schema.js';
import { addAuthentication, addRateLimit, hasPermission } from './authentication.js';
import { ClientAbortSignal } from './client-abort-signal.js';
import { ConnectionLimiter } from './connection-limiter.js';
import { limitHttpConnections } from './connections.js';
import { addCors, addHostCheck, PageOrigins } from './cross-origin.js';
import type { ErrorCode } from '../graphql/error-codes.js';
import { defaultLimits, type Limits } from '../graphql/limits/limits.js';
import { RateLimiter } from '../graphql/limits/rate-limiter.js';
import { type LocalNodeControl, addLocalNodes, localNodePaths } from './local-nodes.js';
import { createOperations } from '../graphql/operations.js';
import { addPages, schemaPath, spacesPath } from './pages.js';
import { EventStreams } from './event-streams.js';
import { addHealthRoutes } from './health.js';
import { pageNames, type PageName } from './page-names.js';
import type { Space } from '../records/space.js';
import { createPipeline, type GatewayContext, type PipelineOptions } from '../graphql/pipeline.js';
import { plugins as defaultPlugins } from '../graphql/plugins.js';
import { handleByApollo } from './apollo-post.js';
import { handleJsonPost } from './json-post.js';
import type { OperationTracker } from '../graphql/operation-tracker.js';
import type { OperationObserver } from '../observability/operation-observer.js';
import { headerOf, HttpRequestError, parseOperation } from './operation-request.js';
import { addSecurityHeaders } from './security-headers.js';
import { TrustedDocuments, type TrustedManifest } from '../graphql/trusted-documents.js';
import { createSocketProtocol } from './socket-protocol.js';
import { SocketServer } from './socket-server.js';
import { createSubscriptions } from '../graphql/subscriptions.js';

export interface HttpSettings {
  readonly host: string;
  /** 0 for any free port. */
  readonly port: number;
  /** The deadline of an operation, from the receipt of the request. */
  readonly requestTimeoutMs: number;
  /** True if clients may read the schema. */
  readonly introspection?: boolean;
  /** The host names that requests may have. With `loopback`, the default, pages of all servers on this machine can use the API. */
  readonly hostNames?: 'loopback' | 'any';
  /** Operations per second of each subject; default 0 for no limit. */
  readonly rateLimit?: number;
  /** Open WebSockets and event streams of each subject, and apart from them HTTP connections; default 0 for no limit. */
  readonly maxConnectionsPerSubject?: number;
  /** How long a client may read nothing of a response. */
  readonly unreadTimeoutMs?: number;
  /** Size of a body, and of a WebSocket message; default 4 MiB. */
  readonly maxRequestBytes?: number;
  /** How long an idle HTTP connection stays open; default 72 s. */
  readonly keepAliveTimeoutMs?: number;
  /** The only documents that may be executed; default all. */
  readonly trustedManifest?: TrustedManifest | null;
  /** Browser UIs; default all. */
  readonly pages?: readonly PageName[];
  /** Other origins whose pages may use the API; default none. */
  readonly corsOrigins?: readonly string[];
  /** Limits of an operation that differ from `defaultLimits`. */
  readonly limits?: Partial<Limits>;
  /** How long a stop only reports that the gateway is not ready, so that load balancers notice. */
  readonly stopDelayMs?: number;
  /** How long a stop then waits for requests in flight. */
  readonly stopTimeoutMs?: number;
  readonly pagesDirectory?: string;
}

export interface HttpServerOptions {
  /** The declared spaces. */
  readonly spaces: readonly Space[];
  readonly replicaSet: ReplicaSet & ReplicaSetObserver & ReplicaSetAdmin;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly settings: HttpSettings;
  /** Default: all clients have all permissions. */
  readonly authenticator?: Authenticator;
  readonly observers?: readonly OperationObserver[];
  readonly plugins?: readonly ApolloServerPlugin<GatewayContext>[];
  /** Default: those of graphql/resolvers.ts. */
  readonly resolvers?: PipelineOptions['resolvers'];
  /** Only under `npm start`. */
  readonly localNodes?: LocalNodeControl | null;
}

export interface HttpServer {
  /** Resolves when the server accepts connections. Rejects with ListenError, and needs no stop then. */
  start(): Promise<{ readonly url: string }>;
  /**
   * Reports that it is not ready, and serves requests for another `stopDelayMs`. Then it accepts no more, completes queries and
   * mutations, ends subscriptions, and closes WebSockets with 1001. Resolves when all connections are closed, at most
   * `stopTimeoutMs` after the delay. Returns the same promise on every call.
   */
  stop(): Promise<void>;
}

/** The server cannot listen on its address. `cause` is the error of the system. */
export class ListenError extends OperatorError {
  override readonly name = 'ListenError';
}

const graphqlPath = '/graphql';
const streamPath = '/graphql/stream';
const authenticatedPaths = [graphqlPath, streamPath, schemaPath, spacesPath, ...localNodePaths];
const defaultMaxRequestBytes = 4 * 2 ** 20;
const defaultKeepAliveTimeoutMs = 72_000;
// Two elections, and less than process managers wait before they kill.
const defaultStopTimeoutMs = 10_000;
// As for WebSockets, which are closed when there is no pong before the next ping.
const defaultUnreadTimeoutMs = 12_000;
const defaultPagesDirectory = join(packageRoot, 'dist/pages');

/** GraphQL over HTTP and WebSocket, browser UIs and health checks on one port. Opens nothing before `start`. */
export function createHttpServer(options: HttpServerOptions): HttpServer {
  const { spaces, replicaSet, clock, logger, settings, localNodes = null } = options;
  const { authenticator = allowAll, observers = [], plugins = defaultPlugins } = options;
  const { host, port, requestTimeoutMs, introspection = true, rateLimit = 0 } = settings;
  const { maxConnectionsPerSubject = 0, unreadTimeoutMs = defaultUnreadTimeoutMs } = settings;
  const { maxRequestBytes = defaultMaxRequestBytes, keepAliveTimeoutMs = defaultKeepAliveTimeoutMs } =
    settings;
  const connections = new ConnectionLimiter(maxConnectionsPerSubject);
  const rateLimiter = rateLimit === 0 ? null : new RateLimiter(rateLimit, clock);
  const { stopDelayMs = 0, stopTimeoutMs = defaultStopTimeoutMs } = settings;
  const { pagesDirectory = defaultPagesDirectory } = settings;
  const { hostNames = 'loopback', pages = pageNames, corsOrigins = [], trustedManifest = null } = settings;
  const origins = new PageOrigins({ corsOrigins, hostNames, logger });
  const isStopping = () => stopping !== null;
  const pipeline = createPipeline({
    spaces,
    replicaSet,
    clock,
    logger,
    requestTimeoutMs,
    authenticator,
    introspection,
    resolvers: options.resolvers,
    observers,
  });
  const operations = createOperations(pipeline, {
    introspection,
    hasPlugins: plugins.length > 0,
    limits: { ...defaultLimits, ...settings.limits },
    rateLimiter,
    trustedDocuments: trustedManifest === null ? null : new TrustedDocuments(trustedManifest, logger),
  });
  const subscriptions = createSubscriptions(operations);
  // Only Apollo Server calls plugins.
  const apollo =
    plugins.length === 0
      ? null
      : createApolloServer(pipeline, { operations, logger, introspection, plugins });
  const onRejection = (code: ErrorCode) => pipeline.rejectRequest(code);
  const sockets = new SocketServer({
    protocol: createSocketProtocol({ operations, subscriptions, pipeline, connections }),
    path: graphqlPath,
    maxMessageBytes: maxRequestBytes,
    hostNames,
    origins,
    logger,
    onRejection,
  });
  const streams = new EventStreams({
    path: streamPath,
    operations,
    subscriptions,
    pipeline,
    connections,
    origins,
  });
  const app = createApp({
    logger,
    methods: new Map([
      [graphqlPath, 'GET, POST'],
      [streamPath, 'GET, POST, PUT, DELETE'],
    ]),
    maxBodyBytes: maxRequestBytes,
    keepAliveTimeoutMs,
    isStopping,
    onRejection,
  });
  // A limiter of its own, so that HTTP connections leave room for subscriptions.
  limitHttpConnections(app, { unreadTimeoutMs, limiter: new ConnectionLimiter(maxConnectionsPerSubject) });
  addHealthRoutes(app, {
    observer: replicaSet,
    clock,
    isStopping,
    requestTimeoutMs,
    seesCluster: (request) => hasPermission(request, 'cluster:read', pipeline),
  });
  addSecurityHeaders(app);
  if (hostNames === 'loopback') addHostCheck(app);
  // Before the authentication, so that pages of other origins can read a 401.
  addCors(app, origins);
  addAuthentication(app, { paths: authenticatedPaths, pipeline });
  if (rateLimiter !== null) addRateLimit(app, { paths: [graphqlPath, streamPath], rateLimiter });
  addPages(app, {
    pages,
    needToken: authenticator.requiresToken === true,
    directory: pagesDirectory,
    printSchema: introspection ? () => printGatewaySchema(pipeline.schema) : null,
    spaces,
  });
  if (localNodes !== null) addLocalNodes(app, localNodes);
  let stopping: Promise<void> | null = null;
  let isApolloStarted = false;

  function contextOf({ id, method, headers, identity }: FastifyRequest, reply: FastifyReply): GatewayContext {
    const signal = new ClientAbortSignal();
    const context = pipeline.createContext({
      transport: 'http',
      byGet: method === 'GET',
      requestId: id,
      traceContext: headers,
      idempotencyKey: headerOf(headers['idempotency-key']),
      identity,
      signal,
    });
    reply.raw.once('close', () => {
      if (!reply.raw.writableFinished) signal.abort();
      endUncounted(context.tracker, reply.statusCode);
    });
    return context;
  }

  async function start(): Promise<{ readonly url: string }> {
    await apollo?.start();
    isApolloStarted = true;
    app.route({
      method: ['GET', 'POST'],
      url: graphqlPath,
      handler(request, reply) {
        if (isVisit(request)) return sendApiNotice(reply, pages);
        const mediaType = negotiateMediaType(request.headers.accept);
        if (mediaType === eventStream) return streams.serve(request, reply);
        if (mediaType === null) throw notAcceptable();
        if (request.method === 'GET') {
          if (origins.refuses(request.headers)) throw origins.errorFor(request.headers);
          void reply.header('cache-control', 'no-store');
        }
        // Also for errors.
        void reply.header('content-type', mediaType);
        const operation = parseOperation(request);
        const context = contextOf(request, reply);
        return apollo === null
          ? handleJsonPost(operation, reply, { operations, context, mediaType })
          : handleByApollo(operation, reply, { apollo, context });
      },
    });
    streams.attach(app);
    sockets.attach(app.server);
    try {
      await app.listen({ host, port });
    } catch (error) {
      await stop();
      throw listenError(error, { host, port });
    }
    return { url: urlOf(app.server.address(), host) };
  }

  async function close(): Promise<void> {
    if (app.server.listening && stopDelayMs > 0) await delay(stopDelayMs);
    const limit = setTimeout(() => {
      sockets.terminate();
      app.server.closeAllConnections();
    }, stopTimeoutMs);
    try {
      streams.stop();
      await Promise.all([sockets.stop(), app.close()]);
      if (isApolloStarted) await apollo?.stop();
    } finally {
      clearTimeout(limit);
    }
  }

  function stop(): Promise<void> {
    stopping ??= close();
    return stopping;
  }

  return { start, stop };
}

const notAcceptable = (): HttpRequestError =>
  new HttpRequestError(406, 'BAD_REQUEST', 'Send the header accept: application/json or text/event-stream');

/** Ends the tracker of a request that Apollo Server rejected before there was an operation, or that failed by a defect. */
function endUncounted(tracker: OperationTracker, status: number): void {
  if (status < 400) tracker.end();
  else tracker.endWith([status < 500 ? 'BAD_REQUEST' : 'INTERNAL_SERVER_ERROR']);
}

function urlOf(address: AddressInfo | string | null, host: string): string {
  if (address === null || typeof address === 'string') throw new Error('The server listens on no TCP port');
  return `http://${host.includes(':') ? `[${host}]` : host}:${address.port}`;
}

const fixes: Readonly<Record<string, string>> = {
  EADDRINUSE: 'the port is in use: stop the process that uses it, or set PORT to another',
  EACCES: 'permission denied: ports below 1024 need more privileges; set PORT to another',
  EADDRNOTAVAIL: 'this machine does not have the address: set HOST to one of its own',
  ENOTFOUND: 'unknown host: set HOST to an address of this machine',
};

function listenError(cause: unknown, { host, port }: { host: string; port: number }): ListenError {
  const code = cause instanceof Error && 'code' in cause ? String(cause.code) : 'unknown error';
  return new ListenError(`Cannot listen on ${host}:${port}`, [fixes[code] ?? code], { cause });
}
