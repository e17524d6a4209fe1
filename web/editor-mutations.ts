/*
 * Lets one action in a GraphQL editor write once. Each run of a mutation has an idempotency key. A mutation is unsettled if it may have
 * been applied without its result being shown: it was stopped, or its response was lost. The status line then says so, and the next run
 * of the same request is a retry with the same key, also after a reload.
 */

import { getOperationAST, Kind, OperationTypeNode, stripIgnoredCharacters } from 'graphql';
import { createIdempotencyKey } from '../src/client/operation.js';
import { isResult, isRetryable } from '../src/client/results.js';
import { type EditorRequest, parseOrNull } from './editor-operation.js';
import { beginRun, keepUnsettled, settle } from './editor-unsettled.js';

/** Resolves to the JSON of the response. Rejects without such a response, and after an abort. */
type Send = (request: EditorRequest, signal: AbortSignal) => Promise<unknown>;

/** Sends a query or a mutation. Settles like `send`, unless the result would hide what an earlier run may have applied. */
export async function sendOnce(
  request: EditorRequest,
  { send, signal }: { readonly send: Send; readonly signal: AbortSignal },
): Promise<unknown> {
  const name = findMutationName(request);
  if (name === null) return send(request, signal);

  const describe = (problem: string): string =>
    `The mutation ${name} ${problem}, but may have been applied. To find out, run it again unchanged within a minute: that does not apply it twice.`;
  const mutation = beginRun({
    requestHash: hashRequest(request),
    key: request.headers['idempotency-key'] ?? createIdempotencyKey(),
    notice: describe('got no response'),
  });
  const { attempts } = mutation;

  function noteLoss(problem: string): void {
    attempts.noteLoss();
    keepUnsettled(mutation, describe(problem));
  }
  // The next run can begin before `send` rejects.
  const noteStop = (): void => noteLoss('was stopped');
  signal.addEventListener('abort', noteStop);

  // The gateway refuses a key that is too old for a retry, so no limit is needed here.
  const extensions = attempts.begin({}, Infinity)?.['extensions'];
  let result: unknown;
  try {
    result = await send({ ...request, body: { ...request.body, extensions } }, signal);
  } catch (error) {
    if (!signal.aborted) noteLoss('got no response');
    throw error;
  } finally {
    signal.removeEventListener('abort', noteStop);
  }
  signal.throwIfAborted();

  // Such JSON is from a proxy.
  if (!isResult(result)) {
    noteLoss('got no response');
    return result;
  }

  const canRetry = isRetryable(result);
  if (canRetry) attempts.noteResult(result);
  if (canRetry && attempts.mayBeApplied) keepUnsettled(mutation, describe('has failed'));
  else settle(mutation);
  return attempts.conclude(result);
}

/** Returns the name of the operation, or else the names of its fields. Null if the request is no mutation. */
function findMutationName({ body }: EditorRequest): string | null {
  const document = parseOrNull(body.query);
  const operation = document === null ? null : getOperationAST(document, body.operationName);
  if (operation?.operation !== OperationTypeNode.MUTATION) return null;

  const fields = operation.selectionSet.selections.filter((selection) => selection.kind === Kind.FIELD);
  return operation.name?.value ?? fields.map((field) => field.name.value).join(', ');
}

/**
 * Returns the same number for requests that differ only in their layout and comments. The request itself is not stored, because it can be
 * large, and can have a token.
 */
function hashRequest({
  endpoint,
  headers,
  body: { query, variables, operationName },
}: EditorRequest): number {
  const text = JSON.stringify([endpoint, headers, stripIgnoredCharacters(query), variables, operationName]);
  // FNV-1a with 32 bits. `crypto.subtle` would need HTTPS.
  let hash = 0x81_1c_9d_c5;
  for (const byte of new TextEncoder().encode(text)) hash = Math.imul(hash ^ byte, 0x01_00_01_93);
  return hash;
}

/**
 * Makes a double click on the run button, and a key that is held down, count as one press. The second press would stop the operation,
 * or run it again.
 */
export function ignoreRepeatedPresses(buttonSelector: string): void {
  const isOnButton = ({ target }: Event): boolean =>
    target instanceof Element && target.closest(buttonSelector) !== null;

  function filterClick(event: MouseEvent): void {
    if (event.detail > 1 && isOnButton(event)) ignore(event);
  }
  function filterKey(event: KeyboardEvent): void {
    const runs = event.key === 'Enter' && (event.ctrlKey || event.metaKey || isOnButton(event));
    if (event.repeat && runs) ignore(event);
  }

  addEventListener('click', filterClick, { capture: true });
  addEventListener('keydown', filterKey, { capture: true });
}

function ignore(event: Event): void {
  event.preventDefault();
  event.stopImmediatePropagation();
}
