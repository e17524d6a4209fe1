import { gql } from '@apollo/client';
import { type Client, createClient } from 'graphql-ws';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { WebSocket } from 'ws';
import type { Authenticator } from '../../../src/auth/identity.js';
import { createSocket, createSocketOptions } from '../../../src/client/client.js';
import { createApolloClient } from '../../support/clients.js';
import { FakeRecords } from '../../support/fakes/fake-records.js';
import { identityWith } from '../../support/fakes/identities.js';
import { declare } from '../../support/spaces.js';
import { createUnsignedToken } from '../../unit/client/unsigned-token.js';
import { type GatewayUnderTest, startGateway } from '../http/gateway-under-test.js';

const spaces = declare({
  notes: {
    read: { owner: { claim: 'sub' } },
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'owner', type: 'string', index: true },
      { name: 'text', type: 'string' },
    ],
  },
});
const authenticator: Authenticator = {
  identify({ authorization }) {
    const sub = authorization === `Bearer ${createUnsignedToken({ sub: 'ann' })}` ? 'ann' : 'bob';
    return { ...identityWith('notes:read'), subject: sub, claims: { sub } };
  },
};
const selection = '{ notes { nodes { id text } } }';
const liveQuery = `query @live ${selection}`;

let gateway: GatewayUnderTest;
let user: string;
/** For each result that has crossed the network. */
let kinds: ('patch' | 'whole')[];

class RecordingSocket extends WebSocket {
  constructor(url: string, protocol: string) {
    super(url, protocol);
    this.on('message', (data: Buffer) => {
      const { type, payload } = JSON.parse(data.toString());
      if (type === 'next') kinds.push('patch' in payload ? 'patch' : 'whole');
    });
  }
}

beforeEach(async () => {
  vi.stubGlobal('WebSocket', RecordingSocket);
  user = 'ann';
  kinds = [];
  const notes = Array.from({ length: 20 }, (_, at) => [at + 1, at < 10 ? 'ann' : 'bob', `Note ${at + 1}`]);
  gateway = await startGateway({ spaces, rows: new FakeRecords(spaces, { notes }), authenticator });
  // Unlike `afterEach`, this runs after the clients have closed.
  onTestFinished(() => gateway.stop());
});
afterEach(() => void vi.unstubAllGlobals());

const getToken = () => createUnsignedToken({ sub: user });
const getSettings = () => ({ url: gateway.socketUrl, getToken });

function keep(socket: Client): Client {
  onTestFinished(() => socket.dispose());
  return socket;
}

function edit(text: string): void {
  const id = user === 'ann' ? 1 : 11;
  const space = gateway.replicaSet.records.space('notes');
  const previous = space.rows.get(id) ?? null;
  space.put([id, user, text]);
  space.log.append(previous, [id, user, text]);
}

async function readFresh(): Promise<object> {
  const { body } = await gateway.post(selection, undefined, { authorization: `Bearer ${getToken()}` });
  return Object(body.data);
}

test.each([
  ['query @live', liveQuery, (data: object) => data],
  ['subscription { live }', `subscription { live ${selection} }`, (data: object) => ({ live: data })],
])(
  '%s has whole results from patches, also after a reconnect and a change of user',
  async (_, query, wrap) => {
    const socket = keep(createSocket(createClient, getSettings()));
    const results = socket.iterate({ query });
    const changeUser = () => {
      user = 'bob';
      socket.terminate();
    };
    const steps = [
      () => {},
      () => edit('a'),
      () => socket.terminate(),
      () => edit('b'),
      changeUser,
      () => edit('c'),
    ];
    for (const step of steps) {
      step();
      expect((await results.next()).value).toEqual({ data: wrap(await readFresh()) });
    }
    expect(kinds).toEqual(['whole', 'patch', 'whole', 'patch', 'whole', 'patch']);
  },
);

test('patches go on after a release', async () => {
  const results = keep(createSocket(createClient, getSettings())).iterate({ query: liveQuery });
  expect((await results.next()).value).toEqual({ data: await readFresh() });
  await gateway.server.api.replace({ spaces }, async () => {});
  expect((await results.next()).value).toEqual({ data: await readFresh() });
  edit('a');
  expect((await results.next()).value).toEqual({ data: await readFresh() });
  expect(kinds).toEqual(['whole', 'patch', 'patch']);
});

test('Apollo shows whole results from patches', async () => {
  const client = createApolloClient(
    `${gateway.url}/graphql`,
    keep(createSocket(createClient, getSettings())),
  );
  onTestFinished(() => client.stop());
  const watcher = client.watchQuery({ query: gql(liveQuery) });
  const subscription = watcher.subscribe(() => {});
  onTestFinished(() => subscription.unsubscribe());
  for (const step of [() => {}, () => edit('a'), () => edit('b')]) {
    step();
    await expect
      .poll(() => watcher.getCurrentResult().data, { timeout: 10_000 })
      .toMatchObject(await readFresh());
  }
  expect(kinds).toEqual(['whole', 'patch', 'patch']);
});

test.each([
  ['createSocketOptions', () => createClient(createSocketOptions(getSettings()))],
  ['patches: false', () => createSocket(createClient, { ...getSettings(), patches: false })],
])('a client with %s gets whole results, although it shares its query', async (_, connect) => {
  const sockets = [connect(), createSocket(createClient, getSettings())];
  const streams = sockets.map((socket) => keep(socket).iterate({ query: liveQuery }));
  for (const step of [() => {}, () => edit('a')]) {
    step();
    for (const results of streams) expect((await results.next()).value).toEqual({ data: await readFresh() });
  }
  expect(kinds.toSorted()).toEqual(['patch', 'whole', 'whole', 'whole']);
});
