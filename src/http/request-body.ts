import type { IncomingHttpHeaders } from 'node:http';
import { brotliDecompress, gunzip, inflate, type ZlibOptions } from 'node:zlib';
import type { FastifyBodyParser, FastifyInstance } from 'fastify';
import { parseUnrounded } from '../records/values/json-numbers.js';
import { decodeMessage, findCharset } from './decode-text.js';
import { HttpRequestError, createBadRequestError } from './operation-request.js';

declare module 'fastify' {
  interface FastifyRequest {
    /** The result of `parseUnrounded` for the body. */
    unroundedBody: unknown;
  }
}

type Decompress = (
  bytes: Buffer,
  options: ZlibOptions,
  done: (error: Error | null, result: Buffer) => void,
) => void;

const decompressorsByEncoding: ReadonlyMap<string, Decompress> = new Map<string, Decompress>([
  ['gzip', gunzip],
  ['x-gzip', gunzip],
  ['deflate', inflate],
  ['br', brotliDecompress],
]);

/** The parser of Fastify skips this character, and `JSON.parse` does not. */
const byteOrderMark = /^\uFEFF/;

/** Matches media types such as `application/graphql+json`. */
const jsonSuffixMediaType = /^application\/[\w.-]+\+json/;

/**
 * Makes the app accept only JSON bodies; other content types get 415. The protection against CSRF relies on this,
 * because a page of another origin may send JSON only after a CORS preflight.
 */
export function addJsonBodyParser(app: FastifyInstance, { maxBytes }: { readonly maxBytes: number }): void {
  const parseBody = createBodyParser(app, maxBytes);
  app.decorateRequest('unroundedBody', undefined);
  app.removeAllContentTypeParsers();
  app.addContentTypeParser('application/json', { parseAs: 'buffer' }, parseBody);
  app.addContentTypeParser(jsonSuffixMediaType, { parseAs: 'buffer' }, parseBody);

  // A body without a content type counts as JSON, except from a browser: any page can send it without a preflight.
  app.addHook('onRequest', ({ headers }, _reply, done) => {
    const hasUntypedBody = headers['content-type'] === undefined && hasBody(headers);
    if (hasUntypedBody && !isFromBrowser(headers)) headers['content-type'] = 'application/json';
    done();
  });
}

/** Returns a parser that decompresses a body to at most `maxBytes`, decodes its charset, and parses it as JSON. */
function createBodyParser(app: FastifyInstance, maxBytes: number): FastifyBodyParser<Buffer> {
  // The arguments allow the keys `__proto__` and `constructor`: JSON.parse makes ordinary properties of them.
  const parseJson = app.getDefaultJsonParser('ignore', 'ignore');

  return (request, body, done) => {
    const contentType = request.headers['content-type'] ?? '';
    const encoding = request.headers['content-encoding'] ?? 'identity';

    function decodeAndParse(bytes: Buffer): void {
      const decoded = decodeMessage(bytes, findCharset(contentType));
      if (typeof decoded === 'string') {
        void parseJson(request, decoded, (error, parsed: unknown) => {
          if (error === null) request.unroundedBody = parseUnrounded(decoded.replace(byteOrderMark, ''));
          done(error, parsed);
        });
        return;
      }
      const message = `The body ${decoded.problem}`;
      done(decoded.isUnknownCharset ? createUnsupportedMediaError(message) : createBadRequestError(message));
    }

    if (encoding === 'identity') return decodeAndParse(body);

    const decompress = decompressorsByEncoding.get(encoding.trim().toLowerCase());
    if (decompress === undefined) {
      const message = 'The body has an unknown content-encoding: use gzip, deflate, br or none';
      return done(createUnsupportedMediaError(message));
    }
    decompress(body, { maxOutputLength: maxBytes }, (error, bytes) => {
      if (error === null) return decodeAndParse(bytes);
      const isTooLarge = 'code' in error && error.code === 'ERR_BUFFER_TOO_LARGE';
      if (isTooLarge) return done(createBodyTooLargeError(maxBytes));
      done(createBadRequestError(`The body cannot be decompressed as ${encoding}`));
    });
  };
}

const hasBody = (headers: IncomingHttpHeaders): boolean =>
  headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0;

const browserHeaders = ['origin', 'sec-fetch-site', 'referer'];

/** True if a request has a header or user agent that is typical of browsers. No page can remove all of these signs. */
function isFromBrowser(headers: IncomingHttpHeaders): boolean {
  if (browserHeaders.some((name) => headers[name] !== undefined)) return true;
  return headers['user-agent']?.startsWith('Mozilla/') === true;
}

export const createBodyTooLargeError = (maxBytes: number): HttpRequestError =>
  new HttpRequestError(
    413,
    'PAYLOAD_TOO_LARGE',
    `The body may have ${maxBytes} bytes at most (MAX_REQUEST_BYTES)`,
  );

export const createUnsupportedMediaError = (message: string): HttpRequestError =>
  new HttpRequestError(415, 'UNSUPPORTED_MEDIA_TYPE', message);
