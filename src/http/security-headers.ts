import type { FastifyInstance } from 'fastify';

/**
 * For responses that are not pages: browsers must not render, frame, sniff or embed them. Only what data needs: each header takes
 * about one percent of the time of a small request.
 */
const headers = {
  'content-security-policy': "default-src 'none'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
  'cross-origin-resource-policy': 'same-origin',
};

/** Must be called before all other hooks, so that rejected requests have the headers too. */
export function addSecurityHeaders(app: FastifyInstance): void {
  app.addHook('onRequest', ({ routeOptions }, reply, done) => {
    // The files of the pages have headers of their own.
    if (routeOptions.url?.startsWith('/pages/') !== true) void reply.headers(headers);
    done();
  });
}

/**
 * A Content-Security-Policy. `strict` allows scripts, styles and connections of our own origin only. `inline-styles` also
 * allows styles that scripts add, as the editors Monaco and CodeMirror do.
 */
export type CspPolicy = 'strict' | 'inline-styles';

interface InlineHashes {
  readonly styleHash?: string | null;
  readonly scriptHash?: string | null;
}

/** The security headers of a page. The hashes allow one inline style and one inline script. */
export function cspHeaders(
  policy: CspPolicy,
  { styleHash = null, scriptHash = null }: InlineHashes = {},
): readonly (readonly [string, string])[] {
  const styles =
    policy === 'inline-styles' ? " 'unsafe-inline'" : styleHash === null ? '' : ` 'sha256-${styleHash}'`;
  const rules = [
    "default-src 'none'",
    `script-src 'self'${scriptHash === null ? '' : ` 'sha256-${scriptHash}'`}`,
    `style-src 'self'${styles}`,
    "img-src 'self' data:",
    "font-src 'self' data:",
    // Includes WebSockets.
    "connect-src 'self'",
    "worker-src 'self'",
    "manifest-src 'self'",
    "frame-ancestors 'none'",
    "base-uri 'none'",
    "form-action 'none'",
  ];
  return [
    ['content-security-policy', rules.join('; ')],
    ['x-content-type-options', 'nosniff'],
    ['referrer-policy', 'same-origin'],
    ['cross-origin-opener-policy', 'same-origin'],
    ['cross-origin-resource-policy', 'same-origin'],
  ];
}
