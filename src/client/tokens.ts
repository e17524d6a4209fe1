import { runWithTimeout } from './time.js';

/**
 * Returns the user's access token, without `Bearer`, or nothing for a visitor. `fresh` is true if the gateway has refused the
 * previous token, so a cached token must not be returned.
 */
export type GetToken = (options: {
  readonly fresh: boolean;
}) => string | null | undefined | PromiseLike<string | null | undefined>;

export interface Credentials {
  /** The value of `Authorization`. Null for a visitor. */
  readonly authorization: string | null;
  /** The number of renewals that had finished when the token was requested. */
  readonly generation: number;
}

/** Calls `getToken` with a deadline. Requests that are refused together share one renewal: a refresh token may work only once. */
export class Tokens {
  readonly #getToken: GetToken;
  readonly #timeoutMs: number;
  #generation = 0;
  #renewal: Promise<Credentials> | null = null;

  constructor(getToken: GetToken | undefined, timeoutMs: number) {
    if (getToken !== undefined && typeof getToken !== 'function')
      throw new TypeError('getToken must be a function, such as () => token');
    this.#getToken = getToken ?? (() => null);
    this.#timeoutMs = timeoutMs;
  }

  /** Rejects if `getToken` fails or does not return in time. */
  async get(): Promise<Credentials> {
    if (this.#renewal !== null) return this.#renewal;
    const generation = this.#generation;
    return { authorization: await this.#ask({ fresh: false }), generation };
  }

  /** Resolves to the successor of refused credentials. Rejects like `get`. */
  async renew(refused: Credentials): Promise<Credentials> {
    if (refused.generation < this.#generation) {
      const current = await this.get();
      if (current.authorization !== refused.authorization) return current;
    }
    this.#renewal ??= this.#runRenewal();
    return this.#renewal;
  }

  async #runRenewal(): Promise<Credentials> {
    try {
      const authorization = await this.#ask({ fresh: true });
      this.#generation += 1;
      return { authorization, generation: this.#generation };
    } finally {
      this.#renewal = null;
    }
  }

  async #ask(options: { readonly fresh: boolean }): Promise<string | null> {
    const deadline = { subject: 'getToken', timeoutMs: this.#timeoutMs };
    const token = await runWithTimeout(async () => this.#getToken(options), deadline);
    if (token == null || token === '') return null;
    if (typeof token === 'string' && /^[\x21-\x7e]+$/.test(token.trim())) return `Bearer ${token.trim()}`;
    throw new TypeError('getToken must return the token as a string without "Bearer", or null for a visitor');
  }
}
