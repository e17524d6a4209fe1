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

/** The SHA-256 hashes, in base64, of a page's inline style and script. Null or absent if the page has none. */
interface InlineHashes {
  readonly styleHash?: string | null;
  readonly scriptHash?: string | null;
}

/** Returns the security headers of a page. The hashes allow one inline style and one inline script. */
export function buildPageSecurityHeaders(
  policy: CspPolicy,
  { styleHash = null, scriptHash = null }: InlineHashes = {},
): Readonly<Record<string, string>> {
  const scriptSources = ["'self'"];
  if (scriptHash !== null) scriptSources.push(`'sha256-${scriptHash}'`);

  const styleSources = ["'self'"];
  if (policy === 'inline-styles') styleSources.push("'unsafe-inline'");
  else if (styleHash !== null) styleSources.push(`'sha256-${styleHash}'`);

  const directives = [
    "default-src 'none'",
    `script-src ${scriptSources.join(' ')}`,
    `style-src ${styleSources.join(' ')}`,
    "img-src 'self' data:",
    "font-src 'self' data:",
    // This directive also covers WebSockets.
    "connect-src 'self'",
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
