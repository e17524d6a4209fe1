import { isObject, type JsonObject } from '../json.js';
import { MutationAttempts } from '../mutation-attempts.js';
import { addExtensions, findOperationKind, getExtensions } from '../operation.js';
import { getRetryAfterMs, isRetryable, type Result } from '../results.js';
import { chooseBackoffMs, defaultRetryForMs } from '../time.js';

/** With these, a refused operation is repeated for about half a minute, like a request over HTTP. */
const maxRefusals = 12;
export const maxBackoffMs = 5_000;

/** graphql-ws cannot be kept from sending an open operation again. This request takes the place of an expired mutation. */
const harmlessRequest = { query: '{ __typename }' };
const tooLate: Result = { errors: [{ message: 'The connection was lost for too long' }] };

/** One operation of a graphql-ws client, across its connections. */
export class SocketOperation {
  readonly request: JsonObject;
  /** Null if the operation writes nothing. */
  readonly #mutation: MutationAttempts | null = null;
  readonly #isKindKnown: boolean;
  #isInFlight = false;
  #isExpired = false;
  #hasResult = false;
  #cursor: string | null = null;
  #refusals = 0;

  constructor(request: JsonObject) {
    this.request = request;
    const kind = findOperationKind(request);
    this.#isKindKnown = kind !== 'unknown';
    if (kind === 'mutation' || kind === 'unknown')
      this.#mutation = new MutationAttempts(getExtensions(request)['idempotencyKey']);
  }

  /** Returns the request of the next attempt. */
  begin(): JsonObject {
    const resumeAfter = this.#cursor;
    const request = resumeAfter === null ? this.request : addExtensions(this.request, { resumeAfter });
    if (this.#mutation === null) return request;

    if (this.#isInFlight) this.#mutation.noteLoss();
    this.#isInFlight = true;
    // A hash can stand for a subscription, which never expires. The gateway knows the kind, and checks the age of a mutation.
    const keyed = this.#mutation.begin(request, this.#isKindKnown ? defaultRetryForMs : Infinity);
    this.#isExpired = keyed === null;
    return keyed ?? harmlessRequest;
  }

  /** Notes a result, and returns what the application gets for it. */
  receive(result: Result): Result {
    this.#refusals = 0;
    this.#cursor = findCursor(result) ?? this.#cursor;
    // Only subscriptions and live queries have several results.
    if (this.#hasResult && !this.#isKindKnown) return result;
    this.#hasResult = true;
    return this.#mutation?.conclude(this.#isExpired ? tooLate : result) ?? result;
  }

  /** Notes errors that end the operation on the gateway. Returns the pause before a retry, or null if the errors are final. */
  planRetry(refusal: Result): number | null {
    this.#isInFlight = false;
    // Too many open operations are a mistake of the application, which must not be hidden.
    const exceedsLimit = refusal.errors?.some(({ extensions }) => extensions?.['limit'] === 'operations');
    if (!isRetryable(refusal) || exceedsLimit === true || this.#refusals >= maxRefusals) return null;

    this.#refusals += 1;
    return getRetryAfterMs(refusal) + chooseBackoffMs(this.#refusals, maxBackoffMs);
  }
}

/** Returns the `cursor` of an event. The gateway ignores it for any operation but a subscription to changes. */
function findCursor({ data }: Result): string | null {
  const [event] = Object.values(data ?? {});
  return isObject(event) && typeof event['cursor'] === 'string' ? event['cursor'] : null;
}
