import { type Client, TerminatedCloseEvent, createClient } from 'graphql-ws';
import { chooseBackoffMs } from '../src/client/backoff.js';
import { sleep } from '../src/client/time.js';
import { startResponseTimer } from './response-timer.js';

/** Returns the header for HTTP requests and for the `connection_init` message of a WebSocket. Empty without a token. */
export const buildAuthorizationHeader = (token: string | null): Record<string, string> =>
  token === null ? {} : { Authorization: `Bearer ${token}` };

export type SocketState = 'connected' | 'disconnected';

export interface ReconnectingClientOptions {
  /** HTTP URL of the GraphQL API. */
  readonly url: string;
  /** Resolves to the token for the next connection. Must not reject. */
  readonly getToken: () => Promise<string | null>;
  readonly onStateChange: (state: SocketState) => void;
  /** Called when the token is missing, invalid or expired. Returns true to connect again, because `getToken` may have another token. */
  readonly onTokenRejected: (token: string | null, reason: string) => boolean;
}

/** Connecting needs a timeout: if the gateway is frozen, its kernel still accepts the connection, but no reply ever comes. */
export const connectTimeoutMs = 4_000;
const pingIntervalMs = 5_000;
/** Detects dead connections, such as after a change of networks. */
const pongTimeoutMs = 2_000;

/** The WebSocket close code with which the gateway rejects a token. */
const forbiddenCloseCode = 4403;

export const reconnectBackoff = { firstMs: 200, maxMs: 3_000 };

export const waitBeforeReconnect = (retries: number): Promise<void> =>
  sleep(chooseBackoffMs(retries, reconnectBackoff));

/**
 * Creates a WebSocket client that always reconnects and then repeats its operations. Operations fail only with an error from the
 * gateway. After a rejected token that cannot be renewed, the client stays closed.
 */
export function createReconnectingClient(options: ReconnectingClientOptions): Client {
  const { url, getToken, onStateChange, onTokenRejected } = options;
  let token: string | null = null;
  let isTokenRejected = false;

  let state: SocketState | null = null;
  const setState = (next: SocketState) => {
    if (next === state) return;
    state = next;
    onStateChange(next);
  };

  // One timer guards whichever reply is due: the acknowledgment of the connection, or a pong.
  let stopTimer: (() => void) | undefined;
  const terminateAfter = (ms: number) => {
    stopTimer?.();
    stopTimer = startResponseTimer(ms, () => client.terminate());
  };

  const client = createClient({
    // The token is obtained before the socket opens, because the gateway waits only briefly for `connection_init`.
    async url() {
      token = await getToken();
      terminateAfter(connectTimeoutMs);
      return url.replace(/^http/, 'ws');
    },
    lazy: false,
    keepAlive: pingIntervalMs,
    retryAttempts: Infinity,
    shouldRetry: () => !isTokenRejected,
    connectionParams: () => buildAuthorizationHeader(token),
    retryWait: waitBeforeReconnect,
    // The `closed` listener below handles connection errors.
    onNonLazyError: () => {},
    on: {
      connected: () => {
        stopTimer?.();
        setState('connected');
      },
      ping: (received) => {
        // `received` is false if this client has sent the ping. A pong is then due.
        if (!received) terminateAfter(pongTimeoutMs);
      },
      pong: (received) => {
        if (received) stopTimer?.();
      },
      closed: (event) => {
        stopTimer?.();
        if (isTokenRejection(event)) {
          isTokenRejected = !onTokenRejected(token, event.reason);
          return;
        }
        setState('disconnected');
        // graphql-ws gives up after some close codes, such as 1011 from a proxy. Calling `terminate` forces a retry.
        if (!(event instanceof TerminatedCloseEvent)) client.terminate();
      },
    },
  });
  return client;
}

/** True for the close event of a missing, invalid or expired token. */
export function isTokenRejection(event: unknown): event is { readonly reason: string } {
  if (typeof event !== 'object' || event === null) return false;

  const isForbidden = 'code' in event && event.code === forbiddenCloseCode;
  const hasReason = 'reason' in event && typeof event.reason === 'string';
  return isForbidden && hasReason;
}
