import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { writeOperations } from '../../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../../support/callers.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { startGateway } from '../../../support/gateway.js';
import { createGate, TaskProbe } from '../../../support/task-probe.js';
import { cancel, followQuery, operations, readStatus, spaces, start, waitForStatus } from './chat.js';

/* docs/bulk-actions.md, "Follow and cancel", on one node. */

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
const hourMs = 3_600_000;
const logLines: string[] = [];
let probe = TaskProbe.install();
let gateway: GatewayWithTokens;
let ann: Caller;

const lua = (chunk: string, ...args: unknown[]) => cluster().evaluate('a1', chunk, ...args);
const commit = (chunk: string, ...args: unknown[]) =>
  lua(`box.begin() ${chunk} require('replicaset.leadership').commit()`, ...args);
const operate = (queue: string, args: object) =>
  cluster().call('a1', 'records.write', { op: 'tasks', queue, arguments: args });
const setClock = (offsetMs: number) => lua(`require('records.tasks.clock').set_offset(...)`, offsetMs);
const countCommits = async () =>
  Number(await lua(`return require('records.catalog.ownership').requests():count()`));
const setLimit = (limit: number) => lua(`require('records.tasks.tracking').MAX_ENDED = ...`, limit);
const countMessages = () => lua('return box.space.messages:count()');
const addMessages = (first: number, last: number, isPinned = 'false', channel = 1) =>
  commit(`for id = ${first}, ${last} do box.space.messages:insert({id, ${channel}, ${isPinned}}) end`);
const waitForEmptyQueue = () =>
  waitFor(
    'no task is left',
    () => lua(`return box.space['records.tasks']:pairs():all(function(row) return row.kind == '' end)`),
    { timeoutMs: 30_000 },
  );

/** Holds the task at a message until the returned function is called. The load of the machine decides where the last batch has ended. */
function holdAt(id: number): () => void {
  const gate = createGate();
  probe.behave = ({ input }) => input['id'] === id && gate.promise;
  onTestFinished(gate.resolve);
  return gate.resolve;
}

function follow(user: Caller, id: string): readonly unknown[] {
  const subscription = user.subscribe(followQuery, { id });
  onTestFinished(() => subscription.stop());
  return subscription.events;
}

const waitForLogLine = (id: string) =>
  waitFor('the attempt is logged', () => logLines.find((line) => line.includes(`"taskId":"${id}"`)));

const see = (events: readonly unknown[], status: object | null) =>
  expect.poll(() => events.at(-1), { timeout: 20_000 }).toEqual(status);

beforeAll(async () => {
  await waitForSchema(cluster());
  await writeOperations(cluster().definition.path, operations);
  gateway = await startWithTokens(cluster(), { LOG_LEVEL: 'info' }, (started, environment) =>
    startGateway(started, environment, { logOutput: { write: (line) => void logLines.push(line) } }),
  );
  ann = await gateway.as({ sub: 'ann', team: 'red' });
  await waitFor('the queue exists', () => lua(`return require('records.tasks.storage').tasks() ~= nil`));
});
afterAll(() => gateway?.stop());
beforeEach(async () => {
  probe = TaskProbe.install();
  await setClock(0);
  await commit(`
    for _, name in ipairs({'records.tasks', 'messages', 'notices'}) do
      for _, row in ipairs(box.space[name]:select()) do box.space[name]:delete(row.id) end
    end
    box.space.members:replace({1, 1, 'ann', 'red'})`);
  await operate('set_pause', { is_paused: false });
});

describe('the counts', () => {
  test('tell a moderator who has lost access midway that most messages are left', async () => {
    await addMessages(1, 1_500);
    const release = holdAt(201);
    const id = await start(ann);
    const events = follow(ann, id);
    await probe.waitForCalls('remove', 201);
    await see(events, {
      state: 'RUNNING',
      total: 1_500,
      done: expect.toSatisfy((done) => done > 0),
      failed: 0,
    });

    await commit('box.space.members:delete(1)');
    release();
    await waitForEmptyQueue();
    const done = 1_500 - Number(await countMessages());
    expect(done).toBeLessThanOrEqual(200);
    await see(events, { state: 'FINISHED', total: 1_500, done, failed: 0 });
  });

  test('have neither hidden rows, nor rows that were added while the task waited', async () => {
    await addMessages(1, 3);
    await addMessages(4, 9, 'false', 2);
    await operate('set_pause', { is_paused: true });
    const id = await start(ann);
    expect(await readStatus(ann, id)).toEqual({ state: 'WAITING', total: null, done: 0, failed: 0 });

    await addMessages(10, 11);
    await operate('set_pause', { is_paused: false });
    expect(await waitForStatus(ann, id, { state: 'FINISHED' })).toMatchObject({ total: 3, done: 3 });
  });

  test('follow the rows that are retried as tasks of their own', async () => {
    await addMessages(1, 4);
    probe.behave = ({ input }) => input['id'] !== 1 && Promise.reject(new Error('Not yet'));
    const id = await start(ann, 'removePatiently(filter: {})');
    await waitFor('the rows are set aside', () =>
      lua(`return box.space['records.tasks']:get(...) == nil`, id),
    );
    expect(await readStatus(ann, id)).toEqual({ state: 'RUNNING', total: 4, done: 1, failed: 0 });

    await commit(`box.space.messages:delete(2) box.space.messages:replace({3, 1, true})`);
    probe.behave = () => {};
    await setClock(2 * hourMs);
    expect(await waitForStatus(ann, id, { state: 'FINISHED' })).toMatchObject({ done: 2, failed: 1 });

    await commit(`box.space.messages:replace({3, 1, false})`);
    await operate('change_batch', { action: 'retry', states: ['failed'] });
    expect(await waitForStatus(ann, id, { done: 3 })).toMatchObject({ state: 'FINISHED', failed: 0 });
  });
});

describe('the status', () => {
  test('has a total that grows with the rows that are edited into the selection', async () => {
    await addMessages(1, 400, 'id > 395');
    const release = holdAt(1);
    const id = await start(ann, 'removeSelection(filter: { isPinned: { eq: false } })');
    await probe.waitForCalls('remove', 1);
    expect(await readStatus(ann, id)).toMatchObject({ total: 395 });

    await commit(`for id = 396, 400 do box.space.messages:replace({id, 1, false}) end`);
    release();
    expect(await waitForStatus(ann, id, { state: 'FINISHED' })).toMatchObject({ total: 400, done: 400 });
  });

  test.each([
    ['its rows end', 'FAILED', 0],
    ['it is canceled', 'CANCELED', 2],
  ])('of a failed task whose rows are retried is RUNNING until %s', async (_name, state, leftCount) => {
    await addMessages(1, 2);
    probe.behave = () => Promise.reject(new Error('Not yet'));
    const id = await start(ann, 'removeAndFail(filter: {})');
    await waitFor('onDone has failed', () =>
      lua(`return box.space['records.tasks']:get(...).state == 'failed'`, id),
    );
    expect(await readStatus(ann, id)).toMatchObject({ state: 'RUNNING' });

    if (state === 'CANCELED') await cancel(ann, id);
    probe.behave = () => {};
    await setClock(hourMs / 2);
    await waitFor('no row is retried', () =>
      lua(
        `return box.space['records.tasks']:pairs():all(function(row) return row.kind == '' or row.id == '${id}' end)`,
      ),
    );
    expect(await readStatus(ann, id)).toMatchObject({ state });
    expect(await countMessages()).toBe(leftCount);
  });

  test('does not cover the tasks that a task enqueues, of which the author is warned once', async () => {
    using warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
    await addMessages(1, 3);
    await start(ann, 'delegateSelection(filter: {})');
    await waitForEmptyQueue();
    expect(warn.mock.calls).toEqual([
      [
        expect.stringContaining(
          'delegateEach is tracked, but its status and its cancellation do not cover announce',
        ),
      ],
    ]);
  });
});

describe('rows that a rule refuses', () => {
  test('share the commits of the written rows', async () => {
    await addMessages(1, 400, 'id % 2 == 0');
    const commitsBefore = await countCommits();
    const id = await start(ann);
    const status = await waitForStatus(ann, id, { state: 'FINISHED' });
    expect([status, await countMessages()]).toMatchObject([{ total: 400, done: 200, failed: 200 }, 200]);
    expect((await countCommits()) - commitsBefore).toBeLessThan(20);
  });

  test('leave neither their earlier writes nor their tasks, and onDone counts them', async () => {
    await addMessages(1, 5, 'id ~= 2 and id ~= 4');
    const id = await start(ann, 'archiveSelection(filter: {})');
    await waitForEmptyQueue();
    expect(await readStatus(ann, id)).toEqual({ state: 'FINISHED', total: 5, done: 2, failed: 3 });
    const texts =
      await lua(`local texts = box.space.notices:pairs():map(function(row) return row.text end):totable()
      table.sort(texts) return texts`);
    expect(texts).toEqual(['archived 2, kept 3', 'copy 2', 'copy 4', 'gone 2', 'gone 4']);
    expect(await lua(`return box.space['records.tasks']:count()`)).toBe(3);
  });
});

describe('the end', () => {
  test.each(['the caller', 'an operator'])(
    'reaches the page, without a warning in the log, if %s cancels the task',
    async (actor) => {
      await addMessages(1, 500);
      const release = holdAt(201);
      const id = await start(ann);
      const events = follow(ann, id);
      await probe.waitForCalls('remove', 201);

      if (actor === 'an operator') await operate('change_one', { action: 'cancel', id });
      else await cancel(ann, id);
      const left = Number(await countMessages());
      const canceled = { state: 'CANCELED', total: 500, done: 500 - left, failed: 0 };
      release();
      await see(events, canceled);
      expect([await cancel(ann, id), await countMessages()]).toEqual([canceled, left]);

      const line = await waitForLogLine(id);
      expect(JSON.parse(line)).toMatchObject({ level: 30, msg: 'Task removeEach was canceled while it ran' });
      expect(line).not.toContain('stack');
    },
  );

  test('of an attempt that has lost its task without a cancellation is a warning', async () => {
    await addMessages(1, 1);
    const release = holdAt(1);
    const id = await start(ann);
    await probe.waitForCalls('remove', 1);
    await commit(`box.space['records.tasks']:update(..., {{'+', 'attempt', 1}})`, id);
    release();
    expect(JSON.parse(await waitForLogLine(id))).toMatchObject({ level: 40 });
  });

  test('by cancellation also stops the rows that wait for a retry', async () => {
    await addMessages(1, 3);
    probe.behave = () => Promise.reject(new Error('Not yet'));
    const id = await start(ann, 'removePatiently(filter: {})');
    await waitFor('the rows are set aside', () =>
      lua(`return box.space['records.tasks']:get(...) == nil`, id),
    );
    await cancel(ann, id);

    probe.behave = () => {};
    await setClock(hourMs);
    await waitForEmptyQueue();
    expect(await readStatus(ann, id)).toEqual({ state: 'CANCELED', total: 3, done: 0, failed: 0 });
    expect(await countMessages()).toBe(3);
  });

  test('is FAILED until an operator retries the task, and stays so if the operator cancels it', async () => {
    probe.behave = () => 'fail';
    const [retried, dropped] = [await start(ann, 'startAnnouncing'), await start(ann, 'startAnnouncing')];
    const events = follow(ann, retried);
    const failed = { state: 'FAILED', total: null, done: 0, failed: 0 };
    await see(events, failed);
    await waitForStatus(ann, dropped, failed);
    expect(await cancel(ann, retried)).toEqual(failed);

    probe.behave = () => {};
    await operate('change_one', { action: 'cancel', id: dropped });
    await operate('change_one', { action: 'retry', id: retried });
    await see(events, { ...failed, state: 'FINISHED' });
    expect(await readStatus(ann, dropped)).toEqual(failed);
  });

  test('is EXPIRED although no gateway runs the task, and a gateway with a slower clock keeps to that', async () => {
    await operate('set_pause', { is_paused: true });
    const id = await start(ann, 'startAnnouncing');
    await setClock(25 * hourMs);
    expect(await readStatus(ann, id)).toMatchObject({ state: 'EXPIRED' });

    await operate('set_pause', { is_paused: false });
    await waitFor('the task has failed', () =>
      lua(`return box.space['records.tasks']:get(...).state == 'failed'`, id),
    );
    expect([await readStatus(ann, id), probe.listCalls('announce')]).toMatchObject([
      { state: 'EXPIRED' },
      [],
    ]);
  });

  test('is readable for a day, and then leaves nothing', async () => {
    const id = await start(ann, 'startAnnouncing');
    await waitForStatus(ann, id, { state: 'FINISHED' });
    await setClock(23 * hourMs);
    expect(await readStatus(ann, id)).toMatchObject({ state: 'FINISHED' });
    expect(await lua(`return require('json').encode(box.space['records.tasks']:select())`)).not.toMatch(
      /"(ann|red)"/,
    );

    await setClock(25 * hourMs);
    expect(await readStatus(ann, id)).toBeNull();
    await waitFor('the record is removed', () => lua(`return box.space['records.tasks']:count() == 0`));
  });

  test("of a caller's oldest task is forgotten after 1,000 later ones, unlike that of another caller", async () => {
    const bob = await gateway.as({ sub: 'bob' });
    const [ofBob, oldest] = [await start(bob, 'startAnnouncing'), await start(ann, 'startAnnouncing')];
    await waitForEmptyQueue();
    await commit(
      `local tasks = box.space['records.tasks']
      local record = tasks:get((...) .. '/tracking')
      for i = 1, 999 do tasks:insert(record:update({{'=', 1, 'copy ' .. i}, {'+', 10, 1}})) end`,
      oldest,
    );
    await waitForStatus(ann, await start(ann, 'startAnnouncing'), { state: 'FINISHED' });
    expect([await readStatus(ann, oldest), await readStatus(bob, ofBob)]).toMatchObject([
      null,
      { state: 'FINISHED' },
    ]);
  });

  test('of the oldest tasks is forgotten at the limit of the shard', async () => {
    const older = await start(ann, 'startAnnouncing');
    await waitForEmptyQueue();
    const newer = await start(ann, 'startAnnouncing');
    await waitForEmptyQueue();
    onTestFinished(async () => void (await setLimit(100_000)));
    await setLimit(1);
    await waitFor('the older task is forgotten', async () => (await readStatus(ann, older)) === null);
    expect(await readStatus(ann, newer)).toMatchObject({ state: 'FINISHED' });
  });
});

describe('the id', () => {
  test('is the same in a rerun and for a retry, but does not follow from the idempotency key', async () => {
    const field = 'startAnnouncing(delayMs: 3600000, idempotencyKey: "guessable")';
    probe.behave = () => probe.calls.length === 1 && commit(`box.space.notices:insert({1, 'conflict'})`);
    const id = await start(ann, field);
    expect(probe.listCalls('start').map(({ input }) => input['id'])).toEqual([id, id]);
    expect(await start(ann, field)).toBe(id);
    expect(await lua(`return require('records.tasks.storage').read_kind('announce').rows`)).toBe(1);

    await commit(`require('records.catalog.ownership').requests():delete('guessable')`);
    expect(await start(ann, field)).not.toBe(id);
  });

  test('of another caller is like an unknown id, also in a live query', async () => {
    const id = await start(ann, 'startAnnouncing(delayMs: 3600000)');
    const waiting = { state: 'WAITING', total: null, done: 0, failed: 0 };
    await see(follow(ann, id), waiting);
    for (const claims of [{ sub: 'bob', team: 'red' }, { sub: 'ann', team: 'blue' }, { sub: 'ann' }]) {
      const other = await gateway.as(claims);
      expect([await readStatus(other, id), await cancel(other, id)]).toEqual([null, null]);
      await see(follow(other, id), null);
    }
    for (const unknown of [randomUUID(), `${id}/tracking`, ''])
      expect([await readStatus(ann, unknown), await cancel(ann, unknown)]).toEqual([null, null]);
    expect(await readStatus(await gateway.as({ sub: 'ann', team: 'red', unused: 1 }), id)).toEqual(waiting);
  });
});
