import { afterAll, beforeAll, expect, test } from 'vitest';
import { z } from 'zod';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { alsoOnTarantool2 } from '../../support/needs.js';

/* A task gives each order the nearest free courier, while 200 couriers report their positions. */

const courierIds = Array.from({ length: 200 }, (_, index) => index + 1);
const reportIntervalMs = 3_000;
const spaces = {
  couriers: {
    fields: fieldsOf('id:unsigned position:unsigned is_free:boolean'),
    rows: courierIds.map((id) => [id, id * 5, true]),
  },
  orders: { fields: fieldsOf('id:unsigned position:unsigned courier_id:unsigned? attempt:unsigned?') },
};

const operations = `
import { mutation, route, t, task } from 'employee-gateway';
const writes = ['couriers', 'orders'];
export const dispatch = task({ args: { id: t.int, position: t.int }, writes, as: 'task' }, async ({ id, position }, db, run) => {
  const free = await db.couriers.find({ filter: { isFree: { eq: true } } });
  const [nearest] = free.toSorted((a, b) => Math.abs(a.position - position) - Math.abs(b.position - position));
  await db.couriers.update(nearest.id, { isFree: false });
  await db.orders.update(id, { courierId: nearest.id, attempt: run.attempt });
});
export const order = mutation({ args: { position: t.int }, returns: t.int, writes }, async ({ position }, db) => {
  const id = await db.orders.add({ position });
  dispatch.enqueue(db, { id, position });
  return id;
});
export const move = route({ method: 'POST', path: '/move', writes, permission: [] }, async (request, db) => {
  const { position } = await db.couriers.get(1);
  await new Promise((resolve) => setTimeout(resolve, 30));
  await db.couriers.update(1, { position: position + 1 });
  return new Response();
});
export const moveSlowly = mutation({ returns: t.boolean, writes }, async (_args, db) => {
  const { position } = await db.couriers.get(2);
  await new Promise((resolve) => setTimeout(resolve, 300));
  await db.couriers.update(2, { position: position + 1 });
  return true;
});
`;

const cluster = useCluster({ adjust: withSettings({ spaces }) });
const logLines: unknown[] = [];
let gateway: TestGateway;
let metricsUrl: string;

beforeAll(async () => {
  await writeOperations(cluster().definition.path, operations);
  const address = `127.0.0.1:${(await findFreePorts(1)).join()}`;
  metricsUrl = `http://${address}/metrics`;
  const settings = { RATE_LIMIT: '0', METRICS_ADDRESS: address, LOG_LEVEL: 'info', SLOW_OPERATION_MS: '50' };
  const logOutput = { write: (line: string) => void logLines.push(JSON.parse(line)) };
  gateway = await startGateway(cluster(), settings, { logOutput });
});
afterAll(() => gateway.stop());

const ordersSchema = z.object({
  orders: z.object({ nodes: z.array(z.object({ courierId: z.unknown(), attempt: z.number() })) }),
});

const listOperations = async (): Promise<unknown> =>
  Object(await (await fetch(`${gateway.url}/operations.json`)).json()).operations;

async function expectContention(signature: string, name: string): Promise<void> {
  const metrics = await (await fetch(metricsUrl)).text();
  expect(metrics).toMatch(
    new RegExp(`conflicts_total{operation="${name}",space="couriers",outcome="repeated"} [1-9]`),
  );
  const contention = { turnWaitMs: expect.any(Number), conflictsBySpace: { couriers: expect.any(Number) } };
  expect(await listOperations()).toContainEqual(expect.objectContaining({ signature, contention }));
}

const move = () => fetch(`${gateway.url}/routes/move`, { method: 'POST' });

// Must come before the dispatch, whose slow operations can use up the log's lines for a second.
test('the contention of a route shows in its log line, the metrics and the list of operations', async () => {
  const responses = await Promise.all(Array.from({ length: 5 }, move));
  expect(responses.map(({ status }) => status)).toEqual([200, 200, 200, 200, 200]);
  await expectContention('route move', 'move');
  expect(logLines).toContainEqual(
    expect.objectContaining({
      msg: 'Slow operation',
      operation: 'move',
      contendedSpace: 'couriers',
      runs: 2,
      turnWaitMs: expect.toSatisfy((ms: number) => ms >= 30),
    }),
  );
});

test('each order gets a courier of its own, in the first attempt of its task', alsoOnTarantool2, async () => {
  const reports: Promise<unknown>[] = [];
  function report(): void {
    const id = courierIds[reports.length % courierIds.length];
    const input = `{ id: ${id}, position: ${(reports.length * 37) % 1_000} }`;
    reports.push(gateway.ask(`mutation { updateCourier(input: ${input}) { bookmark } }`));
  }
  const timer = setInterval(report, reportIntervalMs / courierIds.length);
  const orderCount = 30;
  try {
    const positions = Array.from({ length: orderCount }, (_, index) => 500 + index);
    await Promise.all(positions.map((position) => gateway.ask(`mutation { order(position: ${position}) }`)));
    const readServed = async () => {
      const query =
        '{ orders(first: 100, filter: { courierId: { isNull: false } }) { nodes { courierId attempt } } }';
      const { nodes } = ordersSchema.parse(await gateway.ask(query)).orders;
      return nodes.length === orderCount && nodes;
    };
    const served = ordersSchema.shape.orders.shape.nodes.parse(
      await waitFor('all orders have a courier', readServed, { timeoutMs: 30_000 }),
    );
    expect(new Set(served.map(({ courierId }) => courierId)).size).toBe(orderCount);
    expect(served.filter(({ attempt }) => attempt !== 1)).toEqual([]);
  } finally {
    clearInterval(timer);
  }
  await Promise.all(reports);
  await expectContention('task dispatch', 'dispatch');
  expect(await listOperations()).toContainEqual(
    expect.objectContaining({
      signature: 'task dispatch',
      rowsExamined: expect.toSatisfy((rows: number) => rows >= orderCount * courierIds.length),
      largestRead: expect.objectContaining({ space: 'couriers', filter: ['is_free eq'] }),
    }),
  );
});

const findWait = () =>
  logLines.find((line) => Object(line).operation === 'Report' && Object(line).turnWaitMs > 0);

test('a plain write that waits for the turn of a call says so in its log line', async () => {
  const ending = new AbortController();
  async function keepReporting(): Promise<void> {
    for (let position = 0; !ending.signal.aborted; position += 1)
      await gateway.ask(
        `mutation Report { updateCourier(input: { id: 2, position: ${position} }) { bookmark } }`,
      );
  }
  // A call holds its row only after it has lost to the reports twice.
  async function moveUntilHeld(): Promise<void> {
    while (findWait() === undefined) await gateway.ask('mutation { moveSlowly }');
  }
  await Promise.all([keepReporting(), moveUntilHeld().finally(() => ending.abort())]);
  expect(findWait()).toMatchObject({ msg: 'Slow operation', contendedSpace: 'couriers', runs: 1 });
});
