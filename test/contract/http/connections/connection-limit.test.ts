import { EventEmitter, once } from 'node:events';
import { Agent, request } from 'node:http';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Authenticator } from '../../../../src/auth/identity.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { permissions } from '../../../support/spaces.js';
import { type GatewayUnderTest, startGateway } from '../gateway-under-test.js';
import { openSocket } from '../raw-socket.js';

/** A listener of `pending` delays an authentication, until it calls the function that it gets. */
const authentications = new EventEmitter();

/** The token is the subject, which has all permissions. */
const believer: Authenticator = {
  identify: ({ authorization }) =>
    new Promise((resolve) => {
      const finish = () =>
        resolve({
          subject: authorization ?? '',
          permissions: new Set(permissions),
          claims: {},
          expiresAt: null,
        });
      if (!authentications.emit('pending', finish)) finish();
    }),
};

const max = 2;
let gateway: GatewayUnderTest;
let url: string;
beforeEach(async () => {
  gateway = await startGateway({ authenticator: believer, settings: { maxConnectionsPerSubject: max } });
  url = `${gateway.url}/graphql/stream`;
});
afterEach(() => gateway.stop());

const words = 'This user already has 2 open WebSockets and event streams: close one, then try again';
const refusal = {
  status: 429,
  body: {
    errors: [
      { message: words, extensions: { code: 'RATE_LIMITED', retryable: true, limit: 'connections', max } },
    ],
  },
};

interface Connection {
  /** Keeps a stream open: `fetch` cancels the unread body of a garbage-collected response. */
  readonly response?: Response;
  readonly close: () => void;
}

/** A way to hold a connection. Rejects with what the gateway says against it. */
type Open = (authorization: string) => Promise<Connection>;

async function openStream(headers: Record<string, string>, address = url): Promise<Connection> {
  const client = new AbortController();
  const response = await fetch(address, {
    headers: { accept: 'text/event-stream', ...headers },
    signal: client.signal,
  });
  if (response.status !== 200) throw await refusalIn(response);
  return { response, close: () => client.abort() };
}

const refusalIn = async (response: Response): Promise<Error> =>
  new Error('Refused', { cause: { status: response.status, body: JSON.parse(await response.text()) } });

const overSocket =
  (protocol: string): Open =>
  async (authorization) => {
    const socket = await openSocket(gateway.socketUrl, { protocols: [protocol] });
    socket.send({ type: 'connection_init', payload: { authorization } });
    const begun = await socket.next().catch(() => null);
    if (begun === null) throw new Error('Refused', { cause: await socket.closed });
    return { close: () => socket.close() };
  };

const ways: readonly { readonly name: string; readonly open: Open; readonly refused: object }[] = [
  ...['graphql-transport-ws', 'graphql-ws'].map((protocol) => ({
    name: protocol,
    open: overSocket(protocol),
    refused: { code: 1013, reason: words },
  })),
  {
    name: 'an event stream',
    open: (authorization) => {
      const query = encodeURIComponent('subscription { leadershipChanged { term } }');
      return openStream({ authorization }, `${url}?query=${query}`);
    },
    refused: refusal,
  },
];

describe.each(ways)('$name', ({ open, refused }) => {
  test.each(ways)(
    'finds no place beside two of $name, others do, and it does when one is closed',
    async (other) => {
      const held = [await other.open('anna'), await other.open('anna')];
      await expect(open('anna')).rejects.toHaveProperty('cause', refused);
      const others = await open('bert');
      held[0]?.close();
      const again = await waitFor('another connection is allowed', () => open('anna').catch(() => null));
      for (const { close } of [...held.slice(1), others, again]) close();
    },
  );
});

/** `begin` starts to connect as anna, and resolves to a function that disconnects. */
async function disconnectDuringAuthentication(begin: () => Promise<() => Promise<unknown>>): Promise<void> {
  const [[finish], disconnect] = await Promise.all([once(authentications, 'pending'), begin()]);
  await disconnect();
  // After another round trip the gateway has seen the disconnect, too.
  await fetch(`${gateway.url}/livez`);
  finish();
}

const openMax = () =>
  Promise.all(Array.from({ length: max }, () => overSocket('graphql-transport-ws')('anna')));

describe('a connection that closes during its authentication does not count:', () => {
  test.each(['graphql-transport-ws', 'graphql-ws'])('%s', async (protocol) => {
    await disconnectDuringAuthentication(async () => {
      const socket = await openSocket(gateway.socketUrl, { protocols: [protocol] });
      socket.send({ type: 'connection_init', payload: { authorization: 'anna' } });
      return () => {
        socket.close();
        return socket.closed;
      };
    });
    await expect(openMax()).resolves.toHaveLength(max);
  });

  test('an event stream', async () => {
    await disconnectDuringAuthentication(async () => {
      const headers = { accept: 'text/event-stream', authorization: 'anna' };
      const stream = request(`${url}?query=subscription{leadershipChanged{term}}`, { headers }).end();
      return () => once(stream.destroy(), 'error');
    });
    await expect(openMax()).resolves.toHaveLength(max);
  });
});

test('HTTP connections have a limit of their own for each subject: beyond it they close after the response', async () => {
  const agent = new Agent({ keepAlive: true });
  const ask = (authorization: string) =>
    new Promise<string | undefined>((resolve, reject) => {
      const headers = { authorization, 'content-type': 'application/json' };
      const options = { method: 'POST', agent, headers };
      request(`${gateway.url}/graphql`, options, (response) => {
        response.resume().on('end', () => resolve(response.headers.connection));
      })
        .on('error', reject)
        .end('{"query":"{ topology { term } }"}');
    });
  // In parallel, so that each has its own connection.
  const answers = await Promise.all(['anna', 'anna', 'anna', 'bert'].map(ask));
  expect(answers.filter((connection) => connection === 'close')).toHaveLength(1);
  expect(answers.at(-1)).toBe('keep-alive');
  const socket = await overSocket('graphql-transport-ws')('anna');
  socket.close();
  agent.destroy();
});
