/*
 * Loads the schema for the GraphQL editors. After a start or a save, a gateway needs seconds for the introspection of hundreds of spaces.
 * So the browser keeps the last such response of the development command `start`, and an editor opens with it while the current one loads.
 */

import { clearNotice, showNotice } from './editor-status.js';
import { toGatewayUrl } from './gateway-url.js';
import { loadPageHeaders } from './page-headers.js';

/** After this time, a person wonders why something is not completed. */
const silentWaitMs = 2_000;
/** The introspection of about 25 spaces. A gateway builds a shorter one at once. */
const minKeptLength = 2_000_000;
const cacheName = 'editor-schema';

let loadCount = 0;
let pendingCount = 0;

/**
 * Resolves to the text of a response to the introspection query. Only the first call of a page can resolve to a kept response. It then
 * calls `reload` if that response turns out to be outdated.
 */
export async function loadSchemaText(fetchText: () => Promise<string>, reload: () => void): Promise<string> {
  loadCount += 1;
  const isFirst = loadCount === 1;
  const key = await findCacheKey();
  const fetching = showNoticeUntil(fetchText());
  if (key === null) return fetching;

  // The caller or `reload` reports a failure.
  const fetched = fetching.catch(() => null);
  // Browsers have no cache storage for an insecure origin, and can refuse it.
  const keptText = isFirst ? await readKeptText(key).catch(() => null) : null;

  async function replaceKeptText(cacheKey: URL): Promise<void> {
    const text = await fetched;
    if (text === keptText) return;
    if (keptText !== null) reload();
    if (text !== null) await keepText(cacheKey, text).catch(() => null);
  }
  void replaceKeptText(key);
  return keptText ?? fetching;
}

/** Tells the user if a request for the schema takes long. */
export async function showNoticeUntil<Result>(loading: Promise<Result>): Promise<Result> {
  pendingCount += 1;
  const timer = setTimeout(() => showNotice('loading', 'Loading the schema …'), silentWaitMs);
  try {
    return await loading;
  } finally {
    clearTimeout(timer);
    pendingCount -= 1;
    if (pendingCount === 0) clearNotice('loading');
  }
}

/** Resolves to null unless the gateway is that of `start`. The schema of another gateway must not outlast the session of its user. */
async function findCacheKey(): Promise<URL | null> {
  const headers = await loadPageHeaders();
  if (headers?.has('x-schema-id') !== true) return null;
  return toGatewayUrl(`graphql?project=${headers.get('x-project')}`);
}

async function readKeptText(key: URL): Promise<string | null> {
  const response = await caches.match(key, { cacheName });
  return response === undefined ? null : response.text();
}

/** The cache has at most one response. */
async function keepText(key: URL, text: string): Promise<void> {
  await caches.delete(cacheName);
  if (text.length < minKeptLength) return;

  const cache = await caches.open(cacheName);
  await cache.put(key, new Response(text));
}
