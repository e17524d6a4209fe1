/* How both GraphQL editors receive results, and show a failure. */

import { GraphQLError } from 'graphql';
import { parseJson } from '../src/base/json.js';
import { isResult, isRetryable } from '../src/client/results.js';
import { waitBeforeReconnect } from './socket-client.js';

/** Receives the results of an operation until the signal aborts. */
export interface ResultListener {
  readonly signal: AbortSignal;
  readonly onResult: (result: unknown) => void;
}

/** Returns an error of this page in the shape of a GraphQL response. */
export function toErrorResult(error: unknown): object {
  if (error instanceof GraphQLError) return { errors: [error.toJSON()] };
  const message = error instanceof Error ? error.message : String(error);
  return { errors: [{ message }] };
}

export const createNoResponseError = (endpoint: string, cause: unknown): Error =>
  new Error(`No response from ${endpoint}. Check that the gateway is running.`, { cause });

export const createNoJsonError = (endpoint: string, { status }: Response): Error =>
  new Error(`${endpoint} responded with status ${status}, and without JSON`);

/** Resolves to the JSON of a response, whatever its status. Rejects if the body is no JSON. */
export async function readResult(endpoint: string, response: Response): Promise<unknown> {
  const result = parseJson(await response.text());
  if (result === undefined) throw createNoJsonError(endpoint, response);
  return result;
}

/** Returns what a graphql-ws client reports as the failure of an operation, in the shape of a GraphQL response. */
export function describeSocketFailure(failure: unknown): object {
  if (Array.isArray(failure)) return { errors: failure };
  if (!(failure instanceof CloseEvent)) return toErrorResult(failure);
  return toErrorResult(`The connection was closed with code ${failure.code}. ${failure.reason}`);
}

/**
 * Runs a stream of results, and runs it again whenever it ends with a retryable error. That happens if a gateway restarts while the
 * cluster has no leader.
 */
export async function reopenWhileRetryable(
  runStream: (listener: ResultListener) => Promise<void>,
  { signal, onResult }: ResultListener,
): Promise<void> {
  for (let retries = 0; !signal.aborted; retries++) {
    let lastResult: unknown;
    await runStream({
      signal,
      onResult(result) {
        lastResult = result;
        onResult(result);
      },
    });
    if (!isResult(lastResult) || !isRetryable(lastResult)) return;
    await waitBeforeReconnect(retries);
  }
}
