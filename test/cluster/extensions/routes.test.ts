import { afterAll, beforeAll, expect, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { operations, post, spaces } from '../../long/extensions/routes-project.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { TaskProbe } from '../../support/task-probe.js';

/* docs/routes.md, on one node. test/long/extensions has the other retries, failovers and shards. */

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
const probe = TaskProbe.install();
let gateway: TestGateway;

beforeAll(async () => {
  await writeOperations(cluster().definition.path, operations);
  await waitForSchema(cluster());
  gateway = await startGateway(cluster(), { STOP_TIMEOUT_MS: '100' });
});
afterAll(() => gateway?.stop());

const send = (path: string, body: string, key?: string) =>
  post(`${gateway.url}/routes${path}`, body, key === undefined ? {} : { 'idempotency-key': key });

test('a route reads, writes and enqueues a task, and its retry gets the same response', async () => {
  const first = await send('/accounts/1', '5', 'once');
  expect(first).toMatchObject({ status: 200, text: '{"balance":5}', before: '0', isReplayed: false });
  expect(await send('/accounts/1', '5', 'once')).toEqual({ ...first, isReplayed: true });
  expect(await gateway.ask('{ account(id: 1) { balance } }')).toEqual({ account: { balance: 5 } });
  expect(await probe.waitForCalls('notify', 1)).toMatchObject([{ input: { account: 1 } }]);
});

test('rejected writes replace the response by their error', async () => {
  expect(await send('/notes/1', 'a')).toMatchObject({ status: 201, text: 'a' });
  const rejected = await send('/notes/1', 'b', 'rejected');
  expect(rejected).toMatchObject({ status: 409, code: 'NOTE_EXISTS' });
  await gateway.ask('mutation { removeNote(input: { id: 1 }) { bookmark } }');
  expect(await send('/notes/1', 'b', 'rejected')).toEqual(rejected);
  expect(await send('/notes/2', 'B')).toMatchObject({ status: 400, code: 'BAD_USER_INPUT' });
});

test.each([
  { failure: 'a 403', account: 2, fail: () => 403 },
  { failure: 'an error', account: 3, fail: () => Promise.reject(new Error('A defect')) },
])('a serializable route runs again if the row behind $failure has changed', async ({ account, fail }) => {
  probe.behave = async ({ name }) => {
    if (name !== 'deposit') return undefined;
    probe.behave = () => 200;
    await gateway.ask(`mutation { updateAccount(input: { id: ${account}, balance: 7 }) { bookmark } }`);
    return fail();
  };
  expect(await send(`/accounts/${account}`, '1', `changed${account}`)).toMatchObject({
    status: 200,
    before: '7',
  });
});
