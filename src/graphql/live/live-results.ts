import type { ExecutionResult, FormattedExecutionResult } from 'graphql';
import { createGenerator, end, type ClosableGenerator } from '../../base/closable-generator.js';
import type { LiveQuery } from '../../records/store/live/live-query.js';
import type { FailedOperation } from '../errors/error-handler.js';
import { executeShared } from '../execute-prepared.js';
import { cacheKeyOf } from '../plugins.js';
import type { PreparedOperation } from '../prepare-operation.js';
import { ApiReplacedError } from '../resuming.js';
import type { LiveOperation } from './live-operation.js';

interface LiveOptions {
  readonly format: (result: ExecutionResult, operation: FailedOperation) => FormattedExecutionResult;
  readonly requestTimeoutMs: number;
  /** Aborted when the gateway serves another API. */
  readonly replaced: AbortSignal;
}

/** Makes the function that opens a live query. Equal ones of callers with equal access share their runs and their JSON. */
export function createLiveResults(
  options: LiveOptions,
): (prepared: PreparedOperation, live: LiveOperation) => ClosableGenerator<string> {
  const open = new Map<string, SharedQuery>();
  options.replaced.addEventListener('abort', () => {
    for (const shared of open.values()) shared.endForRelease();
  });
  return (prepared, live) => {
    const { operationName, variableValues, contextValue: context } = prepared;
    const caller = live.isPersonal ? cacheKeyOf(context) : context.store.key;
    const key = JSON.stringify([context.tracker.text, operationName, variableValues, caller]);
    const shared =
      open.get(key) ?? new SharedQuery(prepared, live, { ...options, onEnd: () => open.delete(key) });
    open.set(key, shared);
    if (options.replaced.aborted) shared.endForRelease();
    return shared.subscribe(prepared);
  };
}

interface Newest {
  readonly run: number;
  readonly json: string;
  readonly errors: FormattedExecutionResult['errors'];
}

/** Nothing is queued for a subscriber: it takes the newest result when its client is ready for one. */
class SharedQuery {
  readonly #query: LiveQuery<ExecutionResult>;
  readonly #onEnd: () => void;
  readonly #subscribers = new Set<{ wake: () => void }>();
  #runs = 0;
  #newest: Newest = { run: 0, json: '', errors: undefined };
  #failure: { readonly error: unknown } | null = null;

  constructor(
    prepared: PreparedOperation,
    { spaces }: LiveOperation,
    options: LiveOptions & { readonly onEnd: () => void },
  ) {
    const { document, variableValues: variables, contextValue } = prepared;
    const { store, tracker, identity } = contextValue;
    const wakeAll = () => this.#subscribers.forEach(({ wake }) => wake());
    const onResult = (result: ExecutionResult, isSnapshot: boolean): number => {
      const formatted = options.format(result, { tracker, document, variables });
      const json = JSON.stringify(isSnapshot ? formatted : { ...formatted, extensions: { isSnapshot } });
      this.#newest = {
        run: this.#runs,
        json: json === this.#newest.json ? this.#newest.json : json,
        errors: formatted.errors,
      };
      wakeAll();
      return json.length;
    };
    const onError = (error: unknown): void => {
      this.#failure = { error };
      options.onEnd();
      wakeAll();
    };
    const request = {
      spaces,
      subject: identity.subject,
      timeoutMs: options.requestTimeoutMs,
      waitsForNodesUntil: contextValue.isResumed ? contextValue.deadlineAt : -Infinity,
      onResult,
      onError,
    };
    this.#onEnd = options.onEnd;
    this.#query = store.live(request, async (ofRun, deadlineAt) => {
      this.#runs += 1;
      return executeShared(prepared, { store: ofRun, deadlineAt });
    });
  }

  /** Makes each subscriber continue in the new API. */
  endForRelease(): void {
    this.#query.fail(new ApiReplacedError());
  }

  subscribe({ contextValue: { tracker } }: PreparedOperation): ClosableGenerator<string> {
    // An earlier result can be older than what this client has seen or written.
    const [subscriber, earlierRuns] = [{ wake: () => {} }, this.#runs];
    let sent = '';
    this.#subscribers.add(subscriber);
    this.#query.refresh();
    const next = async (): Promise<IteratorResult<string, undefined>> => {
      while (this.#subscribers.has(subscriber)) {
        if (this.#failure !== null) throw this.#failure.error;
        const { run, json, errors } = this.#newest;
        if (run > earlierRuns && json !== sent) {
          tracker.reportResult(errors);
          return { done: false, value: (sent = json) };
        }
        await new Promise<void>((resolve) => (subscriber.wake = resolve));
      }
      return end;
    };
    return createGenerator(next, () => {
      const wasLast = this.#subscribers.delete(subscriber) && this.#subscribers.size === 0;
      subscriber.wake();
      if (!wasLast || this.#failure !== null) return;
      this.#query.close();
      this.#onEnd();
    });
  }
}
