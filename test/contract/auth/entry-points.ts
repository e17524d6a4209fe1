import type { GatewayUnderTest } from '../http/gateway-under-test.js';
import { openSocket } from '../http/raw-socket.js';

export interface Rejection {
  readonly code: string;
  readonly message: string;
}

export interface EntryPoint {
  readonly name: string;
  /** Resolves to null if the gateway accepts the token. */
  readonly connect: (
    gateway: Pick<GatewayUnderTest, 'url' | 'socketUrl'>,
    authorization: string | null,
  ) => Promise<Rejection | null>;
}

const query = '{ topology { term } }';
const headersOf = (authorization: string | null) => (authorization === null ? {} : { authorization });

async function rejectionIn(response: Response): Promise<Rejection | null> {
  const text = await response.text();
  if (response.status === 200) return null;
  const { errors } = JSON.parse(text);
  const [{ message, extensions }] = errors;
  const { code, retryable } = extensions;
  const statuses = { UNAUTHENTICATED: 401, AUTHENTICATION_UNAVAILABLE: 503 };
  if (Object.entries(statuses).every(([known, status]) => known !== code || status !== response.status)) {
    throw new Error(`${code} came with status ${response.status}`);
  }
  if ((retryable === true) !== (code === 'AUTHENTICATION_UNAVAILABLE'))
    throw new Error(`retryable is ${retryable}`);
  return { code, message };
}

const closeCodes: Readonly<Record<number, string>> = {
  4403: 'UNAUTHENTICATED',
  1013: 'AUTHENTICATION_UNAVAILABLE',
};

interface SocketOptions {
  readonly protocol: string;
  /** The part of the handshake with the token. */
  readonly by: 'upgrade' | 'first message';
}

const socketEntryPoint = ({ protocol, by }: SocketOptions): EntryPoint => ({
  name: `WebSocket ${protocol}, by ${by}`,
  async connect({ socketUrl }, authorization) {
    const credentials = headersOf(authorization);
    const socket = await openSocket(socketUrl, {
      protocols: [protocol],
      headers: by === 'upgrade' ? credentials : {},
    });
    socket.send({
      type: 'connection_init',
      payload: by === 'upgrade' ? {} : { Authorization: authorization },
    });
    let first: unknown = await socket.next().catch(() => null);
    if (isMessage(first) && first.type === 'connection_ack') {
      socket.close();
      await socket.closed;
      return null;
    }
    const { code, reason } = await socket.closed;
    return { code: closeCodes[code] ?? String(code), message: reason };
  },
});

const isMessage = (value: unknown): value is { readonly type: unknown } =>
  typeof value === 'object' && value !== null && 'type' in value;

export const entryPoints: readonly EntryPoint[] = [
  {
    name: 'POST /graphql',
    connect: async ({ url }, authorization) =>
      rejectionIn(
        await fetch(`${url}/graphql`, {
          method: 'POST',
          headers: { 'content-type': 'application/json', ...headersOf(authorization) },
          body: JSON.stringify({ query }),
        }),
      ),
  },
  {
    name: 'GET /graphql',
    connect: async ({ url }, authorization) =>
      rejectionIn(
        await fetch(`${url}/graphql?query=${encodeURIComponent(query)}`, {
          headers: headersOf(authorization),
        }),
      ),
  },
  {
    name: 'an event stream',
    connect: async ({ url }, authorization) =>
      rejectionIn(
        await fetch(`${url}/graphql/stream?query=${encodeURIComponent(query)}`, {
          headers: { accept: 'text/event-stream', ...headersOf(authorization) },
        }),
      ),
  },
  socketEntryPoint({ protocol: 'graphql-transport-ws', by: 'first message' }),
  socketEntryPoint({ protocol: 'graphql-transport-ws', by: 'upgrade' }),
  socketEntryPoint({ protocol: 'graphql-ws', by: 'first message' }),
  socketEntryPoint({ protocol: 'graphql-ws', by: 'upgrade' }),
];
