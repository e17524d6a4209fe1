import { createClient } from 'graphql-ws';
import { authorizationHeader, isTokenRejection } from '../../socket-client.js';
import { rejectToken, tokenState } from '../../token-store.js';
import type { Subscription } from '../graphql/operations.js';
import { ApiError, type GraphQLResponse, readResponse } from '../graphql/response.js';
import { endpoint } from './query.js';

/** A WebSocket without a result in this time counts as blocked. */
const firstResultMs = 4_500;

interface Listener<Result> {
  readonly onResult: (result: Result) => void;
  /** The connection is closed after this time without a result. */
  readonly silenceLimitMs: number;
  readonly signal: AbortSignal;
}

/** Why a subscription has ended: without any result, after some, or with an error of the gateway. */
type End = 'silent' | 'closed' | ApiError;

/** Runs a subscription on a connection of its own until that ends: a WebSocket, or else an event stream. */
export async function listen<Result>(subscription: Subscription, listener: Listener<Result>): Promise<End> {
  const end = await receive((signal) => overSocket(subscription, signal), listener, firstResultMs);
  if (end !== 'silent' || document.hidden || listener.signal.aborted) return end;
  return receive((signal) => overEventStream(subscription, signal), listener, listener.silenceLimitMs);
}

async function receive<Result>(
  open: (signal: AbortSignal) => AsyncGenerator<GraphQLResponse<Result>>,
  { onResult, silenceLimitMs, signal }: Listener<Result>,
  firstLimitMs: number,
): Promise<End> {
  const connection = new AbortController();
  let timer = setTimeout(() => connection.abort(), firstLimitMs);
  let end: End = 'silent';
  try {
    for await (const response of open(AbortSignal.any([signal, connection.signal]))) {
      signal.throwIfAborted();
      onResult(readResponse(response));
      end = 'closed';
      clearTimeout(timer);
      timer = setTimeout(() => connection.abort(), silenceLimitMs);
    }
  } catch (error) {
    if (error instanceof ApiError && error.code !== 'NO_RESPONSE') end = error;
  }
  clearTimeout(timer);
  connection.abort();
  return end;
}

async function* overSocket<Result>(
  subscription: Subscription,
  signal: AbortSignal,
): AsyncGenerator<GraphQLResponse<Result>> {
  const { token } = tokenState();
  const client = createClient({
    url: endpoint.href.replace(/^http/, 'ws'),
    connectionParams: authorizationHeader(token),
    retryAttempts: 0,
  });
  signal.addEventListener('abort', () => client.terminate());
  try {
    yield* client.iterate<Result>(subscription);
  } catch (error) {
    if (isTokenRejection(error)) rejectToken(token, error.reason);
    if (!Array.isArray(error)) throw error;
    yield { errors: error };
  }
}

/** Ends in a hidden tab: browsers have only six HTTP/1.1 connections to a host for all their tabs. */
async function* overEventStream<Result>(
  subscription: Subscription,
  signal: AbortSignal,
): AsyncGenerator<GraphQLResponse<Result>> {
  const response = await fetch(`${endpoint.href}/stream`, {
    method: 'POST',
    headers: {
      'content-type': 'application/json',
      accept: 'text/event-stream',
      ...authorizationHeader(tokenState().token),
    },
    body: JSON.stringify(subscription),
    signal,
  });
  if (!response.ok || response.body === null) {
    yield await response.json();
    return;
  }
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  while (!document.hidden) {
    const { done, value } = await reader.read();
    if (done) return;
    const lines = (rest + value).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) if (line.startsWith('data: ')) yield JSON.parse(line.slice('data: '.length));
  }
}
