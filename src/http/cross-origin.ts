import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { FastifyInstance } from 'fastify';
import type { Logger } from 'pino';
import { ForbiddenError } from '../auth/errors.js';
import { isLoopbackAuthority, isLoopbackHost } from '../auth/loopback.js';
import { headerOf, HttpRequestError } from './operation-request.js';

/*
 * Protection against pages of other origins. CORS covers a POST, because its JSON body needs a preflight. Browsers let any
 * page open a WebSocket or send a GET to any server: those are checked here. Clients that are not browsers send no `Origin`.
 */

interface PageOriginsOptions {
  /** Origins of other sites whose pages may use the API. */
  readonly corsOrigins: readonly string[];
  /** `loopback` if only this machine is served, without tokens: its pages can do no more than its other programs. */
  readonly hostNames: 'loopback' | 'any';
  readonly logger: Pick<Logger, 'warn'>;
}

// More are those of an attacker, and the log has enough examples.
const maxLogged = 100;

/** Decides which pages may use the API. */
export class PageOrigins {
  readonly #listed: ReadonlySet<string>;
  readonly #options: PageOriginsOptions;
  readonly #logged = new Set<string>();

  constructor(options: PageOriginsOptions) {
    this.#options = options;
    this.#listed = new Set(options.corsOrigins);
  }

  /** True for pages of the gateway itself, of CORS_ORIGINS and, if only this machine is served, of any server on it. */
  allows(headers: IncomingHttpHeaders): boolean {
    const { origin } = headers;
    if (isSameOrigin(headers) || origin === undefined || this.#listed.has(origin)) return true;
    return this.#options.hostNames === 'loopback' && isLoopbackOrigin(origin);
  }

  /**
   * True if a page that is not allowed sent the request: protection against CSRF, and against pages that measure how long a query
   * takes.
   *
   * Browsers send `Sec-Fetch-Site` to https and to loopback, and no page can change it. It is `none` for a URL that the user
   * entered. `Origin` is missing in a GET of a link, an image or `fetch` with the mode `no-cors`.
   */
  refuses(headers: IncomingHttpHeaders): boolean {
    const { origin, 'sec-fetch-site': site } = headers;
    if (site === 'same-origin' || site === 'none') return false;
    return origin === undefined ? site !== undefined : !this.allows(headers);
  }

  /** The error for a refused page. Browsers hide it from the page, so the log has it too, once for each origin. */
  errorFor({ origin = 'another site' }: IncomingHttpHeaders): HttpRequestError {
    const message = refusalOf(origin);
    if (!this.#logged.has(origin) && this.#logged.size < maxLogged) {
      this.#logged.add(origin);
      this.#options.logger.warn({ origin }, message);
    }
    return new HttpRequestError(403, 'FORBIDDEN', message);
  }
}

/** `null` is the origin of a page without a server. */
const refusalOf = (origin: string): string =>
  origin === 'null'
    ? 'Pages that are opened as files, or in sandboxed frames, cannot use this gateway: serve the page by HTTP'
    : `Pages of ${origin} cannot use this gateway: add their origin to CORS_ORIGINS`;

function isLoopbackOrigin(origin: string): boolean {
  if (!URL.canParse(origin)) return false;
  const { protocol, hostname } = new URL(origin);
  return /^https?:$/.test(protocol) && isLoopbackHost(hostname);
}

/**
 * True if a request comes from a page of this gateway, or from no page. Schemes can differ: a proxy may terminate TLS. A proxy that
 * changes `Host` sends the original in `X-Forwarded-Host`; pages of other origins can set neither without a preflight.
 */
export function isSameOrigin(headers: IncomingHttpHeaders): boolean {
  const { origin, host } = headers;
  if (origin === undefined) return true;
  if (!URL.canParse(origin)) return false;
  const own = new URL(origin).host;
  return own === host || own === headerOf(headers['x-forwarded-host'])?.split(',', 1)[0]?.trim();
}

const exposedHeaders = 'www-authenticate, retry-after, x-request-id';
// The maximum of Chromium.
const preflightMaxAgeS = 7_200;
/** Pages of other origins must not stop nodes or get tokens: see local-nodes.ts. */
const ownHeader = 'x-local-control';

/** Adds CORS for pages of allowed origins. Without credentials: the gateway uses no cookies. */
export function addCors(app: FastifyInstance, origins: PageOrigins): void {
  app.addHook('onRequest', ({ method, headers }, reply, done) => {
    const { origin } = headers;
    if (origin === undefined) return done();
    const isPreflight = method === 'OPTIONS' && headers['access-control-request-method'] !== undefined;
    void reply.header('vary', 'origin');
    if (!origins.allows(headers)) return isPreflight ? done(origins.errorFor(headers)) : done();
    void reply.header('access-control-allow-origin', origin);
    void reply.header('access-control-expose-headers', exposedHeaders);
    if (!isPreflight) return done();
    const requested = headerOf(headers['access-control-request-headers'])?.split(',') ?? [];
    void reply
      .code(204)
      .headers({
        'access-control-allow-methods': 'GET, POST, PUT, DELETE',
        'access-control-allow-headers': requested
          .map((name) => name.trim())
          .filter((name) => name.toLowerCase() !== ownHeader)
          .join(', '),
        'access-control-max-age': preflightMaxAgeS,
      })
      .send();
  });
}

/**
 * Protection against DNS rebinding: a page can have its own host name resolve to this machine. Then the browser treats the
 * gateway as part of the page's origin, and without tokens the page has all permissions.
 */
export function hasLoopbackHost({ headers }: Pick<IncomingMessage, 'headers'>): boolean {
  return isLoopbackAuthority(headers.host ?? '');
}

export const foreignHostMessage =
  'This gateway serves this machine only, under names such as localhost and 127.0.0.1';

/** Rejects requests with any other host name with 403. */
export function addHostCheck(app: FastifyInstance): void {
  app.addHook('onRequest', (request, _reply, done) => {
    if (hasLoopbackHost(request)) return done();
    done(new ForbiddenError(foreignHostMessage));
  });
}
