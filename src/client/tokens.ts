import { raceAbort, runWithTimeout } from './time.js';
import { listEnclosingCalls, runTokenCall, type TokenCall } from './token-calls.js';
import { type Caller, hasUserChanged, identifyUser, visitor } from './users.js';

/**
 * Returns the user's access token, without `Bearer`, or nothing for a visitor. `fresh` is true if the gateway has refused the
 * previous token, so a cached token must not be returned. It must not renew the token through a client that calls it.
 */
export type GetToken = (options: {
  readonly fresh: boolean;
}) => string | null | undefined | PromiseLike<string | null | undefined>;

/** The options that `fetch` and the socket have in common. */
export interface TokenOptions {
  /** Supplies the token of each operation, unless a request has an `Authorization` header. */
  readonly getToken?: GetToken | undefined;
  /** The claims that identify a user besides `iss` and `sub`, such as `['tenant']`. An operation fails if they change. */
  readonly userClaims?: readonly string[] | undefined;
}

export interface Credentials extends Caller {
  /** A `successor` was in the application's cache after a refusal. Only the refusal of a `renewal` is final. */
  readonly origin: 'cache' | 'successor' | 'renewal';
}

interface Renewal {
  readonly refused: Credentials;
  readonly result: Promise<Credentials>;
}

/** The renewals in flight, by user, or else by token. All clients share them, because a refresh token may work only once. */
const renewals = new Map<string | null, Renewal>();

const nestingAdvice =
  'getToken must not wait for a fetch or socket that calls getToken: renew the token with the global fetch';

const getNoToken: GetToken = () => null;

/** Calls `getToken` with a deadline. Keeps no token: on a server, each call can be for another user. */
export class Tokens {
  readonly #getToken: GetToken;
  readonly #userClaims: readonly string[];
  readonly #timeoutMs: number;
  /** The calls of `getToken` that have begun the request which needs these tokens. */
  #enclosing: readonly TokenCall[] = [];

  constructor({ getToken = getNoToken, userClaims = [] }: TokenOptions, timeoutMs: number) {
    if (typeof getToken !== 'function')
      throw new TypeError('getToken must be a function, such as () => token');
    if (!Array.isArray(userClaims) || userClaims.some((name) => typeof name !== 'string'))
      throw new TypeError('userClaims must be a list of claim names, such as ["tenant"]');
    this.#getToken = getToken;
    this.#userClaims = userClaims;
    this.#timeoutMs = timeoutMs;
  }

  /** True if `getToken` has begun the request, and has not returned yet. */
  get isNested(): boolean {
    return this.#nestingDepth > 0;
  }

  get #nestingDepth(): number {
    return this.#enclosing.filter(({ getToken, isPending }) => isPending && getToken === this.#getToken)
      .length;
  }

  /** `getToken` may wait for a nested request. That request fails first, so that `getToken` has the time to fall back. */
  get #deadline(): { readonly subject: string; readonly timeoutMs: number; readonly advice: string } {
    const timeoutMs = this.isNested ? Math.ceil(this.#timeoutMs / 2) : this.#timeoutMs;
    return { subject: 'getToken', timeoutMs, advice: nestingAdvice };
  }

  /** Returns the tokens for a request that begins now. They reject at once if `getToken` and its requests would call each other without end. */
  forRequest(): Tokens {
    const enclosing = listEnclosingCalls();
    if (enclosing.length === 0) return this;
    const options = { getToken: this.#getToken, userClaims: this.#userClaims };
    const nested = new Tokens(options, this.#timeoutMs);
    nested.#enclosing = enclosing;
    return nested;
  }

  /** Calls `getToken` synchronously. Rejects if it fails or does not return in time. */
  async get(): Promise<Credentials> {
    // One level can work, even if it must wait: the request may be that of a listener, for which `getToken` does not wait.
    if (this.#nestingDepth > 1) throw new TypeError(nestingAdvice);
    const caller = await runWithTimeout(() => this.#ask({ fresh: false }), this.#deadline);
    return { ...caller, origin: 'cache' };
  }

  /** Resolves to the credentials to try after a refusal, which can be those of another user. Rejects like `get`. */
  async renew(refused: Credentials): Promise<Credentials> {
    // A request with its own `Authorization` must not wait for the renewal of a visitor.
    if (this.#getToken === getNoToken) return { ...visitor, origin: 'renewal' };
    return runWithTimeout(({ signal }) => this.#renewUnderLock(refused, signal), this.#deadline);
  }

  async #renewUnderLock(refused: Credentials, signal: AbortSignal): Promise<Credentials> {
    // Without `userClaims`, in which two clients of one user can differ.
    const key = identifyUser(refused.authorization ?? '', []) ?? refused.authorization;
    for (let running = renewals.get(key); running !== undefined; running = renewals.get(key)) {
      // Only an identical JWT proves the same caller. Different callers can both have no token, or a placeholder.
      const isSameCaller = refused.user !== null && running.refused.authorization === refused.authorization;
      if (isSameCaller) {
        const { authorization, origin } = await running.result;
        if (origin === 'renewal') return { ...this.#identify(authorization), origin };
      }
      await Promise.allSettled([running.result]);
      signal.throwIfAborted();
    }

    const result = raceAbort(this.#replace(refused), signal).finally(() => renewals.delete(key));
    renewals.set(key, { refused, result });
    return result;
  }

  async #replace(refused: Credentials): Promise<Credentials> {
    const cached = await this.#ask({ fresh: false });
    const isReplaced = cached.authorization !== null && cached.authorization !== refused.authorization;
    // A user gets one successor, because `getToken` may return another invalid token each time.
    const mayTry = refused.origin === 'cache' || hasUserChanged(refused, cached);
    if (isReplaced && mayTry) return { ...cached, origin: 'successor' };

    const renewed = await this.#ask({ fresh: true });
    return { ...renewed, origin: 'renewal' };
  }

  async #ask(options: { readonly fresh: boolean }): Promise<Caller> {
    if (this.#getToken === getNoToken) return visitor;
    const call = { getToken: this.#getToken, enclosing: this.#enclosing };
    const token = await runTokenCall(() => this.#getToken(options), call);
    if (token == null || token === '') return visitor;
    if (typeof token === 'string' && /^[\x21-\x7e]+$/.test(token.trim()))
      return this.#identify(`Bearer ${token.trim()}`);
    throw new TypeError('getToken must return the token as a string without "Bearer", or null for a visitor');
  }

  #identify(authorization: string | null): Caller {
    if (authorization === null) return visitor;
    return { authorization, user: identifyUser(authorization, this.#userClaims) };
  }
}
