// @module-tag tarantool-2: there, our own code connects the peers.
import { describe, expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { WallClocks } from '../../../../tools/testkit/wall-clocks.js';
import { commandFor } from '../../../support/backups.js';
import { TestCluster, useCluster, withSettings } from '../../../support/cluster.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { needs } from '../../../support/needs.js';
import { defineTime, removeDue, runCommand } from '../../expiry/project.js';

/* docs/failover.md, "A wrong clock". The tests of a cluster build on each other. */

const day = 86_400;
const spaces = { holds: { expires: 'until', fields: fieldsOf('id:unsigned until:datetime') } };
const options = { adjust: withSettings({ spaces }), hasOwnClocks: true };

async function lua(cluster: TestCluster, chunk: string, ...args: unknown[]) {
  return cluster.evaluate(await cluster.waitForLeader(), `${defineTime}\n${chunk}`, ...args);
}

const toDaysAhead = (seconds: unknown) => Math.round((Number(seconds) - Date.now() / 1000) / day) || 0;

async function setClock(cluster: TestCluster, name: string, daysAhead: number): Promise<void> {
  new WallClocks(cluster.directory).set(name, daysAhead * day);
  const readClock = async () => toDaysAhead(await cluster.evaluate(name, `return require('clock').time()`));
  await waitFor(`the clock of ${name} has stepped`, async () => (await readClock()) === daysAhead);
}

async function addHoldForAWeek(cluster: TestCluster): Promise<void> {
  await waitForSchema(cluster);
  const until = new Date(Date.now() + 7 * day * 1000).toISOString();
  await lua(
    cluster,
    `box.begin() box.space.holds:replace({1, time(...)}) require('replicaset.leadership').commit()`,
    until,
  );
}

/** Runs the jobs that remove by the time, and counts what they leave. */
async function sweep(cluster: TestCluster) {
  await lua(cluster, removeDue);
  return lua(
    cluster,
    `require('records.changes.retention').sweep()
    return {holds = box.space.holds:count(), changes = box.space['records.changes']:count('holds')}`,
  );
}

/** Moves the monotonic and the wall clock of a node alike, as waiting does. */
const skipSeconds = `
  local seconds, clock, steady_clock = ..., require('clock'), require('replicaset.steady_clock')
  require('replicaset.trusted_clock').now()
  local time, now = clock.time, steady_clock.now
  clock.time = function() return time() + seconds end
  steady_clock.now = function() return now() + seconds end`;
const stepClock = `local seconds, clock = ..., require('clock')
  local time = clock.time
  clock.time = function() return time() + seconds end
  require('replicaset.trusted_clock').now()`;
const runSurvey = `return require('replicaset.clock_survey').run()`;

describe('three nodes', needs('faketime'), () => {
  const cluster = useCluster(options);

  test.each([30, -30])(
    'remove nothing, and stamp the right time, while the leader is %i days ahead',
    async (days) => {
      await addHoldForAWeek(cluster());
      const before = await sweep(cluster());
      await setClock(cluster(), await cluster().waitForLeader(), days);
      expect(await sweep(cluster())).toEqual(before);

      await addHoldForAWeek(cluster());
      expect(
        toDaysAhead(
          await lua(
            cluster(),
            `return tonumber(box.space['records.changes'].index[0]:max('holds').at) / 1e6`,
          ),
        ),
      ).toBe(0);
      expect(toDaysAhead(await lua(cluster(), `return require('records.tasks.clock').now() / 1000`))).toBe(0);
    },
  );

  test('name the clock in check, also after its correction', async () => {
    const leader = await cluster().waitForLeader();
    await setClock(cluster(), leader, 0);
    expect((await runCommand(cluster(), 'check')).output).toContain(
      `the clock of ${leader} last stepped 30 d ahead`,
    );
  });

  test('remove nothing if a node starts with a fast clock, and leads one other node', async () => {
    const before = await sweep(cluster());
    const fast = await cluster().waitForLeader();
    await cluster().killAll();
    new WallClocks(cluster().directory).set(fast, 30 * day);
    await cluster().restart(...cluster().names);
    await waitFor(`${fast} leads`, async () => {
      const leader = await cluster().waitForLeader();
      await cluster().call(leader, 'replicaset.transfer_leadership', {
        op: 'transfer_leadership',
        to: fast,
        timeout: 4,
      });
      return leader === fast;
    });
    await cluster().kill(cluster().names.find((name) => name !== fast) ?? '');

    await waitFor('the clocks are compared', () => cluster().evaluate(fast, runSurvey));
    expect(await sweep(cluster())).toEqual(before);
  });

  test('go on by themselves after they were off for more than a week', async () => {
    await cluster().killAll();
    for (const name of cluster().names) new WallClocks(cluster().directory).set(name, 8 * day);
    await cluster().restart(...cluster().names);
    await waitFor('the hold has expired', () => lua(cluster(), 'return box.space.holds:count() == 0'));
    await cluster().killAll();
  });
});

describe('a single node', needs('faketime'), () => {
  const cluster = useCluster({ ...options, names: ['a1'] });

  async function expectRemovalAfterTwoMinutes(): Promise<void> {
    await lua(cluster(), `${skipSeconds} ${runSurvey}`, 90);
    expect(await sweep(cluster())).toMatchObject({ holds: 1 });
    await lua(cluster(), `${skipSeconds} ${runSurvey}`, 30);
    await waitFor('the hold has expired', () => lua(cluster(), 'return box.space.holds:count() == 0'));
  }

  test('continues a schedule whose last time is from a fast clock', async () => {
    await waitForSchema(cluster());
    const lastAtMs = await lua(
      cluster(),
      `local task_clock, schedules = require('records.tasks.clock'), require('records.tasks.schedules')
      require('records.tasks.storage').open()
      local request = {kind = 'daily', cron = '@daily'}
      task_clock.set_offset(...)
      schedules.advance(request)
      task_clock.set_offset(0)
      return schedules.advance(request).last_at`,
      30 * day * 1000,
    );
    expect(toDaysAhead(Number(lastAtMs) / 1000)).toBe(0);
  });

  test('accepts a step after two minutes', async () => {
    await addHoldForAWeek(cluster());
    await setClock(cluster(), 'a1', 30);
    await expectRemovalAfterTwoMinutes();
  });

  test.each([
    ['accepts', 2],
    ['accepts', -20],
    ['ignores', 600],
  ])('%s a step of a day while its clock steps by %i s every 30 s', async (verdict, stepSeconds) => {
    const readStamp = async () =>
      toDaysAhead(await lua(cluster(), `return require('records.values.stamps').now_ms() / 1000`));
    const before = await readStamp();
    await lua(cluster(), stepClock, day);
    for (let count = 0; count < 4; count += 1) {
      expect(await readStamp()).toBe(before);
      await lua(cluster(), stepClock, stepSeconds);
      await lua(cluster(), `${skipSeconds} ${runSurvey}`, 30);
    }
    expect(await readStamp()).toBe(verdict === 'accepts' ? before + 1 : before);
  });

  test('accepts a long pause after two minutes, and check says that it waits', async () => {
    await cluster().killAll();
    await cluster().wipe('a1');
    new WallClocks(cluster().directory).set('a1', 0);
    await cluster().restart('a1');
    await addHoldForAWeek(cluster());

    await cluster().killAll();
    new WallClocks(cluster().directory).set('a1', 30 * day);
    await cluster().restart('a1');
    await cluster().waitForLeader();
    expect((await runCommand(cluster(), 'check')).output).toContain('a1 has not confirmed its clock');
    await expectRemovalAfterTwoMinutes();
    // The final checks send a deadline by the real time.
    await cluster().killAll();
  });
});

test('under start, timestamps follow a step of the clock at once, but tasks wait', async () => {
  const cluster = await TestCluster.prepare({ names: ['a1'] });
  const started = commandFor(cluster, ['start']);
  onTestFinished(async () => {
    started.signal('SIGTERM');
    await started.exit();
    await cluster.stop();
  });
  await started.waitForOutput(/Ctrl-C stops everything/);
  const stepAndCompare = `local clock = require('clock')
    local time = clock.time
    clock.time = function() return time() + 8 * 3600 end
    -- Timestamps advance only with the event loop.
    require('fiber').sleep(0.001)
    local function to_hours_ahead(ms) return math.floor((ms / 1000 - time()) / 3600 + 0.5) end
    return {to_hours_ahead(require('records.values.stamps').now_ms()), to_hours_ahead(require('records.tasks.clock').now())}`;
  expect(await cluster.evaluate('a1', stepAndCompare)).toEqual([8, 0]);
});
