/* The gateway describes its configuration in the response headers of each page. This module reads them with a HEAD request. */

import { sleep } from '../src/client/time.js';
import type { TokenlessAccess } from '../src/auth/identity.js';
import type { SignInClient } from '../src/auth/sign-in-client.js';

const timeoutMs = 10_000;
/** The interval of checks for a new schema. It is shorter than a developer needs to switch from a code editor to the browser. */
const pollIntervalMs = 500;

let cachedHeaders: Promise<Headers | null> | null = null;
const listeners = new Set<(headers: Headers) => void>();

/** Resolves to the current response headers of this page. Null if the gateway is unreachable. */
export const fetchPageHeaders = (): Promise<Headers | null> =>
  fetch(location.href, { method: 'HEAD', cache: 'no-store', signal: AbortSignal.timeout(timeoutMs) }).then(
    (response) => response.headers,
    () => null,
  );

/** Calls the listener with the result of each poll of `watchSchema`. */
export function onPageHeaders(listener: (headers: Headers) => void): void {
  listeners.add(listener);
}

/** Resolves to true if the gateway responds to a new request. */
export const isGatewayResponding = async (): Promise<boolean> => (await fetchPageHeaders()) !== null;

/** Resolves to the response headers of this page, which are requested only once. Null if the gateway was unreachable. */
export function loadPageHeaders(): Promise<Headers | null> {
  cachedHeaders ??= fetchPageHeaders();
  return cachedHeaders;
}

/** Resolves to the paths of the pages that this gateway serves, such as `/graphiql`. Null if unknown. */
export async function loadServedPages(): Promise<ReadonlySet<string> | null> {
  const headers = await loadPageHeaders();
  const paths = headers?.get('x-pages');
  return paths == null ? null : new Set(paths.split(' '));
}

export interface PageAccess {
  /** How the gateway treats a request without a token: as unrestricted, as an anonymous visitor, or by refusing it. */
  readonly withoutToken: TokenlessAccess;
  /** True if the page may impersonate users ("View as"). Only the development command `start` allows that, and only on its own machine. */
  readonly hasViewAs: boolean;
  /** The client with which users sign in at their provider. Null if they can only paste a token. */
  readonly signInClient: SignInClient | null;
}

/** Resolves to the ways in which this page can authenticate. */
export async function loadPageAccess(): Promise<PageAccess> {
  const headers = await loadPageHeaders();
  const policy = headers?.get('x-without-token');
  const encodedClient = headers?.get('x-sign-in');
  return {
    withoutToken: policy === 'visitor' || policy === 'refused' ? policy : 'unrestricted',
    hasViewAs: headers?.has('x-view-as') === true,
    signInClient: encodedClient == null ? null : JSON.parse(decodeURIComponent(encodedClient)),
  };
}

/** Resolves to the name of the project that the gateway serves. */
export async function loadProjectName(): Promise<string> {
  const headers = await loadPageHeaders();
  return decodeURIComponent(headers?.get('x-project') ?? 'Gateway');
}

/**
 * Polls while the tab is visible, and calls `onChange` whenever the GraphQL schema has changed. The first comparison is with the
 * headers from `loadPageHeaders`. Callers must load their schema after these headers, or a change in between would be missed.
 */
export async function watchSchema(onChange: () => unknown, signal?: AbortSignal): Promise<void> {
  const initialHeaders = await loadPageHeaders();
  let knownSchemaId = initialHeaders?.get('x-schema-id');
  // Only the development command `start` sends this header. Other gateways are not polled.
  if (knownSchemaId == null) return;

  for (;;) {
    await sleep(pollIntervalMs);
    if (signal?.aborted === true) return;
    if (document.hidden) continue;

    const headers = await fetchPageHeaders();
    if (headers === null) continue;
    for (const listener of listeners) listener(headers);

    const schemaId = headers.get('x-schema-id');
    if (schemaId === null || schemaId === knownSchemaId) continue;

    knownSchemaId = schemaId;
    await onChange();
  }
}
