import { createClient } from 'graphql-ws';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { createSocket, createSocketOptions, type SocketOptions } from '../../../src/client/client.js';
import { sleep } from '../../../src/client/time.js';
import { createUnsignedToken } from './unsigned-token.js';

interface Message {
  readonly type: string;
  readonly id?: string;
  readonly payload?: { readonly query: string; readonly extensions?: Record<string, unknown> };
}

let sockets: FakeSocket[];
/** The `subscribe` messages of all connections. */
let sent: Message[];
let acceptsTokens: boolean;

/** Accepts the connection, and responds to nothing else, not even to `close`. */
class FakeSocket {
  static readonly CONNECTING = 0;
  static readonly OPEN = 1;
  static readonly CLOSING = 2;
  static readonly CLOSED = 3;
  readyState: number = FakeSocket.OPEN;
  onopen?: () => void;
  onmessage?: (event: object) => void;
  onclose?: (event: object) => void;

  constructor() {
    sockets.push(this);
    setTimeout(() => this.onopen?.());
  }

  send(text: string): void {
    const message: Message = JSON.parse(text);
    if (message.type === 'subscribe') sent.push(message);
    if (message.type === 'connection_init')
      setTimeout(() => (acceptsTokens ? reply('connection_ack') : refuseToken()));
  }

  close(): void {
    this.readyState = FakeSocket.CLOSING;
  }
}

beforeEach(() => {
  [sockets, sent] = [[], []];
  acceptsTokens = true;
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance', 'Date'] });
});
afterEach(() => void vi.useRealTimers());

function reply(type: string, payload?: object): void {
  const id = payload && sent.at(-1)?.id;
  sockets.at(-1)?.onmessage?.({ data: JSON.stringify({ type, id, payload }) });
}

const refuseToken = () => sockets.at(-1)?.onclose?.({ code: 4403, reason: 'Expired' });

async function reconnect(): Promise<void> {
  sockets.at(-1)?.onclose?.({ code: 1006, reason: '' });
  await vi.advanceTimersByTimeAsync(200);
}

async function start(query: string, variables: Record<string, unknown> = {}) {
  const client = createClient({
    ...createSocketOptions({ url: 'http://127.0.0.1/graphql' }),
    webSocketImpl: FakeSocket,
  });
  const received: unknown[] = [];
  const receive = (value: unknown) => void received.push(value);
  const stop = client.subscribe({ query, variables }, { next: receive, error: receive, complete() {} });
  await vi.advanceTimersByTimeAsync(10);
  return { received, stop };
}

const stopping = [{ message: 'Stopping', extensions: { code: 'CLUSTER_UNAVAILABLE', retryable: true } }];
const unknown = [{ extensions: { code: 'OUTCOME_UNKNOWN' } }];

test('a mutation keeps its key after a reconnect, and a refusal does not hide the first attempt', async () => {
  const { received } = await start('mutation { add }');
  await reconnect();
  const [first, second] = sent.map(({ payload }) => payload?.extensions);
  expect(first).toEqual({ idempotencyKey: expect.any(String) });
  expect(second).toEqual({ ...first, idempotencyKeyAgeMs: expect.any(Number) });
  reply('error', [{ message: 'No', extensions: { code: 'FORBIDDEN' } }]);
  expect(received).toMatchObject([unknown]);
});

test('a mutation is not sent again after a sleep', async () => {
  const { received } = await start('mutation { add }');
  vi.setSystemTime(Date.now() + 3_600_000);
  await reconnect();
  expect(sent[1]?.payload).toEqual({ query: '{ __typename }' });
  reply('next', { data: { __typename: 'Query' } });
  expect(received).toMatchObject([{ errors: unknown }]);
});

test('a subscription resumes after a silent connection and a refusal, until it is stopped', async () => {
  const { received, stop } = await start('subscription { aChanged { cursor } }');
  reply('next', { data: { aChanged: { cursor: 'c1' } } });
  await vi.advanceTimersByTimeAsync(15_200);
  expect(sockets).toHaveLength(2);
  reply('error', stopping);
  await vi.advanceTimersByTimeAsync(1_000);
  reply('error', stopping);
  stop();
  await vi.advanceTimersByTimeAsync(1_000);
  expect(sent.map(({ payload }) => payload?.extensions?.['resumeAfter'])).toEqual([undefined, 'c1', 'c1']);
  expect(received).toHaveLength(1);
});

test('a variable that looks like a message stays as it is', async () => {
  const variables = { '': { type: 'subscribe', id: '1', payload: { query: 'mutation { add }' } } };
  await start('{ a }', variables);
  expect(sent[0]?.payload).toEqual({ query: '{ a }', variables });
});

test.each(['/graphql', 'localhost:4000'])('the URL %s is refused outside a page', (url) => {
  expect(() => createSocketOptions({ url })).toThrow('url must be like');
});

test('an operation outlives its tokens, and fails only if a fresh token is refused', async () => {
  const { received } = await start('subscription { aChanged { cursor } }');
  for (acceptsTokens of [true, true, false]) {
    expect(received).toEqual([]);
    refuseToken();
    await vi.advanceTimersByTimeAsync(1_000);
  }
  expect(received).toMatchObject([{ message: 'The gateway has refused a fresh token too: Expired' }]);
});

const url = 'http://127.0.0.1/graphql';
const add = { query: 'mutation { add }' };
const connect = (options: SocketOptions) => createClient({ ...options, webSocketImpl: FakeSocket });
const getTokenSlowly = () => sleep(1_000).then(() => 'token');
const countMutations = () => sent.filter(({ payload }) => payload?.query === add.query).length;

test.each([
  { afterMs: 0, count: 0, code: 'UNAUTHENTICATED' },
  { afterMs: 10, count: 1, code: 'OUTCOME_UNKNOWN' },
])(
  'a mutation that was sent $count times ends with $code when the user changes',
  async ({ afterMs, count, code }) => {
    let sub = 'ann';
    const client = connect(createSocketOptions({ url, getToken: () => createUnsignedToken({ sub }) }));
    const results = client.iterate(add);
    await vi.advanceTimersByTimeAsync(afterMs);
    sub = 'bob';
    client.terminate();
    await vi.advanceTimersByTimeAsync(200);
    reply('next', { data: { __typename: 'Query' } });
    expect((await results.next()).value).toMatchObject({ errors: [{ extensions: { code } }] });
    expect(countMutations()).toBe(count);
  },
);

test('an operation does not use the connection of the previous user', async () => {
  let sub = 'ann';
  const client = connect(createSocketOptions({ url, getToken: () => createUnsignedToken({ sub }) }));
  client.iterate({ query: 'subscription { a }' });
  await vi.advanceTimersByTimeAsync(10);
  sub = 'bob';
  client.iterate(add);
  await vi.advanceTimersByTimeAsync(200);
  expect(sockets).toHaveLength(2);
  expect(sent.slice(1).map(({ payload }) => payload?.query)).toEqual(['subscription { a }', add.query]);
});

test.each([
  { deadlineMs: 500, count: 0, code: 'DEADLINE_EXCEEDED' },
  { deadlineMs: 3_000, count: 1, code: 'OUTCOME_UNKNOWN' },
])(
  'a mutation that was sent $count times ends with $code at its deadline',
  async ({ deadlineMs, count, code }) => {
    const results = createSocket(connect, { url, getToken: getTokenSlowly, deadlineMs }).iterate(add);
    await vi.advanceTimersByTimeAsync(deadlineMs);
    expect((await results.next()).value).toMatchObject({ errors: [{ extensions: { code } }] });
    await vi.advanceTimersByTimeAsync(5_000);
    expect(countMutations()).toBe(count);
  },
);

test('a mutation has one result if the connection breaks before its completion', async () => {
  const { received } = await start(add.query);
  reply('next', { data: { add: 1 } });
  await reconnect();
  reply('next', { data: { add: 1 } });
  expect(received).toHaveLength(1);
});
