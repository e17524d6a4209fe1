import { LRUCache } from 'lru-cache';
import type { Clock } from '../../base/clock.js';
import { GraphQLHttpError } from '../errors/http-error.js';

interface Bucket {
  readonly tokens: number;
  readonly filledAt: number;
}

// Debt is larger only if the operator has raised the limits of documents. Waiting time must stay bounded.
const maxDebtSeconds = 10;

// The least recently used bucket is removed: it is full by then, or requests come from very many addresses.
const maxSubjects = 10_000;

/**
 * A token bucket for each subject: it holds the operations of one second, and refills continuously. Large operations take
 * several tokens.
 */
export class RateLimiter {
  readonly #perSecond: number;
  readonly #clock: Clock;
  readonly #buckets = new LRUCache<string, Bucket>({ max: maxSubjects });

  constructor(perSecond: number, clock: Clock) {
    this.#perSecond = perSecond;
    this.#clock = clock;
  }

  get size(): number {
    return this.#buckets.size;
  }

  /** Takes a token and returns 0, or returns the time until there is one. */
  take(subject: string): number {
    const now = this.#clock.now();
    const tokens = this.#tokensOf(subject, now);
    const isAllowed = tokens >= 1;
    this.#buckets.set(subject, { tokens: isAllowed ? tokens - 1 : tokens, filledAt: now });
    return this.#waitMs(tokens);
  }

  /** As `take`, but takes no token. */
  waitMsOf(subject: string): number {
    return this.#waitMs(this.#tokensOf(subject, this.#clock.now()));
  }

  /** Takes more tokens for a large operation. The number can become negative. */
  charge(subject: string, tokens: number): void {
    if (tokens <= 0) return;
    const now = this.#clock.now();
    const left = Math.max(this.#tokensOf(subject, now) - tokens, -maxDebtSeconds * this.#perSecond);
    this.#buckets.set(subject, { tokens: left, filledAt: now });
  }

  #waitMs(tokens: number): number {
    return tokens >= 1 ? 0 : Math.ceil(((1 - tokens) / this.#perSecond) * 1_000);
  }

  #tokensOf(subject: string, now: number): number {
    const bucket = this.#buckets.get(subject);
    if (bucket === undefined) return this.#perSecond;
    const filled = bucket.tokens + ((now - bucket.filledAt) / 1_000) * this.#perSecond;
    return Math.min(this.#perSecond, filled);
  }
}

export function rateLimited(retryAfterMs: number): GraphQLHttpError {
  const headers = { 'retry-after': String(Math.ceil(retryAfterMs / 1_000)) };
  const message = `Rate limit exceeded; retry in ${retryAfterMs} ms`;
  return new GraphQLHttpError(message, { code: 'RATE_LIMITED', retryAfterMs }, { status: 429, headers });
}
