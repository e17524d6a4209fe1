import { chooseBackoffMs } from '../backoff.js';
import { isObject, type JsonObject } from '../json.js';
import { MutationAttempts } from '../mutation-attempts.js';
import {
  addExtensions,
  findOperationKind,
  getExtensions,
  hasOneResult,
  type OperationKind,
} from '../operation.js';
import { getRetryAfterMs, isRetryable, type Result } from '../results.js';
import { defaultRetryForMs } from '../time.js';
import type { Owner } from './session.js';

/** With these, a refused operation is repeated for about half a minute, like a request over HTTP. */
const maxRefusals = 12;
export const backoffLimits = { firstMs: 100, maxMs: 5_000 };

/** graphql-ws cannot be kept from sending an open operation again. This request takes the place of an operation that must not run. */
const harmlessRequest = { query: '{ __typename }' };
const tooLate: Result = { errors: [{ message: 'The connection was lost for too long' }] };

/** One operation of a graphql-ws client, across its connections. */
export class SocketOperation {
  readonly request: JsonObject;
  readonly owner: Owner;
  /** Null if the operation writes nothing. */
  readonly #mutation: MutationAttempts | null = null;
  readonly #kind: OperationKind;
  readonly #hasOneResult: boolean;
  #isInFlight = false;
  /** The last result of an operation that the client has given up. */
  #failure: Result | null = null;
  #hasResult = false;
  #hasSucceeded = false;
  #isFinished = false;
  #cursor: string | null = null;
  #refusals = 0;

  constructor(request: JsonObject, owner: Owner) {
    this.request = request;
    this.owner = owner;
    this.#kind = findOperationKind(request);
    this.#hasOneResult = hasOneResult(request);
    if (this.#kind === 'mutation' || this.#kind === 'unknown')
      this.#mutation = new MutationAttempts(getExtensions(request)['idempotencyKey']);
  }

  get canWrite(): boolean {
    return this.#mutation !== null && !this.#hasResult && this.#cursor === null;
  }

  /** True for a subscription or a live query. */
  get isStream(): boolean {
    if (this.#kind !== 'unknown') return !this.#hasOneResult;
    // A hash can also stand for a mutation. After a success, its key keeps that mutation from running again.
    return this.#hasSucceeded || this.#cursor !== null;
  }

  /** True if the application has the last result. The connection can still be lost before the message `complete`. */
  get isFinished(): boolean {
    return this.#isFinished;
  }

  /** Returns the request of the next attempt. */
  begin(): JsonObject {
    if (this.#failure !== null || this.#isFinished) return harmlessRequest;
    const request = this.#addResumption();
    if (this.#mutation === null) return request;

    if (this.#isInFlight) this.#mutation.noteLoss();
    this.#isInFlight = true;
    // A hash can stand for a subscription, which never expires. The gateway knows the kind, and checks the age of a mutation.
    const keyed = this.#mutation.begin(request, this.#kind === 'unknown' ? Infinity : defaultRetryForMs);
    if (keyed === null) this.giveUp(tooLate);
    return keyed ?? harmlessRequest;
  }

  /** Prevents further attempts. Returns the last result: the reason, or OUTCOME_UNKNOWN if a mutation may have been applied. */
  giveUp(reason: Result): Result {
    if (this.#isInFlight) this.#mutation?.noteLoss();
    this.#failure ??= this.#conclude(reason);
    return this.#failure;
  }

  /** Notes a result, and returns what the application gets for it. */
  receive(result: Result): Result {
    const concluded = this.#failure ?? this.#conclude(result);
    this.#refusals = 0;
    // A gateway before 0.8 reports no cursors. If the event has none either, an earlier cursor would repeat the event.
    if (isObject(result.data)) this.#cursor = findCursor(result);
    this.#hasResult = true;
    this.#hasSucceeded ||= concluded.errors === undefined;
    this.#isFinished = this.#hasOneResult || this.#failure !== null;
    return concluded;
  }

  /** Notes where the subscription resumes, as reported by src/http/sockets/cursor-reporter.ts. */
  noteCursor(cursor: unknown): void {
    if (typeof cursor === 'string') this.#cursor = cursor;
  }

  /** Notes errors that end the operation on the gateway. Returns the pause before a retry, or null if the errors are final. */
  planRetry(refusal: Result): number | null {
    this.#isInFlight = false;
    // Too many open operations are a mistake of the application, which must not be hidden.
    const exceedsLimit = refusal.errors?.some(({ extensions }) => extensions?.['limit'] === 'operations');
    if (!isRetryable(refusal) || exceedsLimit === true || this.#refusals >= maxRefusals) return null;

    this.#refusals += 1;
    return getRetryAfterMs(refusal) + chooseBackoffMs(this.#refusals, backoffLimits);
  }

  #addResumption(): JsonObject {
    if (this.#kind === 'query' || this.#kind === 'mutation') return this.request;
    const request = addExtensions(this.request, { reportCursor: true });
    return this.#cursor === null ? request : addExtensions(request, { resumeAfter: this.#cursor });
  }

  #conclude(result: Result): Result {
    return this.#mutation !== null && this.canWrite ? this.#mutation.conclude(result) : result;
  }
}

/** Returns the `cursor` of an event. The gateway ignores it for any operation but a subscription to changes. */
function findCursor({ data }: Result): string | null {
  const [event] = Object.values(data ?? {});
  return isObject(event) && typeof event['cursor'] === 'string' ? event['cursor'] : null;
}
