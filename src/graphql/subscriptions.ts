import {
  createSourceEventStream,
  execute,
  type DocumentNode,
  type ExecutionResult,
  type GraphQLFormattedError,
  type FormattedExecutionResult,
} from 'graphql';
import { createGenerator, end, type ClosableGenerator } from '../closable-generator.js';
import type { FailedOperation } from './error-handler.js';
import { DeniedFields } from './field-authorization.js';
import type { PreparedOperation } from './prepare-operation.js';

/** Resolves to the results, each as JSON, or to an error. Returning the generator closes the event source. */
export type Subscribe = (prepared: PreparedOperation) => Promise<ClosableGenerator<string> | ExecutionResult>;

interface SharedResult {
  readonly json: string;
  readonly errors: readonly GraphQLFormattedError[] | undefined;
}

/** The results of one event, by document and by the key of `keyOf`. */
type EventResults = Map<DocumentNode, Map<string, Promise<SharedResult>>>;

/**
 * Executes subscriptions. Identical ones (document, operation, variables and permissions) share the execution and the JSON of
 * each event; the transport adds the id of the operation.
 */
export function createSubscribe(
  allPermissions: readonly string[],
  format: (result: ExecutionResult, operation: FailedOperation) => FormattedExecutionResult,
): Subscribe {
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
    const formatted = format(result, { tracker: contextValue.tracker, document, variables });
    return { json: JSON.stringify(formatted), errors: formatted.errors };
  }

  return async (prepared) => {
    const source = await createSourceEventStream(prepared);
    if (!(Symbol.asyncIterator in source)) return source;
    const { tracker } = prepared.contextValue;
    const key = keyOf(prepared, allPermissions);
    const events = source[Symbol.asyncIterator]();
    const next = async (): Promise<IteratorResult<string, undefined>> => {
      const { done, value } = await events.next();
      if (done === true) return end;
      const { json, errors } = await resultOf(value, prepared, key);
      tracker.reportResult(errors);
      return { done: false, value: json };
    };
    return createGenerator(next, () => events.return?.());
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
