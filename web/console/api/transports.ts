import { createClient } from 'graphql-ws';
import { authorizationHeader, isTokenRejection } from '../../socket-client.js';
import { rejectToken, tokenState } from '../../token-store.js';
import type { Subscription } from '../graphql/operations.js';
import type { GraphQLResponse } from '../graphql/response.js';
import { endpoint } from './query.js';

/** The responses of a subscription on one connection. Ends or throws when that closes, or when the signal aborts. */
export type Transport = <Result>(
  subscription: Subscription,
  signal: AbortSignal,
) => AsyncGenerator<GraphQLResponse<Result>>;

export async function* overSocket<Result>(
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
export async function* overEventStream<Result>(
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
