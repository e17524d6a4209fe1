import type { IncomingMessage, Server as HttpServer } from 'node:http';
import type { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { CloseCode, GRAPHQL_TRANSPORT_WS_PROTOCOL, type Server as Protocol } from 'graphql-ws';
import type { Logger } from 'pino';
import { WebSocket, WebSocketServer, type RawData } from 'ws';
import { unauthenticated } from '../../auth/identity.js';
import type { ServedApi } from '../../graphql/served-api.js';
import { isObject, parseJson } from '../../base/json.js';
import { ActiveOperations } from '../active-operations.js';
import { credentialsOf } from '../authentication.js';
import type { ConnectionLimiter } from '../connection-limiter.js';
import { foreignHostMessage, hasLoopbackHost, type PageOrigins } from '../cross-origin.js';
import { decodeUtf8 } from '../decode-text.js';
import { HttpRequestError, pathOf, presentParameters, requestIdOf } from '../operation-request.js';
import { endWithError } from '../raw-response.js';
import { keepAliveFrame, legacyProtocol, adaptLegacySocket, type Wire } from './legacy-protocol.js';
import { ConnectionRejectedError, type SocketContext, createSocketProtocol } from './socket-protocol.js';
import { SocketWriteBatcher } from './socket-write-batcher.js';

interface SocketServerOptions {
  readonly api: ServedApi;
  readonly connections: ConnectionLimiter;
  readonly path: string;
  readonly maxRequestBytes: number;
  readonly hostNames: 'loopback' | 'any';
  /** Whose pages may open a WebSocket. */
  readonly origins: PageOrigins;
  readonly logger: Logger;
}

const goingAway = 1001;
const invalidData = 1007;
const tooLarge = 1009;
// Proxies close silent connections after 30 s or more. A lost client is detected within two intervals.
const pingIntervalMs = 12_000;
// About 5 ms of work in one event-loop iteration.
const pingsPerIteration = 200;

/** The WebSockets of one HTTP server. */
export class SocketServer {
  readonly #options: SocketServerOptions;
  readonly #protocol: Protocol<SocketContext>;
  readonly #sockets: WebSocketServer;
  /** Sockets with a pong since the last ping. */
  readonly #responsive = new WeakSet<WebSocket>();
  /** Request ids, by upgrade request. */
  readonly #ids = new WeakMap<IncomingMessage, string>();
  readonly #operations = new WeakMap<WebSocket, ActiveOperations>();
  #heartbeat: NodeJS.Timeout | undefined;
  #isStopping = false;

  constructor(options: SocketServerOptions) {
    this.#options = options;
    this.#protocol = createSocketProtocol(options.api, options.connections);
    const { maxRequestBytes: maxPayload } = options;
    this.#sockets = new WebSocketServer({
      noServer: true,
      maxPayload,
      handleProtocols: chooseProtocol,
      WebSocket: socketWithLimit(maxPayload),
    });
    this.#sockets.on('headers', (headers, request) => headers.push(`x-request-id: ${this.#idOf(request)}`));
  }

  attach(server: HttpServer): void {
    server.on('upgrade', (request, socket, head) => {
      if (request.headers.upgrade?.toLowerCase() === 'websocket') this.#upgrade(request, socket, head);
      else serveWithoutUpgrade(server, request, { socket, head });
    });
    this.#heartbeat = setInterval(() => void this.#checkPeers(), pingIntervalMs);
  }

  /** Completes queries and mutations, then closes every socket with 1001. Resolves when all are closed. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    clearInterval(this.#heartbeat);
    await Promise.all([...this.#sockets.clients].map((socket) => this.#close(socket)));
  }

  terminate(): void {
    for (const socket of this.#sockets.clients) socket.terminate();
  }

  async #close(socket: WebSocket): Promise<void> {
    const closed = new Promise((resolve) => {
      socket.once('close', resolve);
    });
    await this.#operations.get(socket)?.drain();
    // The library calls `onComplete` just before it sends the message.
    await setImmediate();
    socket.close(goingAway, 'Going away');
    await closed;
  }

  #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const error = this.#errorFor(request);
    if (error !== null) return endWithError(socket, error);
    this.#sockets.handleUpgrade(request, socket, head, (opened) => this.#serve(opened, request));
  }

  #errorFor(request: IncomingMessage): HttpRequestError | null {
    const { path, hostNames, origins } = this.#options;
    if (pathOf(request.url) !== path)
      return new HttpRequestError(404, 'NOT_FOUND', `WebSockets are served at ${path}`);
    if (this.#isStopping) return new HttpRequestError(503, 'CLUSTER_UNAVAILABLE', 'This gateway is stopping');
    if (hostNames === 'loopback' && !hasLoopbackHost(request))
      return new HttpRequestError(403, 'FORBIDDEN', foreignHostMessage);
    return origins.refuses(request.headers) ? origins.errorFor(request.headers) : null;
  }

  #serve(socket: WebSocket, request: IncomingMessage): void {
    const { api, logger, maxRequestBytes } = this.#options;
    const fail = (error: unknown): void => {
      if (error instanceof ConnectionRejectedError) {
        api.current.pipeline.rejectRequest(error.code);
        void wire.close(error.closeCode, error.message);
        return;
      }
      logger.error({ err: error }, 'Internal error in WebSocket message');
      socket.close(CloseCode.InternalServerError, 'Internal server error');
    };
    this.#responsive.add(socket);
    socket.on('pong', () => this.#responsive.add(socket));
    // An invalid or too large frame: the library closes the socket with the right code.
    socket.on('error', (error) => logger.debug({ err: error }, 'WebSocket error'));
    const operations = new ActiveOperations();
    const closed = new AbortController();
    this.#operations.set(socket, operations);
    const batcher = new SocketWriteBatcher();
    // Errors are ignored: they are followed by `close`.
    const send = (text: string): Promise<void> =>
      batcher.send(request.socket, (onSent) => socket.send(text, () => onSent()));
    const modern: Wire = {
      send,
      sendResult: (id, result) => send(`{"id":${JSON.stringify(id)},"type":"next","payload":${result}}`),
      close: (code, reason) => socket.close(code, reason),
      onMessage: (handle) =>
        socket.on('message', (data) => {
          // A closing socket starts no operation, because the client would not get the result.
          if (socket.readyState !== socket.OPEN) return;
          const text = textOf(data);
          if (text === null) socket.close(invalidData, 'Messages must be UTF-8');
          else void handle(withoutEmptyParameters(text)).catch(fail);
        }),
    };
    const isLegacy = socket.protocol === legacyProtocol;
    const wire = isLegacy ? adaptLegacySocket(modern, maxRequestBytes) : modern;
    const onClosed = this.#protocol.opened(
      {
        ...wire,
        protocol: isLegacy ? GRAPHQL_TRANSPORT_WS_PROTOCOL : socket.protocol,
        onMessage: (handle) =>
          wire.onMessage((text) => {
            cancelIfComplete(operations, text);
            return handle(text);
          }),
      },
      {
        socketId: this.#idOf(request),
        transport: isLegacy ? 'graphql-ws' : 'graphql-transport-ws',
        operations,
        credentials: credentialsOf(request),
        traceContext: request.headers,
        identity: unauthenticated,
        closed: closed.signal,
        sendResult: wire.sendResult,
        close: (code, reason) => void wire.close(code, reason),
      },
    );
    socket.once('close', (code, reason) => {
      closed.abort();
      operations.abortAll();
      void onClosed(code, String(reason)).catch(fail);
    });
  }

  /** The id of a socket. The request id of an operation is this and the id of the operation. */
  #idOf(request: IncomingMessage): string {
    const known = this.#ids.get(request);
    if (known !== undefined) return known;
    const id = requestIdOf(request.headers);
    this.#ids.set(request, id);
    return id;
  }

  async #checkPeers(): Promise<void> {
    for (const [index, socket] of [...this.#sockets.clients].entries()) {
      if (index % pingsPerIteration === pingsPerIteration - 1) await setImmediate();
      // No pong since the last ping: the client is lost, or reads nothing.
      if (!this.#responsive.delete(socket)) {
        socket.terminate();
        continue;
      }
      socket.ping();
      // Clients of this protocol do not see pings.
      if (socket.protocol === legacyProtocol) socket.send(keepAliveFrame);
    }
  }
}

/**
 * Serves a request that offers another protocol, such as `Upgrade: h2c` of Java's HttpClient, as plain HTTP. Node has given up the
 * connection, so it gets it as a new one, with the request without the offer.
 */
function serveWithoutUpgrade(
  server: HttpServer,
  { method, url, httpVersion, rawHeaders }: IncomingMessage,
  { socket, head }: { readonly socket: Duplex; readonly head: Buffer },
): void {
  const lines = [`${method} ${url} HTTP/${httpVersion}`];
  for (let index = 0; index < rawHeaders.length; index += 2) {
    const name = rawHeaders[index] ?? '';
    if (name.toLowerCase() !== 'upgrade') lines.push(`${name}: ${rawHeaders[index + 1]}`);
  }
  socket.unshift(Buffer.concat([Buffer.from(`${lines.join('\r\n')}\r\n\r\n`, 'latin1'), head]));
  server.emit('connection', socket);
}

/** A WebSocket whose closure names the limit that a message exceeds. */
const socketWithLimit = (maxBytes: number): typeof WebSocket =>
  class extends WebSocket {
    override close(code?: number, reason?: string | Buffer): void {
      const isTooLarge = code === tooLarge && reason === undefined;
      super.close(code, isTooLarge ? `A message may have ${maxBytes} bytes (MAX_REQUEST_BYTES)` : reason);
    }
  };

/** `ws` passes each message as one buffer by default, and checks texts. Some clients send JSON as binary messages. */
function textOf(data: RawData): string | null {
  return Buffer.isBuffer(data) ? decodeUtf8(data) : null;
}

/** graphql-ws closes the socket for an empty text in place of an object. Few messages have one, so few are parsed twice. */
function withoutEmptyParameters(text: string): string {
  if (!text.includes('""')) return text;
  const message = parseJson(text);
  if (!isObject(message) || !isObject(message['payload'])) return text;
  const { payload, type } = message;
  if (type !== 'subscribe' && type !== 'start') return text;
  return JSON.stringify({ ...message, payload: { ...presentParameters(payload), query: payload['query'] } });
}

/** graphql-ws reports that a client has cancelled an operation only if it is a subscription. */
function cancelIfComplete(operations: ActiveOperations, text: string): void {
  if (operations.size === 0 || !text.includes('"complete"')) return;
  const message = parseJson(text);
  if (!isObject(message) || message['type'] !== 'complete') return;
  if (typeof message['id'] === 'string') operations.cancel(message['id']);
}

/** Prefers the current protocol. Without either, graphql-ws closes the open socket with a reason. */
function chooseProtocol(offered: ReadonlySet<string>): string | false {
  if (offered.has(GRAPHQL_TRANSPORT_WS_PROTOCOL)) return GRAPHQL_TRANSPORT_WS_PROTOCOL;
  return offered.has(legacyProtocol) ? legacyProtocol : false;
}
