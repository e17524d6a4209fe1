import { finished } from 'node:stream';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { getLimitKey } from '../../auth/identity.js';
import { isPluginResponse } from '../../graphql/admission.js';
import type { GatewayContext } from '../../graphql/context.js';
import { findHttpError, type GraphQLHttpError } from '../../graphql/errors/http-error.js';
import { eventStream } from '../../graphql/media-type.js';
import { isPrepared } from '../../graphql/prepare-operation.js';
import { isSubscription, runOperation } from '../../graphql/run-operation.js';
import type { ServedApi } from '../../graphql/served-api.js';
import { addWarningToJson } from '../../graphql/warnings.js';
import type { ConnectionLimiter } from '../connection-limiter.js';
import type { PageOrigins } from '../cross-origin.js';
import {
  HttpRequestError,
  parseOperationRequest,
  buildOperationSource,
  toApolloHttpRequest,
} from '../operation-request.js';
import { EventStream } from './event-stream.js';

/*
 * GraphQL over server-sent events, for clients behind proxies that break WebSockets:
 * https://github.com/enisdenjo/graphql-sse/blob/master/PROTOCOL.md
 *
 * Each operation has a stream of its own: the protocol's "distinct connections mode". The server of the library graphql-sse is not
 * used, because it buffers events for slow clients without a limit.
 */

interface EventStreamsOptions {
  readonly api: ServedApi;
  readonly connections: ConnectionLimiter;
  /** Decides which web pages may open a stream. */
  readonly origins: PageOrigins;
}

/** The event streams of one HTTP server. */
export class EventStreams {
  readonly #options: EventStreamsOptions;
  readonly #subscriptionStreams = new Set<EventStream>();
  #isStopping = false;

  constructor(options: EventStreamsOptions) {
    this.#options = options;
  }

  /** Ends the streams of subscriptions, and lets running queries and mutations finish. */
  stop(): void {
    this.#isStopping = true;
    for (const stream of this.#subscriptionStreams) stream.end();
  }

  /** Serves a GET or POST request that accepts an event stream. */
  async serve(request: FastifyRequest, reply: FastifyReply): Promise<unknown> {
    const { origins } = this.#options;
    if (origins.refuses(request.headers)) throw origins.reportRefusal(request.headers);
    if (this.#isStopping) {
      throw new HttpRequestError(
        503,
        'CLUSTER_UNAVAILABLE',
        'This gateway is stopping; this attempt was not applied',
      );
    }
    if (request.headers.accept?.includes(eventStream) !== true)
      throw new HttpRequestError(406, 'BAD_REQUEST', `Send the header accept: ${eventStream}`);
    return this.#run(request, reply);
  }

  /**
   * Runs an operation, and streams its results as the response. An error with its own HTTP status, such as a rate limit,
   * gets a plain response. Other errors of an invalid operation are sent as an event.
   */
  async #run(request: FastifyRequest, reply: FastifyReply): Promise<unknown> {
    const { api, connections } = this.#options;
    const { pipeline, admit } = api.current;
    const disconnected = new AbortController();
    const operation = parseOperationRequest(request);
    const context = pipeline.createContext(buildOperationSource(request, 'sse', disconnected.signal));

    // The limit comes first, because a mutation is applied during its admission if the project has plugins.
    const releaseConnection = connections.open(getLimitKey(request.identity));
    if (releaseConnection === null)
      return this.#sendHttpError(connections.createLimitError(), context, reply);
    finished(reply.raw, () => {
      releaseConnection();
      disconnected.abort();
      // A client can leave while a hook of a plugin hangs.
      if (!reply.sent) context.tracker.end();
    });

    const admission = await admit(operation, context, { getHttpRequest: () => toApolloHttpRequest(request) });
    if (isPluginResponse(admission)) {
      const { isHttpError, status, headers, result } = admission;
      if (isHttpError) return reply.code(status).headers(Object.fromEntries(headers)).send(result);
    } else if (!isPrepared(admission)) {
      const httpError = findHttpError(admission);
      if (httpError !== null) return this.#sendHttpError(httpError, context, reply);
    }

    const stream = EventStream.open(reply);
    if ('document' in admission && isSubscription(admission)) {
      this.#subscriptionStreams.add(stream);
      stream.closed.addEventListener('abort', () => this.#subscriptionStreams.delete(stream));
      pipeline.onExpiry(request.identity, stream.closed, () => stream.end());
      // The stop can have begun during the hooks of plugins.
      if (this.#isStopping) stream.end();
    }

    await runOperation(admission, {
      pipeline,
      tracker: context.tracker,
      next: (result) => stream.send('next', addWarningToJson(result, request.identity)),
    });
    // A stream that was ended by a shutdown or an expired token gets no `complete`, so that the client reconnects.
    if (!stream.closed.aborted) await stream.send('complete', null);
    stream.end();
    return reply;
  }

  #sendHttpError(error: GraphQLHttpError, { tracker }: GatewayContext, reply: FastifyReply): FastifyReply {
    const { status, headers } = error.head;
    const errors = this.#options.api.current.pipeline.formatErrors([error], tracker);
    return reply.code(status).headers(headers).send({ errors });
  }
}
