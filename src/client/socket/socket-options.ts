import { chooseBackoffMs } from '../backoff.js';
import { isObject, type JsonObject } from '../json.js';
import { createIdempotencyKey } from '../operation.js';
import { assertNoOtherOptions } from '../options.js';
import { defaultTimeoutMs, sleep } from '../time.js';
import type { TokenOptions } from '../tokens.js';
import { Connection } from './connection.js';
import { MessageRewriter } from './messages.js';
import { Session } from './session.js';
import { backoffLimits } from './socket-operation.js';

/** The argument of `createSocketOptions`. If `getToken` throws, the event `closed` has the reason, and the client tries again. */
export interface SocketSettings extends TokenOptions {
  /** The gateway's `/graphql`, with `http`, `https`, `ws` or `wss`. On a page, the URL can be relative. */
  readonly url: string | URL;
}

/** Options for `createClient` of graphql-ws. Add others beside them, and add listeners with `client.on`. */
export interface SocketOptions {
  readonly url: () => Promise<string>;
  readonly connectionParams: () => Promise<Record<string, string>>;
  readonly generateID?: (request: unknown) => string;
  readonly keepAlive: number;
  readonly connectionAckWaitTimeout: number;
  readonly retryAttempts: number;
  readonly shouldRetry: (event: unknown) => boolean;
  readonly retryWait: (retries: number) => Promise<void>;
  readonly jsonMessageReplacer: (this: object, key: string, value: unknown) => unknown;
  readonly jsonMessageReviver: (key: string, value: unknown) => unknown;
  readonly on: {
    readonly opened: (socket: unknown) => void;
    readonly connected: () => void;
    readonly closed: () => void;
    readonly ping: (isReceived: boolean) => void;
    readonly pong: (isReceived: boolean) => void;
  };
}

/** Together, these detect a broken connection as fast as a request over HTTP does. */
const pingIntervalMs = 10_000;
const pongTimeoutMs = 5_000;

const refusedTokenCloseCode = 4403;

/**
 * Creates the options for one graphql-ws client. The client reconnects without end, renews a refused token, resumes a
 * subscription to changes without a gap, and applies no mutation twice. Queries and mutations fail if their user changes.
 * All operations fail if a renewed token is refused too.
 */
export function createSocketOptions(settings: SocketSettings): SocketOptions {
  return setUpSocket(settings).options;
}

/** Returns the options of one graphql-ws client, and the rewriter that knows its operations. */
export function setUpSocket(settings: SocketSettings): { options: SocketOptions; rewriter: MessageRewriter } {
  const { url, getToken, userClaims, ...others } = settings;
  const advice =
    'write createSocket((options) => createClient({ ...options, otherOption }), { url, getToken, userClaims, deadlineMs })';
  assertNoOtherOptions('createSocketOptions', others, advice);
  const socketUrl = parseSocketUrl(url);
  const session = new Session({ getToken, userClaims });
  const connection = new Connection();
  const rewriter = new MessageRewriter(connection, session);
  let tokenFailure: string | null = null;

  const options: SocketOptions = {
    // The token is fetched before the socket opens, because the gateway waits only 3 s for the first message.
    async url() {
      try {
        await session.prepareConnection();
        tokenFailure = null;
      } catch (error) {
        tokenFailure = `No token: ${String(error)}`;
      }
      return socketUrl;
    },
    async connectionParams(): Promise<Record<string, string>> {
      if (tokenFailure !== null) {
        // An exception would end all operations, and empty parameters would run them as a visitor.
        connection.terminate(tokenFailure);
        // This invalid token is sent only if the application has replaced `on`, so that the socket is still open.
        return { Authorization: 'Bearer' };
      }
      const { authorization } = session.credentials;
      return authorization === null ? {} : { Authorization: authorization };
    },
    // No other hook runs when an operation begins without a connection.
    generateID(request) {
      const id = createIdempotencyKey();
      if (isObject(request)) rewriter.register(id, request);
      return id;
    },
    keepAlive: pingIntervalMs,
    connectionAckWaitTimeout: defaultTimeoutMs,
    retryAttempts: Infinity,
    // By default a refused connection is final, as during a restart of the gateway.
    shouldRetry(event) {
      if (!isObject(event) || event['code'] !== refusedTokenCloseCode) return true;
      if (tokenFailure !== null) return true;
      session.noteRefused();
      // graphql-ws passes the error to each open operation.
      if (session.credentials.origin === 'renewal')
        throw new Error(`The gateway has refused a fresh token too: ${String(event['reason'])}`, {
          cause: event,
        });
      return true;
    },
    retryWait: (retries) => sleep(chooseBackoffMs(retries, backoffLimits)),
    jsonMessageReplacer: createRootReplacer((message) => rewriter.rewriteOutgoing(message)),
    // Data can have an empty key too, but not the random id of an open operation.
    jsonMessageReviver: (key, value) =>
      key === '' && isObject(value) ? rewriter.rewriteIncoming(value) : value,
    on: {
      opened: (socket) => connection.noteOpened(socket),
      connected: () => session.noteAccepted(),
      closed() {
        connection.noteClosed();
        session.noteClosed();
      },
      ping(isReceived) {
        if (!isReceived)
          connection.setTimer('pong', { delayMs: pongTimeoutMs, run: () => connection.terminate('No pong') });
      },
      pong(isReceived) {
        if (isReceived) connection.clearTimer('pong');
      },
    },
  };
  return { options, rewriter };
}

function parseSocketUrl(url: unknown): string {
  const location: unknown = Reflect.get(globalThis, 'location');
  const base = isObject(location) ? String(location['href']) : undefined;
  const invalid = new TypeError(
    `url must be like "https://api.example.com/graphql", not ${JSON.stringify(url)}`,
  );
  if (typeof url !== 'string' && !(url instanceof URL)) throw invalid;

  let parsed: URL;
  try {
    parsed = new URL(url, base);
  } catch {
    throw invalid;
  }
  if (!/^(http|ws)s?:$/.test(parsed.protocol)) throw invalid;
  parsed.hash = '';
  return parsed.href.replace(/^http/, 'ws');
}

/** Creates a replacer for `JSON.stringify` that rewrites only the whole message. An empty key in a variable is no message. */
function createRootReplacer(
  rewrite: (message: JsonObject) => JsonObject,
): SocketOptions['jsonMessageReplacer'] {
  const visited = new WeakSet<object>();
  return function replace(key, value) {
    if (!isObject(value)) return value;
    const isRoot = key === '' && !visited.has(this);
    visited.add(value);
    return isRoot ? rewrite(value) : value;
  };
}
