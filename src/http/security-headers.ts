import type { FastifyInstance } from 'fastify';

/**
 * The headers that keep browsers from rendering, framing, sniffing or embedding a response that is not a page. The list
 * is minimal, because each header takes about one percent of the time of a small request.
 */
export const dataHeaders = {
  'content-security-policy': "default-src 'none'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
  'cross-origin-resource-policy': 'same-origin',
};

/** Adds `dataHeaders` to responses. Call it before adding hooks that reject requests, so that rejections have them too. */
export function addSecurityHeaders(app: FastifyInstance): void {
  app.addHook('onRequest', ({ routeOptions }, reply, done) => {
    // The files of the pages have headers of their own.
    const isPageAsset = routeOptions.url?.startsWith('/pages/') === true;
    if (!isPageAsset) void reply.headers(dataHeaders);
    done();
  });
}

/**
 * A Content-Security-Policy. `strict` allows scripts, styles and connections of our own origin only. `inline-styles` also
 * allows styles that scripts add, as the editors Monaco and CodeMirror do.
 */
export type CspPolicy = 'strict' | 'inline-styles';

/** What a page may use beyond its policy. */
interface ExtraSources {
  /** The SHA-256 hash, in base64, of the page's inline style. */
  readonly styleHash?: string | null;
  /** The SHA-256 hash, in base64, of the page's inline script. */
  readonly scriptHash?: string | null;
  /** Other origins to which the page may send requests. */
  readonly connectOrigins?: readonly string[];
}

/** Returns the security headers of a page. The hashes allow one inline style and one inline script. */
export function buildPageSecurityHeaders(
  policy: CspPolicy,
  { styleHash = null, scriptHash = null, connectOrigins = [] }: ExtraSources = {},
): Readonly<Record<string, string>> {
  const scriptSources = ["'self'"];
  if (scriptHash !== null) scriptSources.push(`'sha256-${scriptHash}'`);

  const styleSources = ["'self'"];
  if (policy === 'inline-styles') styleSources.push("'unsafe-inline'");
  else if (styleHash !== null) styleSources.push(`'sha256-${styleHash}'`);

  const connectSources = ["'self'", ...connectOrigins];
  const directives = [
    "default-src 'none'",
    `script-src ${scriptSources.join(' ')}`,
    `style-src ${styleSources.join(' ')}`,
    "img-src 'self' data:",
    "font-src 'self' data:",
    // This directive also covers WebSockets.
    `connect-src ${connectSources.join(' ')}`,
    "worker-src 'self'",
    "manifest-src 'self'",
    "frame-ancestors 'none'",
    "base-uri 'none'",
    "form-action 'none'",
  ];
  return {
    'content-security-policy': directives.join('; '),
    'x-content-type-options': 'nosniff',
    'referrer-policy': 'same-origin',
    'cross-origin-opener-policy': 'same-origin',
    'cross-origin-resource-policy': 'same-origin',
  };
}
