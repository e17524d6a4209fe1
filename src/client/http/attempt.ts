import { isObject, tryParseJson } from '../json.js';
import { getRetryAfterMs, isResult, isRetryable, type Result } from '../results.js';
import { runWithTimeout } from '../time.js';
import { copyResponse } from './responses.js';
import { readRetryAfterMs } from './retry-after.js';

/** How one HTTP request has ended. */
export type Attempt =
  /** A gateway has responded. */
  | { readonly kind: 'result'; readonly response: Response; readonly result: Result }
  /** The response is a stream of results, which the application reads. */
  | { readonly kind: 'stream'; readonly response: Response }
  /** The response is not GraphQL, such as the error page of a proxy. */
  | { readonly kind: 'other'; readonly response: Response }
  /** There is no complete response. */
  | { readonly kind: 'failure'; readonly error: unknown };

/** Sends a request and receives its whole body, which stays readable. Rejects only for an invalid URL. */
export async function runAttempt(
  send: (signal: AbortSignal) => Promise<Response>,
  { signal, timeoutMs }: { readonly signal: AbortSignal | null; readonly timeoutMs: number },
): Promise<Attempt> {
  async function receive(controller: AbortController): Promise<Attempt> {
    const forwardAbort = (): void => controller.abort(signal?.reason);
    signal?.addEventListener('abort', forwardAbort, { once: true });
    let attempt: Attempt | undefined;
    try {
      attempt = await readResponse(await send(controller.signal));
      return attempt;
    } finally {
      // The signal must still be able to end a stream.
      if (attempt?.kind !== 'stream') signal?.removeEventListener('abort', forwardAbort);
    }
  }

  try {
    return await runWithTimeout(receive, { subject: 'The gateway', timeoutMs });
  } catch (error) {
    if (isInvalidUrl(error)) throw error;
    return { kind: 'failure', error };
  }
}

/** True for the error with which Node.js refuses a relative URL. Nothing was sent, and a retry cannot help. */
function isInvalidUrl(error: unknown): boolean {
  const cause = isObject(error) ? (error['cause'] ?? error) : null;
  return isObject(cause) && cause['code'] === 'ERR_INVALID_URL';
}

/** Creates a response with status 200, whose errors every GraphQL client passes on. */
export function respondWith(result: Result): Response {
  return new Response(JSON.stringify(result), { headers: { 'content-type': 'application/json' } });
}

/** Frees the connection of a response that the application does not get. */
export function discardBody(response: Response): void {
  // The body of node-fetch has no `cancel`.
  const discarded = hasWebStream(response) ? response.body.cancel() : response.arrayBuffer();
  discarded.catch(() => {});
}

/** False without a body, and for node-fetch, whose body is a stream of Node.js. */
export function hasWebStream(
  response: Response,
): response is Response & { readonly body: ReadableStream<Uint8Array> } {
  return typeof response.body?.getReader === 'function';
}

async function readResponse(original: Response): Promise<Attempt> {
  const mediaType = original.headers.get('content-type') ?? '';
  if (original.ok && mediaType.startsWith('text/event-stream')) return { kind: 'stream', response: original };

  const bytes = await original.arrayBuffer();
  const response = copyResponse(original, bytes.byteLength === 0 ? null : bytes);
  const body = tryParseJson(new TextDecoder().decode(bytes));
  // Without a content length, a body that is cut off ends like a complete one.
  if (body === undefined && response.ok && mediaType.includes('json'))
    throw new TypeError('The response is incomplete');

  if (!isResult(body)) return { kind: 'other', response };
  return { kind: 'result', response, result: body };
}

/** True if a gateway may have executed the request without its result arriving. */
export function isLost(attempt: Attempt): boolean {
  if (attempt.kind === 'failure') return true;
  const { status } = attempt.response;
  // The gateway's own refusals with such a status are marked, unlike a proxy's errors in the format of GraphQL.
  if (attempt.kind === 'result') return status > 500 && !isRetryable(attempt.result);
  return status >= 500 || status === 408;
}

/** Returns the shortest pause before a retry, or null if a retry cannot help. */
export function findMinPauseMs(attempt: Attempt): number | null {
  if (attempt.kind === 'failure') return 0;
  const { status, headers } = attempt.response;
  const result = attempt.kind === 'result' ? attempt.result : {};
  if (!isLost(attempt) && !isRetryable(result) && status !== 429) return null;

  const exactMs = getRetryAfterMs(result);
  return exactMs > 0 ? exactMs : readRetryAfterMs(headers);
}

/** Returns the result of an attempt, or an error in that format which says why there is no result. */
export function toResult(attempt: Attempt): Result {
  if (attempt.kind === 'result') return attempt.result;
  if (attempt.kind !== 'failure') return { errors: [{ message: `HTTP status ${attempt.response.status}` }] };
  const { error } = attempt;
  return { errors: [{ message: error instanceof Error ? error.message : String(error) }] };
}
