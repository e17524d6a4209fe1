import {
  createSourceEventStream,
  execute,
  type DocumentNode,
  type ExecutionResult,
  type GraphQLFormattedError,
} from 'graphql';
import type { Operations, PreparedOperation } from './operations.js';
import { DeniedFields } from './field-authorization.js';

/**
 * Executes subscriptions. Identical ones (document, operation, variables and permissions) share the execution and the JSON of
 * each event; the transport adds the id of the operation.
 */
export interface Subscriptions {
  /**
   * Returns the results, each as JSON, or an error. Returning the generator closes the event source, even while it waits for
   * an event.
   */
  open(prepared: PreparedOperation): Promise<AsyncGenerator<string, undefined, undefined> | ExecutionResult>;
}

interface SharedResult {
  readonly json: string;
  readonly errors: readonly GraphQLFormattedError[] | undefined;
}

/** The results of one event, by document and by the key of `keyOf`. */
type EventResults = Map<DocumentNode, Map<string, Promise<SharedResult>>>;

export function createSubscriptions(
  operations: Pick<Operations, 'formatShared' | 'permissions'>,
): Subscriptions {
  const resultsByEvent = new WeakMap<object, EventResults>();

  function resultOf(event: unknown, prepared: PreparedOperation, key: string): Promise<SharedResult> {
    if (typeof event !== 'object' || event === null) return executeEvent(event, prepared);
    const ofEvent: EventResults = resultsByEvent.get(event) ?? new Map();
    resultsByEvent.set(event, ofEvent);
    const ofDocument = ofEvent.get(prepared.document) ?? new Map<string, Promise<SharedResult>>();
    ofEvent.set(prepared.document, ofDocument);
    const result = ofDocument.get(key) ?? executeEvent(event, prepared);
    ofDocument.set(key, result);
    return result;
  }

  async function executeEvent(event: unknown, prepared: PreparedOperation): Promise<SharedResult> {
    const { contextValue, document, variableValues: variables } = prepared;
    const result = await execute({
      ...prepared,
      rootValue: event,
      contextValue: { ...contextValue, deniedFields: new DeniedFields() },
    });
    const formatted = operations.formatShared(result, { tracker: contextValue.tracker, document, variables });
    return { json: JSON.stringify(formatted), errors: formatted.errors };
  }

  return {
    async open(prepared) {
      const source = await createSourceEventStream(prepared);
      if (!(Symbol.asyncIterator in source)) return source;
      const { tracker } = prepared.contextValue;
      const key = keyOf(prepared, operations.permissions);
      return mapAsync(source[Symbol.asyncIterator](), async (event) => {
        const { json, errors } = await resultOf(event, prepared, key);
        tracker.reportResult(errors);
        return json;
      });
    },
  };
}

/** Equal for subscriptions of one document that have the same results. */
function keyOf(
  { operationName, variableValues, contextValue }: PreparedOperation,
  permissions: readonly string[],
): string {
  const granted = permissions.filter((permission) => contextValue.identity.permissions.has(permission));
  return JSON.stringify([operationName ?? null, variableValues ?? null, granted]);
}

function mapAsync<T, Result>(
  source: AsyncIterator<T>,
  map: (event: T) => Promise<Result>,
): AsyncGenerator<Result, undefined, undefined> {
  const end = { done: true, value: undefined } as const;
  const generator: AsyncGenerator<Result, undefined, undefined> = {
    async next() {
      const { done, value } = await source.next();
      return done === true ? end : { done: false, value: await map(value) };
    },
    async return() {
      await source.return?.();
      return end;
    },
    async throw(error) {
      await source.return?.();
      throw error;
    },
    [Symbol.asyncIterator]: () => generator,
  };
  return generator;
}
