import { afterAll, beforeAll, expect, test } from 'vitest';
import { OperationError, route } from '../../../src/extensions/api.js';
import { post } from '../../long/extensions/routes-project.js';
import { parseRoutes } from '../../support/routes.js';
import { startGateway, type GatewayUnderTest } from './gateway-under-test.js';

/* docs/routes.md, "Retries". */

/** The fake nodes have no transactions. */
const withoutTransaction = { isolation: 'none', readOwnWrites: false } as const;

/** The header `x-fail` has a status to return, or the code of an error to throw. */
const createRoute = (path: string, options: object) =>
  route(
    {
      method: 'POST',
      path,
      public: true,
      rows: 'all',
      writes: ['employees'],
      ...withoutTransaction,
      ...options,
    },
    ({ headers }, db) => {
      const failure = headers.get('x-fail');
      db.employees.add({ name: 'Ann', position: 'Clerk', salary: 1 });
      if (failure === null) return new Response(`for ${headers.get('x-api-key')}`);
      if (/^\d+$/.test(failure)) return new Response(null, { status: Number(failure) });
      throw failure === 'defect' ? new Error('A defect') : new OperationError(failure, 'Failed');
    },
  );

let gateway: GatewayUnderTest;
beforeAll(async () => {
  const routes = parseRoutes({ plain: createRoute('/plain', {}) });
  gateway = await startGateway({ routes, rows: [] });
});
afterAll(() => gateway.stop());

const send = (key: string, headers = {}) =>
  post(`${gateway.url}/routes/plain`, '', { 'idempotency-key': key, ...headers });

test.each([
  ['401', 401],
  ['403', 403],
  ['FORBIDDEN', 403],
  ['TEAM_FORBIDDEN', 403],
])(
  'a sender that is refused with %s neither uses up a key nor gets its response',
  async (failure, status) => {
    expect(await send(failure, { 'x-fail': failure })).toMatchObject({ status });
    expect(await send(failure)).toMatchObject({ status: 200, isReplayed: false });
    expect(await send(failure, { 'x-fail': failure })).toMatchObject({ status, isReplayed: false });
    expect(await send(failure)).toMatchObject({ status: 200, isReplayed: true });
  },
);

test.each([
  ['defect', 500],
  ['RATE_LIMITED', 429],
  ['OVERLOADED', 503],
])('a request whose handler has thrown %s can be retried', async (failure, status) => {
  expect(await send(failure, { 'x-fail': failure })).toMatchObject({ status });
  expect(await send(failure)).toMatchObject({ status: 200, isReplayed: false });
  expect(await send(failure, { 'x-fail': failure })).toMatchObject({ status: 200, isReplayed: true });
});

test('another value in callerHeaders gets neither the response nor a second write', async () => {
  const routes = parseRoutes({ keyed: createRoute('/keyed', { callerHeaders: ['X-Api-Key'] }) });
  await using keyed = await startGateway({ routes, rows: [] });
  const sendWith = (headers: object) =>
    post(`${keyed.url}/routes/keyed`, '', { 'idempotency-key': 'k', ...headers });

  expect(await sendWith({ 'x-api-key': 'a' })).toMatchObject({ text: 'for a' });
  for (const headers of [{ 'x-api-key': 'b' }, {}, { 'x-api-key': 'b', 'x-fail': 'defect' }])
    expect(await sendWith(headers)).toMatchObject({ status: 422, code: 'IDEMPOTENCY_KEY_REUSED' });
  expect(await sendWith({ 'x-api-key': 'a', 'x-time': '1' })).toMatchObject({
    text: 'for a',
    isReplayed: true,
  });
  expect((await keyed.post('{ employees { totalCount } }')).body.data).toEqual({
    employees: { totalCount: 1 },
  });
});
