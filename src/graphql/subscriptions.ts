import {
  createSourceEventStream,
  getVariableValues,
  validateSubscriptionArgs,
  type DocumentNode,
  type ExecutionResult,
  type GraphQLFormattedError,
  type FormattedExecutionResult,
} from 'graphql';
import { createGenerator, iteratorDone, type ClosableGenerator } from '../base/closable-generator.js';
import { RowChange } from '../records/store/changes/row-change.js';
import { GroupBudget } from '../records/store/group-budget.js';
import type { ContextOptions } from './context.js';
import type { FailedOperation } from './errors/error-handler.js';
import { executeShared } from './execute-prepared.js';
import { createLiveQueryOpener } from './live/live-results.js';
import type { PreparedOperation } from './prepare-operation.js';
import { ApiReplacedError, prependEvent } from './resuming.js';
import { buildSubscriptionKey } from './subscription-key.js';

/**
 * Opens a subscription or a live query. Resolves to a stream of JSON results, or to one result with errors. Returning
 * the generator closes the event source. `openEvents` is the source of a subscription that began under an earlier
 * schema.
 */
export type OpenSubscription = (
  prepared: PreparedOperation,
  openEvents?: AsyncIterator<unknown>,
) => Promise<ClosableGenerator<string> | ExecutionResult>;

interface SharedResult {
  readonly json: string;
  readonly errors: readonly GraphQLFormattedError[] | undefined;
}

/** The results of one event for one document, by subscription key. */
type ResultsByKey = Map<string, Promise<SharedResult>>;

interface EventResults {
  readonly expiresAt: number;
  readonly byDocument: Map<DocumentNode, ResultsByKey>;
}

type FormatResult = (result: ExecutionResult, operation: FailedOperation) => FormattedExecutionResult;
type TimingOptions = Pick<ContextOptions, 'clock' | 'requestTimeoutMs'>;

/**
 * How long the result of an event is reused. A subscriber that is behind can get the same event much later, when the
 * related rows in the cached result may be stale.
 */
const resultLifetimeMs = 5_000;
/** The cache of results is emptied whenever this many characters of JSON have been produced. */
const maxCachedCharacters = 32 * 2 ** 20;

/**
 * Creates the function that opens subscriptions and live queries. `replaced` aborts when the gateway serves a new
 * schema. The streams then throw `ApiReplacedError`, which tells the caller where to resume them.
 */
export function createSubscriptionOpener(
  format: FormatResult,
  timing: TimingOptions,
  replaced: AbortSignal,
): OpenSubscription {
  const executor = new SharedEventExecutor(format, timing);
  const openLiveQuery = createLiveQueryOpener({
    format,
    requestTimeoutMs: timing.requestTimeoutMs,
    replaced,
  });

  /** Maps each event to the JSON of its result. Throws `ApiReplacedError` once the subscription must move to a new schema. */
  function followEvents(
    events: AsyncIterator<unknown>,
    prepared: PreparedOperation,
  ): ClosableGenerator<string> {
    const { tracker } = prepared.contextValue;
    let subscriptionKey: string | undefined;
    // The position of the last row change in the change log. Stays null for other kinds of events.
    let lastCursor: string | null = null;

    const next = async (): Promise<IteratorResult<string, undefined>> => {
      // A subscriber that is behind must not get its remaining changes under the access rules of the old schema.
      if (replaced.aborted && lastCursor !== null) {
        await events.return?.();
        throw new ApiReplacedError({ after: lastCursor });
      }

      const { done, value: event } = await events.next();
      if (done === true) return iteratorDone;

      if (event instanceof RowChange) {
        lastCursor = event.cursor;
      } else if (replaced.aborted) {
        // Other events have no cursor, so the new schema takes over the open source, beginning with this event.
        throw new ApiReplacedError({ events: prependEvent(event, events) });
      }

      subscriptionKey ??= buildSubscriptionKey(prepared, event);
      const { json, errors } = await executor.executeOnce(event, prepared, subscriptionKey);
      tracker.reportResult(errors);
      return { done: false, value: json };
    };
    return createGenerator(next, () => events.return?.());
  }

  return async (prepared, openEvents) => {
    if (prepared.live !== null) {
      // `validateSubscriptionArgs` checks the variables of a subscription. A live query bypasses it, so needs its own check.
      const errors = findVariableErrors(prepared);
      return errors === undefined ? openLiveQuery(prepared, prepared.live) : { errors };
    }
    if (openEvents !== undefined) return followEvents(openEvents, prepared);

    const validated = validateSubscriptionArgs(prepared);
    if (!('schema' in validated)) return { errors: validated };

    const source = await createSourceEventStream(validated);
    const isStream = Symbol.asyncIterator in source;
    if (!isStream) return source;
    return followEvents(source[Symbol.asyncIterator](), prepared);
  };
}

/** Returns undefined if all variables are valid. */
function findVariableErrors(prepared: PreparedOperation): ExecutionResult['errors'] {
  const { schema, variableValues, contextValue } = prepared;
  const definitions = contextValue.tracker.definition?.variableDefinitions ?? [];
  const hideSuggestions = prepared.hideSuggestions === true;
  return getVariableValues(schema, definitions, variableValues ?? {}, { hideSuggestions }).errors;
}

/**
 * Executes and serializes each event once for all identical subscriptions. Subscriptions are identical if they have
 * the same document and the same key, which stands for operation name, variables and the caller's access.
 */
class SharedEventExecutor {
  readonly #format: FormatResult;
  readonly #timing: TimingOptions;
  #resultsByEvent = new WeakMap<object, EventResults>();
  #cachedCharacters = 0;

  constructor(format: FormatResult, timing: TimingOptions) {
    this.#format = format;
    this.#timing = timing;
  }

  /** Resolves to the result for an event, and reuses the execution of an identical subscription if there is one. */
  executeOnce(event: unknown, prepared: PreparedOperation, subscriptionKey: string): Promise<SharedResult> {
    // Only objects can be keys of a WeakMap.
    if (typeof event !== 'object' || event === null) return this.#execute(event, prepared);

    const results = this.#getOrCreateResults(event, prepared.document);
    // A result for an earlier time of the rules can have related rows that the caller has lost since.
    const { ruleTime } = prepared.contextValue.store;
    const key = ruleTime === undefined ? subscriptionKey : `${ruleTime} ${subscriptionKey}`;
    return results.getOrInsertComputed(key, () => this.#execute(event, prepared));
  }

  #getOrCreateResults(event: object, document: DocumentNode): ResultsByKey {
    const now = this.#timing.clock.now();
    let eventResults = this.#resultsByEvent.get(event);
    if (eventResults === undefined || now >= eventResults.expiresAt) {
      eventResults = { expiresAt: now + resultLifetimeMs, byDocument: new Map() };
      this.#resultsByEvent.set(event, eventResults);
    }

    return eventResults.byDocument.getOrInsertComputed(document, () => new Map());
  }

  async #execute(event: unknown, prepared: PreparedOperation): Promise<SharedResult> {
    const { contextValue, document, variableValues: variables } = prepared;
    const { clock, requestTimeoutMs } = this.#timing;

    // Each event has its own deadline and its own budget for aggregations.
    const deadlineAt = clock.now() + requestTimeoutMs;
    const store = contextValue.store.during({ deadlineAt, groupBudget: new GroupBudget() });
    const result = await executeShared(prepared, { store, deadlineAt }, event);

    const formatted = this.#format(result, { tracker: contextValue.tracker, document, variables });
    const json = JSON.stringify(formatted);

    this.#cachedCharacters += json.length;
    if (this.#cachedCharacters > maxCachedCharacters) {
      this.#resultsByEvent = new WeakMap();
      this.#cachedCharacters = 0;
    }
    return { json, errors: formatted.errors };
  }
}
