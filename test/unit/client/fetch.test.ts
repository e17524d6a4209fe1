import { ApolloClient, gql } from '@apollo/client';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { createApolloOptions } from '../../../src/client/apollo/apollo.js';
import { createFetch, type FetchOptions, type GetToken } from '../../../src/client/client.js';
import { findOperationKind } from '../../../src/client/operation.js';
import { sleep } from '../../../src/client/time.js';
import { createUnsignedToken } from './unsigned-token.js';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance', 'Date'] }));
afterEach(() => void vi.useRealTimers());

type Reply = () => Response | Promise<Response>;

const url = 'http://127.0.0.1/graphql';
const mutation = { query: 'mutation { add { id } }' };
const added = { data: { add: { id: '1' } } };
const unknown = { errors: [{ extensions: { code: 'OUTCOME_UNKNOWN' } }] };
const headers = { 'content-type': 'application/json' };
const post = (operation: object): RequestInit => ({
  method: 'POST',
  headers,
  body: JSON.stringify(operation),
});

const succeed: Reply = () => Response.json(added);
const disconnect: Reply = () => Promise.reject(new TypeError('Failed to fetch'));
const fallBack = (): Promise<string> => sleep(1_000).then(() => 'new');
const hang = (): Promise<never> => new Promise(() => {});
const refuse =
  (status: number, extensions: object): Reply =>
  () =>
    Response.json(
      { errors: [{ message: 'nothing was applied', extensions }] },
      { status, headers: { 'www-authenticate': 'Bearer' } },
    );
const failField =
  (extensions: object, data: object = {}): Reply =>
  () =>
    Response.json({
      data: { add: null, ...data },
      errors: [{ message: 'nothing was applied', path: ['add'], extensions }],
    });
const unavailable = { code: 'CLUSTER_UNAVAILABLE', retryable: true };
const refuseToken = refuse(401, { code: 'UNAUTHENTICATED' });
const refuseAfter =
  (delayMs: number): Reply =>
  () =>
    new Promise((resolve) => setTimeout(() => resolve(refuseToken()), delayMs));
const limitRate = refuse(429, { code: 'RATE_LIMITED', retryable: true, retryAfterMs: 20_000 });
const postpone =
  (responseHeaders: Record<string, string>): Reply =>
  () =>
    new Response('Busy', { status: 503, headers: responseHeaders });

/** Moves only the wall clock, as the sleep of a laptop does. */
const stepWallClock = (stepMs: number): void => void vi.setSystemTime(Date.now() + stepMs);

/** Runs the timers until the promise settles. */
async function settle<Value>(promise: Promise<Value>): Promise<Value> {
  const state = { isSettled: false };
  void Promise.allSettled([promise]).then(() => (state.isSettled = true));
  while (!state.isSettled) await vi.advanceTimersToNextTimerAsync();
  return promise;
}

/** A client whose attempts get these replies. The last reply repeats. */
function connect(replies: readonly Reply[], options: FetchOptions = {}) {
  const sent: { headers: Headers; atMs: number; extensions?: Record<string, unknown> }[] = [];
  const startedAt = performance.now();
  const fetch = createFetch({
    ...options,
    async fetch(input, init) {
      const request = new Request(input, init);
      const { extensions } = JSON.parse((await request.text()) || '{}');
      const reply = replies[sent.length] ?? replies.at(-1) ?? hang;
      sent.push({ headers: request.headers, atMs: performance.now() - startedAt, extensions });
      return reply();
    },
  });
  const ask = async (operation: object = mutation) => (await settle(fetch(url, post(operation)))).json();
  const listKeys = () => [...new Set(sent.map(({ extensions }) => extensions?.['idempotencyKey']))];
  return { fetch, ask, sent, listKeys };
}

test.each<[string, Reply]>([
  ['a broken connection', disconnect],
  ['silence', hang],
  ['the page of a proxy', () => new Response('<h1>Bad Gateway</h1>', { status: 502 })],
  ['the JSON of a proxy', refuse(504, {})],
  ['a body that ends early', () => new Response('{"data":{"a', { headers })],
  [
    'a body that breaks',
    () => new Response(new ReadableStream({ pull: (body) => body.error(new TypeError()) })),
  ],
  ['a body that stalls', () => new Response(new ReadableStream())],
  ['OUTCOME_UNKNOWN', failField({ code: 'OUTCOME_UNKNOWN', retryable: true })],
])('after %s, a mutation is retried with its key and the age of the key', async (_, fault) => {
  const { ask, sent, listKeys } = connect([fault, succeed]);
  expect(await ask()).toEqual(added);
  expect(listKeys()).toEqual([expect.any(String)]);
  expect(sent[1]?.extensions?.['idempotencyKeyAgeMs']).toBeGreaterThanOrEqual(sent[1]?.atMs ?? NaN);
  expect(vi.getTimerCount()).toBe(0);
});

describe.each<[string, Reply]>([
  ['a refused token', refuseToken],
  ['a rate limit', limitRate],
  ['an unavailable cluster', failField(unavailable)],
  ['a missing permission', failField({ code: 'FORBIDDEN' })],
  ['a refusal by a proxy', () => Response.json({}, { status: 403 })],
])('%s', (_, refusal) => {
  const options = { getToken: () => 'token' };

  test('is reported as it is', async () => {
    expect(await connect([refusal], options).ask()).toEqual(await (await refusal()).json());
  });

  test('is an unknown outcome after a lost response', async () => {
    const { ask, sent } = connect([disconnect, refusal], options);
    const message = expect.not.stringContaining('nothing was applied');
    expect(await ask()).toMatchObject({ errors: [{ message, extensions: { code: 'OUTCOME_UNKNOWN' } }] });
    expect(sent.at(-1)?.atMs).toBeLessThanOrEqual(30_000);
  });
});

test('a refusal by the leader settles a lost response', async () => {
  const extensions = { code: 'CONSTRAINT_VIOLATED' };
  expect(await connect([disconnect, failField(extensions)]).ask()).toMatchObject({
    errors: [{ extensions }],
  });
});

test('a failed retry does not hide the mutations that were applied', async () => {
  const data = { first: { id: '1' } };
  const partial = failField(unavailable, data);
  expect(await connect([partial, limitRate]).ask()).toMatchObject({
    data,
    errors: [{ extensions: unavailable }],
  });
  expect(await connect([partial, disconnect]).ask()).toMatchObject({ data, ...unknown });
  const extensions = { ...unavailable, applied: true };
  expect(await connect([failField(extensions), disconnect]).ask()).toMatchObject({
    errors: [{ extensions }],
  });
});

test('a retry waits for the rate limit', async () => {
  const { ask, sent } = connect([limitRate, succeed]);
  await ask();
  expect(sent[1]?.atMs).toBeGreaterThan(20_000);
});

test.each([
  ['by the clock of the proxy', 'Sun, 06 Nov 1994 08:49:47 GMT', { date: 'Sun, 06 Nov 1994 08:49:37 GMT' }],
  ['by the own clock', 'Thu, 01 Jan 2026 00:00:10 GMT', {}],
  ['in the format of RFC 850', 'Thursday, 01-Jan-26 00:00:10 GMT', {}],
  ['in the format of asctime', 'Thu Jan  1 00:00:10 2026', {}],
])('a retry waits for the date in Retry-After, %s', async (_, retryAfter, others) => {
  vi.setSystemTime('2026-01-01T00:00:00Z');
  const { ask, sent } = connect([postpone({ 'retry-after': retryAfter, ...others }), succeed]);
  expect(await ask()).toEqual(added);
  expect(sent[1]?.atMs).toBeGreaterThan(10_000);
  expect(sent[1]?.atMs).toBeLessThanOrEqual(10_100);
});

test.each([
  ['Thu, 01 Jan 2026 00:01:00 GMT', 503],
  ['Wed, 31 Dec 2025 00:00:00 GMT', 200],
  ['soon', 200],
  ['-2030', 200],
])('Retry-After: %s causes no wait, and ends with %i', async (retryAfter, status) => {
  vi.setSystemTime('2026-01-01T00:00:00Z');
  const startedAt = performance.now();
  const { fetch } = connect([postpone({ 'retry-after': retryAfter }), succeed]);
  expect((await settle(fetch(url, post({ query: '{ a }' })))).status).toBe(status);
  expect(performance.now() - startedAt).toBeLessThanOrEqual(100);
});

describe.each([
  ['a sleep', 3_600_000],
  ['a clock that is set back', -5_000],
])('%s', (_, stepMs) => {
  const getToken: GetToken = ({ fresh }) => {
    if (fresh) stepWallClock(stepMs);
    return 'token';
  };
  const disconnectAndStep: Reply = () => {
    setTimeout(() => stepWallClock(stepMs), 10);
    return disconnect();
  };

  test('during the backoff ends the retries of a mutation, but not of a query', async () => {
    expect(await connect([disconnectAndStep, succeed]).ask()).toMatchObject(unknown);
    expect(await connect([disconnectAndStep, succeed]).ask({ query: '{ a }' })).toEqual(added);
  });

  test('during a renewal ends the retries only if an attempt may have been applied', async () => {
    expect(await connect([disconnect, refuseToken, succeed], { getToken }).ask()).toMatchObject(unknown);
    expect(await connect([refuseToken, succeed], { getToken }).ask()).toEqual(added);
  });
});

test('requests that are refused together share one renewal', async () => {
  let renewals = 0;
  const getToken: GetToken = ({ fresh }) => `token${fresh ? ++renewals : renewals}`;
  const { fetch } = connect([refuseAfter(5), refuseAfter(5), refuseAfter(50), succeed], { getToken });
  const responses = await settle(Promise.all([1, 2, 3].map(() => fetch(url, post(mutation)))));
  expect(responses.map(({ status }) => status)).toEqual([200, 200, 200]);
  expect(renewals).toBe(1);
});

test('a renewal that hangs fails the request, without hiding a lost response', async () => {
  const options: FetchOptions = { getToken: ({ fresh }) => (fresh ? hang() : 'token') };
  await expect(connect([refuseToken], options).ask()).rejects.toThrow('getToken did not respond');
  expect(await connect([disconnect, refuseToken], options).ask()).toMatchObject(unknown);
});

test.each<[string, Reply, FetchOptions]>([
  ['an attempt', hang, {}],
  ['a backoff', disconnect, {}],
  ['getToken', succeed, { getToken: hang }],
])('an abort during %s rejects at once', async (_, reply, options) => {
  const controller = new AbortController();
  const reason = new Error('Left the page');
  const { fetch } = connect([reply], options);
  const failure = fetch(url, { ...post(mutation), signal: controller.signal }).catch(
    (error: unknown) => error,
  );
  await vi.advanceTimersByTimeAsync(10);
  controller.abort(reason);
  expect(await failure).toBe(reason);
});

test('a Request is retried with its own key and token', async () => {
  const { fetch, sent, listKeys } = connect([disconnect, succeed], { getToken: () => 'other' });
  const own = { ...headers, 'idempotency-key': 'own', authorization: 'Bearer own' };
  const response = await settle(fetch(new Request(url, { ...post(mutation), headers: own })));
  expect(await response.json()).toEqual(added);
  expect(listKeys()).toEqual(['own']);
  expect(sent[1]?.headers.get('authorization')).toBe('Bearer own');
});

test('a GET is retried, and ends with the error of the network', async () => {
  const { fetch, sent } = connect([disconnect]);
  await expect(settle(fetch(`${url}?query={a}`))).rejects.toThrow('Failed to fetch');
  expect(sent.length).toBeGreaterThan(10);
});

const listMarks = (sent: readonly { headers: Headers }[]) =>
  sent.map((request) => request.headers.get('retry-attempt'));

describe('the header Retry-Attempt', () => {
  const query = { query: '{ a }' };
  const overloaded = refuse(503, { code: 'OVERLOADED', retryable: true });

  test('numbers the retries of a query after a refusal or a timeout', async () => {
    const { ask, sent } = connect([overloaded, hang, succeed]);
    await ask(query);
    expect(listMarks(sent)).toEqual([null, '1', '2']);
  });

  test('is all that the retry of a GET adds', async () => {
    const base = vi.fn<typeof fetch>(async () => succeed()).mockResolvedValueOnce(await overloaded());
    const target = `${url}?query=%7Ba%7D`;
    await settle(createFetch({ fetch: base })(target));
    expect(base.mock.calls.map(([input, init]) => [input, [...new Headers(init?.headers)]])).toEqual([
      [target, []],
      [target, [['retry-attempt', '1']]],
    ]);
  });

  test('is left out after a network error, so that a proxy whose CORS rules forbid it lets the query pass', async () => {
    const { ask, sent } = connect([overloaded, disconnect, succeed]);
    await ask(query);
    expect(listMarks(sent)).toEqual([null, '1', null]);
  });

  test('is sent through the Apollo link', async () => {
    // The inner client only records the attempts.
    const { fetch: base, sent } = connect([overloaded, succeed], { retryForMs: 0 });
    const client = new ApolloClient(createApolloOptions({ url, fetch: base }));
    await settle(client.query({ query: gql('{ add { id } }'), fetchPolicy: 'no-cache' }));
    expect(listMarks(sent)).toEqual([null, '1']);
  });

  test('is not sent with a mutation, nor for a renewed token', async () => {
    const write = connect([overloaded, succeed]);
    await write.ask();
    const read = connect([refuseToken, succeed], { getToken: () => 'token' });
    await read.ask(query);
    expect(listMarks([...write.sent, ...read.sent])).toEqual([null, null, null, null]);
  });
});

test('a route gets a fresh token, but no retry', async () => {
  const { fetch, sent } = connect([refuseToken, disconnect], { getToken: ({ fresh }) => `${fresh}` });
  await expect(fetch(new URL('/routes/search', url), post({ query: 'cats' }))).rejects.toThrow('Failed');
  expect(sent.map((each) => each.headers.get('authorization'))).toEqual(['Bearer false', 'Bearer true']);
});

test('a persisted mutation keeps its key when the next gateway asks for the text', async () => {
  const { ask, listKeys } = connect([
    disconnect,
    refuse(200, { code: 'PERSISTED_QUERY_NOT_FOUND' }),
    succeed,
  ]);
  const extensions = { persistedQuery: { version: 1, sha256Hash: 'abc' } };
  expect(await ask({ extensions })).toMatchObject({
    errors: [{ extensions: { code: 'PERSISTED_QUERY_NOT_FOUND' } }],
  });
  await ask({ ...mutation, extensions });
  expect(listKeys()).toHaveLength(1);
  await ask({ ...mutation, extensions });
  expect(listKeys()).toHaveLength(2);
});

test.each<[object, string]>([
  [{ token: 'a' }, 'no option "token"'],
  [{ getToken: 'a' }, 'must be a function'],
  [{ userClaims: 'tenant' }, 'must be a list'],
  [{ retryForMs: 600_000 }, 'from 0 to 50000'],
  [{ timeoutMs: '5' }, 'timeoutMs must be a number'],
])('the options %j are refused', (options, message) => {
  expect(() => createFetch(options)).toThrow(message);
});

test.each([
  ['{ mutation }', null, 'query'],
  ['# query {\nmutation { a }', null, 'mutation'],
  ['fragment query on A { a(b: "\\"{", c: """ \\""" { """) } mutation { a }', null, 'mutation'],
  ['query A($b: B = { c: 1 }) { a } mutation B @transaction { b }', 'B', 'mutation'],
  ['query mutation { a }', 'mutation', 'query'],
  ['"mutation" subscription { a }', null, 'subscription'],
  ['', null, 'unknown'],
])('the kind of %j with the name %s is %s', (query, operationName, kind) => {
  expect(findOperationKind({ query, operationName })).toBe(kind);
});

const annClaims = { iss: 'a', sub: 'ann', org: { id: 1 } };
const annToken = createUnsignedToken(annClaims);

test('a request neither waits for the renewal of another caller, nor gets its token', async () => {
  let token: string | null = annToken;
  const getToken: GetToken = ({ fresh }) => (fresh ? sleep(1_000).then(() => annToken) : token);
  const { fetch, sent } = connect([refuseToken, succeed], { getToken });
  const responses = [fetch(url, post(mutation))];
  await vi.advanceTimersByTimeAsync(100);
  for (token of ['bob', null]) responses.push(fetch(url, post(mutation)));
  await settle(Promise.all(responses));
  expect(sent.slice(1, 3).map((each) => each.headers.get('authorization'))).toEqual(['Bearer bob', null]);
});

test('two clients share the renewal of a token', async () => {
  const renew = vi.fn<() => Promise<string>>(() => sleep(100).then(() => annToken));
  const clients = [1, 2].map(() =>
    connect([refuseToken, succeed], { getToken: ({ fresh }) => (fresh ? renew() : annToken) }),
  );
  await settle(Promise.all(clients.map(({ fetch }) => fetch(url, post(mutation)))));
  expect(renew).toHaveBeenCalledOnce();
});

test.each([{ sub: 'bob' }, { iss: 'b' }, { org: { id: 2 } }])(
  'a request is not repeated as the user %j',
  async (claims) => {
    const getToken: GetToken = ({ fresh }) =>
      fresh ? createUnsignedToken({ ...annClaims, ...claims }) : annToken;
    const options = { getToken, ...('org' in claims && { userClaims: ['org.id'] }) };
    const message = expect.stringContaining('The user has changed');
    expect(await connect([refuseToken, succeed], options).ask()).toMatchObject({ errors: [{ message }] });
    expect(await connect([disconnect, refuseToken, succeed], options).ask()).toMatchObject(unknown);
    const route = connect([refuseToken, succeed], options).fetch(new URL('/routes/a', url));
    expect(await route).toHaveProperty('status', 401);
  },
);

test('a response stays readable although its clone would stall, as with node-fetch', async () => {
  const reply: Reply = () =>
    Object.assign(Response.json(added), { clone: () => new Response(new ReadableStream()) });
  expect(await connect([reply]).ask()).toEqual(added);
});

test.each(['/graphql', '/routes/a'])('a mock gets the relative URL %s as it is', async (path) => {
  const fetch = createFetch({ fetch: async (input) => Response.json({ data: { input } }) });
  const response = await fetch(path, post(mutation));
  expect(await response.json()).toEqual({ data: { input: path } });
});

test('a relative URL that the underlying fetch refuses is not retried', async () => {
  await expect(connect([succeed]).fetch('/graphql', post(mutation))).rejects.toThrow('Failed to parse URL');
});

test('a streamed body is sent again with a fresh token', async () => {
  const { fetch, sent } = connect([refuseToken, succeed], { getToken: () => 'token' });
  const { body } = Response.json({ extensions: { a: 1 } });
  await fetch(new URL('/import/a', url), { method: 'POST', body, duplex: 'half' });
  expect(sent.map(({ extensions }) => extensions)).toEqual([{ a: 1 }, { a: 1 }]);
});

const stream: Reply = () => new Response('event', { headers: { 'content-type': 'text/event-stream' } });

/** A client whose `getToken` returns `after()` once the last of the replies has been sent. */
function connectAndChange(before: string | null, after: () => string | null, replies = [succeed]) {
  const client = connect(replies, {
    getToken: (): string | null => (client.sent.length < replies.length ? before : after()),
  });
  return client;
}

function failSignedOut(): never {
  throw new Error('Signed out');
}

describe('a change of user while a request is in flight', () => {
  const bobToken = createUnsignedToken({ ...annClaims, sub: 'bob' });
  const query = { query: '{ add { id } }' };
  const refused = { errors: [{ extensions: { code: 'UNAUTHENTICATED' } }] };

  test.each([bobToken, null])('hides the result of a query and of a mutation (%#)', async (next) => {
    const ofQuery = await connectAndChange(annToken, () => next).ask(query);
    const ofMutation = await connectAndChange(annToken, () => next).ask();
    expect([ofQuery, ofMutation]).toMatchObject([refused, unknown]);
    expect([ofQuery, ofMutation]).toEqual([{ errors: expect.anything() }, { errors: expect.anything() }]);
  });

  test('hides the results if getToken fails', async () => {
    await expect(connectAndChange(annToken, failSignedOut).ask(query)).rejects.toThrow('Signed out');
    expect(await connectAndChange(annToken, failSignedOut).ask()).toMatchObject(unknown);
  });

  test('hides the partial result of an earlier attempt', async () => {
    const partial = failField(unavailable, { first: { id: '1' } });
    const result = await connectAndChange(annToken, () => null, [partial, refuseToken]).ask();
    expect(result).toMatchObject(unknown);
    expect(result).not.toHaveProperty('data');
  });

  test.each([
    ['may have been applied', disconnect, unknown],
    ['was refused', failField(unavailable), refused],
  ])('ends the retries of a mutation that %s', async (_, reply, result) => {
    const { ask, sent } = connectAndChange(annToken, () => bobToken, [reply]);
    expect(await ask()).toMatchObject(result);
    expect(sent).toHaveLength(1);
  });

  test.each([
    ['GET', refused],
    ['POST', unknown],
  ])('hides the response of a route to %s', async (method, result) => {
    const { fetch } = connectAndChange(annToken, () => bobToken);
    const response = await fetch(new URL('/routes/a', url), { method });
    expect([response.status, await response.json()]).toMatchObject([401, result]);
  });

  test.each(['/graphql', '/graphql/stream'])(
    'does not break off the event stream of a mutation at %s, which its library would send again',
    async (path) => {
      const { fetch } = connectAndChange(annToken, () => bobToken, [stream]);
      expect(await (await fetch(new URL(path, url), post(mutation))).text()).toBe('event');
    },
  );

  test('breaks off an export, and closes its connection', async () => {
    let token = annToken;
    const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
    const gateway = writable.getWriter();
    const { fetch } = connect([() => new Response(readable)], { getToken: () => token });
    const reader = (await fetch(new URL('/export/a.csv', url))).body?.getReader();
    void gateway.write(Uint8Array.of(1));
    expect(await reader?.read()).toEqual({ done: false, value: Uint8Array.of(1) });
    token = bobToken;
    void gateway.write(Uint8Array.of(2));
    await expect(reader?.read()).rejects.toThrow('The user has changed');
    await expect(gateway.closed).rejects.toThrow('The user has changed');
  });

  test('does not concern a visitor, a request with its own token, or a renewed token', async () => {
    expect(await connectAndChange(null, () => bobToken).ask()).toEqual(added);
    const renewed = createUnsignedToken({ ...annClaims, jti: 2 });
    expect(await connectAndChange(annToken, () => renewed).ask()).toEqual(added);
    const own = { ...post(mutation), headers: { authorization: `Bearer ${annToken}` } };
    const response = await connectAndChange(annToken, () => bobToken).fetch(url, own);
    expect(await response.json()).toEqual(added);
  });
});

describe('a getToken that renews through the same fetch', () => {
  type Renew = () => Promise<string>;
  const cause = 'getToken must not wait for a fetch or socket that calls getToken';

  /** Returns the outcome of a request, and how long it took. The gateway accepts only the token `new`, and visitors. */
  async function askWith(createGetToken: (renew: Renew) => GetToken, renewalHeaders = {}) {
    const fetch: typeof globalThis.fetch = createFetch({
      getToken: createGetToken(async () => {
        await fetch(url, { ...post(mutation), headers: renewalHeaders });
        return 'new';
      }),
      async fetch(_input, init) {
        const authorization = new Headers(init?.headers).get('authorization');
        return authorization === 'Bearer expired' ? refuseToken() : succeed();
      },
    });
    const startedAt = performance.now();
    const outcome = await settle(fetch(url, post(mutation)).then(({ status }) => status, String));
    const elapsedMs = performance.now() - startedAt;
    // All clients share the renewals in flight, also those of the next test.
    await vi.runAllTimersAsync();
    return { outcome, elapsedMs };
  }

  const renewWhenRefused =
    (renew: Renew): GetToken =>
    ({ fresh }) =>
      fresh ? renew() : 'expired';

  function shareOneRenewal(renew: Renew): GetToken {
    let renewal: Promise<string> | undefined;
    return () => (renewal ??= Promise.resolve().then(renew));
  }

  test.each<[string, (renew: Renew) => GetToken]>([
    ['after a refusal', renewWhenRefused],
    ['after a refusal and a wait', (renew) => renewWhenRefused(() => sleep(10).then(renew))],
    ['once for all calls', shareOneRenewal],
  ])('%s fails with the cause before the timeout', async (_, createGetToken) => {
    const { outcome, elapsedMs } = await askWith(createGetToken);
    expect(outcome).toContain(cause);
    expect(elapsedMs).toBeLessThanOrEqual(7_510);
  });

  test.each([
    ['after a refusal', renewWhenRefused],
    ['once for all calls', shareOneRenewal],
  ])('%s has the time to fall back', async (_, createGetToken) => {
    const { outcome } = await askWith((renew) => createGetToken(() => renew().catch(fallBack)));
    expect(outcome).toBe(200);
  });

  test('on each call fails with the cause at once', async () => {
    expect(await askWith((renew) => renew)).toEqual({
      outcome: expect.stringContaining(cause),
      elapsedMs: 0,
    });
  });

  test.each(['Bearer refresh', 'Bearer expired'])(
    'does not wait with its own header %s',
    async (authorization) => {
      expect(await askWith(renewWhenRefused, { authorization })).toEqual({ outcome: 200, elapsedMs: 0 });
    },
  );

  test('works if it gives that request a valid token', async () => {
    let isRenewing = false;
    const { outcome } = await askWith((renew) => async () => {
      if (isRenewing) return 'old';
      isRenewing = true;
      return renew();
    });
    expect(outcome).toBe(200);
  });
});

test.each([
  ['for its token', true],
  ['after the old token is refused', false],
])('a request that a listener sends during a renewal of 600 ms waits %s', async (_, isKnownToExpire) => {
  const [oldToken, newToken] = [annToken, createUnsignedToken({ ...annClaims, jti: 2 })];
  let token = oldToken;
  let renewal: Promise<string> | undefined;
  let ofListener: Promise<Response> | undefined;
  async function renew(): Promise<string> {
    await sleep(10);
    ofListener = fetch(url, post({ query: '{ a }' }));
    await sleep(590);
    token = newToken;
    return token;
  }
  const fetch = createFetch({
    getToken: ({ fresh }) => (fresh || isKnownToExpire ? (renewal ??= renew()) : token),
    async fetch(_input, init) {
      const isValid = new Headers(init?.headers).get('authorization') === `Bearer ${newToken}`;
      return isValid ? succeed() : refuseToken();
    },
  });
  const responses = await settle(fetch(url, post(mutation)).then(async (first) => [first, await ofListener]));
  expect(responses.map((response) => response?.status)).toEqual([200, 200]);
});

describe('the response to a signed-in user', () => {
  const options = { getToken: () => annToken };

  test('can be read into the buffers of the application, up to its end', async () => {
    const body = new ReadableStream({
      type: 'bytes',
      start(controller) {
        controller.enqueue(Uint8Array.of(1, 2, 3));
        controller.enqueue(Uint8Array.of(4, 5));
        controller.close();
      },
    });
    const { fetch } = connect([() => new Response(body)], options);
    const reader = (await fetch(new URL('/export/a.csv', url))).body?.getReader({ mode: 'byob' });
    const read = async () => [...((await reader?.read(new Uint8Array(2)))?.value ?? [])];
    expect([await read(), await read(), await read(), await read()]).toEqual([[1, 2], [3], [4, 5], []]);
  });

  test.each([
    ['buffers', [Buffer.from('a,b'), Buffer.alloc(0)]],
    ['strings', ['a,b', '1,2']],
  ])('keeps the %s that the fetch of an application has as chunks', async (_, chunks) => {
    const source: ReadableStream = ReadableStream.from<unknown>(chunks);
    const { fetch } = connect([() => new Response(source)], options);
    const { body } = await fetch(new URL('/export/a.csv', url));
    const received: unknown[] = [];
    for await (const chunk of body ?? []) received.push(chunk);
    expect(received).toStrictEqual(chunks);
  });

  test('cancels a byte stream when the application cancels the body', async () => {
    const cancel = vi.fn<(reason: unknown) => void>();
    const { fetch } = connect([() => new Response(new ReadableStream({ type: 'bytes', cancel }))], options);
    await (await fetch(new URL('/export/a.csv', url))).body?.cancel('Enough');
    await vi.waitFor(() => expect(cancel).toHaveBeenCalledWith('Enough'));
  });

  class TracedResponse extends Response {
    readonly #traceId = 'abc';
    readonly timing = { totalMs: 5 };

    get traceId(): string {
      return this.#traceId;
    }
  }

  test.each(['/export/a.csv', '/graphql?query={a}'])(
    'from %s keeps its properties, also in a clone',
    async (path) => {
      const redirection = { url: { value: 'http://127.0.0.1/moved' }, redirected: { value: true } };
      const original = Object.defineProperties(new TracedResponse(JSON.stringify(added)), redirection);
      const { fetch } = connect([() => original], options);
      const response = await fetch(new URL(path, url));
      for (const each of [response.clone(), response]) {
        const values = ['traceId', 'timing', 'url', 'redirected'].map((name) => Reflect.get(each, name));
        expect(values).toEqual(['abc', { totalMs: 5 }, 'http://127.0.0.1/moved', true]);
        expect(await each.json()).toEqual(added);
      }
    },
  );

  test('closes its connection when the application cancels the body', async () => {
    const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
    const { fetch } = connect([() => new Response(readable)], options);
    await (await fetch(new URL('/export/a.csv', url))).body?.cancel(new Error('Enough'));
    await expect(writable.getWriter().closed).rejects.toThrow('Enough');
  });
});
