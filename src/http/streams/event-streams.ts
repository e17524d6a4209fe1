import { randomUUID } from 'node:crypto';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { Identity } from '../../auth/identity.js';
import type { GatewayContext } from '../../graphql/context.js';
import { findHttpError, type GraphQLHttpError } from '../../graphql/errors/http-error.js';
import { eventStream } from '../../graphql/media-type.js';
import { isSubscription, runOperation } from '../../graphql/run-operation.js';
import type { ServedApi } from '../../graphql/served-api.js';
import type { ConnectionLimiter } from '../connection-limiter.js';
import type { PageOrigins } from '../cross-origin.js';
import { headerOf, HttpRequestError, parseOperation, sourceOf } from '../operation-request.js';
import { maxOperations, tooManyOperations } from '../sockets/socket-protocol.js';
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
 * The library's server is not used: it keeps without a limit what slow clients have not read, and streams that are never opened.
 */

interface EventStreamsOptions {
  readonly api: ServedApi;
  readonly connections: ConnectionLimiter;
  /** Whose pages may open a stream. */
  readonly origins: PageOrigins;
}

/** For each subject. As many as clients that reconnect at the same moment behind one address. */
const maxReservations = 100;

/** The event streams of one HTTP server. */
export class EventStreams {
  readonly #options: EventStreamsOptions;
  readonly #subscriptionStreams = new Set<EventStream>();
  /** By token; reserved or open. */
  readonly #shared = new Map<string, SharedStream>();
  #isStopping = false;

  constructor(options: EventStreamsOptions) {
    this.#options = options;
  }

  /** Ends the streams of subscriptions. Queries and mutations are completed. */
  stop(): void {
    this.#isStopping = true;
    for (const stream of this.#subscriptionStreams) stream.end();
    for (const shared of this.#shared.values()) void shared.drain();
  }

  async serve(request: FastifyRequest, reply: FastifyReply): Promise<unknown> {
    const { origins, api } = this.#options;
    if (origins.refuses(request.headers)) throw origins.errorFor(request.headers);
    if (this.#isStopping) {
      throw new HttpRequestError(503, 'CLUSTER_UNAVAILABLE', 'This gateway is stopping; nothing was applied');
    }
    if (request.method === 'PUT') return this.#reserve(request.identity, reply);
    const acceptsStream = request.headers.accept?.includes(eventStream) === true;
    const search = new URL(request.url, 'http://localhost').searchParams;
    const token = headerOf(request.headers['x-graphql-event-stream-token']) ?? search.get('token');
    if (token === null) {
      if (!acceptsStream)
        throw new HttpRequestError(406, 'BAD_REQUEST', `Send the header accept: ${eventStream}`);
      return this.#runAlone(request, reply);
    }
    const shared = this.#shared.get(token);
    if (shared === undefined || shared.subject !== request.identity.subject)
      throw new HttpRequestError(404, 'NOT_FOUND', 'There is no stream with this token: reserve one by PUT');
    if (request.method === 'DELETE') {
      shared.operations.cancel(search.get('operationId') ?? '');
      return reply.send();
    }
    shared.closeWith(request.identity, api.current.pipeline);
    return acceptsStream ? open(shared, reply) : this.#runShared(shared, request, reply);
  }

  async #runAlone(request: FastifyRequest, reply: FastifyReply): Promise<unknown> {
    const { api, connections } = this.#options;
    const { pipeline } = api.current;
    const disconnected = new AbortController();
    const operation = parseOperation(request);
    const context = pipeline.createContext(sourceOf(request, 'sse', disconnected.signal));
    const prepared = pipeline.prepare(operation, context);
    const error = 'document' in prepared ? null : findHttpError(prepared);
    if (error !== null) return this.#reject(error, context, reply);
    const closeConnection = connections.open(request.identity.subject);
    if (closeConnection === null) return this.#reject(connections.error(), context, reply);
    const stream = EventStream.open(reply);
    stream.closed.addEventListener('abort', () => {
      this.#subscriptionStreams.delete(stream);
      closeConnection();
      disconnected.abort();
    });
    if ('document' in prepared && isSubscription(prepared)) {
      this.#subscriptionStreams.add(stream);
      pipeline.onExpiry(request.identity, stream.closed, () => stream.end());
    }
    await runOperation(prepared, {
      pipeline,
      tracker: context.tracker,
      next: (result) => stream.send('next', result),
    });
    // Without `complete` the client reconnects, as it must after a stop.
    if (!stream.closed.aborted) await stream.send('complete', null);
    stream.end();
    return reply;
  }

  #reserve({ subject }: Identity, reply: FastifyReply): FastifyReply {
    const { connections } = this.#options;
    const reserved = [...this.#shared.values()].filter((each) => each.subject === subject && !each.isOpen);
    if (reserved.length >= maxReservations) {
      throw new HttpRequestError(503, 'OVERLOADED', `${maxReservations} reserved streams wait to be opened`);
    }
    const closeConnection = connections.open(subject);
    if (closeConnection === null) throw connections.error();
    const token = randomUUID();
    const shared = new SharedStream(subject);
    this.#shared.set(token, shared);
    shared.closed.addEventListener('abort', () => {
      this.#shared.delete(token);
      closeConnection();
    });
    return reply.code(201).type('text/plain; charset=utf-8').send(token);
  }

  async #runShared(shared: SharedStream, request: FastifyRequest, reply: FastifyReply): Promise<unknown> {
    const { pipeline } = this.#options.api.current;
    const operation = parseOperation(request);
    const id = operation.extensions?.['operationId'];
    if (typeof id !== 'string' || id === '')
      throw new HttpRequestError(400, 'BAD_REQUEST', 'extensions.operationId must be a string');
    const signal = shared.begin(id);
    const context = pipeline.createContext(sourceOf(request, 'sse', signal));
    const isFull = shared.operations.size > maxOperations;
    const prepared = isFull ? [tooManyOperations()] : pipeline.prepare(operation, context);
    const error = 'document' in prepared ? null : findHttpError(prepared);
    if (error !== null) {
      shared.operations.cancel(id);
      return this.#reject(error, context, reply);
    }
    if ('document' in prepared && isSubscription(prepared)) shared.operations.markSubscription(id);
    // Its results go to the stream, whatever happens to this request.
    void runOperation(prepared, {
      pipeline,
      tracker: context.tracker,
      next: (result) => shared.next(id, signal, result),
    }).then(() => shared.complete(id, signal));
    return reply.code(202).send();
  }

  #reject(error: GraphQLHttpError, { tracker }: GatewayContext, reply: FastifyReply): FastifyReply {
    const { status, headers } = error.head;
    const errors = this.#options.api.current.pipeline.formatErrors([error], tracker);
    return reply.code(status).headers(headers).send({ errors });
  }
}

function open(shared: SharedStream, reply: FastifyReply): FastifyReply {
  if (shared.isOpen) throw new HttpRequestError(409, 'BAD_REQUEST', 'This stream is open already');
  shared.open(EventStream.open(reply));
  return reply;
}
