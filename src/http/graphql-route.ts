import type { FastifyReply, FastifyRequest } from 'fastify';
import { eventStream, negotiateMediaType, statusForMediaType } from '../graphql/media-type.js';
import type { OperationTracker } from '../graphql/operation-tracker.js';
import type { HttpResult } from '../graphql/pipeline.js';
import type { ServedApi } from '../graphql/served-api.js';
import { ClientAbortSignal } from './client-abort-signal.js';
import { addVary } from './compression.js';
import type { PageOrigins } from './cross-origin.js';
import { headerOf, sourceOf, HttpRequestError, parseOperation } from './operation-request.js';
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
  const executing =
    apollo?.execute(operation, context, () => httpRequestOf(request)) ??
    pipeline.execute(pipeline.prepare(operation, context), context);
  return executing.then((result) => respond(reply, result, mediaType));
}

function respond(reply: FastifyReply, { status, headers, result }: HttpResult, mediaType: string): string {
  const { errors, data, extensions } = result;
  if (status !== 200) void reply.code(statusForMediaType(status, { mediaType, errors: errors ?? [] }));
  for (const [name, value] of headers) {
    if (name === 'vary') addVary(reply, value);
    else void reply.header(name, value);
    // A plugin can allow shared caches, which would give the response to other callers.
    if (name === 'cache-control') addVary(reply, 'authorization');
  }
  return `${JSON.stringify({ errors, data, extensions })}\n`;
}

const httpRequestOf = ({ method, url, headers, body }: FastifyRequest) => ({
  method,
  search: /\?.*/s.exec(url)?.[0] ?? '',
  headers: Object.entries(headers).map(([name, value]): [string, string] => [name, headerOf(value) ?? '']),
  body,
});

const notAcceptable = (): HttpRequestError =>
  new HttpRequestError(406, 'BAD_REQUEST', 'Send the header accept: application/json or text/event-stream');

/** Ends the tracker of a request whose client has left, or that failed by a defect. */
function endUncounted(tracker: OperationTracker, status: number): void {
  if (status < 400) tracker.end();
  else tracker.endWith([status < 500 ? 'BAD_REQUEST' : 'INTERNAL_SERVER_ERROR']);
}
