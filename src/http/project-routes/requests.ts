import type { IncomingMessage } from 'node:http';
import type { FastifyRequest } from 'fastify';
import { splitPath } from '../../extensions/routes/paths.js';
import type { RouteRequest } from '../../extensions/routes/route-call.js';
import { isSafeMethod } from '../../extensions/routes/route.js';
import { createBadRequestError, getRoutePath } from '../operation-request.js';
import { createBodyTooLargeError } from '../request-body.js';

/**
 * Returns the decoded segments of a URL's path below `/routes`.
 * @throws HttpRequestError
 */
export function listPathSegments(url: string): readonly string[] {
  if (!url.startsWith('/')) throw createBadRequestError('The target of the request must be a path');
  const encodedSegments = splitPath(getRoutePath(url)).slice(1);
  try {
    return encodedSegments.map(decodeURIComponent);
  } catch {
    throw createBadRequestError('The path is not UTF-8: encode its segments with encodeURIComponent');
  }
}

/** Reads a request as the client has sent it: the body is neither decompressed nor decoded. Rejects with HttpRequestError. */
export async function readRouteRequest(
  { method, url, raw }: FastifyRequest,
  {
    maxBytes,
    scheme,
    signal,
  }: { readonly maxBytes: number; readonly scheme: string; readonly signal: AbortSignal },
): Promise<RouteRequest> {
  const origin = `${scheme}://${raw.headers.host ?? 'localhost'}`;
  if (!isOrigin(origin))
    throw createBadRequestError('The header Host must be a host name, with an optional port');

  // The Fetch API allows no body with GET and HEAD.
  const body = isSafeMethod(method) ? Buffer.alloc(0) : await readBody(raw, maxBytes);
  return { method, url: new URL(origin + url), headers: copyRawHeaders(raw), body, signal };
}

function isOrigin(text: string): boolean {
  if (!URL.canParse(text)) return false;
  const { origin, href } = new URL(text);
  return href === `${origin}/`;
}

/** Uses `rawHeaders`, because the server changes `content-type` in `headers`. */
function copyRawHeaders({ rawHeaders }: IncomingMessage): Headers {
  const headers = new Headers();
  for (let index = 0; index < rawHeaders.length; index += 2) {
    headers.append(rawHeaders[index] ?? '', rawHeaders[index + 1] ?? '');
  }
  return headers;
}

async function readBody(message: IncomingMessage, maxBytes: number): Promise<Buffer> {
  if (Number(message.headers['content-length']) > maxBytes) throw createBodyTooLargeError(maxBytes);

  // The connection must survive an early exit from the loop, so that the client gets the error.
  const source: AsyncIterable<Buffer> = message.iterator({ destroyOnReturn: false });
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of source) {
      bytes += chunk.length;
      if (bytes > maxBytes) break;
      chunks.push(chunk);
    }
  } catch {
    throw createBadRequestError('The connection ended before the body was complete');
  }
  if (bytes > maxBytes) throw createBodyTooLargeError(maxBytes);
  return Buffer.concat(chunks);
}
