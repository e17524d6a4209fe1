import { setTimeout as delay } from 'node:timers/promises';
import type { Logger } from 'pino';
import { type Address, formatAddress, getServerUrl } from '../base/address.js';
import type { DevelopmentTokens } from '../auth/development-tokens.js';
import { type Authenticator, allowAll } from '../auth/identity.js';
import { OperatorError } from '../base/errors.js';
import type { ContextOptions } from '../graphql/context.js';
import { defaultLimits } from '../graphql/limits/limits.js';
import { RateLimiter } from '../graphql/limits/rate-limiter.js';
import { ServedApi, type ApiSource } from '../graphql/served-api.js';
import { TrustedDocuments } from '../graphql/trusted-documents.js';
import { ExpensiveOperations } from '../observability/expensive-operations.js';
import { ConnectionLimiter } from './connection-limiter.js';
import { PageOrigins } from './cross-origin.js';
import type { LocalNodeControl } from './local-nodes.js';
import type { RefusedSaveOptions } from './pages/refused-save.js';
import { createRoutes, graphqlPath } from './routes.js';
import { defaultSettings, type HttpSettings } from './settings.js';
import { SocketServer } from './sockets/socket-server.js';
import { EventStreams } from './streams/event-streams.js';
import type { ConsoleTasks } from './tasks-route.js';

export interface HttpServerOptions
  extends Omit<ContextOptions, 'requestTimeoutMs'>, ApiSource, RefusedSaveOptions {
  readonly logger: Logger;
  readonly settings: HttpSettings;
  /** Identifies clients. By default, all clients have all permissions. */
  readonly authenticator?: Authenticator;
  /** Controls the processes of the nodes; null or absent unless `npm start` runs them. */
  readonly localNodes?: LocalNodeControl | null;
  /** Signs tokens for local development; null or absent unless `npm start` serves only this machine. */
  readonly developmentTokens?: DevelopmentTokens | null;
  /** Gives the console access to the tasks. */
  readonly taskRunner?: ConsoleTasks;
  /** Gets the costs of requests. Pass it to add those of tasks. */
  readonly expensiveOperations?: ExpensiveOperations;
}

export interface HttpServer {
  /** The GraphQL API that is served, which can be replaced without a restart. */
  readonly api: Pick<ServedApi, 'current' | 'replace'>;
  /** Resolves when the server accepts connections. If it cannot listen, it stops itself and rejects with ListenError. */
  start(beforeListening?: () => Promise<void>): Promise<{ readonly url: string }>;
  /**
   * Makes the readiness checks fail, but serves requests for another `stopDelayMs`. Then the server refuses new requests, completes
   * running queries, mutations and exports, ends subscriptions, and closes WebSockets with the code 1001. Resolves when all connections are
   * closed, at most `stopTimeoutMs` after the delay. Returns the same promise on every call.
   */
  stop(): Promise<void>;
}

/**
 * The length of the kernel's queue of new connections, which Linux also caps at `net.core.somaxconn`. With Node's default of 511, most
 * clients of a mass reconnect lose their handshakes, and repeat them after pauses that double.
 */
const maxPendingConnections = 4_096;

/** An export ends this long before all connections are closed, so that its last line can say why it is incomplete. */
const exportMarginMs = 1_000;

/** The server cannot listen on its address. `cause` is the error of the system. */
export class ListenError extends OperatorError {
  override readonly name = 'ListenError';
}

/** Creates the server for GraphQL, browser UIs and health checks on one port. Opens nothing before `start`. */
export function createHttpServer(options: HttpServerOptions): HttpServer {
  const settings = { ...defaultSettings, ...options.settings };
  const { host, port, stopDelayMs, stopTimeoutMs } = settings;
  /** The shutdown in progress or finished; null until `stop` is called. */
  let stopping: Promise<void> | null = null;
  const isStopping = (): boolean => stopping !== null;
  let exportsEndAt = Infinity;
  const isStopTimeUp = (): boolean => options.clock.now() >= exportsEndAt;
  const { app, api, sockets, streams } = createTransports(
    { ...options, ...settings },
    { isStopping, isStopTimeUp },
  );

  async function start(beforeListening?: () => Promise<void>): Promise<{ readonly url: string }> {
    await api.start();
    await beforeListening?.();
    sockets.attach(app.server);
    try {
      await app.listen({ host, port, backlog: maxPendingConnections });
    } catch (error) {
      await stop();
      throw createListenError(error, { host, port });
    }
    return { url: getServerUrl(app.server, host) };
  }

  async function shutDown(): Promise<void> {
    exportsEndAt = options.clock.now() + stopDelayMs + stopTimeoutMs - exportMarginMs;
    // The delay lets load balancers notice the failing health check while requests are still served.
    if (app.server.listening && stopDelayMs > 0) await delay(stopDelayMs);

    const forceCloseTimer = setTimeout(() => {
      sockets.terminate();
      app.server.closeAllConnections();
    }, stopTimeoutMs);
    try {
      streams.stop();
      await Promise.all([sockets.stop(), app.close()]);
      await api.stop();
    } finally {
      clearTimeout(forceCloseTimer);
    }
  }

  function stop(): Promise<void> {
    stopping ??= shutDown();
    return stopping;
  }

  return { api, start, stop };
}

/** Creates the GraphQL API, and the three transports that share it: HTTP, WebSockets and server-sent events. */
function createTransports(
  options: HttpServerOptions & Required<HttpSettings>,
  stopState: { readonly isStopping: () => boolean; readonly isStopTimeUp: () => boolean },
) {
  const { clock, logger, rateLimit, trustedManifest } = options;
  const { authenticator = allowAll, localNodes = null } = options;
  const rateLimiter = rateLimit === 0 ? null : new RateLimiter(rateLimit, clock);
  const { expensiveOperations = new ExpensiveOperations(clock) } = options;
  const api = new ServedApi({
    ...options,
    observers: [...(options.observers ?? []), expensiveOperations],
    authenticator,
    rateLimiter,
    limits: { ...defaultLimits, ...options.limits },
    trustedDocuments: trustedManifest === null ? null : new TrustedDocuments(trustedManifest, logger),
  });

  const origins = new PageOrigins(options);
  const connections = new ConnectionLimiter(options.maxConnectionsPerSubject);
  const transportOptions = { ...options, api, connections, expensiveOperations, origins };
  const sockets = new SocketServer({ ...transportOptions, path: graphqlPath });
  const streams = new EventStreams(transportOptions);
  const app = createRoutes({
    ...transportOptions,
    authenticator,
    streams,
    rateLimiter,
    localNodes,
    ...stopState,
  });
  return { app, api, sockets, streams };
}

const adviceByErrorCode: Readonly<Record<string, string>> = {
  EADDRINUSE: 'the port is in use: stop the process that uses it, or set PORT to another',
  EACCES: 'permission denied: ports below 1024 need more privileges; set PORT to another',
  EADDRNOTAVAIL: 'this machine does not have the address: set HOST to one of its own',
  ENOTFOUND: 'unknown host: set HOST to an address of this machine',
};

function createListenError(cause: unknown, address: Address): ListenError {
  const code = cause instanceof Error && 'code' in cause ? String(cause.code) : 'unknown error';
  const problem = adviceByErrorCode[code] ?? code;
  return new ListenError(`Cannot listen on ${formatAddress(address)}`, [problem], { cause });
}
