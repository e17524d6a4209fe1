import { getOperationAST, GraphQLError, OperationTypeNode } from 'graphql';
import { getOperationKind } from '../base/operation-kind.js';
import { asError } from '../base/errors.js';
import { isPluginResponse, type Admission, type PluginResponse } from './admission.js';
import { executePrepared } from './execute-prepared.js';
import type { CancelSignal } from '../replicaset/replica-set.js';
import { stringifyIntrospection } from './introspection/introspector.js';
import type { OperationTracker } from './operation-tracker.js';
import type { Pipeline } from './pipeline.js';
import { isPrepared, type PreparedOperation } from './prepare-operation.js';

interface RunOptions {
  readonly pipeline: Pipeline;
  readonly tracker: OperationTracker;
  /** Sends a result, as JSON, to the client. The next event is read after it resolves. */
  readonly next: (result: string) => Promise<void>;
}

/**
 * Executes an operation on a WebSocket or event stream, and sends its results, or its errors. Resolves when the operation is
 * complete or its client has cancelled it. Never rejects.
 */
export async function runOperation(admission: Admission, options: RunOptions): Promise<void> {
  const { pipeline, tracker, next } = options;
  try {
    if (isPluginResponse(admission)) await next(await stringifyPluginResponse(admission));
    else if (isPrepared(admission)) await sendResults(admission, options);
    else await next(JSON.stringify({ errors: pipeline.formatErrors(admission, tracker) }));
  } catch (error) {
    // Thrown by the event source of a subscription, or for a value of a plugin that JSON lacks.
    const errors = [new GraphQLError(String(error), { originalError: asError(error) })];
    await next(JSON.stringify({ errors: pipeline.formatErrors(errors, tracker) }));
  } finally {
    tracker.end();
  }
}

async function sendResults(
  prepared: PreparedOperation,
  { pipeline, tracker, next }: RunOptions,
): Promise<void> {
  const { document, variableValues: variables, contextValue } = prepared;
  const operation = { tracker, identity: contextValue.identity, document, variables };
  const result = isSubscription(prepared)
    ? await pipeline.subscribe(prepared)
    : await executePrepared(prepared);

  if (Symbol.asyncIterator in result) {
    closeOnAbort(result, contextValue.signal);
    for await (const json of result) await next(json);
  } else {
    const formatted = pipeline.formatResult(result, operation);
    const isIntrospection = prepared.introspect !== null;
    await next(isIntrospection ? await stringifyIntrospection(formatted) : JSON.stringify(formatted));
  }
}

/** Resolves to the JSON of a response. An introspection is serialized in slices, because it can be large. */
export async function stringifyPluginResponse({ result }: PluginResponse): Promise<string> {
  const { errors, data, extensions } = result;
  const hasSchema = data?.['__schema'] !== undefined;
  return hasSchema ? stringifyIntrospection(result) : JSON.stringify({ errors, data, extensions });
}

/** True for a subscription, and for a live query (`query @live`). */
export function isSubscription(operation: PreparedOperation): boolean {
  const definition = getOperationAST(operation.document, operation.operationName);
  return definition != null && getOperationKind(definition) === OperationTypeNode.SUBSCRIPTION;
}

/** Closes the event source when the signal aborts, even while it waits for the next event. */
function closeOnAbort(events: AsyncGenerator<string>, signal: CancelSignal): void {
  const close = () => void events.return(undefined);
  if (signal.aborted) close();
  else signal.addEventListener('abort', close, { once: true });
}
