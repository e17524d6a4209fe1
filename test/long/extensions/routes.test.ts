import { createHmac } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parse } from 'yaml';
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { existing, fieldsOf } from '../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { findCodeBlocks } from '../../support/guides/code-blocks.js';
import { createGate, TaskProbe } from '../../support/task-probe.js';
import { operations, post, spaces } from './routes-project.js';

/* docs/routes.md, on three nodes with two gateways. */

const guide = findCodeBlocks(readFileSync(`${packageRoot}docs/routes.md`, 'utf8'));
const guideSpaces = parse(guide.find(({ role }) => role === 'spaces')?.text ?? '');
const id = { name: 'id', type: 'unsigned' };
const moreSpaces = {
  events: existing(fieldsOf('id:uuid text:string')),
  diaries: {
    read: { owner: { claim: 'sub' } },
    write: true,
    fields: [id, { name: 'owner', type: 'string' }],
    rows: [[1, 'ann']],
  },
};
const moreRoutes = `
export const addEvent = route({ method: 'POST', path: '/events', writes: ['events'] }, (request, db) => {
  const id = db.events.newId();
  db.events.add({ id, text: 'a' });
  return new Response(String(id));
});
export const large = route({ method: 'POST', path: '/large', writes: ['notes'] }, (request, db) => {
  db.notes.add({ id: 100, text: 'a' });
  return new Response(request.body);
});
const countDiaries = async (request, db) => Response.json(await db.diaries.count());
export const countVisible = route({ method: 'POST', path: '/visible', public: true, rows: 'visible' }, countDiaries);
export const countAll = route({ method: 'POST', path: '/all', public: true, rows: 'all' }, countDiaries);
export const notifyByGet = route({ method: 'GET', path: '/notify' }, (request, db) => {
  notify.enqueue(db, { account: 1 });
  return new Response();
});
`;

const cluster = useCluster({
  adjust: withSettings({ spaces: { ...spaces, ...moreSpaces, ...guideSpaces } }),
});
let gateway: TestGateway;
let otherGateway: TestGateway;
let probe = TaskProbe.install();

beforeAll(async () => {
  await lua(`local format = {{'id', 'uuid'}, {'text', 'string'}}
    box.schema.space.create('events', {engine = 'vinyl', format = format}):create_index('primary', {parts = {'id'}})`);
  const { path } = cluster().definition;
  await writeOperations(path, operations + moreRoutes);
  for (const { options, text } of guide) {
    if (options['file'] !== undefined) writeFileSync(join(dirname(path), options['file']), text);
  }
  const settings = {
    RATE_LIMIT: '0',
    STOP_TIMEOUT_MS: '100',
    TRUSTED_PROXIES: '127.0.0.1',
    DANGEROUSLY_ALLOW_UNAUTHENTICATED: 'true',
  };
  gateway = await startGateway(cluster(), settings);
  otherGateway = await startGateway(cluster(), settings);
});
beforeEach(() => {
  probe = TaskProbe.install();
});
afterAll(() => Promise.all([gateway?.stop(), otherGateway?.stop()]));

const lua = async (chunk: string, ...args: unknown[]) =>
  cluster().evaluate(await cluster().waitForLeader(), chunk, ...args);
const readBalance = (account: number) => lua('return box.space.accounts:get(...).balance', account);
const send = (path: string, body: string, key?: string) =>
  post(`${gateway.url}/routes${path}`, body, key === undefined ? {} : { 'idempotency-key': key });
const reused = { status: 422, code: 'IDEMPOTENCY_KEY_REUSED' };

test('the examples of the guide store a signed payment once, and show it', async () => {
  vi.stubEnv('PAYMENT_SECRET', 'secret');
  const body = '{"reference":"pay_1","cents":1250}';
  const deliver = (secret: string) =>
    post(`${gateway.url}/routes/payment`, body, {
      'x-signature': createHmac('sha256', secret).update(body).digest('hex'),
    });
  const receiptUrl = `${gateway.url}/routes/receipts/pay_1`;
  expect(await deliver('wrong')).toMatchObject({ status: 401 });
  expect((await fetch(receiptUrl)).status).toBe(404);
  expect([await deliver('secret'), await deliver('secret')]).toMatchObject([{ text: 'ok' }, { text: 'ok' }]);
  expect(await (await fetch(receiptUrl)).json()).toEqual({ amount: 12.5 });
});

describe('a retry', () => {
  test('gets the first response, on any gateway and from any address, and applies nothing', async () => {
    const first = await send('/accounts/1', '5', 'k1');
    expect(first).toMatchObject({ status: 200, text: '{"balance":5}', before: '0', isReplayed: false });
    const headers = { 'idempotency-key': 'k1', 'x-forwarded-for': '192.0.2.1' };
    expect(await post(`${otherGateway.url}/routes/accounts/1`, '5', headers)).toEqual({
      ...first,
      isReplayed: true,
    });
    expect(await readBalance(1)).toBe(5);
    await probe.waitForCalls('notify', 1);

    for (const behave of [() => 409, () => 503, () => Promise.reject(new Error('Paid already'))]) {
      probe.behave = behave;
      expect(await send('/accounts/1', '5', 'k1')).toEqual({ ...first, isReplayed: true });
    }
    probe.behave = () => 401;
    expect(await send('/accounts/1', '5', 'k1')).toMatchObject({ status: 401, isReplayed: false });
    expect(probe.listCalls('notify')).toHaveLength(1);
  });

  test('with another body, path, query or route is refused', async () => {
    await send('/accounts/2', '5', 'k2');
    expect(await send('/accounts/2', '6', 'k2')).toMatchObject(reused);
    for (const path of ['/accounts/3', '/accounts/2?a', '/events'])
      expect(await send(path, '5', 'k2')).toMatchObject(reused);
    expect([await readBalance(2), await readBalance(3)]).toEqual([5, 0]);
  });

  test.each([
    { status: 400, account: 4, retry: { status: 400, isReplayed: true }, balance: 0 },
    { status: 401, account: 5, retry: { status: 200, isReplayed: false }, balance: 1 },
    { status: 403, account: 12, retry: { status: 200, isReplayed: false }, balance: 1 },
    { status: 429, account: 6, retry: { status: 200, isReplayed: false }, balance: 1 },
    { status: 500, account: 7, retry: { status: 200, isReplayed: false }, balance: 1 },
  ])(
    'after the status $status, which discards the writes, gets $retry',
    async ({ status, account, retry, balance }) => {
      probe.behave = () => status;
      expect(await send(`/accounts/${account}`, '1', `s${status}`)).toMatchObject({ status });
      expect(await readBalance(account)).toBe(0);
      probe.behave = () => 200;
      expect(await send(`/accounts/${account}`, '1', `s${status}`)).toMatchObject(retry);
      expect(await readBalance(account)).toBe(balance);
    },
  );

  test('after a thrown error is a new attempt', async () => {
    probe.behave = () => Promise.reject(new Error('A defect'));
    expect(await send('/accounts/8', '1', 'thrown')).toMatchObject({ status: 500 });
    probe.behave = () => 200;
    expect(await send('/accounts/8', '1', 'thrown')).toMatchObject({ status: 200, isReplayed: false });
    expect(await readBalance(8)).toBe(1);
  });

  test('gets the first random id, also in vinyl', async () => {
    await waitFor('the space is served', async () => (await send('/events', '')).status === 200);
    const first = await send('/events', '', 'vinyl');
    expect(await send('/events', '', 'vinyl')).toEqual({ ...first, status: 200, isReplayed: true });
    expect(await lua('return box.space.events:count()')).toBe(2);
  });

  test('is told that a large response was applied, but not stored', async () => {
    const text = 'a'.repeat(17_000);
    const sendLarge = () => send('/large', text, 'large');
    expect(await sendLarge()).toMatchObject({ status: 200, text });
    const retry = await sendLarge();
    expect(retry.status).toBe(410);
    expect(JSON.parse(retry.text).errors[0].extensions).toEqual({
      code: 'RESULT_ERASED',
      applied: true,
      status: 200,
    });
  });
});

test('a GET cannot enqueue a task', async () => {
  expect((await fetch(`${gateway.url}/routes/notify`)).status).toBe(500);
});

test('rules apply to a public route, even on a gateway without authentication', async () => {
  expect([await send('/visible', ''), await send('/all', '')]).toMatchObject([{ text: '0' }, { text: '1' }]);
});

test('serializable requests lose no update, and each gets the response of the run that has committed', async () => {
  const gate = createGate();
  probe.behave = () => gate.promise.then(() => 200);
  const sending = Array.from({ length: 12 }, () => send('/accounts/9', '1'));
  await probe.waitForCalls('deposit', 12);
  gate.resolve();
  const responses = await Promise.all(sending);
  expect(new Set(responses.map(({ text }) => text)).size).toBe(12);
  expect(await readBalance(9)).toBe(12);
});

test('a request and a stored response outlast the leader', async () => {
  const first = await send('/accounts/10', '1', 'failover');
  const gate = createGate();
  probe = TaskProbe.install();
  probe.behave = () => gate.promise.then(() => 200);
  const sending = send('/accounts/11', '1');
  await probe.waitForCalls('deposit', 1);
  await cluster().kill(await cluster().waitForLeader());
  gate.resolve();

  expect(await sending).toMatchObject({ status: 200, text: '{"balance":1}', isReplayed: false });
  expect(await send('/accounts/10', '1', 'failover')).toEqual({ ...first, isReplayed: true });
  expect([await readBalance(10), await readBalance(11)]).toEqual([1, 1]);
});
