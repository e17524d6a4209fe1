import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { z } from 'zod';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { savePicture, useBrowser } from '../../support/browser/browser.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { scrape } from '../../support/hosts/prometheus.js';
import { operate } from '../../support/processes/commands.js';
import { TaskProbe } from '../../support/task-probe.js';
import { addTasks, listTasks, operations, spaces, storedTasksSchema } from './project.js';

/* What operators see of tasks, and do with them: the command, `check`, the metrics and the console. */

const cluster = useCluster({ adjust: withSettings({ spaces }) });
let gateway: TestGateway;
let metricsAddress = '';
let probe = TaskProbe.install();

const lua = async (chunk: string, ...args: unknown[]) =>
  cluster().evaluate(await cluster().waitForLeader(), chunk, ...args);
const readTasks = async (kind: string) => storedTasksSchema.parse(await lua(listTasks, kind));
const waitForTasks = (kind: string, states: readonly string[]) =>
  waitFor(`${kind} has ${states.join()}`, async () => {
    const tasks = await readTasks(kind);
    return tasks.map(({ state }) => state).join() === states.join();
  });
const run = (line: string, code = 0) => operate(cluster(), line, code);
const post = (target: TestGateway, command: object, headers = {}) =>
  fetch(`${target.url}/tasks.json`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', connection: 'close', ...headers },
    body: JSON.stringify(command),
  });
const pageSchema = z.object({ tasks: z.array(z.object({ id: z.string() })), next: z.string().nullable() });

async function failDeposits(count: number): Promise<void> {
  probe.behave = () => 'refuse';
  await gateway.ask(`mutation { askForDeposits(account: 1, count: ${count}) }`);
  await waitForTasks('deposit', Array(count).fill('failed'));
  probe.behave = () => {};
}

beforeAll(async () => {
  await writeOperations(cluster().definition.path, operations);
  const [port] = await findFreePorts(1);
  metricsAddress = `127.0.0.1:${port}`;
  gateway = await startGateway(cluster(), { RATE_LIMIT: '0', METRICS_ADDRESS: metricsAddress });
});
beforeEach(() => {
  probe = TaskProbe.install();
});
afterAll(() => gateway?.stop());
const visit = useBrowser();

test('failed tasks are seen everywhere, and a retry leaves the tasks of tomorrow alone', async () => {
  await failDeposits(2);
  await gateway.ask('mutation { askForDeposits(account: 1, count: 1, at: "2100-01-01T00:00:00Z") }');
  await lua(addTasks, { kind: 'former', count: 1 });

  const [counts, list, findings] = await Promise.all([
    run('tasks'),
    run('tasks list --kind deposit'),
    run('check'),
  ]);
  expect(counts).toMatch(/^deposit +1 +0 +2 +- +-$/m);
  expect(counts).toMatch(/^former +1 +0 +0 .* no running gateway knows this name$/m);
  expect(list).toMatch(/deposit +failed +1 +never; kept until .*\n +REFUSED: "No deposits today"/);
  expect(list).toMatch(/deposit +waiting +0 +2100-01-01T00:00:00Z/);
  expect(findings).toMatch(/warning +tasks +deposit: 2 failed/);
  expect(findings).toMatch(/warning +tasks +former: 1 waiting, and no running gateway knows this name/);
  expect(await scrape(metricsAddress)).toMatchObject({
    'tasks{task="deposit",state="failed"}': 2,
    'tasks{task="deposit",state="waiting"}': 1,
    'task_oldest_due_seconds{task="deposit"}': 0,
    'task_change_backlog{task="onNote"}': 0,
    'task_attempts_total{task="deposit",outcome="failed"}': 2,
    tasks_paused: 0,
  });

  expect(await run('tasks retry --kind deposit')).toBe('Retried 2 tasks\n');
  await waitForTasks('deposit', ['waiting']);
  expect(await (await post(gateway, { action: 'retry', state: 'waiting' })).json()).toMatchObject({
    changed: 0,
  });
  expect(await (await post(gateway, { action: 'cancel', state: 'waiting' })).json()).toMatchObject({
    changed: 2,
  });
  expect(await lua('return box.space.accounts:get(1).balance')).toBe(2);
});

test('the report of a gap cannot be retried, but canceled', async () => {
  await lua('box.space.notes:truncate()');
  await waitForTasks('onNote', ['failed']);
  const [task] = pageSchema.parse(JSON.parse(await run('tasks list --json'))).tasks;
  for (const output of await Promise.all([
    run(`tasks retry ${task?.id}`, 1),
    run('tasks retry --state failed', 1),
  ]))
    expect(output).toContain('Compare the rows by other means, and then cancel it');
  expect(await run(`tasks cancel ${task?.id} other`, 1)).toContain(
    'Cannot cancel other: no task has this id',
  );
  expect(await readTasks('onNote')).toEqual([]);
});

test('retried tasks about one row run in the order of its changes', async () => {
  await gateway.ask('mutation { addNote(input: { id: 1, text: "0" }) { bookmark } }');
  await probe.waitForCalls('onNote', 1);
  await waitForTasks('onNote', []);
  await lua(addTasks, { kind: 'onNote', count: 6, lane: 'row', is_failed: true });
  const failed = pageSchema.parse(await (await fetch(`${gateway.url}/tasks.json`)).json());

  await lua(`require('records.tasks.pause').begin()`);
  await post(gateway, { action: 'retry', kind: 'onNote' });
  const sequences =
    await lua(`return box.space['records.tasks'].index.lane:pairs({'row', 'onNote', 'blocked'})
    :map(function(task) return task.id end):totable()`);
  expect(sequences).toEqual(failed.tasks.slice(1).map(({ id }) => id));
  await post(gateway, { action: 'cancel', kind: 'onNote' });
  await post(gateway, { action: 'resume' });
  expect(await readTasks('onNote')).toEqual([]);
});

test('the console needs cluster:manage, and refuses other sites', async () => {
  const visitors = await startGateway(cluster(), { ANONYMOUS_PERMISSIONS: 'cluster:read,accounts:read' });
  const statuses = [
    (await fetch(`${visitors.url}/tasks.json`)).status,
    (await post(visitors, { action: 'resume' })).status,
    (await post(gateway, { action: 'resume' }, { origin: 'https://example.com' })).status,
    (await post(gateway, { action: 'cancel' })).status,
    (await fetch(`${gateway.url}/tasks.json?after=x`)).status,
  ];
  const { headers } = await fetch(`${visitors.url}/spaces.json`);
  await visitors.stop();
  expect(statuses).toEqual([403, 403, 403, 400, 400]);
  expect(headers.has('x-sees-tasks')).toBe(false);
});

test('the console lists, resumes, retries and cancels, and gets no message of an error', async () => {
  await failDeposits(3);
  await lua(addTasks, { kind: 'former', count: 60 });
  await run('tasks pause');
  expect(await (await fetch(`${gateway.url}/tasks.json`)).text()).not.toMatch(/No deposits|amount/);

  const { page } = await visit(gateway.url, { width: 375, height: 1100 });
  const press = (name: string) => page.getByRole('button', { name, exact: true }).first().click();
  await page.getByRole('link', { name: 'Tasks' }).click();
  await page.getByText('REFUSED').first().waitFor();
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(375);
  await savePicture(page, 'tasks-narrow');
  await page.setViewportSize({ width: 1280, height: 900 });
  await page.emulateMedia({ colorScheme: 'dark' });
  await savePicture(page, 'tasks-wide');

  await press('Resume');
  await press('Yes, resume');
  await page.getByText('are resumed').waitFor();
  await press('Retry');
  await page.getByText('Retried 1 task.').waitFor();
  await waitForTasks('deposit', ['failed', 'failed']);
  await press('Retry all failed');
  await press('Yes, retry');
  await waitForTasks('deposit', []);

  await page.getByLabel('Kind', { exact: true }).selectOption('former');
  await press('Next');
  const rows = page.getByRole('region', { name: 'Tasks' }).getByRole('rowheader');
  await waitFor('the second page is shown', async () => (await rows.count()) === 10);
  const id = await rows.first().locator('code').innerText();
  await page.getByRole('button', { name: 'Cancel', exact: true }).first().click();
  await page.getByRole('dialog', { name: `Cancel task ${id} of former` }).waitFor();
  await press('Yes, cancel');
  await page.locator('#task-list-title:focus').waitFor();
  await press('Cancel all');
  await page.getByRole('dialog', { name: 'Cancel 59 tasks of former?' }).waitFor();
  await press('Yes, cancel');
  await page.getByText('Canceled 59 tasks.').waitFor();
});

test('a cancellation of many tasks goes on through a failover', async () => {
  // Larger transactions can cause an election.
  for (let added = 0; added < 6_000; added += 250) await lua(addTasks, { kind: 'former', count: 250 });
  const leader = await cluster().waitForLeader();
  const dieHalfway = `local tasks = box.space['records.tasks']
    tasks:on_replace(function()
      if tasks:len() == 4000 then os.execute('kill -9 ' .. box.info.pid) end
    end)`;
  await cluster().evaluate(leader, dieHalfway);
  expect(await run('tasks cancel --kind former')).toMatch(/Canceled [\d,]+ tasks\n$/);
  await cluster().kill(leader);
  expect(await lua(`return box.space['records.task_kinds']:get('former').rows`)).toBe(0);
});
