import { createClient } from 'graphql-ws';
import { createSocketOptions } from '../../src/client/client.js';
import type { EditorRequest } from '../editor-operation.js';
import {
  createNoJsonError,
  createNoResponseError,
  describeSocketFailure,
  readResult,
  type ResultListener,
} from '../editor-results.js';
import { toGatewayUrl } from '../gateway-url.js';
import { isTokenRejection } from '../socket-client.js';
import { getCredentials, getGlobalHeaders } from './settings.js';

export const gatewayEndpoint = toGatewayUrl('graphql').href;

/** Throws for an endpoint that the Content-Security-Policy blocks. The browser's own error would not name that reason. */
export function assertOwnOrigin(endpoint: string): void {
  const isOwn =
    URL.canParse(endpoint, location.href) && new URL(endpoint, location.href).origin === location.origin;
  if (!isOwn) throw new Error(`This page can only reach its own gateway: enter the URL ${gatewayEndpoint}`);
}

/** Sends a request over HTTP. Resolves to the JSON of the response, whatever its status, and rejects if there is no such response. */
export async function fetchResult(request: EditorRequest, signal: AbortSignal): Promise<unknown> {
  return readResult(request.endpoint, await post(request, signal));
}

/** Like `fetchResult`, but does not parse the JSON. */
export async function fetchResultText(request: EditorRequest, signal: AbortSignal): Promise<string> {
  const response = await post(request, signal);
  const text = await response.text();
  if (!text.startsWith('{')) throw createNoJsonError(request.endpoint, response);
  return text;
}

function post({ endpoint, headers, body }: EditorRequest, signal: AbortSignal): Promise<Response> {
  assertOwnOrigin(endpoint);
  return fetch(endpoint, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...getGlobalHeaders(), ...headers },
    body: JSON.stringify(body),
    credentials: getCredentials(),
    signal,
  }).catch((cause: unknown) => {
    throw createNoResponseError(endpoint, cause);
  });
}

interface StreamOptions extends ResultListener {
  readonly onConnected: () => void;
  readonly onDisconnected: () => void;
}

/** Runs a subscription or live query over a WebSocket that reconnects. Resolves when the operation has ended or is aborted. */
export async function streamResults(
  { endpoint, headers, body: { query, variables, operationName } }: EditorRequest,
  { signal, onResult, onConnected, onDisconnected }: StreamOptions,
): Promise<void> {
  assertOwnOrigin(endpoint);
  // Each operation has its own connection, because each tab has its own headers.
  const client = createClient({
    ...createSocketOptions({ url: endpoint }),
    connectionParams: { ...getGlobalHeaders(), ...headers },
    shouldRetry: (event) => !signal.aborted && !isTokenRejection(event),
  });
  client.on('connected', onConnected);
  let hasEnded = false;
  client.on('closed', () => {
    if (!signal.aborted && !hasEnded) onDisconnected();
  });

  await new Promise<void>((resolve) => {
    const unsubscribe = client.subscribe(
      { query, variables, operationName },
      {
        next: onResult,
        error(failure) {
          onResult(describeSocketFailure(failure));
          resolve();
        },
        complete: resolve,
      },
    );
    signal.addEventListener('abort', unsubscribe);
  });
  hasEnded = true;
}
