import { GraphQLError } from 'graphql';
import { z } from 'zod';
import { StoreError } from '../../records/model/errors.js';
import type { NamedCode } from '../declaration.js';

/* Reads the `Response` of a route into memory, and encodes it for the leader, which returns it to a retry. */

/** A complete response of a route's handler. */
export interface RouteResponse {
  readonly status: number;
  /** The names are in lower case. */
  readonly headers: readonly (readonly [name: string, value: string])[];
  readonly body: Buffer;
  /** True if an earlier request with the same idempotency key has produced this response. */
  readonly isReplayed: boolean;
}

/** As for a GraphQL response, which is also held in memory until it is sent. */
export const maxResponseBytes = 32 * 2 ** 20;

/** The nodes keep each stored response in memory for `idempotency_ttl`. This is enough for a few rows as JSON. */
const maxStoredBytes = 16 * 1024;

/** Matches the control characters that `Headers` accepts, but HTTP does not. */
const invalidHeaderCharacter = /[^\t\x20-\x7e\x80-\xff]/;

/**
 * Reads what a handler has returned to its end, so that nothing can fail between the commit and the response. Rejects with
 * TypeError for a mistake of the project's code, with LIMIT_EXCEEDED, or when `signal` aborts.
 */
export async function readResponse(
  returned: unknown,
  { name, place }: NamedCode,
  signal: AbortSignal,
): Promise<RouteResponse> {
  // `Response.error()` has the status 0.
  if (!(returned instanceof Response) || returned.status === 0)
    throw new TypeError(`${place}: ${name} must return a Response`);
  if (returned.bodyUsed)
    throw new TypeError(`${place}: ${name} must return a new Response, whose body has not been read`);

  // `fetch` decodes the body, but leaves the header that names the encoding.
  const isFetched = returned.url !== '';
  const headers = [...returned.headers].filter(([header]) => !(isFetched && header === 'content-encoding'));
  for (const [header, value] of headers) {
    if (invalidHeaderCharacter.test(value))
      throw new TypeError(`${place}: the header ${header} of ${name} must not have a control character`);
  }

  const body = await readBody(returned, signal);
  return { status: returned.status, headers, body, isReplayed: false };
}

/** Uses a reader, because `pipeTo` with a signal takes several times as long for a small body. */
async function readBody({ body }: Response, signal: AbortSignal): Promise<Buffer> {
  if (body === null) return Buffer.alloc(0);

  const reader: ReadableStreamDefaultReader<Uint8Array | string> = body.getReader();
  // Cancelling ends a pending read. It fails only if the stream has failed, which the read reports.
  const cancel = (reason: unknown) => void reader.cancel(reason).catch(() => {});
  const onAbort = () => cancel(signal.reason);
  signal.addEventListener('abort', onAbort);
  try {
    const chunks: Uint8Array[] = [];
    let bytes = 0;
    for (;;) {
      signal.throwIfAborted();
      const { done, value } = await reader.read();
      if (done) break;
      const chunk = Buffer.from(value);
      bytes += chunk.length;
      if (bytes > maxResponseBytes) throw createTooLargeError();
      chunks.push(chunk);
    }
    signal.throwIfAborted();
    return Buffer.concat(chunks);
  } catch (error) {
    cancel(error);
    throw error;
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
}

function createTooLargeError(): GraphQLError {
  const message = `A response may have ${maxResponseBytes / 2 ** 20} MiB at most; this attempt was not applied`;
  const extensions = { code: 'LIMIT_EXCEEDED', limit: 'responseBytes', max: maxResponseBytes };
  return new GraphQLError(message, { extensions });
}

const storedResponseSchema = z.object({
  /** Random, so that two runs with equal responses can be told apart. */
  runId: z.string(),
  status: z.number(),
  /** A hash of the signatures of the request to a public route. */
  signatures: z.string().optional(),
  /** Absent if the response was too large. */
  content: z.object({ headers: z.array(z.tuple([z.string(), z.string()])), body: z.string() }).optional(),
});

/** Encodes a response as text. Of a response above `maxStoredBytes`, only the status is kept. */
export function encodeStoredResponse(
  { status, headers, body }: RouteResponse,
  run: { readonly runId: string; readonly signatures?: string | undefined },
): string {
  const bytes = headers.flat().join('').length + body.length;
  if (bytes > maxStoredBytes) return JSON.stringify({ ...run, status });
  return JSON.stringify({ ...run, status, content: { headers, body: body.toString('base64') } });
}

/** True if a stored response is that of a request with other signatures. */
export function hasOtherSignatures(text: string, signatures: string | undefined): boolean {
  const stored = storedResponseSchema.parse(JSON.parse(text));
  return stored.signatures !== undefined && stored.signatures !== signatures;
}

/** @throws StoreError if the response was too large to be stored */
export function parseStoredResponse(text: string): RouteResponse {
  const { status, content } = storedResponseSchema.parse(JSON.parse(text));
  if (content === undefined) {
    const message = `The first request with this idempotency key had the status ${status}. Its response was not stored, because it had more than ${maxStoredBytes} bytes`;
    throw new StoreError('RESULT_ERASED', message, { applied: status < 400, status });
  }
  return { status, headers: content.headers, body: Buffer.from(content.body, 'base64'), isReplayed: true };
}
