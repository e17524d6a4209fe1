import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import type { Logger } from 'pino';
import { ForbiddenError } from '../auth/errors.js';
import { isLoopbackAuthority, isLoopbackHost } from '../auth/loopback.js';
import { joinHeaderValues, HttpRequestError } from './operation-request.js';

/*
 * Protection against pages of other origins. CORS stops a POST of such a page, because a JSON body needs a preflight. But
 * browsers let any page open a WebSocket or send a GET to any server, so the gateway must check the origin of these requests
 * itself. Clients that are not browsers send no `Origin`.
 */

interface PageOriginsOptions {
  /** Origins of other sites whose pages may use the API. */
  readonly corsOrigins: readonly string[];
  /**
   * `loopback` if the gateway serves only this machine and needs no tokens. Pages of any local server are then allowed,
   * because every local program has full access anyway.
   */
  readonly hostNames: 'loopback' | 'any';
  readonly logger: Pick<Logger, 'warn'>;
}

/** Bounds the log and the memory if an attacker sends many different origins. */
const maxLoggedOrigins = 100;

/** Decides which pages may use the API. */
export class PageOrigins {
  readonly #corsOrigins: ReadonlySet<string>;
  readonly #options: PageOriginsOptions;
  readonly #loggedOrigins = new Set<string>();

  constructor(options: PageOriginsOptions) {
    this.#options = options;
    this.#corsOrigins = new Set(options.corsOrigins);
  }

  /** The origins that `allows` accepts, as sources of a Content-Security-Policy, which cannot name IPv6 addresses or ranges. */
  get policySources(): readonly string[] {
    const localSources =
      this.#options.hostNames === 'loopback' ? ['http://localhost:*', 'http://127.0.0.1:*'] : [];
    return ["'self'", ...this.#corsOrigins, ...localSources];
  }

  /** True for pages of the gateway itself, of CORS_ORIGINS and, if only this machine is served, of any local server. */
  allows(headers: IncomingHttpHeaders): boolean {
    const { origin } = headers;
    if (isSameOrigin(headers) || origin === undefined || this.#corsOrigins.has(origin)) return true;
    return this.#options.hostNames === 'loopback' && isLoopbackOrigin(origin);
  }

  /**
   * True if the request comes from a page that is not allowed. Refusing such a request protects against CSRF, and against
   * pages that learn about data by measuring how long a query takes.
   *
   * `Origin` alone is not enough: it is missing in the GET for a link, an image, or a `fetch` with the mode `no-cors`. But
   * browsers send `Sec-Fetch-Site` with every request to an https or loopback URL, and no page can change that header. Its
   * value is `none` if the user has entered the URL.
   */
  refuses(headers: IncomingHttpHeaders): boolean {
    const { origin, 'sec-fetch-site': site } = headers;
    if (site === 'same-origin' || site === 'none') return false;
    if (origin !== undefined) return !this.allows(headers);

    // The origin is unknown. A browser is refused, because it acts for a page of another origin. Other programs are accepted.
    const isBrowser = site !== undefined;
    return isBrowser;
  }

  /** Returns the error for a refused page. Also logs the error once for each origin, because browsers hide it from the page. */
  reportRefusal({ origin = 'another site' }: IncomingHttpHeaders): HttpRequestError {
    const message = describeRefusal(origin);
    if (!this.#loggedOrigins.has(origin) && this.#loggedOrigins.size < maxLoggedOrigins) {
      this.#loggedOrigins.add(origin);
      this.#options.logger.warn({ origin }, message);
    }
    return new HttpRequestError(403, 'FORBIDDEN', message);
  }
}

/** Returns the message for a refused origin. Browsers send the string `null` for a page that has no server. */
const describeRefusal = (origin: string): string =>
  origin === 'null'
    ? 'Pages that are opened as files, or in sandboxed frames, cannot use this gateway: serve the page by HTTP'
    : `Pages of ${origin} cannot use this gateway: add their origin to CORS_ORIGINS`;

function isLoopbackOrigin(origin: string): boolean {
  if (!URL.canParse(origin)) return false;
  const { protocol, hostname } = new URL(origin);
  const isHttp = protocol === 'http:' || protocol === 'https:';
  return isHttp && isLoopbackHost(hostname);
}

/**
 * True if a request comes from a page of this gateway, or has no `Origin`. The scheme is not compared, because a proxy may
 * terminate TLS. A proxy that changes `Host` sends the original host in `X-Forwarded-Host`. Both headers can be trusted: a
 * page cannot set `Host` at all, and needs a preflight to send `X-Forwarded-Host` to another origin.
 */
export function isSameOrigin(headers: IncomingHttpHeaders): boolean {
  const { origin, host } = headers;
  if (origin === undefined) return true;
  if (!URL.canParse(origin)) return false;

  const originHost = new URL(origin).host;
  if (originHost === host) return true;

  const forwardedHosts = joinHeaderValues(headers['x-forwarded-host']);
  const firstForwardedHost = forwardedHosts?.split(',', 1)[0];
  return originHost === firstForwardedHost?.trim();
}

const exposedHeaders = 'www-authenticate, retry-after, x-request-id';
/** The longest time for which Chromium caches a preflight response. */
const preflightMaxAgeSeconds = 7_200;
/**
 * The header that the routes for stopping nodes and signing tokens require. CORS must never allow this header, so that only
 * the gateway's own pages can call these routes.
 */
const localControlHeader = 'x-local-control';

/** Adds CORS for pages of allowed origins. Credentials are not allowed, because the gateway uses no cookies. */
export function addCors(app: FastifyInstance, origins: PageOrigins): void {
  app.addHook('onRequest', ({ method, headers }, reply, done) => {
    const { origin } = headers;
    if (origin === undefined) return done();
    const isPreflight = method === 'OPTIONS' && headers['access-control-request-method'] !== undefined;
    void reply.header('vary', 'origin');

    if (!origins.allows(headers)) {
      if (isPreflight) return done(origins.reportRefusal(headers));
      // Without CORS headers, the browser hides the response from the page.
      return done();
    }

    void reply.header('access-control-allow-origin', origin);
    void reply.header('access-control-expose-headers', exposedHeaders);
    if (!isPreflight) return done();
    void reply.code(204).headers(buildPreflightHeaders(headers)).send();
  });
}

/** Returns the headers of a preflight response, which allow every requested header except `localControlHeader`. */
function buildPreflightHeaders(requestHeaders: IncomingHttpHeaders): Record<string, string | number> {
  const requestedNames = joinHeaderValues(requestHeaders['access-control-request-headers'])?.split(',') ?? [];
  const allowedNames = requestedNames
    .map((name) => name.trim())
    .filter((name) => name.toLowerCase() !== localControlHeader);
  return {
    'access-control-allow-methods': 'GET, POST, PUT, PATCH, DELETE',
    'access-control-allow-headers': allowedNames.join(', '),
    'access-control-max-age': preflightMaxAgeSeconds,
  };
}

/**
 * True if the `Host` of a request is `localhost` or a loopback address.
 *
 * This protects against DNS rebinding: a page can have its own host name resolve to this machine. Then the browser treats the
 * gateway as part of the page's origin, and without tokens the page has all permissions.
 */
export function hasLoopbackHost({ headers }: Pick<IncomingMessage, 'headers'>): boolean {
  return isLoopbackAuthority(headers.host ?? '');
}

export const foreignHostMessage =
  'This gateway serves this machine only, under names such as localhost and 127.0.0.1';

/** Rejects with 403 every request whose `Host` is not a loopback host, unless it is exempt. */
export function addHostCheck(app: FastifyInstance, isExempt: (request: FastifyRequest) => boolean): void {
  app.addHook('onRequest', (request, _reply, done) => {
    if (hasLoopbackHost(request) || isExempt(request)) return done();
    done(new ForbiddenError(foreignHostMessage));
  });
}
