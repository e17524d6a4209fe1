import { EventEmitter, once } from 'node:events';
import { ApolloClient, gql, type TypedDocumentNode } from '@apollo/client';
import { createClient } from 'graphql-sse';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { WebSocket } from 'ws';
import type { Authenticator } from '../../../src/auth/identity.js';
import { createApolloOptions } from '../../../src/client/apollo/apollo.js';
import { createFetch } from '../../../src/client/client.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { createSocketClient } from '../../support/clients.js';
import { FakeRecords } from '../../support/fakes/fake-records.js';
import { identityWith } from '../../support/fakes/identities.js';
import { declare } from '../../support/spaces.js';
import { createUnsignedToken } from '../../unit/client/unsigned-token.js';
import { type GatewayUnderTest, startGateway } from '../http/gateway-under-test.js';

interface Notes {
  readonly notes: { readonly nodes: readonly { readonly text: string }[] };
}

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
const tokenOf = (sub: string) => createUnsignedToken({ sub });
const authenticator: Authenticator = {
  identify({ authorization }) {
    const sub = ['ann', 'bob'].find((name) => authorization === `Bearer ${tokenOf(name)}`) ?? 'visitor';
    return { ...identityWith('notes:read', 'notes:write'), subject: sub, claims: { sub } };
  },
};

const selection = '{ notes { nodes { id text } } }';
const query: TypedDocumentNode<Notes> = gql(selection);
const liveQuery: TypedDocumentNode<Notes> = gql(`query @live ${selection}`);

let gateway: GatewayUnderTest;
let socket: ReturnType<typeof createSocketClient>;
let client: ApolloClient;
let user: string | null;
let network: 'open' | 'holding' | 'broken';
/** A held response emits `held`, and waits for `release`. */
let gate: EventEmitter;

const getToken = async () => (user === null ? null : tokenOf(user));

const fetchOverNetwork: typeof fetch = async (input, init) => {
  if (network === 'broken') throw new TypeError('Offline');
  const response = await fetch(input, init);
  if (network === 'holding') {
    network = 'open';
    gate.emit('held');
    await once(gate, 'release');
  }
  return response;
};

beforeEach(async () => {
  vi.stubGlobal('WebSocket', WebSocket);
  [user, network, gate] = ['ann', 'open', new EventEmitter()];
  const notes = ['ann', 'bob', 'visitor'].map((owner, at) => [at + 1, owner, `of ${owner}`]);
  gateway = await startGateway({ spaces, rows: new FakeRecords(spaces, { notes }), authenticator });
  socket = createSocketClient(gateway.socketUrl, getToken);
  const url = `${gateway.url}/graphql`;
  client = new ApolloClient(
    createApolloOptions({ url, getToken, socket, fetch: fetchOverNetwork, retryForMs: 0 }),
  );
});
afterEach(async () => {
  client.stop();
  await socket.dispose();
  await gateway.stop();
  vi.unstubAllGlobals();
});

function changeUser(next: string | null): void {
  user = next;
  socket.terminate();
}

/** Resolves when the response has reached the client's network, which holds it back. */
async function beginHeld(send: () => Promise<unknown>): Promise<{ readonly outcome: Promise<unknown> }> {
  network = 'holding';
  const outcome = send().catch((error: unknown) => error);
  await once(gate, 'held');
  return { outcome };
}

function editBobsNote(): void {
  const space = gateway.replicaSet.records.space('notes');
  const previous = space.rows.get(2) ?? null;
  const row = [2, 'bob', 'edited'];
  space.put(row);
  space.log.append(previous, row);
}

const listTexts = (data: Notes | undefined) => data?.notes.nodes.map(({ text }) => text).join();

function watch(document: TypedDocumentNode<Notes>) {
  const shown: (string | undefined)[] = [];
  const watcher = client.watchQuery({ query: document });
  const subscription = watcher.subscribe((result) =>
    shown.push(result.dataState === 'complete' ? listTexts(result.data) : undefined),
  );
  onTestFinished(() => subscription.unsubscribe());
  const waitUntilShown = (text: string) => waitFor(`"${text}" is shown`, () => shown.at(-1) === text);
  return { watcher, shown, waitUntilShown };
}

test.each([
  ['bob', 'of bob'],
  [null, 'of visitor'],
])("Apollo's cache does not give the rows of the previous user to %s", async (next, text) => {
  await client.query({ query });
  changeUser(next);
  expect(client.extract()).toEqual({});
  expect(listTexts((await client.query({ query })).data)).toBe(text);
});

test.each([
  ['alone', async () => {}],
  ['with resetStore', () => client.resetStore()],
])('after terminate %s, a live query shows only the next user, and stays live', async (_, finish) => {
  const { shown, waitUntilShown } = watch(liveQuery);
  await waitUntilShown('of ann');
  shown.length = 0;
  changeUser('bob');
  await finish();
  expect(shown.at(-1)).not.toBe('of ann');
  await waitUntilShown('of bob');
  editBobsNote();
  await waitUntilShown('edited');
  expect(shown).not.toContain('of ann');
});

test('a watched query drops the rows of the previous user although its refetch fails', async () => {
  const { watcher, waitUntilShown } = watch(query);
  await waitUntilShown('of ann');
  network = 'broken';
  changeUser('bob');
  expect(watcher.getCurrentResult().data).toBeUndefined();
  await waitFor('the refetch fails', () => watcher.getCurrentResult().error !== undefined);
  expect(watcher.getCurrentResult().data).toBeUndefined();
});

test('a query in flight fails, and an equal query of the next user gets its own rows', async () => {
  const { outcome } = await beginHeld(() => client.query({ query }));
  changeUser('bob');
  const { shown, waitUntilShown } = watch(query);
  gate.emit('release');
  expect(await outcome).toMatchObject({ errors: [{ extensions: { code: 'UNAUTHENTICATED' } }] });
  await waitUntilShown('of bob');
  expect(shown).not.toContain('of ann');
});

test('a mutation in flight has an unknown outcome, and writes nothing to the cache', async () => {
  const mutation = gql('mutation { updateNote(input: { id: 1, text: "secret" }) { note { id text } } }');
  const { outcome } = await beginHeld(() => client.mutate({ mutation }));
  changeUser('bob');
  gate.emit('release');
  expect(await outcome).toMatchObject({ errors: [{ extensions: { code: 'OUTCOME_UNKNOWN' } }] });
  expect(client.extract()).toEqual({});
});

test("a visitor's query in flight resolves, but does not stay in the cache of the user", async () => {
  user = null;
  const { outcome } = await beginHeld(() => client.query({ query }));
  changeUser('bob');
  gate.emit('release');
  expect(await outcome).toMatchObject({ data: { notes: { nodes: [{ text: 'of visitor' }] } } });
  expect(listTexts((await client.query({ query })).data)).toBe('of bob');
});

test.each([null, 'ann'])('a query after the change does not share the request of %s', async (previous) => {
  user = previous;
  const { outcome } = await beginHeld(() => client.query({ query }));
  changeUser('bob');
  const ofBob = client.query({ query });
  gate.emit('release');
  await outcome;
  expect(listTexts((await ofBob).data)).toBe('of bob');
});

test("without a socket, a query after resetStore does not share the visitor's request", async () => {
  user = null;
  client = new ApolloClient(
    createApolloOptions({ url: `${gateway.url}/graphql`, getToken, fetch: fetchOverNetwork }),
  );
  await beginHeld(() => client.query({ query }));
  user = 'bob';
  await client.resetStore();
  const ofBob = client.query({ query });
  gate.emit('release');
  expect(listTexts((await ofBob).data)).toBe('of bob');
});

test("the late response to a visitor never replaces the user's rows", async () => {
  user = null;
  const { outcome } = await beginHeld(() => client.query({ query: gql(`query Early ${selection}`) }));
  changeUser('bob');
  const { shown, waitUntilShown } = watch(query);
  await waitUntilShown('of bob');
  shown.length = 0;
  gate.emit('release');
  await outcome;
  expect(listTexts(client.readQuery({ query }) ?? undefined)).toBe('of bob');
  expect(shown).toEqual([]);
});

test('equal queries of one user still share a request', async () => {
  await client.query({ query });
  changeUser('bob');
  const { outcome } = await beginHeld(() => client.query({ query }));
  network = 'broken';
  const second = client.query({ query });
  gate.emit('release');
  expect(await second).toEqual(await outcome);
});

test('an event stream gets no further row of the previous user, and continues as the next user', async () => {
  user = 'bob';
  const fetchFn = createFetch({ getToken });
  const streams = createClient({ url: `${gateway.url}/graphql/stream`, fetchFn, retry: async () => {} });
  onTestFinished(() => streams.dispose());
  const results = streams.iterate<Notes>({ query: `query @live ${selection}` });
  expect(listTexts((await results.next()).value.data)).toBe('of bob');
  user = 'ann';
  editBobsNote();
  expect(listTexts((await results.next()).value.data)).toBe('of ann');
});
