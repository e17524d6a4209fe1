import type { JsonObject } from './json.js';
import { addExtensions, createIdempotencyKey } from './operation.js';
import { type GatewayError, hasCode, type Result } from './results.js';
import { Stopwatch } from './time.js';

/*
 * What a client knows about a mutation that it sends more than once, over HTTP or a WebSocket.
 *
 * | Earlier attempts                | A retry                | If the last attempt is refused        |
 * | ------------------------------- | ---------------------- | ------------------------------------- |
 * | were all refused                | is safe at any time    | the refusal is the result             |
 * | have reported applied mutations | states the key's age   | the earlier report is the result      |
 * | have an unknown outcome         | states the key's age   | the result is OUTCOME_UNKNOWN         |
 *
 * For how long the nodes remember a key depends on settings that a client cannot know, least of all if its first request gets
 * no response. So the gateway refuses a key that is too old (src/graphql/client-retries.ts).
 */

/** Errors that a gateway can raise without a stored outcome. Like retryable errors, they say nothing about earlier attempts. */
const inconclusiveCodes: ReadonlySet<string | undefined> = new Set([
  'BAD_USER_INPUT',
  'DEADLINE_EXCEEDED',
  'FILTER_TOO_EXPENSIVE',
  'FORBIDDEN',
  'IDEMPOTENCY_KEY_REUSED',
  'INTERNAL_SERVER_ERROR',
  'LIMIT_EXCEEDED',
  'NOT_AVAILABLE',
  'UNAUTHENTICATED',
]);

/** The attempts of one request with mutations. */
export class MutationAttempts {
  readonly #key: unknown;
  #sinceFirstAttempt: Stopwatch | null = null;
  #isUncertain = false;
  /** The result that has reported the most mutations as applied. */
  #bestResult: Result | null = null;

  /** @param givenKey the application's idempotency key, if any. The gateway validates it. */
  constructor(givenKey: unknown) {
    this.#key = givenKey ?? createIdempotencyKey();
  }

  /**
   * Continues after attempts with an unknown outcome, of which only the key is left.
   * @param ageMs the time since the first attempt. If it is negative, the clock was set back, and the key counts as too old.
   */
  static resume(key: string, ageMs: number): MutationAttempts {
    const attempts = new MutationAttempts(key);
    attempts.#sinceFirstAttempt = new Stopwatch(ageMs < 0 ? Infinity : ageMs);
    attempts.noteLoss();
    return attempts;
  }

  get mayBeApplied(): boolean {
    return this.#isUncertain || this.#bestResult !== null;
  }

  /** Returns the request of the next attempt, which must be sent without any wait. Null if the key is too old for a retry. */
  begin(request: JsonObject, maxAgeMs: number): JsonObject | null {
    const idempotencyKey = this.#key;
    if (this.#sinceFirstAttempt === null || !this.mayBeApplied) {
      this.#sinceFirstAttempt = new Stopwatch();
      return addExtensions(request, { idempotencyKey });
    }
    const idempotencyKeyAgeMs = this.#sinceFirstAttempt.measureMs();
    if (idempotencyKeyAgeMs > maxAgeMs) return null;
    return addExtensions(request, { idempotencyKey, idempotencyKeyAgeMs });
  }

  /** Notes an attempt without a complete response from a gateway. */
  noteLoss(): void {
    this.#isUncertain = true;
  }

  noteResult(result: Result): void {
    // An error in a non-null field discards the results of the mutations before it.
    const hidesResults = result.data === null;
    if (hidesResults || hasCode(result, 'OUTCOME_UNKNOWN') || hasCode(result, 'INTERNAL_SERVER_ERROR'))
      this.#isUncertain = true;

    const appliedCount = countApplied(result);
    if (appliedCount > 0 && appliedCount >= countApplied(this.#bestResult ?? {})) this.#bestResult = result;
  }

  /** Forgets the noted results, which the application must not see. Their mutations then have an unknown outcome. */
  discardResults(): void {
    this.#isUncertain = this.mayBeApplied;
    this.#bestResult = null;
  }

  /** Returns the result for the application: `last` itself, unless that would hide what the noted attempts may have applied. */
  conclude(last: Result): Result {
    const best = this.#bestResult ?? last;
    const result = countApplied(best) > countApplied(last) ? best : last;
    const { errors = [] } = result;
    if (!this.#isUncertain || !errors.some(isInconclusive)) return result;

    const corrected = errors.map((error) => {
      const isUnknown = isInconclusive(error) || error.extensions?.code === 'TRANSACTION_ABORTED';
      return isUnknown ? this.#toUnknownOutcome(error) : error;
    });
    return { ...result, errors: corrected };
  }

  /** The error is not `retryable`, because a retry by another layer would get a new key. */
  #toUnknownOutcome(cause: GatewayError): GatewayError {
    // The message of a refusal would claim that nothing was applied.
    const reason = cause.extensions?.code ?? cause.message;
    return {
      ...cause,
      message: `The mutation may have been applied: check the data before you repeat it (${reason})`,
      extensions: { code: 'OUTCOME_UNKNOWN', idempotencyKey: this.#key, cause },
    };
  }
}

function isInconclusive({ path, extensions = {} }: GatewayError): boolean {
  if (extensions.applied === true) return false;
  if (path === undefined) return true;
  const isInsidePayload = path.length > 1;
  return !isInsidePayload && (extensions.retryable === true || inconclusiveCodes.has(extensions.code));
}

function countApplied({ data, errors = [] }: Result): number {
  const responseKeys = new Set<unknown>();
  for (const [key, payload] of Object.entries(data ?? {})) {
    const hasFailed = payload === null && errors.some(({ path }) => path?.[0] === key);
    if (!hasFailed && key !== '__typename') responseKeys.add(key);
  }
  for (const { path, extensions } of errors) {
    if (extensions?.applied === true) responseKeys.add(path?.[0]);
  }
  return responseKeys.size;
}
