import type { IncomingMessage, Server as HttpServer } from 'node:http';
import type { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import {
  CloseCode,
  GRAPHQL_TRANSPORT_WS_PROTOCOL,
  type Server as Protocol,
  type WebSocket as ProtocolSocket,
} from 'graphql-ws';
import type { Logger } from 'pino';
import { WebSocket, WebSocketServer } from 'ws';
import { unauthenticatedIdentity } from '../../auth/identity.js';
import type { ServedApi } from '../../graphql/served-api.js';
import { StartOrder } from '../../graphql/start-order.js';
import { isObject, parseJson } from '../../base/json.js';
import { ActiveOperations } from './active-operations.js';
import { readCredentials } from '../authentication.js';
import type { ConnectionLimiter } from '../connection-limiter.js';
import { foreignHostMessage, hasLoopbackHost, type PageOrigins } from '../cross-origin.js';
import { HttpRequestError, getRoutePath, chooseRequestId } from '../operation-request.js';
import { endWithError } from '../raw-response.js';
import { pingIntervalMs } from '../settings.js';
import { keepAliveFrame, legacyProtocol, LegacySocketAdapter } from './legacy-protocol.js';
import { createMessageSocket, type MessageSocket } from './message-socket.js';
import { ConnectionRejectedError, type SocketContext, createSocketProtocol } from './socket-protocol.js';

interface SocketServerOptions {
  readonly api: ServedApi;
  readonly connections: ConnectionLimiter;
  readonly path: string;
  readonly maxRequestBytes: number;
  readonly hostNames: 'loopback' | 'any';
  /** Decides which web pages may open a WebSocket. */
  readonly origins: PageOrigins;
  readonly logger: Logger;
}

// The reason in a close frame can have 123 bytes.
const noProtocolReason = `Name the subprotocol: new WebSocket(url, "${GRAPHQL_TRANSPORT_WS_PROTOCOL}")`;

const goingAwayCloseCode = 1001;
const tooLargeCloseCode = 1009;
// The number of clients that are pinged in one event-loop iteration. Their pings block the loop for about 5 ms.
const pingsPerIteration = 200;

/**
 * Accepts, pings and closes the WebSockets of one HTTP server. The library graphql-ws runs the GraphQL protocol on each
 * socket. Clients of its predecessor, the legacy protocol, are served through an adapter.
 */
export class SocketServer {
  readonly #options: SocketServerOptions;
  readonly #protocol: Protocol<SocketContext>;
  readonly #webSocketServer: WebSocketServer;
  /** Sockets with a pong since the last ping. */
  readonly #responsiveSockets = new WeakSet<WebSocket>();
  /** The id of each socket, by its upgrade request. */
  readonly #socketIds = new WeakMap<IncomingMessage, string>();
  readonly #operations = new WeakMap<WebSocket, ActiveOperations>();
  #heartbeat: NodeJS.Timeout | undefined;
  #isStopping = false;

  constructor(options: SocketServerOptions) {
    this.#options = options;
    this.#protocol = createSocketProtocol(options.api, options.connections);
    const { maxRequestBytes: maxPayload } = options;
    this.#webSocketServer = new WebSocketServer({
      noServer: true,
      maxPayload,
      handleProtocols: chooseProtocol,
      WebSocket: createWebSocketClass(maxPayload),
    });
    this.#webSocketServer.on('headers', (headers, request) =>
      headers.push(`x-request-id: ${this.#getOrAssignSocketId(request)}`),
    );
  }

  /** Handles the upgrade requests of a server from now on, and starts to ping clients. */
  attach(server: HttpServer): void {
    server.on('upgrade', (request, socket, head) => this.#upgrade(request, socket, head));
    this.#heartbeat = setInterval(() => void this.#pingClients(), pingIntervalMs);
  }

  /** Completes queries and mutations, then closes every socket with 1001. Resolves when all are closed. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    clearInterval(this.#heartbeat);
    await Promise.all([...this.#webSocketServer.clients].map((socket) => this.#drainAndClose(socket)));
  }

  /** Destroys all sockets immediately. */
  terminate(): void {
    for (const socket of this.#webSocketServer.clients) socket.terminate();
  }

  async #drainAndClose(socket: WebSocket): Promise<void> {
    const closed = new Promise((resolve) => {
      socket.once('close', resolve);
    });
    await this.#operations.get(socket)?.drain();
    // graphql-ws reports the end of an operation just before it sends `complete`. Let that message go out first.
    await setImmediate();
    // `ws` destroys a socket 30 s after `close`, also with unsent messages. The callback of a ping follows all earlier messages.
    if (socket.bufferedAmount > 0) await new Promise((resolve) => socket.ping(undefined, undefined, resolve));
    socket.close(goingAwayCloseCode, 'Going away');
    await closed;
  }

  #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const error = this.#findUpgradeError(request);
    if (error !== null) return endWithError(socket, error);
    this.#webSocketServer.handleUpgrade(request, socket, head, (opened) => this.#serve(opened, request));
  }

  /** Returns the reason to refuse an upgrade request, or null to accept it. */
  #findUpgradeError(request: IncomingMessage): HttpRequestError | null {
    const { path, hostNames, origins } = this.#options;
    if (getRoutePath(request.url) !== path)
      return new HttpRequestError(404, 'NOT_FOUND', `WebSockets are served at ${path}`);
    if (this.#isStopping) return new HttpRequestError(503, 'CLUSTER_UNAVAILABLE', 'This gateway is stopping');
    if (hostNames === 'loopback' && !hasLoopbackHost(request))
      return new HttpRequestError(403, 'FORBIDDEN', foreignHostMessage);
    return origins.refuses(request.headers) ? origins.reportRefusal(request.headers) : null;
  }

  /** Runs the GraphQL protocol on a new socket, until the socket closes. */
  #serve(socket: WebSocket, request: IncomingMessage): void {
    const { logger, maxRequestBytes } = this.#options;
    this.#responsiveSockets.add(socket);
    socket.on('pong', () => this.#responsiveSockets.add(socket));
    // After an invalid or oversized frame, `ws` itself closes the socket with the right code.
    socket.on('error', (error) => logger.debug({ err: error }, 'WebSocket error'));

    if (socket.protocol === '') return socket.close(CloseCode.SubprotocolNotAcceptable, noProtocolReason);

    const onError = (error: unknown): void => this.#closeWithError(messages, error);
    const isLegacy = socket.protocol === legacyProtocol;
    const clientMessages = createMessageSocket(socket, { connection: request.socket, onError });
    const messages = isLegacy ? new LegacySocketAdapter(clientMessages, maxRequestBytes) : clientMessages;

    const operations = new ActiveOperations();
    this.#operations.set(socket, operations);
    const closed = new AbortController();
    const context: SocketContext = {
      socketId: this.#getOrAssignSocketId(request),
      transport: isLegacy ? legacyProtocol : GRAPHQL_TRANSPORT_WS_PROTOCOL,
      operations,
      credentials: readCredentials(request),
      order: new StartOrder(),
      url: request.url ?? '',
      headers: request.headers,
      identity: unauthenticatedIdentity,
      closed: closed.signal,
      send: (text) => messages.send(text),
      sendResult: (id, resultJson) => messages.sendResult(id, resultJson),
      close: (code, reason) => void messages.close(code, reason),
    };

    // Through the adapter, a legacy client appears to speak the current protocol.
    const protocol = isLegacy ? GRAPHQL_TRANSPORT_WS_PROTOCOL : socket.protocol;
    const protocolSocket = toProtocolSocket(messages, { protocol, operations });
    const notifyClosed = this.#protocol.opened(protocolSocket, context);
    socket.once('close', (code, reason) => {
      closed.abort();
      operations.abortAll();
      void notifyClosed(code, String(reason)).catch(onError);
    });
  }

  /** Closes a socket after an error. A rejected client is told the reason; any other error is only logged. */
  #closeWithError(messages: MessageSocket, error: unknown): void {
    const { api, logger } = this.#options;
    if (error instanceof ConnectionRejectedError) {
      api.current.pipeline.rejectRequest(error.code);
      void messages.close(error.closeCode, error.message);
      return;
    }
    logger.error({ err: error }, 'Internal error in WebSocket message');
    void messages.close(CloseCode.InternalServerError, 'Internal server error');
  }

  /** Returns the id of a socket, which is the prefix of the request ids of its operations. */
  #getOrAssignSocketId(request: IncomingMessage): string {
    return this.#socketIds.getOrInsertComputed(request, () => chooseRequestId(request.headers));
  }

  /** Pings every client, and terminates the sockets that have not answered the previous ping. */
  async #pingClients(): Promise<void> {
    for (const [index, socket] of [...this.#webSocketServer.clients].entries()) {
      const shouldYield = (index + 1) % pingsPerIteration === 0;
      if (shouldYield) await setImmediate();

      if (!this.#responsiveSockets.has(socket)) {
        // The client is lost, or reads nothing.
        socket.terminate();
        continue;
      }
      this.#responsiveSockets.delete(socket);
      socket.ping();
      // Legacy clients do not see pings, and expect a keep-alive message.
      if (socket.protocol === legacyProtocol) socket.send(keepAliveFrame);
    }
  }
}

/** Returns a WebSocket class that names the limit when it closes for an oversized message; `ws` gives no reason. */
const createWebSocketClass = (maxBytes: number): typeof WebSocket =>
  class extends WebSocket {
    override close(code?: number, reason?: string | Buffer): void {
      const isTooLarge = code === tooLargeCloseCode && reason === undefined;
      super.close(code, isTooLarge ? `A message may have ${maxBytes} bytes (MAX_REQUEST_BYTES)` : reason);
    }
  };

/** Returns the socket for graphql-ws. Each incoming message is first checked for the cancellation of an operation. */
function toProtocolSocket(
  messages: MessageSocket,
  { protocol, operations }: { readonly protocol: string; readonly operations: ActiveOperations },
): ProtocolSocket {
  return {
    protocol,
    send: (text) => messages.send(text),
    close: (code, reason) => messages.close(code, reason),
    onMessage(handle) {
      messages.onMessage((text) => {
        cancelIfComplete(operations, text);
        return handle(text);
      });
    },
  };
}

/** Cancels an operation if the client's message is `complete`. graphql-ws itself cancels only subscriptions, not queries or mutations. */
function cancelIfComplete(operations: ActiveOperations, text: string): void {
  if (operations.size === 0 || !text.includes('"complete"')) return;
  const message = parseJson(text);
  if (!isObject(message) || message['type'] !== 'complete') return;
  if (typeof message['id'] === 'string') operations.cancel(message['id']);
}

/** Prefers the current protocol. Returns false if neither is offered; the socket is then closed with a reason. */
function chooseProtocol(offered: ReadonlySet<string>): string | false {
  if (offered.has(GRAPHQL_TRANSPORT_WS_PROTOCOL)) return GRAPHQL_TRANSPORT_WS_PROTOCOL;
  return offered.has(legacyProtocol) ? legacyProtocol : false;
}
