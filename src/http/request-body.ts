import type { IncomingHttpHeaders } from 'node:http';
import { brotliDecompress, gunzip, inflate, inflateRaw, type ZlibOptions } from 'node:zlib';
import type { FastifyBodyParser, FastifyInstance } from 'fastify';
import { decodeText } from './decode-text.js';
import { HttpRequestError, badRequest } from './operation-request.js';

type Decompress = (
  bytes: Buffer,
  options: ZlibOptions,
  done: (error: Error | null, result: Buffer) => void,
) => void;

const decompressors: ReadonlyMap<string, Decompress> = new Map<string, Decompress>([
  ['gzip', gunzip],
  ['x-gzip', gunzip],
  // Some clients omit the header of zlib, whose first byte ends with 8.
  [
    'deflate',
    (bytes, options, done) => (((bytes[0] ?? 0) & 0x0f) === 8 ? inflate : inflateRaw)(bytes, options, done),
  ],
  ['br', brotliDecompress],
]);

/**
 * Reads bodies of JSON, compressed or not, in any character set that is named. Other types get 415. The protection against CSRF
 * relies on it: browsers ask with a CORS preflight before a page of another origin may send JSON.
 */
export function readJsonBodies(app: FastifyInstance, { maxBytes }: { readonly maxBytes: number }): void {
  // `__proto__` and `constructor` are valid keys of a JSON value, and JSON.parse makes ordinary properties of them.
  const parseJson = app.getDefaultJsonParser('ignore', 'ignore');
  app.removeAllContentTypeParsers();
  const parse: FastifyBodyParser<Buffer> = (request, body, done) => {
    const { 'content-type': type = '', 'content-encoding': encoding = 'identity' } = request.headers;
    const parseBytes = (bytes: Buffer): void => {
      const text = decodeText(bytes, type);
      if (typeof text === 'string') void parseJson(request, text, done);
      else done((text.isUnknownCharset ? unsupported : badRequest)(`The body ${text.problem}`));
    };
    if (encoding === 'identity') return parseBytes(body);
    const decompress = decompressors.get(encoding.trim().toLowerCase());
    if (decompress === undefined) {
      return done(unsupported('The body has an unknown content-encoding: use gzip, deflate, br or none'));
    }
    decompress(body, { maxOutputLength: maxBytes }, (error, bytes) => {
      if (error === null) return parseBytes(bytes);
      const isTooLarge = 'code' in error && error.code === 'ERR_BUFFER_TOO_LARGE';
      done(isTooLarge ? tooLarge(maxBytes) : badRequest(`The body cannot be decompressed as ${encoding}`));
    });
  };
  app.addContentTypeParser('application/json', { parseAs: 'buffer' }, parse);
  app.addContentTypeParser(/^application\/[\w.-]+\+json/, { parseAs: 'buffer' }, parse);
  app.addHook('onRequest', ({ headers }, _reply, done) => {
    if (headers['content-type'] === undefined && hasBody(headers) && !isOfBrowser(headers)) {
      headers['content-type'] = 'application/json';
    }
    done();
  });
}

const hasBody = (headers: IncomingHttpHeaders): boolean =>
  headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0;

/**
 * Pages of other origins can send a body without a content type, and there is no preflight. So it is read as JSON only for programs.
 * Browsers send at least one of these headers, and no page can remove them all.
 */
const isOfBrowser = (headers: IncomingHttpHeaders): boolean =>
  headers.origin !== undefined ||
  headers['sec-fetch-site'] !== undefined ||
  headers.referer !== undefined ||
  headers['user-agent']?.startsWith('Mozilla/') === true;

export const tooLarge = (maxBytes: number): HttpRequestError =>
  new HttpRequestError(
    413,
    'PAYLOAD_TOO_LARGE',
    `The body may have ${maxBytes} bytes at most (MAX_REQUEST_BYTES)`,
  );

export const unsupported = (message: string): HttpRequestError =>
  new HttpRequestError(415, 'UNSUPPORTED_MEDIA_TYPE', message);
