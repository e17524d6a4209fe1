import { type Client, TerminatedCloseEvent, createClient } from 'graphql-ws';

/** For HTTP requests and for `connection_init`. */
export const authorizationHeader = (token: string | null): Record<string, string> =>
  token === null ? {} : { Authorization: `Bearer ${token}` };

export type SocketState = 'connected' | 'disconnected';

export interface SocketOptions {
  /** HTTP URL of the GraphQL API. */
  readonly url: string;
  readonly token: string | null;
  readonly onStateChange: (state: SocketState) => void;
  /** Called once, when the token is missing, invalid or expired. */
  readonly onTokenRejected: (reason: string) => void;
}

/** The kernel accepts connections for a frozen gateway, so connecting needs a timeout. */
export const connectTimeoutMs = 4_000;
const pingIntervalMs = 5_000;
/** Detects dead connections, such as after a change of networks. */
const pongTimeoutMs = 2_000;

/** Exponential backoff from 150 ms to 3 s with 25 % jitter. `random` is from 0 to 1. */
export const backoffMs = (retries: number, random: number): number =>
  Math.min(3_000, 150 * 2 ** retries) * (0.75 + random / 2);

export const backoff = (retries: number): Promise<void> =>
  new Promise((resolve) => setTimeout(resolve, backoffMs(retries, Math.random())));

/**
 * A WebSocket client that always reconnects and then repeats its operations. Operations fail only with an error from the
 * gateway. After a rejected token the client stays closed: create another one for the next token.
 */
export function createSocketClient(options: SocketOptions): Client {
  const { url, token, onStateChange, onTokenRejected } = options;
  let isTokenRejected = false;
  let state: SocketState | null = null;
  const setState = (next: SocketState) => {
    if (next === state) return;
    state = next;
    onStateChange(next);
  };
  let timeout: ReturnType<typeof setTimeout> | undefined;
  const terminateAfter = (ms: number) => {
    clearTimeout(timeout);
    timeout = setTimeout(() => client.terminate(), ms);
  };
  const client = createClient({
    url: url.replace(/^http/, 'ws'),
    lazy: false,
    keepAlive: pingIntervalMs,
    retryAttempts: Infinity,
    shouldRetry: () => !isTokenRejected,
    connectionParams: authorizationHeader(token),
    retryWait: backoff,
    // `closed` handles it.
    onNonLazyError: () => {},
    on: {
      connecting: () => terminateAfter(connectTimeoutMs),
      connected: () => {
        clearTimeout(timeout);
        setState('connected');
      },
      ping: (received) => {
        if (!received) terminateAfter(pongTimeoutMs);
      },
      pong: (received) => {
        if (received) clearTimeout(timeout);
      },
      closed: (event) => {
        clearTimeout(timeout);
        if (isTokenRejection(event)) {
          isTokenRejected = true;
          return onTokenRejected(event.reason);
        }
        setState('disconnected');
        // graphql-ws does not retry after some close codes, such as 1011 of a proxy, but always after `terminate`.
        if (!(event instanceof TerminatedCloseEvent)) client.terminate();
      },
    },
  });
  return client;
}

/** True for the close event of a missing, invalid or expired token. */
export const isTokenRejection = (event: unknown): event is { readonly reason: string } =>
  typeof event === 'object' &&
  event !== null &&
  'code' in event &&
  event.code === 4403 &&
  'reason' in event &&
  typeof event.reason === 'string';
