import type { Client } from 'graphql-ws';
import { createSocketClient } from '../../socket-client.js';
import { rejectToken, tokenState } from '../../token-store.js';
import type { Subscription } from '../graphql/operations.js';
import { ApiError, type GraphQLResponse, noResponse, readResponse } from '../graphql/response.js';
import { endpoint } from './query.js';
import { overEventStream } from './transports.js';

/** The next read finds what no event reports, such as a dead event stream. */
const maxWaitMs = 15_000;

/** Waits for changes of rows: over one WebSocket, or over an event stream while that is not connected. */
export class ChangeWatcher {
  #socket: Client | null = null;
  #isSocketDown = false;
  #endWait = (): void => {};

  /** Stays connected until the signal aborts. */
  start(signal: AbortSignal): void {
    const { token } = tokenState();
    const socket = createSocketClient({
      url: endpoint.href,
      token,
      onTokenRejected: (reason) => rejectToken(token, reason),
      onStateChange: (state) => {
        const wasDown = this.#isSocketDown;
        this.#isSocketDown = state === 'disconnected';
        if (this.#isSocketDown !== wasDown) this.wake();
      },
    });
    this.#socket = socket;
    document.addEventListener('visibilitychange', () => this.wake(), { signal });
    // `dispose` rejects if the socket is just failing to connect.
    signal.addEventListener('abort', () => void Promise.allSettled([socket.dispose()]));
  }

  /** Ends the current wait. */
  wake(): void {
    this.#endWait();
  }

  /**
   * Resolves to true at the first event or expired cursor, and to false if the wait ends without one. A hidden tab only waits
   * until it is visible. Rejects with ApiError.
   */
  async waitForChange(subscriptions: readonly Subscription[], signal: AbortSignal): Promise<boolean> {
    if (signal.aborted) return false;
    const ended = new AbortController();
    const woken = new Promise<false>((resolve) => (this.#endWait = () => resolve(false)));
    signal.addEventListener('abort', this.#endWait, { signal: ended.signal });
    const timer = document.hidden ? undefined : setTimeout(this.#endWait, maxWaitMs);
    try {
      const responses = document.hidden ? [] : this.#firstResponses(subscriptions, ended.signal);
      const response = await Promise.race([woken, ...responses]);
      if (response !== false) readResponse(response);
      return response !== false;
    } catch (error) {
      if (!(error instanceof ApiError)) throw noResponse('The subscription has failed', error);
      if (error.code !== 'CURSOR_EXPIRED') throw error;
      return true;
    } finally {
      clearTimeout(timer);
      ended.abort();
    }
  }

  #firstResponses(all: readonly Subscription[], signal: AbortSignal): Promise<GraphQLResponse<unknown>>[] {
    const socket = this.#socket;
    // Each event stream takes one of the six HTTP/1.1 connections to a host, so only the first subscription gets one.
    if (socket === null || this.#isSocketDown)
      return all.slice(0, 1).map(async (each) => (await overEventStream(each, signal).next()).value ?? {});
    return all.map(
      (each) =>
        new Promise((resolve) => {
          const unsubscribe = socket.subscribe(each, {
            next: resolve,
            error: (errors) => resolve(Array.isArray(errors) ? { errors } : {}),
            complete: () => resolve({}),
          });
          signal.addEventListener('abort', unsubscribe);
        }),
    );
  }
}
