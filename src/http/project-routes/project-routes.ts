import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { locatedError } from 'graphql';
import type { Logger } from 'pino';
import { getLimitKey } from '../../auth/identity.js';
import { createAddressFinder, createSchemeFinder } from '../../auth/proxies.js';
import type { RouteResponse } from '../../extensions/routes/responses.js';
import { callRoute } from '../../extensions/routes/route-call.js';
import type { RouteMatch, RouteTable } from '../../extensions/routes/route-table.js';
import { isSafeMethod, type Route } from '../../extensions/routes/route.js';
import type { GatewayContext } from '../../graphql/context.js';
import { formatError } from '../../graphql/errors/format-error.js';
import { createRateLimitError, type RateLimiter } from '../../graphql/limits/rate-limiter.js';
import type { Pipeline } from '../../graphql/pipeline.js';
import { areRulesReplaced, createReplacedRulesError } from '../../graphql/replaced-rules.js';
import type { ServedApi } from '../../graphql/served-api.js';
import { CancelledError } from '../../replicaset/errors.js';
import { buildErrorBody, buildOperationSource } from '../operation-request.js';
import { enableLingeringClose } from '../raw-response.js';
import type { RequestPacer } from '../request-pacer.js';
import type { HttpSettings } from '../settings.js';
import { checkOrigin, checkPermissions, identifyCaller, type AdmissionOptions } from './admission.js';
import { decideErrorStatus } from './error-statuses.js';
import { listPathSegments, readRouteRequest } from './requests.js';
import { isReservedHeader, setResponseHeaders } from './response-headers.js';

/* Serves the HTTP routes that a project declares with `route`: docs/routes.md. */

const routePaths = ['/routes', '/routes/*'];

/**
 * The reason of all aborted requests. Node.js frees an AbortSignal only in a major garbage collection, and the stack trace of a new
 * error would keep the whole request in memory until then.
 */
const requestEnded = new CancelledError();

interface ProjectRoutesOptions
  extends
    Omit<AdmissionOptions, 'findAddress'>,
    Pick<Required<HttpSettings>, 'maxRequestBytes' | 'trustedProxies'> {
  readonly api: ServedApi;
  readonly rateLimiter: RateLimiter | null;
  readonly pacer: RequestPacer;
  readonly logger: Logger;
}

interface ServeOptions extends ProjectRoutesOptions, AdmissionOptions {
  /** The routes for which a dropped header has been logged. */
  readonly warnedRoutes: WeakSet<Route>;
  readonly findScheme: ReturnType<typeof createSchemeFinder>;
}

export function addProjectRoutes(app: FastifyInstance, options: ProjectRoutesOptions): void {
  const findAddress = createAddressFinder(options.trustedProxies);
  const findScheme = createSchemeFinder(options.trustedProxies);
  const serveOptions = { ...options, findAddress, findScheme, warnedRoutes: new WeakSet<Route>() };
  void app.register(async (scope) => {
    // The body is read after the checks, and is not parsed.
    scope.removeAllContentTypeParsers();
    scope.addContentTypeParser('*', (_request, _body, done) => done(null));
    // Fastify would refuse a malformed content type. The handler still gets the header as it was sent.
    scope.addHook('onRequest', ({ headers }, _reply, done) => {
      headers['content-type'] = 'application/octet-stream';
      done();
    });
    scope.addHook('onRequest', options.pacer.paceLargeBody);
    scope.addHook('preHandler', options.pacer.pace);
    // On a keep-alive connection, Node.js would read a refused upload to its end, whatever its size.
    scope.addHook('onSend', ({ raw, socket }, reply, _payload, done) => {
      if (raw.complete) return done();
      void reply.header('connection', 'close');
      enableLingeringClose(socket);
      done();
    });
    for (const path of routePaths) scope.all(path, (request, reply) => serve(request, reply, serveOptions));
  });
}

/**
 * True for a request to a public route that no web page can have sent: browsers add `Origin` to every method except GET and
 * HEAD. Such a request is no DNS rebinding, so a tunnel can bring it to a local gateway under any host name.
 */
export function isPublicWebhook(
  { method, url, headers, routeOptions }: FastifyRequest,
  routes: RouteTable,
): boolean {
  const isForRoute = routePaths.includes(routeOptions.url ?? '');
  if (!isForRoute || isSafeMethod(method) || headers.origin !== undefined) return false;
  return findByMethod(routes.match(listPathSegments(url)), method)?.route.isPublic === true;
}

const findByMethod = (matches: readonly RouteMatch[], method: string): RouteMatch | undefined =>
  matches.find(({ route }) => route.methods.includes(method));

/** The app's error handler responds to a request that is refused before it has a context. */
async function serve(
  request: FastifyRequest,
  reply: FastifyReply,
  options: ServeOptions,
): Promise<FastifyReply> {
  const { pipeline, routes } = options.api.current;
  void reply.header('cache-control', 'no-store');

  const matches = routes.match(listPathSegments(request.url));
  const match = findByMethod(matches, request.method);
  if (match === undefined) return sendNoRoute(request, reply, matches);
  const { route } = match;

  checkOrigin(request, route, options.origins);
  request.identity = await identifyCaller(request, route, options);
  const waitMs = options.rateLimiter?.take(getLimitKey(request.identity)) ?? 0;
  if (waitMs > 0) throw createRateLimitError(waitMs);

  const closed = new AbortController();
  const { signal } = closed;
  reply.raw.once('close', () => closed.abort(requestEnded));
  const scheme = options.findScheme({
    authorization: null,
    address: request.socket.remoteAddress ?? '',
    headers: request.headers,
  });
  const routeRequest = await readRouteRequest(request, { maxBytes: options.maxRequestBytes, scheme, signal });

  const context = pipeline.createContext(buildOperationSource(request, 'http', signal));
  const observed = { name: route.name, method: request.method, status: 0 };
  context.tracker.route = observed;
  let response: RouteResponse;
  try {
    admit(route, request.method, context);
    response = await callRoute(match, routeRequest, {
      context,
      decideErrorStatus,
    });
  } catch (error) {
    const failure = formatFailure(error, { pipeline, context, route });
    observed.status = decideErrorStatus(error);
    context.tracker.end([failure]);
    if (failure.extensions?.['retryable'] === true) void reply.header('retry-after', '1');
    return reply.code(observed.status).send({ errors: [failure] });
  }

  observed.status = response.status;
  context.tracker.end();
  warnOfReservedHeaders(response, route, options);
  setResponseHeaders(reply, response, { route, origins: options.origins });
  return reply.code(response.status).send(response.body.length > 0 ? response.body : undefined);
}

/** Responds with 405 if the path has routes for other methods, and otherwise with 404. */
function sendNoRoute(
  { method }: FastifyRequest,
  reply: FastifyReply,
  matches: readonly RouteMatch[],
): FastifyReply {
  if (matches.length === 0) return reply.code(404).send(buildErrorBody('NOT_FOUND', 'Not found'));

  const methods = new Set(matches.flatMap(({ route }) => route.methods));
  const allowed = [...methods].join(', ');
  const body = buildErrorBody('METHOD_NOT_ALLOWED', `Method ${method} not allowed; use ${allowed}`);
  return reply.code(405).header('allow', allowed).send(body);
}

/** Checks the permissions and the idempotency key. Throws if a check fails. */
function admit(route: Route, method: string, context: GatewayContext): void {
  const { identity, idempotencyKeys, tracker } = context;
  if (areRulesReplaced(context.shards, context.spaces)) throw createReplacedRulesError();
  checkPermissions(route, identity);
  if (!isSafeMethod(method)) {
    idempotencyKeys.begin(null, []);
    tracker.idempotencyKeys = idempotencyKeys;
  }
  tracker.admit();
}

/** Formats an error as that of a mutation: an internal cause is logged and masked, and a retryable error gets the idempotency key. */
function formatFailure(
  thrown: unknown,
  { pipeline, context, route }: { pipeline: Pipeline; context: GatewayContext; route: Route },
) {
  // With a path, the error counts as that of a resolver, which is masked unless its code is known.
  const error = locatedError(thrown, undefined, [route.name]);
  pipeline.handleErrors([error], { tracker: context.tracker });
  return formatError({ message: error.message }, error);
}

function warnOfReservedHeaders({ headers }: RouteResponse, route: Route, options: ServeOptions): void {
  const names = new Set(headers.map(([name]) => name).filter(isReservedHeader));
  if (names.size === 0 || options.warnedRoutes.has(route)) return;

  options.warnedRoutes.add(route);
  const message = `${route.place}: ${route.name} sets headers that a route cannot send, so they are dropped: ${[...names].join(', ')}`;
  options.logger.warn({ route: route.name }, message);
}
