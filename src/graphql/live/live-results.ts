import type { ExecutionResult, FormattedExecutionResult, GraphQLFormattedError } from 'graphql';
import { createGenerator, iteratorDone, type ClosableGenerator } from '../../base/closable-generator.js';
import type { LiveQuery, PublishedResult } from '../../records/store/live/live-query.js';
import type { FailedOperation } from '../errors/error-handler.js';
import { executeShared } from '../execute-prepared.js';
import { buildCallerCacheKey } from '../plugins.js';
import type { PreparedOperation } from '../prepare-operation.js';
import { ApiReplacedError } from '../resuming.js';
import type { LiveOperation } from './live-operation.js';

interface LiveOptions {
  readonly format: (result: ExecutionResult, operation: FailedOperation) => FormattedExecutionResult;
  readonly requestTimeoutMs: number;
  /** Aborted when the gateway has switched to a new schema. */
  readonly replaced: AbortSignal;
}

/**
 * Creates the function that opens a live query as a stream of JSON results. Equal queries of callers with equal access share their runs.
 */
export function createLiveQueryOpener(
  options: LiveOptions,
): (prepared: PreparedOperation, live: LiveOperation) => ClosableGenerator<string> {
  const openQueries = new Map<string, SharedQuery>();
  options.replaced.addEventListener('abort', () => {
    for (const query of openQueries.values()) query.moveToNewSchema();
  });

  return (prepared, live) => {
    const key = buildSharingKey(prepared, live);
    const query = openQueries.getOrInsertComputed(
      key,
      () => new SharedQuery(prepared, live, { ...options, onEnd: () => openQueries.delete(key) }),
    );

    if (options.replaced.aborted) query.moveToNewSchema();
    return query.subscribe(prepared);
  };
}

/** Returns a key that is equal for live queries that have the same results. */
function buildSharingKey(prepared: PreparedOperation, live: LiveOperation): string {
  const { operationName, variableValues, contextValue: context } = prepared;
  // `store.key` is equal for callers who may see the same data. A personal query runs custom code of the project, whose
  // result can also depend on who the caller is.
  const callerKey = live.isPersonal ? buildCallerCacheKey(context) : context.store.key;
  return JSON.stringify([context.tracker.text, operationName, variableValues, callerKey]);
}

/** The errors that only another caller, other arguments or a change of the rows can end. */
const lastingErrorCodes: ReadonlySet<unknown> = new Set([
  'BAD_USER_INPUT',
  'FORBIDDEN',
  'INVALID_STORED_VALUE',
]);

const isTransient = ({ extensions }: GraphQLFormattedError): boolean =>
  !lastingErrorCodes.has(extensions?.['code']);

interface RunResult {
  /** The number of the run that produced the result, counted from 1. Zero before the first result. */
  readonly run: number;
  readonly json: string;
  readonly errors: FormattedExecutionResult['errors'];
}

interface Subscriber {
  /** Ends the subscriber's wait for the next result. Does nothing if it is not waiting. */
  wake: () => void;
}

/** One live query with its subscribers. Nothing is queued: a subscriber takes the newest result when its client is ready. */
class SharedQuery {
  readonly #query: LiveQuery<ExecutionResult>;
  readonly #onEnd: () => void;
  readonly #subscribers = new Set<Subscriber>();
  #startedRuns = 0;
  #newest: RunResult = { run: 0, json: '', errors: undefined };
  /** The error that has ended the query. Null unless the query has failed. */
  #failure: { readonly error: unknown } | null = null;

  constructor(
    prepared: PreparedOperation,
    { spaces }: LiveOperation,
    options: LiveOptions & { readonly onEnd: () => void },
  ) {
    const { document, variableValues: variables, contextValue } = prepared;
    const { store, tracker, identity } = contextValue;

    const onResult = (result: ExecutionResult, isSnapshot: boolean): PublishedResult => {
      const formatted = options.format(result, { tracker, document, variables });
      // If the reads of this run may have seen the database at different moments, the client gets `isSnapshot: false`.
      const response = isSnapshot ? formatted : { ...formatted, extensions: { isSnapshot } };
      const json = JSON.stringify(response);
      const isChanged = json !== this.#newest.json;
      this.#publish(json, formatted.errors);
      const hasTransientError = formatted.errors?.some(isTransient) ?? false;
      return { characters: json.length, isChanged, hasTransientError };
    };

    const request = {
      spaces,
      subject: identity.subject,
      timeoutMs: options.requestTimeoutMs,
      // Just after a release, the nodes may not know the new schema yet. A query that has moved over from the earlier schema waits for
      // them until its deadline. A new query does not wait.
      waitsForNodesUntil: contextValue.isResumed ? contextValue.deadlineAt : -Infinity,
      onRunStart: () => {
        this.#startedRuns += 1;
      },
      onResult,
      onError: (error: unknown) => this.#fail(error),
    };
    this.#onEnd = options.onEnd;
    this.#query = store.live(request, async (runStore, deadlineAt) =>
      executeShared(prepared, { store: runStore, deadlineAt }),
    );
  }

  /** Ends the query with the error that makes each subscriber resume under the new schema. */
  moveToNewSchema(): void {
    this.#query.fail(new ApiReplacedError());
  }

  /** Adds a subscriber, and returns its stream of results. A result that equals the previous result is skipped. */
  subscribe({ contextValue: { tracker } }: PreparedOperation): ClosableGenerator<string> {
    const subscriber: Subscriber = { wake: () => {} };
    // A run that has already begun can miss data that this client has seen or written. So the subscriber ignores the
    // results of such runs, and requests a new run.
    const runsBeforeSubscribing = this.#startedRuns;
    this.#subscribers.add(subscriber);
    this.#query.refresh();

    let lastSentJson = '';
    const next = async (): Promise<IteratorResult<string, undefined>> => {
      while (this.#subscribers.has(subscriber)) {
        if (this.#failure !== null) throw this.#failure.error;

        const { run, json, errors } = this.#newest;
        if (run > runsBeforeSubscribing && json !== lastSentJson) {
          tracker.reportResult(errors);
          lastSentJson = json;
          return { done: false, value: json };
        }

        const woken = Promise.withResolvers<void>();
        subscriber.wake = woken.resolve;
        await woken.promise;
      }
      return iteratorDone;
    };
    return createGenerator(next, () => this.#unsubscribe(subscriber));
  }

  /** Removes a subscriber, and closes the query after its last subscriber. */
  #unsubscribe(subscriber: Subscriber): void {
    const wasSubscribed = this.#subscribers.delete(subscriber);
    const wasLast = wasSubscribed && this.#subscribers.size === 0;
    subscriber.wake();

    // A failed query has ended already.
    if (wasLast && this.#failure === null) {
      this.#query.close();
      this.#onEnd();
    }
  }

  #publish(json: string, errors: RunResult['errors']): void {
    // An unchanged result keeps its string instance, so that each subscriber's comparison with its last result is instant.
    const sharedJson = json === this.#newest.json ? this.#newest.json : json;
    this.#newest = { run: this.#startedRuns, json: sharedJson, errors };
    this.#wakeSubscribers();
  }

  #fail(error: unknown): void {
    this.#failure = { error };
    this.#onEnd();
    this.#wakeSubscribers();
  }

  #wakeSubscribers(): void {
    for (const subscriber of this.#subscribers) subscriber.wake();
  }
}
