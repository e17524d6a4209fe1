import {
  createRemoteJWKSet,
  customFetch,
  errors,
  type FetchImplementation,
  type JWTVerifyGetKey,
  type RemoteJWKSet,
} from 'jose';
import type { Clock } from '../base/clock.js';
import { asObject } from '../base/json.js';
import type { Log } from '../observability/log.js';
import { AuthenticationUnavailableError } from './errors.js';
import { selectKeys } from './static-keys.js';
import type { TokenKeys } from './verify-token.js';

interface RemoteKeysOptions {
  readonly url: URL;
  readonly clock: Clock;
  readonly log: Log;
}

// Requests wait for the first fetch.
const fetchTimeoutMs = 3_000;
// A removed key stays valid for this long.
const refreshAfterMs = 5 * 60_000;
// Without the provider, its last keys stay valid for this long.
const maxAgeMs = 60 * 60_000;
// Minimum time between two fetches that tokens with unknown keys cause.
const coolDownMs = 10_000;
// After a failed fetch.
const retryAfterMs = 1_000;

/**
 * The keys at a JWKS URL (RFC 7517). jose fetches them and selects one; this class decides when to fetch.
 *
 * | age of the keys   | token with a known key                   | token with an unknown key  |
 * | ----------------- | ---------------------------------------- | -------------------------- |
 * | none, or over 1 h | waits for a fetch                        | waits for a fetch          |
 * | up to 10 s        | is verified                              | is rejected                |
 * | up to 5 min       | is verified                              | waits for one fetch        |
 * | up to 1 h         | is verified; starts a background refresh | waits for one fetch        |
 *
 * If a fetch fails, waiting requests get AuthenticationUnavailableError, and so do further ones within the next second.
 */
export class RemoteKeys implements TokenKeys {
  readonly #set: RemoteJWKSet;
  readonly #options: RemoteKeysOptions;
  /** Keys of the last response that are not used, with the reason. */
  #skipped: readonly string[] = [];
  #version = 0;
  #contents = '';
  #fetchedAt: number | null = null;
  #failedAt: number | null = null;
  #fetching: Promise<void> | null = null;

  constructor(options: RemoteKeysOptions) {
    this.#options = options;
    this.#set = createRemoteJWKSet(options.url, {
      timeoutDuration: fetchTimeoutMs,
      // Disabled: jose has no pause after a failure, and drops old keys before it has new ones.
      cooldownDuration: Infinity,
      cacheMaxAge: Infinity,
      [customFetch]: async (url, request) => {
        const response = await fetchLimited(url, request);
        const { text, skipped } = withUsableKeys(await response.text());
        this.#skipped = skipped;
        return new Response(text, { status: response.status });
      },
    });
  }

  get version(): number | null {
    return this.#ageMs > maxAgeMs ? null : this.#version;
  }

  refreshIfStale(): void {
    // Requests that need the keys report the failure.
    if (this.#ageMs > refreshAfterMs) this.#fetch().catch(() => {});
  }

  readonly find: JWTVerifyGetKey = async (header, token) => {
    if (this.version === null) await this.#fetch();
    try {
      return await this.#set(header, token);
    } catch (error) {
      if (!(error instanceof errors.JWKSNoMatchingKey) || this.#ageMs < coolDownMs) throw error;
      await this.#fetch();
      return this.#set(header, token);
    }
  };

  get #ageMs(): number {
    return this.#fetchedAt === null ? Infinity : this.#options.clock.now() - this.#fetchedAt;
  }

  /** Concurrent callers share one fetch. */
  async #fetch(): Promise<void> {
    const { clock } = this.#options;
    if (this.#failedAt !== null && clock.now() - this.#failedAt < retryAfterMs) throw unavailable();
    this.#fetching ??= this.#fetchNow().finally(() => {
      this.#fetching = null;
    });
    await this.#fetching;
  }

  async #fetchNow(): Promise<void> {
    const { clock, log, url } = this.#options;
    const source = url.origin + url.pathname;
    try {
      await this.#set.reload();
    } catch (error) {
      // Log one line per outage.
      if (this.#failedAt === null)
        log.warn({ err: error, url: source }, 'Cannot fetch the keys for token verification');
      this.#failedAt = clock.now();
      throw unavailable(error);
    }
    if (this.#failedAt !== null) log.info({ url: source }, 'Fetched the keys for token verification again');
    this.#failedAt = null;
    this.#fetchedAt = clock.now();
    const contents = JSON.stringify(this.#set.jwks());
    if (contents === this.#contents) return;
    this.#contents = contents;
    this.#version += 1;
    const keys = this.#set.jwks()?.keys.map(({ kid }) => kid);
    log.info({ url: source, keys }, 'Updated the keys for token verification');
    if (this.#skipped.length > 0)
      log.warn({ url: source, keys: this.#skipped }, 'Some keys for token verification are not used');
  }
}

function unavailable(cause?: unknown): AuthenticationUnavailableError {
  return new AuthenticationUnavailableError('Token verification is temporarily unavailable', { cause });
}

/** About 100 keys. */
export const maxKeyBytes = 256 * 1024;

const fetchLimited: FetchImplementation = async (url, options) => {
  const response = await fetch(url, options);
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of response.body ?? []) {
    bytes += chunk.byteLength;
    // Leaving the loop closes the connection.
    if (bytes > maxKeyBytes) throw new Error(`The response has more than ${maxKeyBytes} bytes`);
    chunks.push(chunk);
  }
  return new Response(Buffer.concat(chunks), { status: response.status });
};

/** Removes keys that cannot be used: jose would reject a set with a malformed one. Returns any other text as it is. */
function withUsableKeys(text: string): { readonly text: string; readonly skipped: readonly string[] } {
  try {
    const { keys, ...rest } = asObject(JSON.parse(text));
    if (Array.isArray(keys)) {
      const { usable, skipped } = selectKeys(keys);
      return { text: JSON.stringify({ ...rest, keys: usable }), skipped };
    }
  } catch {
    // jose reports it.
  }
  return { text, skipped: [] };
}
