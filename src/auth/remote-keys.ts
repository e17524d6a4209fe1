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
import {
  createKeyFinder,
  describeUnboundKeys,
  disableIfUnbound,
  keyBindingAdvice,
  type JsonWebKey,
} from './key-issuers.js';
import { selectUsableKeys, type KeySelection } from './static-keys.js';
import type { TokenKeys } from './verify-token.js';

interface RemoteKeysOptions {
  readonly url: URL;
  readonly clock: Clock;
  readonly log: Log;
  /** True if a key without `iss` verifies no token. */
  readonly needsBoundKeys?: boolean;
}

// The timeout is short because requests wait for the first fetch.
const fetchTimeoutMs = 3_000;
// Older keys are fetched again. So a key that the identity provider has removed stays valid for about this long.
const refreshAfterMs = 5 * 60_000;
// While the provider is unreachable, its last keys stay valid for this long.
const maxAgeMs = 60 * 60_000;
// Minimum time between two fetches that tokens with unknown keys cause.
const coolDownMs = 10_000;
// Minimum time between a failed fetch and the next fetch.
const retryAfterMs = 1_000;

/**
 * The public keys that an identity provider publishes at a JWKS URL (RFC 7517). The library jose fetches them;
 * this class decides when to fetch.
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
  readonly #keySet: RemoteJWKSet;
  readonly #options: RemoteKeysOptions;
  /** The keys of the last response. */
  #selection = selectUsableKeys([]);
  #jwks: readonly JsonWebKey[] = [];
  #findFetched = createKeyFinder([]);
  #version = 0;
  /** The last fetched keys as JSON, to detect a change. */
  #keysJson = '';
  /** The time of the last successful fetch; null before the first. */
  #fetchedAt: number | null = null;
  /** The time of the last fetch if it failed; otherwise null. */
  #failedAt: number | null = null;
  /** The fetch in flight, if any. */
  #fetching: Promise<void> | null = null;

  constructor(options: RemoteKeysOptions) {
    this.#options = options;
    this.#keySet = createRemoteJWKSet(options.url, {
      timeoutDuration: fetchTimeoutMs,
      // jose must not refetch by itself: it has no pause after a failure, and drops old keys before it has new ones.
      cooldownDuration: Infinity,
      cacheMaxAge: Infinity,
      [customFetch]: async (url, request) => {
        const response = await fetchWithSizeLimit(url, request);
        const { text, selection } = removeUnusableKeys(await response.text());
        this.#selection = selection;
        return new Response(text, { status: response.status });
      },
    });
  }

  /** Increases whenever the keys change. Null if no keys were fetched yet, or they are too old to be trusted. */
  get version(): number | null {
    return this.#ageMs > maxAgeMs ? null : this.#version;
  }

  refreshIfStale(): void {
    // Requests that need the keys report the failure.
    if (this.#ageMs > refreshAfterMs) this.#fetch().catch(() => {});
  }

  /** Resolves to the key for a token. An unknown key causes a fetch, because the provider may have rotated its keys. */
  readonly find: JWTVerifyGetKey = async (header, token) => {
    if (this.version === null) await this.#fetch();
    try {
      return await this.#findFetched(header, token);
    } catch (error) {
      const isUnknownKey = error instanceof errors.JWKSNoMatchingKey;
      if (!isUnknownKey || this.#ageMs < coolDownMs) throw error;
      await this.#fetch();
      return this.#findFetched(header, token);
    }
  };

  /** Resolves to the keys that the provider publishes now. Rejects with AuthenticationUnavailableError. */
  async fetchAll(): Promise<readonly JsonWebKey[]> {
    await this.#fetch();
    return this.#jwks;
  }

  get #ageMs(): number {
    return this.#fetchedAt === null ? Infinity : this.#options.clock.now() - this.#fetchedAt;
  }

  /** Fetches the keys, or rejects if a fetch has just failed. Concurrent callers share one fetch. */
  async #fetch(): Promise<void> {
    const { clock } = this.#options;
    const hasJustFailed = this.#failedAt !== null && clock.now() - this.#failedAt < retryAfterMs;
    if (hasJustFailed) throw createUnavailableError();

    this.#fetching ??= this.#fetchNow().finally(() => {
      this.#fetching = null;
    });
    await this.#fetching;
  }

  async #fetchNow(): Promise<void> {
    const { clock, log, url } = this.#options;
    // The log omits the login and the query of the URL, which can contain secrets.
    const source = url.origin + url.pathname;
    try {
      await this.#keySet.reload();
    } catch (error) {
      // Log one line per outage.
      if (this.#failedAt === null)
        log.warn({ err: error, url: source }, 'Cannot fetch the keys for token verification');
      this.#failedAt = clock.now();
      throw createUnavailableError(error);
    }

    if (this.#failedAt !== null) log.info({ url: source }, 'Fetched the keys for token verification again');
    this.#failedAt = null;
    this.#fetchedAt = clock.now();
    this.#adoptKeys(source);
  }

  /** Uses and logs the keys of the last fetch, if they have changed. `source` is the URL for the log. */
  #adoptKeys(source: string): void {
    const { log, needsBoundKeys = false } = this.#options;
    const { usable, skipped, encryptionKeyCount } = this.#selection;
    const keysJson = JSON.stringify({ usable, skipped });
    if (keysJson === this.#keysJson) return;
    this.#keysJson = keysJson;
    this.#jwks = usable;
    this.#findFetched = createKeyFinder(needsBoundKeys ? this.#jwks.map(disableIfUnbound) : this.#jwks);
    this.#version += 1;

    const keyIds = this.#jwks.map(({ kid }) => kid);
    log.info({ url: source, keys: keyIds }, 'Updated the keys for token verification');
    // Keys for encryption beside signing keys are usual.
    const isUsual = usable.length > 0 && skipped.length === encryptionKeyCount;
    if (skipped.length > 0)
      log[isUsual ? 'info' : 'warn'](
        { url: source, keys: skipped },
        'Some keys for token verification are not used',
      );

    const problem = needsBoundKeys ? describeUnboundKeys(this.#jwks) : null;
    if (problem !== null) log.error({ url: source }, `${problem}, and verify no token: ${keyBindingAdvice}`);
  }
}

function createUnavailableError(cause?: unknown): AuthenticationUnavailableError {
  return new AuthenticationUnavailableError('Token verification is temporarily unavailable', { cause });
}

/** The maximum size of a key set or key file: enough for about 100 keys. */
export const maxKeyBytes = 256 * 1024;

const fetchWithSizeLimit: FetchImplementation = async (url, options) => {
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

/**
 * Removes unusable keys from the JSON of a key set, because jose rejects the whole set if one key is malformed. Text
 * that is not a key set is returned unchanged.
 */
function removeUnusableKeys(text: string): { readonly text: string; readonly selection: KeySelection } {
  try {
    const { keys, ...rest } = asObject(JSON.parse(text));
    if (Array.isArray(keys)) {
      const selection = selectUsableKeys(keys);
      return { text: JSON.stringify({ ...rest, keys: selection.usable }), selection };
    }
  } catch {
    // jose reports the invalid JSON when it parses the text.
  }
  return { text, selection: selectUsableKeys([]) };
}
