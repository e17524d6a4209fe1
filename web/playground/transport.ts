import { createClient } from 'graphql-ws';
import { parseJson } from '../../src/base/json.js';
import { createSocketOptions } from '../../src/client/client.js';
import { toGatewayUrl } from '../gateway-url.js';
import { isTokenRejection } from '../socket-client.js';
import { type TabRequest, toErrorResult } from './request.js';
import { getCredentials, getGlobalHeaders } from './settings.js';

export const gatewayEndpoint = toGatewayUrl('graphql').href;

/** Throws for an endpoint that the Content-Security-Policy blocks. The browser's own error would not name that reason. */
function assertOwnOrigin(endpoint: string): void {
  const isOwn =
    URL.canParse(endpoint, location.href) && new URL(endpoint, location.href).origin === location.origin;
  if (!isOwn) throw new Error(`This page can only reach its own gateway: enter the URL ${gatewayEndpoint}`);
}

type HttpRequest = Omit<TabRequest, 'delivery'>;

/** Sends a request over HTTP. Resolves to the JSON of the response, whatever its status, and rejects if there is no such response. */
export async function fetchResult(request: HttpRequest, signal: AbortSignal): Promise<unknown> {
  const response = await post(request, signal);
  const result = parseJson(await response.text());
  if (result === undefined) throw createNoJsonError(request, response);
  return result;
}

/** Like `fetchResult`, but does not parse the JSON. */
export async function fetchResultText(request: HttpRequest, signal: AbortSignal): Promise<string> {
  const response = await post(request, signal);
  const text = await response.text();
  if (!text.startsWith('{')) throw createNoJsonError(request, response);
  return text;
}

const createNoJsonError = ({ endpoint }: HttpRequest, { status }: Response): Error =>
  new Error(`${endpoint} responded with status ${status}, and without JSON`);

function post({ endpoint, headers, body }: HttpRequest, signal: AbortSignal): Promise<Response> {
  assertOwnOrigin(endpoint);
  return fetch(endpoint, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...getGlobalHeaders(), ...headers },
    body: JSON.stringify(body),
    credentials: getCredentials(),
    signal,
  }).catch((cause: unknown) => {
    throw new Error(`No response from ${endpoint}. Check that the gateway is running.`, { cause });
  });
}

interface StreamOptions {
  readonly signal: AbortSignal;
  readonly onResult: (result: unknown) => void;
  readonly onConnected: () => void;
  readonly onDisconnected: () => void;
}

/** Runs a subscription or live query over a WebSocket that reconnects. Resolves when the operation has ended or is aborted. */
export async function streamResults(
  { endpoint, headers, body }: TabRequest,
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
  client.on('closed', () => {
    if (!signal.aborted) onDisconnected();
  });

  await new Promise<void>((resolve) => {
    const unsubscribe = client.subscribe(body, {
      next: onResult,
      error(failure) {
        onResult(describeSocketFailure(failure));
        resolve();
      },
      complete: resolve,
    });
    signal.addEventListener('abort', unsubscribe);
  });
}

function describeSocketFailure(failure: unknown): object {
  if (Array.isArray(failure)) return { errors: failure };
  if (!(failure instanceof CloseEvent)) return toErrorResult(failure);
  return toErrorResult(`The connection was closed with code ${failure.code}. ${failure.reason}`);
}
