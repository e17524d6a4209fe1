import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';

/* Many clients that add to one row. */

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'count', type: 'unsigned' },
];
const rows = [
  [1, 0],
  [2, 50],
  [3, 0],
];
const operations = `
import { mutation, t } from 'employee-gateway';
export const take = mutation(
  { args: { count: t.int }, returns: t.nullable(t.int), writes: ['counters'] },
  ({ count }, db) => db.counters.update(2, {}, { increment: { count: -count } }),
  ({ counters }) => counters[0].count,
);`;

const cluster = useCluster({ adjust: withSettings({ spaces: { counters: { fields, rows } } }) });
let gateway: TestGateway;

beforeAll(async () => {
  await mkdir(join(cluster().directory, 'operations'));
  await writeFile(join(cluster().directory, 'operations/own.js'), operations);
  gateway = await startGateway(cluster(), { RATE_LIMIT: '0' });
  await waitFor('the space is served', () => gateway.ask('{ counter(id: 1) { id } }'));
});
afterAll(() => gateway.stop());

async function addOne(id: number): Promise<number> {
  const query = `mutation { updateCounter(input: { id: ${id}, increment: { count: 1 } }) { counter { count } } }`;
  return Object(await gateway.ask(query)).updateCounter.counter.count;
}

const upTo = (last: number) => Array.from({ length: last }, (_, at) => at + 1);
const ascending = (numbers: readonly number[]) => numbers.toSorted((a, b) => a - b);

test('200 clients that add 1 all succeed, each with a sum of its own', async () => {
  expect(ascending(await Promise.all(upTo(200).map(() => addOne(1))))).toEqual(upTo(200));
});

test('an own operation takes no more than there is', async () => {
  const results = await Promise.allSettled(upTo(80).map(() => gateway.ask('mutation { take(count: 1) }')));
  const refusals = results.flatMap((result) =>
    result.status === 'rejected' ? result.reason.extensions : [],
  );
  expect(refusals).toMatchObject(upTo(30).map(() => ({ code: 'COUNTER_OUT_OF_RANGE', field: 'count' })));
  expect(await gateway.ask('{ counter(id: 2) { count } }')).toEqual({ counter: { count: 0 } });
});

test('no amount is lost or added twice when the leader dies', async () => {
  const leader = await cluster().waitForLeader();
  const sums: number[] = [];
  const clients = upTo(20).map(async () => {
    for (const _ of upTo(20)) if (sums.push(await addOne(3)) === 100) await cluster().kill(leader, 'SIGKILL');
  });
  await Promise.all(clients);
  expect(ascending(sums)).toEqual(upTo(400));
});
