import { randomUUID } from 'node:crypto';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { getLimitKey, type Identity, isSameCaller } from '../../auth/identity.js';
import type { GatewayContext } from '../../graphql/context.js';
import { findHttpError, type GraphQLHttpError } from '../../graphql/errors/http-error.js';
import { eventStream } from '../../graphql/media-type.js';
import { isSubscription, runOperation } from '../../graphql/run-operation.js';
import type { ServedApi } from '../../graphql/served-api.js';
import { addWarningToJson } from '../../graphql/warnings.js';
import type { ConnectionLimiter } from '../connection-limiter.js';
import type { PageOrigins } from '../cross-origin.js';
import {
  joinHeaderValues,
  HttpRequestError,
  parseOperationRequest,
  buildOperationSource,
} from '../operation-request.js';
import { maxOperations, createTooManyOperationsError } from '../sockets/socket-protocol.js';
import { EventStream } from './event-stream.js';
import { SharedStream } from './shared-stream.js';

/*
 * GraphQL over server-sent events, for clients behind proxies that break WebSockets:
 * https://github.com/enisdenjo/graphql-sse/blob/master/PROTOCOL.md
 *
 * | request                                 | does                                                     |
 * | --------------------------------------- | -------------------------------------------------------- |
 * | GET, POST that accept text/event-stream | runs an operation; the response is a stream of results   |
 * | PUT                                     | reserves a stream for several operations; sends its token |
 * | GET with a token, accepts event streams | opens that stream                                        |
 * | POST, GET with a token                  | runs an operation; its results go to that stream         |
 * | DELETE with a token and `operationId`   | cancels an operation                                     |
 *
 * A reserved stream is called shared. Its token only names the stream; it does not authenticate the client.
 *
 * The server of the library graphql-sse is not used: it buffers events for slow clients without a limit, and keeps
 * streams that are never opened.
 */

interface EventStreamsOptions {
  readonly api: ServedApi;
  readonly connections: ConnectionLimiter;
  /** Decides which web pages may open a stream. */
  readonly origins: PageOrigins;
}

/**
 * The maximum number of reserved but unopened streams of one subject (a user or client network). The limit is high, because
 * many clients behind one address can reconnect at the same moment.
 */
const maxReservations = 100;

/** The event streams of one HTTP server. */
export class EventStreams {
  readonly #options: EventStreamsOptions;
  /** The streams that each carry a single subscription. */
  readonly #subscriptionStreams = new Set<EventStream>();
  /** The shared streams, reserved or open, by their token. */
  readonly #sharedStreams = new Map<string, SharedStream>();
  #isStopping = false;

  constructor(options: EventStreamsOptions) {
    this.#options = options;
  }

  /** Ends the streams of subscriptions, and lets running queries and mutations finish. */
  stop(): void {
    this.#isStopping = true;
    for (const stream of this.#subscriptionStreams) stream.end();
    for (const shared of this.#sharedStreams.values()) void shared.drain();
  }

  /** Serves any request of the graphql-sse protocol. */
  async serve(request: FastifyRequest, reply: FastifyReply): Promise<unknown> {
    const { origins, api } = this.#options;
    if (origins.refuses(request.headers)) throw origins.reportRefusal(request.headers);
    if (this.#isStopping) {
      throw new HttpRequestError(
        503,
        'CLUSTER_UNAVAILABLE',
        'This gateway is stopping; this attempt was not applied',
      );
    }
    if (request.method === 'PUT') return this.#reserve(request.identity, reply);

    const acceptsStream = request.headers.accept?.includes(eventStream) === true;
    const search = new URL(request.url, 'http://localhost').searchParams;
    // A browser's EventSource cannot set headers, so the token can also be in the URL.
    const token = joinHeaderValues(request.headers['x-graphql-event-stream-token']) ?? search.get('token');
    if (token === null) {
      if (!acceptsStream)
        throw new HttpRequestError(406, 'BAD_REQUEST', `Send the header accept: ${eventStream}`);
      return this.#runOnOwnStream(request, reply);
    }

    // The stream of another caller is treated like an unknown stream.
    const shared = this.#sharedStreams.get(token);
    if (shared === undefined || !isSameCaller(shared.owner, request.identity))
      throw new HttpRequestError(404, 'NOT_FOUND', 'There is no stream with this token: reserve one by PUT');
    if (request.method === 'DELETE') {
      shared.operations.cancel(search.get('operationId') ?? '');
      return reply.send();
    }

    shared.closeOnExpiry(request.identity, api.current.pipeline);
    if (acceptsStream) return openSharedStream(shared, reply);
    return this.#runOnSharedStream(shared, request, reply);
  }

  /**
   * Runs an operation, and streams its results as the response. An error with its own HTTP status, such as a rate limit,
   * gets a plain response. Other errors of an invalid operation are sent as an event.
   */
  async #runOnOwnStream(request: FastifyRequest, reply: FastifyReply): Promise<unknown> {
    const { api, connections } = this.#options;
    const { pipeline } = api.current;
    const disconnected = new AbortController();
    const operation = parseOperationRequest(request);
    const context = pipeline.createContext(buildOperationSource(request, 'sse', disconnected.signal));

    const prepared = pipeline.prepare(operation, context);
    const isValid = 'document' in prepared;
    const httpError = isValid ? null : findHttpError(prepared);
    if (httpError !== null) return this.#sendHttpError(httpError, context, reply);

    const releaseConnection = connections.open(getLimitKey(request.identity));
    if (releaseConnection === null)
      return this.#sendHttpError(connections.createLimitError(), context, reply);

    const stream = EventStream.open(reply);
    stream.closed.addEventListener('abort', () => {
      this.#subscriptionStreams.delete(stream);
      releaseConnection();
      disconnected.abort();
    });
    if (isValid && isSubscription(prepared)) {
      this.#subscriptionStreams.add(stream);
      pipeline.onExpiry(request.identity, stream.closed, () => stream.end());
    }

    await runOperation(prepared, {
      pipeline,
      tracker: context.tracker,
      next: (result) => stream.send('next', addWarningToJson(result, request.identity)),
    });
    // A stream that was ended by a shutdown or an expired token gets no `complete`, so that the client reconnects.
    if (!stream.closed.aborted) await stream.send('complete', null);
    stream.end();
    return reply;
  }

  /** Reserves a shared stream, and responds with its token. */
  #reserve(owner: Identity, reply: FastifyReply): FastifyReply {
    const { connections } = this.#options;
    const allStreams = [...this.#sharedStreams.values()];
    const reservations = allStreams.filter((stream) => isSameCaller(stream.owner, owner) && !stream.isOpen);
    if (reservations.length >= maxReservations) {
      throw new HttpRequestError(503, 'OVERLOADED', `${maxReservations} reserved streams wait to be opened`);
    }
    const releaseConnection = connections.open(getLimitKey(owner));
    if (releaseConnection === null) throw connections.createLimitError();

    const token = randomUUID();
    const shared = new SharedStream(owner);
    this.#sharedStreams.set(token, shared);
    shared.closed.addEventListener('abort', () => {
      this.#sharedStreams.delete(token);
      releaseConnection();
    });
    return reply.code(201).type('text/plain; charset=utf-8').send(token);
  }

  /** Starts an operation whose results go to a shared stream, and responds with 202 without waiting for them. */
  async #runOnSharedStream(
    shared: SharedStream,
    request: FastifyRequest,
    reply: FastifyReply,
  ): Promise<unknown> {
    const { pipeline } = this.#options.api.current;
    const operation = parseOperationRequest(request);
    const id = operation.extensions?.['operationId'];
    if (typeof id !== 'string' || id === '')
      throw new HttpRequestError(400, 'BAD_REQUEST', 'extensions.operationId must be a string');

    const signal = shared.beginOperation(id);
    const context = pipeline.createContext(buildOperationSource(request, 'sse', signal));

    // `prepared` is either the validated operation or a list of errors.
    const isFull = shared.operations.size > maxOperations;
    const prepared = isFull ? [createTooManyOperationsError()] : pipeline.prepare(operation, context);
    const isValid = 'document' in prepared;
    const httpError = isValid ? null : findHttpError(prepared);
    if (httpError !== null) {
      shared.operations.cancel(id);
      return this.#sendHttpError(httpError, context, reply);
    }
    if (isValid && isSubscription(prepared)) shared.operations.markSubscription(id);

    // The operation outlives this request.
    const finished = runOperation(prepared, {
      pipeline,
      tracker: context.tracker,
      next: (result) => shared.sendResult(id, signal, addWarningToJson(result, request.identity)),
    });
    void finished.then(() => shared.completeOperation(id, signal));
    return reply.code(202).send();
  }

  #sendHttpError(error: GraphQLHttpError, { tracker }: GatewayContext, reply: FastifyReply): FastifyReply {
    const { status, headers } = error.head;
    const errors = this.#options.api.current.pipeline.formatErrors([error], tracker);
    return reply.code(status).headers(headers).send({ errors });
  }
}

function openSharedStream(shared: SharedStream, reply: FastifyReply): FastifyReply {
  if (shared.isOpen) throw new HttpRequestError(409, 'BAD_REQUEST', 'This stream is open already');
  shared.open(EventStream.open(reply));
  return reply;
}
