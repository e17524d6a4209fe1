import { expect, test } from 'vitest';
import { TaskError } from '../../../src/testing/testing.js';
import { withSettings } from '../../support/cluster.js';
import { createProject, start } from '../../support/tested-project.js';

/* docs/testing.md, "Tasks and the clock". */

const hourMs = 3_600_000;
const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'text', type: 'string' },
];
const spaces = { notes: { fields, rows: [[1, 'first']] }, copies: { fields } };
const operations = `import { mutation, schedule, t, task } from 'employee-gateway';
export const copy = task({ on: { space: 'notes' }, writes: ['copies'] }, ({ after }, db, { attempt }) => {
  if (after.text === 'flaky' && attempt === 1) throw new Error('no luck');
  db.copies.add({ text: after.text });
});
export const remind = task({ writes: ['notes'] }, (_args, db) => db.notes.add({ text: 'reminder' }));
export const remindIn = mutation(
  { args: { ms: t.int }, returns: t.boolean, writes: [] },
  ({ ms }, db) => remind.enqueue(db, {}, { at: new Date(Date.now() + ms) }),
  () => true,
);
export const yearly = schedule({ cron: '0 0 1 1 *' }, () => {});`;

test('a test runs tasks, learns of their failures, moves their clock, and resets all of it', async () => {
  const files = { 'operations/tasks.ts': operations };
  const gateway = await start({ project: await createProject({ files, adjust: withSettings({ spaces }) }) });
  const client = gateway.as('unrestricted');
  const addNote = (text: string) =>
    client.request(`mutation { addNote(input: { text: "${text}" }) { bookmark } }`);
  const runNames = async () =>
    (await gateway.runTasks()).map(({ name }) => name).filter((name) => name !== 'yearly');
  const countYearly = async () => (await gateway.runTasks()).filter(({ name }) => name === 'yearly').length;
  expect(await runNames()).toEqual([]);

  await addNote('flaky');
  await addNote('fine');
  expect(await client.request('{ copies { totalCount } }')).toEqual({ copies: { totalCount: 0 } });
  const failure: unknown = await gateway.runTasks().catch((error: unknown) => error);
  expect(failure).toBeInstanceOf(TaskError);
  expect(failure).toMatchObject({
    message: expect.stringMatching(
      /^copy has failed at attempt 1: Error: no luck\n +at .*operations\/tasks\.ts:3/,
    ),
    attempts: { length: 2 },
    failures: [{ name: 'copy', error: { message: 'no luck', willRetry: true } }],
  });

  await client.request(`mutation { remindIn(ms: ${hourMs}) }`);
  await gateway.advanceClock(60_000);
  expect(await runNames()).toEqual(['copy']);
  await gateway.advanceClock(hourMs);
  await gateway.killLeader();
  expect(await runNames()).toEqual(['remind', 'copy']);
  await expect(gateway.advanceClock(-1)).rejects.toThrow('needs a number of milliseconds');

  for (let round = 0; round < 2; round += 1) {
    await gateway.advanceClock(366 * 24 * hourMs);
    expect(await countYearly()).toBe(1);
    await client.request('mutation { remindIn(ms: 0) }');
    await addNote('unread');

    await gateway.reset();
    await addNote('fine');
    await client.request(`mutation { remindIn(ms: ${hourMs}) }`);
    expect(await runNames()).toEqual(['copy']);
  }
});
