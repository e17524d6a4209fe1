import type { WithoutToken } from '../src/auth/identity.js';

const timeoutMs = 10_000;
/** Less than it takes to go from an editor to the browser. */
const pollIntervalMs = 500;

let headers: Promise<Headers | null> | null = null;

const fetchHeaders = (): Promise<Headers | null> =>
  fetch(location.href, { method: 'HEAD', cache: 'no-store', signal: AbortSignal.timeout(timeoutMs) }).then(
    (response) => response.headers,
    () => null,
  );

/** The response headers of this page, requested once; null if the gateway is unreachable. */
export function pageHeaders(): Promise<Headers | null> {
  headers ??= fetchHeaders();
  return headers;
}

/** The paths of the pages that this gateway serves; null if unknown. */
export async function servedPages(): Promise<ReadonlySet<string> | null> {
  const paths = (await pageHeaders())?.get('x-pages');
  return paths == null ? null : new Set(paths.split(' '));
}

export interface PageAccess {
  readonly withoutToken: WithoutToken;
  /** True under `start`, on its machine. */
  readonly hasViewAs: boolean;
}

/** How the gateway identifies this page. */
export async function pageAccess(): Promise<PageAccess> {
  const found = await pageHeaders();
  const named = found?.get('x-without-token');
  return {
    withoutToken: named === 'visitor' || named === 'refused' ? named : 'unrestricted',
    hasViewAs: found?.has('x-view-as') === true,
  };
}

/** The name of the project that the gateway serves. */
export async function projectName(): Promise<string> {
  return decodeURIComponent((await pageHeaders())?.get('x-project') ?? 'Gateway');
}

/**
 * Calls back for each schema that is newer than `pageHeaders`, so load the first one after those. Only under `start` does a
 * schema change; elsewhere nothing is polled.
 */
export async function watchSchema(onChange: () => unknown, signal?: AbortSignal): Promise<void> {
  let known = (await pageHeaders())?.get('x-schema-id');
  while (known != null) {
    await new Promise((resolve) => setTimeout(resolve, pollIntervalMs));
    if (signal?.aborted === true) return;
    const current = document.hidden ? null : (await fetchHeaders())?.get('x-schema-id');
    if (current == null || current === known) continue;
    known = current;
    await onChange();
  }
}
