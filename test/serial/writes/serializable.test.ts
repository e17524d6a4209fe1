import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';

/*
 * Own mutations that read, decide and write, without `expected`, through two gateways at once. Serial, because 200 calls on
 * one row must end within one deadline, and other clusters slow them down tenfold.
 */

const id = { name: 'id', type: 'unsigned' };
const upTo = (last: number) => Array.from({ length: last }, (_, at) => at + 1);
const spaces = {
  accounts: {
    fields: [id, { name: 'credits', type: 'integer' }],
    rows: [...upTo(4).map((each) => [each, 250]), ...[5, 6, 7, 8, 9].map((each) => [each, 0])],
  },
  stocks: { existing: true, is_sync: false, fields: [id, { name: 'count', type: 'unsigned', max: 99 }] },
  drafts: {
    fields: [id, { name: 'author', type: 'string', index: true }, { name: 'title', type: 'string' }],
  },
};
const operations = `
import { mutation, OperationError, t } from 'employee-gateway';
const of = (space, args, others) => ({ args, returns: t.nullable(t.int), writes: [space], ...others });
const last = ({ accounts }) => accounts.at(-1).credits;
const refuse = () => { throw new OperationError('REFUSED', 'No'); };

export const deposit = mutation(of('accounts', { id: t.id }), async ({ id }, db) => {
  db.accounts.update(id, { credits: (await db.accounts.get(id)).credits + 1 });
}, last);

export const transfer = mutation(of('accounts', { from: t.id, to: t.id }), async (args, db) => {
  const [from, to] = await Promise.all([db.accounts.get(args.from), db.accounts.get(args.to)]);
  if (from.credits < 70) refuse();
  db.accounts.update(from.id, { credits: from.credits - 70 });
  db.accounts.update(to.id, { credits: to.credits + 70 });
}, last);

export const open = mutation(of('accounts', { id: t.id }), async ({ id }, db) => {
  if (await db.accounts.get(id)) refuse();
  db.accounts.add({ id, credits: 0 });
}, last);

const limited = (count, others) => mutation(of('drafts', { author: t.string }, others), async ({ author }, db) => {
  if (await count(db.drafts, author) >= 3) refuse();
  db.drafts.add({ author, title: 'New' });
}, () => 1);
export const byCount = limited((drafts, eq) => drafts.count({ author: { eq } }));
export const byList = limited(async (drafts, eq) => (await drafts.find({ filter: { author: { eq } } })).length);
export const byScan = limited((drafts, eq) => drafts.count({ title: { eq } }));
export const unchecked = limited((drafts, eq) => drafts.count({ title: { eq } }), { isolation: 'none' });

// In vinyl.
export const take = mutation(of('stocks', { also: t.optional(t.id) }), async ({ also }, db) => {
  if (also) await db.accounts.get(also);
  const { count } = await db.stocks.get('1');
  if (count === 0) refuse();
  db.stocks.update('1', { count: count - 1 });
}, ({ stocks }) => stocks[0].count);

// Calls the test after its read.
export const slow = mutation(of('accounts', { id: t.id }), async ({ id }, db) => {
  const { credits } = await db.accounts.get(id);
  await globalThis.afterRead();
  if (credits === 0) refuse();
  db.accounts.update(id, { credits: -credits });
}, last);`;

const cluster = useCluster({ adjust: withSettings({ spaces }) });
let gateways: readonly [TestGateway, TestGateway];

beforeAll(async () => {
  await mkdir(join(cluster().directory, 'operations'));
  await writeFile(join(cluster().directory, 'operations/own.js'), operations);
  const start = () => startGateway(cluster(), { RATE_LIMIT: '0' });
  gateways = [await start(), await start()];
  await waitFor('the spaces are served', () =>
    gateways[0].ask('{ account(id: 1) { id } drafts { totalCount } }'),
  );
});
afterAll(() => Promise.all(gateways.map((gateway) => gateway.stop())));

/** Resolves to the result, or to the code of the error. */
const call = (mutation: string, number = 0): Promise<unknown> =>
  (number % 2 === 0 ? gateways[0] : gateways[1]).ask(`mutation { result: ${mutation} }`).then(
    (data) => Object(data).result,
    (error) => error.extensions.code,
  );

const atOnce = (count: number, mutation: string) =>
  Promise.all(upTo(count).map((number) => call(mutation, number)));

const setCredits = async (account: number, credits: number) =>
  cluster().evaluate(await cluster().waitForLeader(), `box.space.accounts:replace({...})`, account, credits);

test('200 calls on one row all succeed, each with a result of its own', async () => {
  expect(new Set(await atOnce(200, 'deposit(id: 5)'))).toEqual(new Set(upTo(200)));
});

test('transfers keep the sum, and overdraw no account', async () => {
  const results = await Promise.all(
    upTo(120).map((number) =>
      call(`transfer(from: ${1 + (number % 4)}, to: ${1 + ((number + 1 + (number % 3)) % 4)})`, number >> 2),
    ),
  );
  expect(results.filter((each) => typeof each !== 'number' && each !== 'REFUSED')).toEqual([]);
  const { nodes } = Object(await gateways[0].ask('{ accounts(first: 4) { nodes { credits } } }')).accounts;
  const credits: number[] = nodes.map((account: { credits: number }) => account.credits);
  expect(credits.reduce((sum, each) => sum + each)).toBe(1000);
  expect(Math.min(...credits)).toBeGreaterThanOrEqual(0);
});

test.each([
  ['byCount(author: "ann")', 3],
  ['byList(author: "bob")', 3],
  ['open(id: 99)', 1],
])('%s holds its limit', async (mutation, limit) => {
  const results = await atOnce(20, mutation);
  expect(results.filter((each) => each === 'REFUSED')).toHaveLength(20 - limit);
  expect(results.filter((each) => typeof each === 'number')).toHaveLength(limit);
});

test('a refusal is checked too, also against a write of another program', async () => {
  Object.assign(globalThis, { afterRead: () => setCredits(6, 7) });
  expect(await call('slow(id: 6)')).toBe(-7);
});

test('the repetitions end, and leave the key unused', async () => {
  let runs = 0;
  Object.assign(globalThis, { afterRead: () => setCredits(7, ++runs) });
  const mutation = 'slow(id: 7, idempotencyKey: "busy")';
  await expect(gateways[0].ask(`mutation { ${mutation} }`)).rejects.toMatchObject({
    extensions: { code: 'CONFLICT', retryable: true },
  });
  expect(runs).toBe(101);
  Object.assign(globalThis, { afterRead: () => null });
  expect([await call(mutation), await call(mutation)]).toEqual([-101, -101]);
});

test('a mutation scans more rows than its transaction can repeat', async () => {
  const fill = `
    for first = 1000, 11500, 500 do
        box.begin()
        for id = first, first + 499 do box.space.drafts:insert({id, 'other', 'Old'}) end
        require('replicaset.leadership').commit()
    end`;
  await cluster().evaluate(await cluster().waitForLeader(), fill);
  expect(await call('byScan(author: "cy")')).toBe(1);
  expect(await call('byScan(author: "Old")')).toBe('REFUSED');
  expect(await call('unchecked(author: "cy")')).toBe(1);
});

test('reads and writes in vinyl are checked, but not together with memtx', async () => {
  const create = `
    local stocks = box.schema.space.create('stocks', {engine = 'vinyl', is_sync = box.info.election ~= nil or nil})
    stocks:create_index('primary')
    stocks:insert({1, 10})`;
  await cluster().evaluate(await cluster().waitForLeader(), create);
  await waitFor('the space is served', () => gateways[0].ask('{ stock(id: 1) { id } }'));
  await expect(gateways[0].ask('mutation { take(also: 1) }')).rejects.toThrow(
    'read of accounts needs a different storage engine',
  );
  const results = await atOnce(20, 'take');
  expect(new Set(results)).toEqual(new Set(['REFUSED', ...upTo(10).map((count) => count - 1)]));
  expect(results.filter((each) => each === 'REFUSED')).toHaveLength(10);
});

test('no pipelined call is lost or applied twice when the leader dies', async () => {
  const leader = await cluster().waitForLeader();
  const results: unknown[] = [];
  // With only one gateway, the calls are pipelined long before the leader dies.
  const clients = upTo(20).map(async () => {
    for (const _ of upTo(15)) {
      const count = results.push(await call('deposit(id: 9)'));
      if (count === 200) await cluster().kill(leader);
    }
  });
  await Promise.all(clients);
  expect(new Set(results)).toEqual(new Set(upTo(300)));
  await cluster().restart(leader);
});

test('no call is lost or applied twice when the leader dies', async () => {
  const leader = await cluster().waitForLeader();
  const results: unknown[] = [];
  const clients = upTo(10).map(async (number) => {
    for (const _ of upTo(15))
      if (results.push(await call('deposit(id: 8)', number)) === 50) await cluster().kill(leader);
  });
  await Promise.all(clients);
  expect(new Set(results)).toEqual(new Set(upTo(150)));
});
