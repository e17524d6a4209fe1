import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { useCluster } from '../../support/cluster.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';

const cluster = useCluster();
let gateway: TestGateway;
beforeAll(async () => {
  gateway = await startGateway(cluster(), { REQUEST_TIMEOUT_MS: String(timeoutMs) });
});
afterAll(() => gateway?.stop());
afterEach(async () => {
  for (const name of cluster().names) await shiftClock(name, 0);
});

const minuteMs = 60_000;
/** A record outlives the deadline of its request, whatever the clocks say. */
const timeoutMs = 3_000;
/** The nodes remove expired records once a second. */
const twoPassesMs = 2_500;

/** Sets the wall clock of a node ahead, or back, as seen by the application. */
async function shiftClock(name: string, aheadMs: number): Promise<void> {
  await cluster().evaluate(
    name,
    `local clock = require('clock')
     rawset(_G, 'true_time', rawget(_G, 'true_time') or clock.time)
     local ahead = ... / 1000
     clock.time = function() return true_time() + ahead end`,
    aheadMs,
  );
}

/** Sends the same addition each time it is called. Resolves to the id of the employee. */
function addition(name: string): () => Promise<unknown> {
  const idempotencyKey = randomUUID();
  return async () => {
    const data = await gateway.ask(
      `mutation ($input: AddEmployeeInput!) { addEmployee(input: $input) { employee { id } } }`,
      { input: { name, position: 'Worker', salary: 1, idempotencyKey } },
    );
    return Object(data).addEmployee.employee.id;
  };
}

describe('An idempotency key protects for as long as it should', () => {
  test('when the clock of the leader jumps ahead for some seconds', async () => {
    const leader = await cluster().waitForLeader();
    const add = addition('Ahead');
    const id = await add();
    await addition('Later')();
    await shiftClock(leader, 15 * minuteMs);
    await delay(twoPassesMs);
    await shiftClock(leader, 0);
    expect(await add()).toBe(id);
  });

  test('when leadership moves from a node with a slow clock to one with a correct clock', async () => {
    const leader = await cluster().waitForLeader();
    await shiftClock(leader, -12 * minuteMs);
    const add = addition('Behind');
    const id = await add();
    await addition('Later')();
    const to = cluster().names.find((name) => name !== leader);
    await cluster().call(leader, 'replicaset.transfer_leadership', {
      op: 'transfer_leadership',
      to,
      timeout: 4,
    });
    await delay(timeoutMs + twoPassesMs);
    expect(await add()).toBe(id);
  });
});

test.each([-15, 15])(
  'Writes go on at once while the clock of the leader is %i minutes off',
  async (minutes) => {
    const leader = await cluster().waitForLeader();
    await shiftClock(leader, minutes * minuteMs);
    const startedAt = performance.now();
    await addition('Any time')();
    expect(performance.now() - startedAt).toBeLessThan(2_000);
  },
);
