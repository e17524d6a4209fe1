import { afterAll, beforeAll, expect, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { addTasks, listTasks, setClockOffset, storedTasksSchema } from '../../long/tasks/project.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { probeSource, TaskProbe } from '../../support/task-probe.js';

/* docs/tasks.md, on one node. test/long/tasks has leases, limits, failovers and shards. */

const dayMs = 86_400_000;
const spaces = {
  notes: { fields: fieldsOf('id:unsigned text:string') },
  offers: { fields: fieldsOf('id:unsigned price:decimal'), rows: [[1, '12.50']] },
};
const operations = `
import { mutation, t, task } from 'employee-gateway';
${probeSource}

export const writeNote = task({ args: { text: t.string }, writes: ['notes'], retryForMs: ${dayMs} }, ({ text }, db) => {
  db.notes.add({ text });
  if (text === 'fail') throw new Error('No network');
});
export const askForNote = mutation(
  { args: { text: t.string }, returns: t.boolean, writes: [] },
  ({ text }, db) => writeNote.enqueue(db, { text }),
  () => true,
);
export const onOffer = task({ on: { space: 'offers', kinds: ['UPDATED', 'REMOVED'] } }, (change, _db, run) => probe('onOffer', change, run));
`;

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
const probe = TaskProbe.install();
let gateway: TestGateway;
let clockOffsetMs = 0;

beforeAll(async () => {
  await writeOperations(cluster().definition.path, operations);
  await waitForSchema(cluster());
  gateway = await startGateway(cluster(), { STOP_TIMEOUT_MS: '100' });
});
afterAll(() => gateway?.stop());

const lua = (chunk: string, ...args: unknown[]) => cluster().evaluate('a1', chunk, ...args);
const readTasks = async (kind: string) => storedTasksSchema.parse(await lua(listTasks, kind));
const waitForFailure = (state: string) =>
  waitFor(`the task is ${state} after an error`, async () =>
    (await readTasks('writeNote')).find((task) => task.state === state && task.code !== undefined),
  );

async function advanceClock(ms: number): Promise<void> {
  clockOffsetMs += ms;
  await lua(setClockOffset, clockOffsetMs);
}

test('an enqueued task runs with its arguments, and applies its writes', async () => {
  await gateway.ask('mutation { askForNote(text: "hello") }');
  await waitFor('the task is done', async () => (await readTasks('writeNote')).length === 0);
  expect(await gateway.ask('{ notes { nodes { text } } }')).toEqual({
    notes: { nodes: [{ text: 'hello' }] },
  });
});

test('a task with on gets the decimals of the row before and after a change', async () => {
  await gateway.ask(`mutation {
    updateOffer(input: { id: 1, price: "9.99" }) { bookmark }
    removeOffer(input: { id: 1 }) { bookmark }
  }`);
  expect(await probe.waitForCalls('onOffer', 2)).toMatchObject([
    { input: { kind: 'UPDATED', before: { price: '12.50' }, after: { price: '9.99' } } },
    { input: { kind: 'REMOVED', before: { price: '9.99' }, after: null } },
  ]);
});

test('a task with on gets the author of a change in its third argument, or null', async () => {
  await lua(`box.space.offers:insert({2, require('decimal').new(1)}) box.space.offers:delete(2)`);
  const calls = await probe.waitForCalls('onOffer', 3);
  expect(calls).toMatchObject([
    { subject: expect.any(String), operation: 'updateOffer' },
    { subject: expect.any(String), operation: 'removeOffer' },
    { subject: null, operation: null },
  ]);
  expect(Object.keys(calls[0]?.input ?? {})).toEqual(['kind', 'at', 'before', 'after']);
});

test('a failing task is given up when retryForMs has passed since its first attempt', async () => {
  await gateway.ask('mutation { askForNote(text: "fail") }');
  await waitForFailure('waiting');
  await advanceClock(dayMs);
  expect((await waitForFailure('failed')).attempt).toBeGreaterThan(1);
});

test('each failed task is kept for 14 days from its own failure', async () => {
  const countAfterDays = async (days: number) => {
    await advanceClock(days * dayMs);
    await lua(`require('records.tasks.cleanup').sweep()`);
    return (await readTasks('mail')).length;
  };
  await lua(addTasks, { kind: 'mail', count: 1, is_failed: true });
  expect(await countAfterDays(13)).toBe(1);
  await lua(addTasks, { kind: 'mail', count: 2, is_failed: true });
  expect(await countAfterDays(1)).toBe(2);
  expect(await countAfterDays(13)).toBe(0);
});
