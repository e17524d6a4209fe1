// @module-tag tarantool-2: the marks of later rows and the change log must survive its election too.
import {
  afterAll,
  afterEach,
  beforeAll,
  beforeEach,
  describe,
  expect,
  onTestFinished,
  test,
  vi,
} from 'vitest';
import { writeOperations } from '../../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { TestCluster, useCluster, withSettings } from '../../../support/cluster.js';
import { startGateway, type TestGateway } from '../../../support/gateway.js';
import { waitForLinks } from '../../../support/replication.js';
import { createGate, TaskProbe } from '../../../support/task-probe.js';
import { setClockOffset } from '../project.js';
import {
  countRows,
  createRow,
  createRows,
  operations,
  pause,
  removeAllRows,
  resume,
  spaceNames,
  spaces,
  waitForVisits,
  waitUntilIdle,
  waitUntilMarksAreFreed,
  write,
} from './project.js';

let probe = TaskProbe.install();
let warnings: string[] = [];

beforeEach(() => {
  probe = TaskProbe.install();
  warnings = [];
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation((text) => void warnings.push(String(text)));
  return () => spy.mockRestore();
});

const hasLostTask = `return box.space['records.tasks']:pairs():any(function(task)
  return task.failure ~= nil and task.failure.code == 'SELECTION_LOST'
end)`;

async function openGateway(cluster: TestCluster): Promise<TestGateway> {
  await waitForSchema(cluster);
  await writeOperations(cluster.definition.path, operations);
  return startGateway(cluster, { RATE_LIMIT: '0' });
}

async function startProject(names: readonly string[], settings: object = {}) {
  const cluster = await TestCluster.start({ names, adjust: withSettings({ spaces, ...settings }) });
  onTestFinished(() => cluster.stop());
  const gateway = await openGateway(cluster);
  onTestFinished(() => gateway.stop());
  const lua = async (chunk: string) => cluster.evaluate(await cluster.waitForLeader(), chunk);
  return { cluster, gateway, lua };
}

/** A traversal reads 200 rows at a time. Its third page is the first to follow a commit. */
async function addPages(
  gateway: TestGateway,
  space: (typeof spaceNames)[number],
  count: number,
): Promise<void> {
  for (let page = 0; page < count; page += 1)
    await write(gateway, space, { rows: createRows(space, 'old', 200) });
}

describe('on one node', () => {
  const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
  const lua = (chunk: string, ...args: unknown[]) => cluster().evaluate('a1', chunk, ...args);
  let gateway: TestGateway;

  beforeAll(async () => {
    gateway = await openGateway(cluster());
  });
  afterEach(async () => {
    await waitUntilIdle(lua);
    await lua(removeAllRows);
  });
  afterAll(() => gateway?.stop());

  test.each(spaceNames)('a task that copies %s does not copy its copies', async (space) => {
    await addPages(gateway, space, 3);
    // A generated id then comes before the last key.
    if (space === 'serials') await write(gateway, space, { rows: [{ id: String(2 ** 52), label: 'last' }] });
    probe.behave = () => ({ add: createRow(space, 'copy') });
    await write(gateway, space, { kind: 'AsTask' });

    expect(await waitForVisits(probe)).toEqual({ old: 600, ...(space === 'serials' && { last: 1 }) });
    expect(warnings).toEqual([]);
  });

  test('a task skips a row that its upsert has added, but not one that its upsert has updated', async () => {
    const slugs = ['a', 'b', 'd', 'z'].map((id) => ({ id, label: id }));
    await addPages(gateway, 'slugs', 3);
    await write(gateway, 'slugs', {
      rows: [...slugs, { id: 'ü-updated', label: 'u' }, { id: 'ÿ', label: 'y' }],
    });
    const upserts = new Map([
      ['a', { id: 'ü-added', label: 'added' }],
      ['b', { id: 'ü-updated', label: 'updated' }],
    ]);
    probe.behave = ({ input }) => ({ upsert: upserts.get(String(input['id'])) });
    await write(gateway, 'slugs', { kind: 'AsTask' });

    expect(await waitForVisits(probe)).toEqual({ a: 1, b: 1, d: 1, z: 1, old: 600, updated: 1, y: 1 });
  });

  test.each(spaceNames)('removing a selection of %s keeps the rows that came later', async (space) => {
    await addPages(gateway, space, 3);
    await lua(pause);
    await write(gateway, space, { kind: 'AsCaller', rows: createRows(space, 'own', 5) });
    await write(gateway, space, { rows: createRows(space, 'waiting', 40) });
    probe.behave = async () => {
      if (probe.calls.length === 1) await write(gateway, space, { rows: createRows(space, 'running', 40) });
    };
    await lua(resume);

    expect(await waitForVisits(probe)).toEqual({ old: 600, own: 5 });
    expect(await countRows(gateway, space, 'waiting')).toBe(40);
    expect(warnings).toEqual([]);
  });

  test('a task of a caller that is stored without a start still visits its rows', async () => {
    await addPages(gateway, 'uuids', 1);
    await lua(pause);
    await write(gateway, 'uuids', { kind: 'AsCaller' });
    await lua(`local tasks = box.space['records.tasks']
      local task = tasks:pairs():filter(function(task) return task.payload.each ~= nil end):nth(1)
      box.begin()
      tasks:update(task.id, {{'=', 'payload', {each = {args = task.payload.each.args}}}})
      require('replicaset.leadership').commit()`);
    await lua(resume);

    expect(await waitForVisits(probe)).toEqual({ old: 200 });
  });

  test('a selection has an updated row, but not a row that was removed and added again', async () => {
    await write(gateway, 'slugs', { rows: ['a', 'b'].map((id) => ({ id, label: 'old' })) });
    await lua(pause);
    await write(gateway, 'slugs', { kind: 'AsCaller' });
    await gateway.ask(`mutation {
      updateSlug(input: { id: "a", label: "updated" }) { bookmark }
      removeSlug(input: { id: "b" }) { bookmark }
      addSlug(input: { id: "b", label: "again" }) { bookmark }
    }`);
    await lua(resume);

    expect(await waitForVisits(probe)).toEqual({ updated: 1 });
  });

  test('the retry of a failed row does not remove a later row with its key', async () => {
    await write(gateway, 'slugs', { rows: [{ id: 'a', label: 'old' }] });
    probe.behave = async ({ input }) => {
      if (input['label'] !== 'old') return;
      await gateway.ask('mutation { removeSlug(input: { id: "a" }) { bookmark } }');
      await write(gateway, 'slugs', { rows: [{ id: 'a', label: 'again' }] });
      throw new Error('Not yet');
    };
    await write(gateway, 'slugs', { kind: 'AsCaller' });
    await probe.waitForCalls('done', 1);
    await waitUntilIdle(lua);

    expect(await countRows(gateway, 'slugs', 'again')).toBe(1);
    await lua(setClockOffset, 3 * 86_400_000);
    await waitUntilMarksAreFreed(lua);
    await lua(setClockOffset, 0);
  });

  test.each([
    ['with at', { kind: 'AsCaller', at: '2020-01-01T00:00:00Z' }],
    ['without a caller', { kind: 'AsTask' }],
  ] as const)('a task %s visits the rows that were added while it waited', async (_name, options) => {
    await lua(pause);
    await write(gateway, 'uuids', options);
    await write(gateway, 'uuids', { rows: createRows('uuids', 'waiting', 3) });
    await lua(resume);

    expect(await waitForVisits(probe)).toEqual({ waiting: 3 });
    expect(warnings).toEqual([]);
  });

  test('a task finds later rows among more changes than one request reads, and then frees their marks', async () => {
    await write(gateway, 'uuids', { rows: createRows('uuids', 'old', 3) });
    await lua(pause);
    await write(gateway, 'uuids', { kind: 'AsCaller' });
    await lua(`box.begin()
      for _ = 1, 2500 do box.space.uuids:insert({require('uuid').new(), 'script'}) end
      require('replicaset.leadership').commit()`);
    await lua(resume);

    expect(await waitForVisits(probe)).toEqual({ old: 3 });
    await waitUntilMarksAreFreed(lua);
  });
});

test('a task that overflows the change log keeps later rows, and fails if it has missed changes', async () => {
  const { gateway, lua } = await startProject(['a1'], { changes: { max_rows: 700 } });
  await addPages(gateway, 'uuids', 8);
  await lua(pause);
  await write(gateway, 'uuids', { kind: 'AsCaller' });
  await write(gateway, 'uuids', { rows: createRows('uuids', 'later', 100) });
  await lua(resume);
  expect(await waitForVisits(probe)).toEqual({ old: 1600 });
  expect(warnings).toEqual([]);

  await waitUntilIdle(lua);
  probe = TaskProbe.install();
  await lua(pause);
  await write(gateway, 'uuids', { kind: 'AsCaller' });
  await addPages(gateway, 'uuids', 4);
  const isTrimmed = `return box.space['records.changes']:len() <= 700`;
  await waitFor('the log has dropped changes', () => lua(isTrimmed), { timeoutMs: 30_000 });
  await lua(resume);
  await waitFor('the task has failed', () => lua(hasLostTask));
  expect(probe.calls).toEqual([]);
});

test('without a change log, a selection is refused, and a task with at still skips its copies', async () => {
  const { gateway, lua } = await startProject(['a1'], { changes: false });
  await addPages(gateway, 'uuids', 3);
  const rows = createRows('uuids', 'refused', 1);
  await expect(write(gateway, 'uuids', { kind: 'AsCaller', rows })).rejects.toThrow(
    /does not record uuids.+at: new Date/,
  );
  expect(await lua(`return box.space['records.tasks']:len()`)).toBe(0);

  probe.behave = () => ({ add: createRow('uuids', 'copy') });
  await write(gateway, 'uuids', { kind: 'AsCaller', at: new Date().toISOString() });
  expect(await waitForVisits(probe)).toEqual({ old: 600 });
  expect(warnings).toEqual([]);
});

test('a selection fails if rows were added while the log did not record them', async () => {
  const { gateway, lua } = await startProject(['a1']);
  const setRecording = (isOn: boolean) =>
    lua(`require('records.changes.recorded_spaces').configure(${isOn})
      require('records.changes.recorder').mark_spaces()`);
  await addPages(gateway, 'uuids', 1);
  await lua(pause);
  await write(gateway, 'uuids', { kind: 'AsCaller' });
  await setRecording(false);
  await write(gateway, 'uuids', { rows: createRows('uuids', 'later', 40) });
  await setRecording(true);
  await lua(resume);

  await waitFor('the task has failed', () => lua(hasLostTask));
  expect(probe.calls).toEqual([]);
});

test('a new leader knows the rows that came later, and the copies', async () => {
  const { cluster, gateway, lua } = await startProject(['a1', 'a2', 'a3']);
  await waitForLinks(cluster);
  await addPages(gateway, 'uuids', 4);
  const gate = createGate();
  probe.behave = async () => {
    if (probe.calls.length === 401) await gate.promise;
    return { add: createRow('uuids', 'copy') };
  };
  await write(gateway, 'uuids', { kind: 'AsCaller' });
  await probe.waitForCalls('visit', 401);
  await write(gateway, 'uuids', { rows: createRows('uuids', 'later', 40) });
  await cluster.kill(await cluster.waitForLeader());
  await write(gateway, 'uuids', { rows: createRows('uuids', 'later', 40) });
  gate.resolve();

  // A lost lease can repeat calls, but no writes.
  expect(Object.keys(await waitForVisits(probe))).toEqual(['old']);
  await waitUntilIdle(lua);
  expect(await countRows(gateway, 'uuids', 'copy')).toBe(800);
  expect(warnings).toEqual([]);
});
