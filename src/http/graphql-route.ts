import type { FastifyReply, FastifyRequest } from 'fastify';
import { eventStream, negotiateMediaType } from '../graphql/media-type.js';
import type { OperationTracker } from '../graphql/operation-tracker.js';
import type { ServedApi } from '../graphql/served-api.js';
import { handleByApollo } from './apollo-post.js';
import { ClientAbortSignal } from './client-abort-signal.js';
import type { PageOrigins } from './cross-origin.js';
import { handleJsonPost } from './json-post.js';
import { sourceOf, HttpRequestError, parseOperation } from './operation-request.js';
import { isVisit, sendApiNotice } from './pages/api-notice.js';
import type { PageName } from './pages/page-names.js';
import type { EventStreams } from './streams/event-streams.js';

export interface GraphQLRouteOptions {
  readonly api: ServedApi;
  readonly streams: EventStreams;
  readonly origins: PageOrigins;
  readonly pages: readonly PageName[];
}

/** Serves a GET or POST of the API in the media type that the client accepts. */
export function serveGraphQL(
  request: FastifyRequest,
  reply: FastifyReply,
  { api, streams, origins, pages }: GraphQLRouteOptions,
): unknown {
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
  const signal = new ClientAbortSignal();
  const { pipeline, apollo } = api.current;
  const context = pipeline.createContext(sourceOf(request, 'http', signal));
  reply.raw.once('close', () => {
    if (!reply.raw.writableFinished) signal.abort();
    endUncounted(context.tracker, reply.statusCode);
  });
  return apollo === null
    ? handleJsonPost(operation, reply, { pipeline, context, mediaType })
    : handleByApollo(operation, reply, { apollo, context });
}

const notAcceptable = (): HttpRequestError =>
  new HttpRequestError(406, 'BAD_REQUEST', 'Send the header accept: application/json or text/event-stream');

/** Ends the tracker of a request that Apollo Server rejected before there was an operation, or that failed by a defect. */
function endUncounted(tracker: OperationTracker, status: number): void {
  if (status < 400) tracker.end();
  else tracker.endWith([status < 500 ? 'BAD_REQUEST' : 'INTERNAL_SERVER_ERROR']);
}
