import type { FastifyReply, FastifyRequest } from 'fastify';
import { serializeIntrospection } from '../graphql/introspection/introspector.js';
import { eventStream, negotiateMediaType, adaptStatusToMediaType } from '../graphql/media-type.js';
import type { OperationTracker } from '../graphql/operation-tracker.js';
import type { HttpResult } from '../graphql/pipeline.js';
import type { ServedApi } from '../graphql/served-api.js';
import { addWarning } from '../graphql/warnings.js';
import { ClientAbortSignal } from './client-abort-signal.js';
import { addVary, allowCompression } from './compression.js';
import type { PageOrigins } from './cross-origin.js';
import {
  buildOperationSource,
  HttpRequestError,
  parseOperationRequest,
  toApolloHttpRequest,
} from './operation-request.js';
import { isBrowserVisit, sendApiNotice } from './pages/api-notice.js';
import type { PageName } from './pages/page-names.js';
import type { EventStreams } from './streams/event-streams.js';

export interface GraphQLRouteOptions {
  readonly api: ServedApi;
  readonly streams: EventStreams;
  /** Decides which web pages may use the API. */
  readonly origins: PageOrigins;
  /** The browser UIs that are served. */
  readonly pages: readonly PageName[];
}

const notAcceptableMessage = 'Send the header accept: application/json or text/event-stream';

/**
 * The steps of a GET or POST of the API, in order. The hooks of routes.ts have verified the token and checked the rate
 * limit, because both must precede reading the body.
 */
export function serveGraphQL(
  request: FastifyRequest,
  reply: FastifyReply,
  { api, streams, origins, pages }: GraphQLRouteOptions,
): unknown {
  // 1. Choose the media type. It is set first, so that error responses have it too.
  if (isBrowserVisit(request)) return sendApiNotice(reply, pages);
  const mediaType = negotiateMediaType(request.headers.accept);
  if (mediaType === eventStream) return streams.serve(request, reply);
  if (mediaType === null) throw new HttpRequestError(406, 'BAD_REQUEST', notAcceptableMessage);
  if (request.method === 'GET') {
    // Unlike a POST of JSON, a GET from another origin needs no CORS preflight. So its origin must be checked here.
    if (origins.refuses(request.headers)) throw origins.reportRefusal(request.headers);
    void reply.header('cache-control', 'no-store');
  }
  void reply.header('content-type', mediaType);

  // 2. Read the operation, and create its context: the deadline, and the `Store`, through which the caller reaches rows.
  const { pipeline, apollo } = api.current;
  const operation = parseOperationRequest(request);
  const signal = new ClientAbortSignal();
  const context = pipeline.createContext(buildOperationSource(request, 'http', signal));
  reply.raw.once('close', () => {
    if (!reply.raw.writableFinished) signal.abort();
    ensureTrackerEnded(context.tracker, reply.statusCode);
  });

  // 3. Parse, validate and plan the document, and check its limits, cost and permissions.
  const prepared = pipeline.prepare(operation, context);

  // 4. Run the resolvers. A mutation calls `Store.write`, and `Router.write` sends it to `serve` of write/write.lua.
  const execution =
    apollo === null
      ? pipeline.execute(prepared, context)
      : apollo.execute(operation, prepared, context, () => toApolloHttpRequest(request));

  // 5. Respond.
  return execution.then<string | Buffer>((response) => {
    setStatusAndHeaders(reply, response, mediaType);
    const result = addWarning(response.result, request.identity);
    const { errors, data, extensions } = result;
    if (data?.['__schema'] !== undefined) return serializeIntrospection(result).then(allowCompression);
    return `${JSON.stringify({ errors, data, extensions })}\n`;
  });
}

function setStatusAndHeaders(
  reply: FastifyReply,
  { status, headers, result }: HttpResult,
  mediaType: string,
): void {
  if (status !== 200) {
    const errors = result.errors ?? [];
    void reply.code(adaptStatusToMediaType(status, { mediaType, errors }));
  }

  for (const [name, value] of headers) {
    if (name === 'vary') addVary(reply, value);
    else void reply.header(name, value);
    // An Apollo plugin can allow shared caches, which must not give the response to other users.
    if (name === 'cache-control') addVary(reply, 'authorization');
  }
}

/**
 * Ends the tracker that reports an operation to logs and metrics. Normally the execution has ended the tracker already,
 * and this call has no effect. The call is needed if the client has disconnected, or if the execution has thrown.
 */
function ensureTrackerEnded(tracker: OperationTracker, status: number): void {
  if (status < 400) tracker.end();
  else if (status < 500) tracker.endWith(['BAD_REQUEST']);
  else tracker.endWith(['INTERNAL_SERVER_ERROR']);
}
