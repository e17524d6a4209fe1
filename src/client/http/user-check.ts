import { raceAbort } from '../time.js';
import type { Credentials, Tokens } from '../tokens.js';
import { hasUserChanged } from '../users.js';
import { hasWebStream } from './attempt.js';
import { copyResponse, isByteStream, toByteStream } from './responses.js';

/*
 * A response belongs to the user who has begun its request. `fetch` keeps no current user, because a server calls it for many users
 * at once. So it asks `getToken` again before it passes a response on.
 */

/** The user of one call of `fetch`. */
export interface UserCheck {
  readonly tokens: Tokens;
  /** The token of the user who has begun the call. */
  readonly credentials: Credentials;
  readonly signal: AbortSignal | null;
}

/**
 * False for a visitor, for a request with its own `Authorization`, and for a request of `getToken` itself. Rejects if `getToken` fails,
 * as it can after a sign-out.
 */
export async function hasUserLeft({ tokens, credentials, signal }: UserCheck): Promise<boolean> {
  if (credentials.authorization === null || tokens.isNested) return false;
  const current = await raceAbort(tokens.get(), signal);
  return hasUserChanged(credentials, current);
}

/** Returns a response whose body fails like a broken connection once the user has changed. */
export function guardBody(response: Response, check: UserCheck): Response {
  // A browser can give these statuses an empty stream, which the constructor of a response refuses.
  const isEmpty = [204, 205, 304].includes(response.status);
  if (check.credentials.authorization === null || isEmpty || !hasWebStream(response)) return response;

  const hasBytes = isByteStream(response.body);
  const reader = response.body.getReader();
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array<ArrayBuffer>>();
  const writer = writable.getWriter();
  // The application cancels the body, or `forward` aborts it.
  writer.closed.catch((reason: unknown) => reader.cancel(reason)).catch(() => {});

  // One loop, not a callback of the stream: `getToken` may depend on the asynchronous context of the request.
  async function forward(): Promise<void> {
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      if (await hasUserLeft(check)) throw new TypeError('The user has changed since this response began');
      await writer.write(chunk.value);
    }
    await writer.close();
  }
  forward()
    .catch((error: unknown) => writer.abort(error))
    .catch(() => {});
  return copyResponse(response, hasBytes ? toByteStream(readable) : readable);
}
