import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { asObject } from '../../../src/base/json.js';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { waitForLinks } from '../../support/replication.js';
import { createGate, TaskProbe } from '../../support/task-probe.js';
import {
  countPaidAccounts,
  eachOperations,
  listTasks,
  operations,
  setClockOffset,
  spaces,
  storedTasksSchema,
} from './project.js';

/* docs/tasks.md, on three nodes with two gateways. */

const cluster = useCluster({ adjust: withSettings({ spaces }) });
const hourMs = 3_600_000;
let gateway: TestGateway;
let otherGateway: TestGateway;
let probe = TaskProbe.install();
let clockOffsetMs = 0;

const openGateway = () => startGateway(cluster(), { RATE_LIMIT: '0', STOP_TIMEOUT_MS: '100' });
async function startGateways(): Promise<void> {
  gateway = await openGateway();
  otherGateway = await openGateway();
}
const stopGateways = () => Promise.all([gateway?.stop(), otherGateway?.stop()]);
const lua = async (chunk: string, ...args: unknown[]) =>
  cluster().evaluate(await cluster().waitForLeader(), chunk, ...args);
const readTasks = async (kind: string) => storedTasksSchema.parse(await lua(listTasks, kind));
const readBalance = (account: number) => lua('return box.space.accounts:get(...).balance', account);
const waitUntilDone = (kind: string) =>
  waitFor(`no ${kind} is left`, async () => (await readTasks(kind)).length === 0, { timeoutMs: 60_000 });
const waitForState = (kind: string, state: string) =>
  waitFor(`a ${kind} is ${state}`, async () => (await readTasks(kind)).find((task) => task.state === state), {
    timeoutMs: 30_000,
  });
const askForDeposits = (args: string) => gateway.ask(`mutation { askForDeposits(${args}) }`);

async function advanceClock(ms: number): Promise<void> {
  clockOffsetMs += ms;
  for (const name of cluster().running) await cluster().evaluate(name, setClockOffset, clockOffsetMs);
}

beforeAll(async () => {
  await writeOperations(cluster().definition.path, operations + eachOperations);
  await startGateways();
});
beforeEach(() => {
  probe = TaskProbe.install();
});
afterAll(stopGateways);

describe('an enqueued task', () => {
  test('exists once, however often its mutation is repeated, and not at all if that is rejected', async () => {
    const request = 'mutation { askForDeposits(account: 1, count: 2, note: 1, idempotencyKey: "once") }';
    await Promise.all([gateway.ask(request), otherGateway.ask(request), gateway.ask(request)]);
    await expect(askForDeposits('account: 1, count: 5, note: 1')).rejects.toMatchObject({
      codes: ['NOTE_EXISTS'],
    });
    await waitUntilDone('deposit');
    expect(await readBalance(1)).toBe(2);
    expect(probe.listCalls('deposit').map(({ input }) => input)).toEqual([
      { account: 1, amount: 1 },
      { account: 1, amount: 1 },
    ]);
  });

  test('cannot be enqueued by a query', async () => {
    await expect(gateway.ask('{ askInQuery }')).rejects.toMatchObject({ codes: ['INTERNAL_SERVER_ERROR'] });
  });

  test('runs at its time', async () => {
    const at = new Date(Date.now() + clockOffsetMs + hourMs).toISOString();
    await askForDeposits(`account: 2, count: 1, at: "${at}"`);
    await askForDeposits('account: 3, count: 1');
    await waitFor('the later task has passed it', async () => (await readBalance(3)) === 1);
    expect(await readBalance(2)).toBe(0);
    await advanceClock(hourMs);
    await waitUntilDone('deposit');
    expect(await readBalance(2)).toBe(1);
  });

  test('is retried with the same id, and stays as failed after an OperationError, until its time is over', async () => {
    probe.behave = ({ attempt }) => (attempt === 1 ? Promise.reject(new Error('No network')) : 'refuse');
    await askForDeposits('account: 4, count: 1');
    expect(await waitForState('deposit', 'failed')).toEqual({ state: 'failed', attempt: 2, code: 'REFUSED' });
    expect(new Set(probe.listCalls('deposit').map(({ id }) => id)).size).toBe(1);
    await advanceClock(14 * 24 * hourMs);
    await waitUntilDone('deposit');
    expect(await readBalance(4)).toBe(0);
  });

  test('with a conflict counts an attempt, and runs again with the new rows', async () => {
    probe.behave = ({ name, attempt }) =>
      name === 'double' &&
      attempt === 1 &&
      gateway.ask('mutation { updateAccount(input: { id: 9, balance: 5 }) { bookmark } }');
    await gateway.ask('mutation { ask(name: "double") }');
    await waitUntilDone('double');
    expect(probe.listCalls('double')).toHaveLength(2);
    expect(await readBalance(9)).toBe(10);
  });

  test('of a kind that hangs takes only its slots, and a full queue refuses with a typed error', async () => {
    const gate = createGate();
    probe.behave = () => gate.promise;
    await askForDeposits('account: 5, count: 10');
    await probe.waitForCalls('deposit', 3);

    // A task that has timed out would leave room for another.
    await lua(`require('records.tasks.pause').begin()`);
    await gateway.ask('mutation { a: ask(name: "slow") b: ask(name: "slow") }');
    await expect(gateway.ask('mutation { ask(name: "slow") }')).rejects.toMatchObject({
      extensions: { code: 'TASK_QUEUE_FULL', task: 'slow', retryable: true },
    });
    await lua(`require('records.tasks.pause').finish()`);
    expect(await waitForState('slow', 'failed')).toMatchObject({ code: 'TIMEOUT' });
    expect(probe.listCalls('slow').some(({ signal }) => signal.aborted)).toBe(true);
    expect(probe.listCalls('deposit')).toHaveLength(3);

    gate.resolve();
    await waitUntilDone('deposit');
    expect(await readBalance(5)).toBe(10);
  });

  test('whose lease has ended runs again, and the late result is refused', async () => {
    const gate = createGate();
    probe.behave = ({ name, attempt }) => name === 'deposit' && attempt === 1 && gate.promise;
    await askForDeposits('account: 6, count: 1');
    await probe.waitForCalls('deposit', 1);
    // A renewal can come between the change of the clock and the next claim.
    const runsAgain = async () => {
      await advanceClock(11_000);
      return probe.listCalls('deposit').length > 1;
    };
    await waitFor('the task runs again', runsAgain, { timeoutMs: 30_000 });
    await waitUntilDone('deposit');
    gate.resolve();
    await stopGateways();
    await startGateways();
    expect(await readBalance(6)).toBe(1);
  });

  test('whose lease has ended without a leader is kept for one renewal, and not for another lease', async () => {
    const waitMs = await lua(`local tenure = require('records.tasks.tenure')
      local tasks = require('records.tasks.storage').tasks()
      local began_at = tenure.began_at
      tenure.began_at = require('records.tasks.clock').now
      box.begin()
      require('records.tasks.queue').add({kind = 'lost', payload = {args = '{}'}, bucket = 1})
      tasks:update(tasks.index.queue:min('lost').id, {{'=', 'state', 'running'}, {'=', 'due_at', 1}})
      local wait_ms = require('records.tasks.leases').find_time_until_work({kinds = {{name = 'lost', concurrency = 1}}})
      box.rollback()
      tenure.began_at = began_at
      return wait_ms`);
    expect(waitMs).toBeGreaterThan(3_000);
    expect(waitMs).toBeLessThan(5_000);
  });

  test('is given back by a gateway that stops, and waits while no gateway knows its name', async () => {
    probe.behave = ({ name }) => name === 'deposit' && createGate().promise;
    await askForDeposits('account: 7, count: 1');
    await probe.waitForCalls('deposit', 1);
    await stopGateways();
    expect(await readTasks('deposit')).toEqual([{ state: 'waiting', attempt: 1, code: 'GATEWAY_STOPPED' }]);

    probe = TaskProbe.install();
    await advanceClock(2_000);
    await writeOperations(
      cluster().definition.path,
      operations.replace('export const deposit', 'const deposit'),
    );
    const olderGateway = await openGateway();
    onTestFinished(() => olderGateway.stop());
    await olderGateway.ask('mutation { ask(name: "double") }');
    await waitUntilDone('double');
    expect(await readTasks('deposit')).toHaveLength(1);

    await writeOperations(cluster().definition.path, operations + eachOperations);
    await startGateways();
    await waitUntilDone('deposit');
    expect(await readBalance(7)).toBe(1);
  });
});

const listTexts = (id: number) =>
  probe.listCalls('onNote').flatMap(({ input }) => {
    const row = asObject(input['after'] ?? input['before']);
    return row['id'] === id ? [`${String(input['kind'])} ${String(row['text'])}`] : [];
  });

describe('a task with on', () => {
  test('gets the changes of a row in order, also those of other programs, and a failing row delays no other', async () => {
    const gate = createGate();
    probe.behave = ({ input }) => asObject(input['after'])['text'] === 'first' && gate.promise;
    await gateway.ask('mutation { addNote(input: { id: 10, text: "first" }) { bookmark } }');
    await lua(
      `box.space.notes:update(10, {{'=', 2, 'second'}}) box.space.notes:delete(10) box.space.notes:insert({11, 'other'})`,
    );
    await waitFor('the other row has passed', () => listTexts(11).length === 1 && listTexts(10).length > 0);
    expect(listTexts(10)).toEqual(['ADDED first']);
    gate.resolve();
    await waitUntilDone('onNote');
    expect(listTexts(10)).toEqual(['ADDED first', 'UPDATED second', 'REMOVED second']);
  });

  test('pauses at its limit, and drops nothing', async () => {
    const gate = createGate();
    probe.behave = () => gate.promise;
    await lua(`box.atomic(function() for id = 100, 199 do box.space.notes:insert({id, 'bulk'}) end end)`);
    await probe.waitForCalls('onNote', 10);
    expect(await readTasks('onNote')).toHaveLength(20);
    gate.resolve();
    await probe.waitForCalls('onNote', 100);
    await waitUntilDone('onNote');
    expect(probe.listCalls('onNote')).toHaveLength(100);
  });

  test('also runs for a row whose key does not fit its field', async () => {
    await lua(`box.space.tags:insert({'\\255'}) box.space.tags:insert({'valid'})`);
    await probe.waitForCalls('onTag', 2);
  });

  test('that triggers itself ends as failed', async () => {
    await lua(`box.space.counters:insert({1, 0}) box.space.counters:replace({1, 0})`);
    expect(await waitForState('countUp', 'failed')).toMatchObject({ code: 'CHAIN_TOO_LONG' });
    expect(await lua('return box.space.counters:get(1).count')).toBe(32);
  });

  test('reports the changes that the log has dropped, and goes on', async () => {
    await stopGateways();
    await lua(`for id = 200, 202 do box.space.notes:insert({id, 'unseen'}) end
      local log = box.space['records.changes']
      local newest = log.index[0]:max('notes').number
      box.atomic(function()
        for _, entry in ipairs(log:select('notes')) do
          if entry.number < newest then log:delete({'notes', entry.number}) end
        end
      end)`);
    await startGateways();
    expect(await waitForState('onNote', 'failed')).toMatchObject({ code: 'CHANGES_MISSED' });
    await waitFor('the last change has its task', () => listTexts(202).length === 1);
  });
});

test('the stored task of a change gets the names of a later release', async () => {
  probe.behave = ({ name }) => name === 'onNote' && createGate().promise;
  await gateway.ask('mutation { addNote(input: { id: 300, text: "kept" }) { bookmark } }');
  await probe.waitForCalls('onNote', 1);
  await stopGateways();

  const fields = [
    { name: 'id', type: 'unsigned' },
    { name: 'rank', type: 'integer', default: 3 },
    { name: 'body', type: 'string', renamed_from: 'text' },
  ];
  await cluster().reconfigure(withSettings({ spaces: { ...spaces, notes: { fields } } }));
  await cluster().storeDeclaration();
  probe = TaskProbe.install();
  await startGateways();
  const [call] = await probe.waitForCalls('onNote', 1);
  expect(call?.input['after']).toMatchObject({ id: 300, body: 'kept', text: 'kept', rank: 3 });
});

test('a schedule runs once after a downtime, with any number of gateways', async () => {
  await stopGateways();
  await advanceClock(5 * 24 * hourMs);
  probe = TaskProbe.install();
  await startGateways();
  const [call] = await probe.waitForCalls('nightly', 1);
  await waitUntilDone('nightly');

  const at = new Date(String(call?.input['at']));
  expect(at.toLocaleTimeString('de', { timeZone: 'Europe/Berlin' })).toBe('03:00:00');
  expect(Date.now() + clockOffsetMs - at.getTime()).toBeLessThan(25 * hourMs);
  expect(probe.listCalls('nightly').filter(({ input }) => input['at'] === call?.input['at'])).toHaveLength(1);
});

test('tasks apply their writes once through a failover', async () => {
  await waitForLinks(cluster());
  await askForDeposits('account: 8, count: 200');
  await probe.waitForCalls('deposit', 20);
  await gateway.ask('mutation { askToPayAll(reads: true) }');
  await probe.waitForCalls('payAll', 2);
  await cluster().kill(await cluster().waitForLeader());
  await waitUntilDone('deposit');
  await waitUntilDone('payAll');
  expect(await readBalance(8)).toBe(1200);
  expect(await gateway.ask(countPaidAccounts(1))).toEqual({ accounts: { totalCount: 30 } });
  expect(await lua(`return box.space['records.task_kinds']:get('deposit').rows`)).toBe(0);
});
