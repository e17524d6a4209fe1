import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { run } from '../../support/adopted.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { insertRows } from '../../support/insert-rows.js';
import { createGate, probeSource, TaskProbe } from '../../support/task-probe.js';
import { addTasks, isKindIdle } from './project.js';

/* The tasks of one tenant, or of one row, do no harm to the others. */

const read = { or: [{ tenant: { claim: 'sub' } }, { permission: 'tenants:all' }] };
const preset = { tenant: { default: { claim: 'sub' } } };
const spaces = {
  reports: { read, write: true, fields: fieldsOf('id:unsigned tenant:string', preset) },
  files: { read, write: true, fields: fieldsOf('id:uuid tenant:string', preset) },
  pages: {
    read,
    write: true,
    fields: fieldsOf('id:unsigned tenant:string report_id:unsigned?', {
      ...preset,
      report_id: { references: 'reports', on_remove: 'cascade' },
    }),
  },
  notes: { fields: fieldsOf('id:unsigned version:unsigned text:string', { text: { max: 10_000 } }) },
};
const operations = `
import { mutation, schedule, t, task } from 'employee-gateway';
${probeSource}
export const mail = task({ as: 'task', args: { id: t.string } }, () => {});
export const mailLater = mutation(
  { args: { id: t.string }, returns: t.boolean, writes: [], permission: 'reports:write' },
  (args, db) => mail.enqueue(db, args, { at: '2100-01-01T00:00:00Z' }),
  () => true,
);
export const onPage = task({ on: { space: 'pages' } }, (change, _db, run) => probe('onPage', change, run));
export const onNote = task({ on: { space: 'notes' }, maxQueuedBytes: 100000 }, ({ after }, _db, run) => probe('onNote', after, run));
export const tick = schedule({ cron: '* * * * * *', maxQueued: 1, maxQueuedBytes: 100, retryForMs: 0 }, () => {
  throw { message: 'Invalid key' };
});
`;

const cluster = useCluster({
  names: ['a1'],
  adjust: withSettings({ spaces, changes: { max_bytes: 2 * 2 ** 20 } }),
});
let gateway: GatewayWithTokens;
let ann: Caller;
let bob: Caller;
let probe = TaskProbe.install();

const lua = (chunk: string, ...args: unknown[]) => cluster().evaluate('a1', chunk, ...args);
const waitUntilIdle = (kind: string) => waitFor(`${kind} is idle`, () => lua(isKindIdle, kind));
const readFailures = async (kind: string) =>
  String(
    await lua(
      `return table.concat(box.space['records.tasks'].index.queue:pairs({..., 'failed'})
    :map(function(task) return task.failure.code .. ' ' .. task.failure.message end):totable(), '\\n')`,
      kind,
    ),
  );

beforeAll(async () => {
  await writeOperations(cluster().definition.path, operations);
  await waitForSchema(cluster());
  gateway = await startWithTokens(cluster(), { STOP_TIMEOUT_MS: '100' });
  ann = await gateway.as({ sub: 'ann' });
  bob = await gateway.as({ sub: 'bob' });
  await waitUntilIdle('onNote');
});
beforeEach(() => {
  probe = TaskProbe.install();
});
afterAll(() => gateway?.stop());

async function generate(type: string, input = ''): Promise<string> {
  const { data } = await ann.post<{ added: { row: { id: string } } }>(
    `mutation { added: add${type}(input: { ${input} }) { row: ${type.toLowerCase()} { id } } }`,
  );
  return String(data?.added.row.id);
}
const write = (caller: Caller, mutation: string, id: string) =>
  caller.codesOf(`mutation { ${mutation}(input: { id: "${id}" }) { bookmark } }`);

async function removeWithTask(type: string): Promise<string> {
  const id = await generate(type);
  expect(await ann.codesOf(`mutation { mailLater(id: "${id}") }`)).toEqual([]);
  expect(await write(ann, `remove${type}`, id)).toEqual([]);
  return id;
}

describe('the id of a removed row', () => {
  test.each(['Report', 'File'])('stays with the tenant of the %s while a task has it', async (type) => {
    const id = await removeWithTask(type);
    expect(await write(bob, `add${type}`, id)).toEqual([`${type.toUpperCase()}_EXISTS`]);
    const response = await fetch(new URL(`/import/${type.toLowerCase()}s.jsonl?upsert`, bob.url), {
      method: 'POST',
      headers: { ...bob.headers, 'content-type': 'application/x-ndjson' },
      body: `{"id":"${id}"}\n`,
    });
    expect(await response.json()).toMatchObject({ added: 0, updated: 0 });
    expect(await write(ann, `add${type}`, id)).toEqual([]);
  });

  test('is free when the tasks of its changes, and those of its children, have ended', async () => {
    const gate = createGate();
    probe.behave = () => gate.promise;
    await lua(`box.sequence.report_ids:set(7654320) box.sequence.page_ids:set(7654320)`);
    const report = await generate('Report');
    const page = await generate('Page', `reportId: ${report}`);
    await write(ann, 'removeReport', report);
    const takeBoth = async () => [
      ...(await write(bob, 'addReport', report)),
      ...(await write(bob, 'addPage', page)),
    ];
    expect(await takeBoth()).toEqual(['REPORT_EXISTS', 'PAGE_EXISTS']);
    gate.resolve();
    await waitUntilIdle('onPage');
    expect(await takeBoth()).toEqual([]);
  });

  test('is only for a caller without limits when the log has dropped the removal', async () => {
    const id = await removeWithTask('Report');
    await lua(
      `local log = box.space['records.changes'] log:delete({'reports', log.index[0]:max('reports').number})`,
    );
    expect(await write(bob, 'addReport', id)).toEqual(['REPORT_EXISTS']);
    expect(await write(bob, 'addReport', '7654319')).toEqual([]);
    expect(await write(await gateway.as({ sub: 'root' }, 'tenants:all'), 'addReport', id)).toEqual([]);
  });
});

const save = (id: number, count: number) =>
  lua(
    `local id, count = ... for version = 1, count do box.space.notes:replace({id, version, ('x'):rep(5000)}) end`,
    id,
    count,
  );
const listVersions = (id: number) =>
  probe
    .listCalls('onNote')
    .filter(({ input }) => input['id'] === id)
    .map(({ input }) => input['version']);

describe('a row that fills its kind', () => {
  test('loses no task while its tasks succeed, and the log has room', async () => {
    const gate = createGate();
    probe.behave = () => gate.promise;
    await save(1, 30);
    await save(2, 1);
    gate.resolve();
    await waitUntilIdle('onNote');
    expect(listVersions(1)).toHaveLength(30);
    expect(await readFailures('onNote')).toBe('');
  });

  test.each([
    { trouble: 'fails', id: 3, laterSaves: 5 },
    { trouble: 'hangs', id: 5, laterSaves: 120 },
  ])(
    'and whose task $trouble gives way to another row, and is reported',
    async ({ trouble, id, laterSaves }) => {
      const gate = createGate();
      probe.behave = ({ input }) =>
        input['id'] === id && (trouble === 'hangs' ? gate.promise : Promise.reject(new Error('Down')));
      await save(id, 30);
      await save(id + 1, 1);
      await save(id, laterSaves);
      await waitFor('the other row has its task', () => listVersions(id + 1).length === 1);
      expect((await readFailures('onNote')).split(`CHANGES_MISSED notes ${id} has filled`)).toHaveLength(2);

      probe.behave = () => {};
      gate.resolve();
      await waitUntilIdle('onNote');
      expect(listVersions(id).at(-1)).toBe(laterSaves);
    },
  );
});

test('a full kind reports at once that the log has no memory for the changes of another program', async () => {
  const gate = createGate();
  probe.behave = () => gate.promise;
  const notes = { space: 'notes', row: `{id, 1, ('x'):rep(5000)}` };
  await insertRows(cluster(), { ...notes, first: 100, last: 130 });
  await waitFor('the kind is full', () =>
    lua(`return require('records.tasks.queue').is_full('onNote', {max_rows = 1e6, max_bytes = 1e5})`),
  );
  await insertRows(cluster(), { ...notes, first: 200, last: 15_000 });
  await waitFor('the gap is reported', async () =>
    (await readFailures('onNote')).includes('log lacks changes'),
  );
  const environment = { CLUSTER_CONFIG: cluster().definition.path };
  expect(await run(['tasks', 'skip', '--kind', 'onNote'], environment)).toMatchObject({ code: 0 });
  gate.resolve();
});

test('failed runs do not stop a schedule, and have a limit of their own', async () => {
  await waitFor('two runs have failed', async () =>
    (await readFailures('tick')).includes('Invalid key\nError Invalid key'),
  );
  await lua(addTasks, { kind: 'tick', count: 1200, is_failed: true });
  await waitFor('the oldest failures are removed', () =>
    lua(`return box.space['records.task_kinds']:get('tick').failed <= 1000`),
  );
  expect(await readFailures('tick')).toContain('FAILED_TASKS_DROPPED');
});
