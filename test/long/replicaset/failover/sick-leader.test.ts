import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { sectionOf, writeOperations } from '../../../../tools/testkit/private-config.js';
import {
  aTenthOfTheTime,
  type Cure,
  delayLogWrites,
  hungDiskMs,
  throttle,
} from '../../../../tools/testkit/sickness.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { useCluster } from '../../../support/cluster.js';
import { startGateway, type TestGateway } from '../../../support/gateway.js';
import { countLogLines, waitForHealth } from '../../../support/health.js';
import { Load } from '../../../support/load/load.js';
import { needs } from '../../../support/needs.js';
import { operate } from '../../../support/processes/commands.js';
import { expectNothingLost } from '../../../support/replication.js';
import { useShardedCluster, useShardedGateway } from '../../../support/sharded-cluster.js';

const operations = `
import { mutation, t } from 'employee-gateway';
globalThis.raiseRuns = 0;
export const raise = mutation({ args: {}, returns: t.int, writes: ['employees'] }, async (args, db) => {
  globalThis.raiseRuns += 1;
  db.employees.update('1', { salary: (await db.employees.get('1')).salary + 1 });
}, ({ employees }) => employees[0].salary);`;

const addEmployee =
  'mutation { addEmployee(input: { name: "A", position: "B", salary: 1 }) { employee { id } } }';

async function untilTestEnds(fault: Promise<Cure>): Promise<Cure> {
  const cure = await fault;
  onTestFinished(cure);
  return cure;
}

describe('A replica set', needs('Tarantool 3'), () => {
  const cluster = useCluster();
  let gateway: TestGateway;
  let leader: string;
  let followers: readonly string[];
  let term: number;

  beforeAll(async () => {
    await writeOperations(cluster().definition.path, operations);
    gateway = await startGateway(cluster(), { REQUEST_TIMEOUT_MS: '30000' });
    await waitFor('the space is served', () => gateway.ask(addEmployee));
  });
  afterAll(() => gateway.stop());
  beforeEach(async () => {
    await waitForHealth(cluster());
    leader = await cluster().waitForLeader();
    followers = cluster().names.filter((name) => name !== leader);
    ({ term } = await cluster().status(leader));
  });

  const hangDisk = (name: string) => untilTestEnds(delayLogWrites(cluster().process(name).pid, hungDiskMs));
  const waitForObstacle = (obstacle: string) =>
    waitFor(`the leader stays because of ${obstacle}`, async () => {
      const status = await cluster().status(leader);
      return status.health?.sickness?.obstacle === obstacle && status;
    });

  test('replaces a leader whose disk hangs, which rejoins with the rows of the next one', async () => {
    const load = Load.start(cluster());
    await load.waitForProgress(50);
    const cure = await hangDisk(leader);
    await gateway.ask(addEmployee);
    const next = await cluster().waitForLeader({ not: leader });
    await load.waitForProgress(50);

    const resignation = { leader, term, reason: 'slow-disk' };
    expect((await cluster().status(next)).health).toMatchObject({ sickness: null, resignation });
    expect((await cluster().status(leader)).health).toMatchObject({
      sickness: { reason: 'slow-disk', obstacle: null },
      resignation,
    });
    const transfer = { to: leader, timeout: 4 };
    expect(
      await cluster().call(next, 'replicaset.transfer_leadership', {
        op: 'transfer_leadership',
        ...transfer,
      }),
    ).toMatchObject({
      reason: 'NOT_READY',
    });
    await cure();
    await load.stop();
    await expectNothingLost(cluster(), load.ledger);
    await waitFor(`${leader} is a candidate again`, () =>
      cluster().evaluate(leader, "return box.cfg.election_mode == 'candidate'"),
    );
  });

  test('replaces a leader whose disk is slow, also if one client writes at a time', async () => {
    await untilTestEnds(delayLogWrites(cluster().process(leader).pid, 300));
    const writeAndLook = async () => {
      await gateway.ask(addEmployee);
      return (await cluster().status(leader)).health?.resignation?.term === term;
    };
    expect(await waitFor('the leader has resigned', writeAndLook, { timeoutMs: 30_000 })).toBe(true);
  });

  test('keeps a sick leader without a healthy majority, and its waiting mutations are no conflicts', async () => {
    const follower = followers[0] ?? '';
    await cluster().kill(follower);
    await hangDisk(leader);
    const other = await startGateway(cluster(), { REQUEST_TIMEOUT_MS: '30000' });
    onTestFinished(() => other.stop());
    const salaries = Promise.all([gateway, other].map((each) => each.ask('mutation { raise }')));
    expect(await waitForObstacle('no-healthy-majority')).toMatchObject({ role: 'leader', term });
    await waitFor(
      'a mutation has run more often than conflicts may repeat it',
      () => Number(Reflect.get(globalThis, 'raiseRuns')) > 110,
    );

    expect(await operate(cluster(), 'topology')).toContain('Writes are slow or fail');
    expect(await operate(cluster(), 'transfer', 1)).toContain(`the disk of ${leader} is too slow`);

    await cluster().restart(follower);
    expect(await salaries).toEqual(expect.arrayContaining([{ raise: 5001 }, { raise: 5002 }]));
  });

  test('keeps a sick leader while another program has an asynchronous write in its log', async () => {
    const create = `
      box.begin({is_sync = true})
      box.schema.space.create('visits'):create_index('id')
      box.commit()`;
    await cluster().evaluate(leader, create);
    const cure = await hangDisk(leader);
    await cluster().evaluate(leader, "require('fiber').create(function() box.space.visits:insert({1}) end)");
    expect(await waitForObstacle('asynchronous-writes')).toMatchObject({ role: 'leader', term });
    await cure();
    for (const name of cluster().names)
      await waitFor(`${name} has the row`, () =>
        cluster().evaluate(name, 'return box.space.visits:get(1) ~= nil'),
      );
  });

  test('refuses an asynchronous transaction that began before the resignation', async () => {
    const begin = `
      local go = require('fiber').channel(1)
      rawset(_G, 'go', go)
      require('fiber').create(function()
          box.begin()
          box.space.visits:insert({2})
          go:get()
          rawset(_G, 'outcome', tostring(select(2, pcall(box.commit))))
      end)`;
    await cluster().evaluate(leader, begin);
    await hangDisk(leader);
    await gateway.ask(addEmployee);
    await cluster().evaluate(leader, 'go:put(true)');
    const outcome = await waitFor('the commit has ended', () =>
      cluster().evaluate(leader, "return rawget(_G, 'outcome')"),
    );
    expect(outcome).toMatch(/read-only/);
  });

  test('takes no sick leader for a candidate after it has lost its majority', async () => {
    await cluster().kill(followers[0] ?? '');
    await hangDisk(leader);
    const written = gateway.ask(addEmployee);
    await waitForObstacle('no-healthy-majority');
    const before = await countLogLines(cluster(), 'This former leader is sick');
    await cluster().kill(followers[1] ?? '');
    await waitFor(
      'it abstains',
      async () => (await countLogLines(cluster(), 'This former leader is sick')) > before,
    );
    await cluster().restart(...followers);
    await written;
  });

  test('keeps a leader whose followers have slow disks too', async () => {
    const resignations = await countLogLines(cluster(), 'has resigned in favor');
    for (const name of followers) await untilTestEnds(delayLogWrites(cluster().process(name).pid, 300));
    const load = Load.start(cluster());
    onTestFinished(() => load.stop());
    await waitFor('the followers are sick', async () =>
      (await cluster().truth(followers)).every(({ health }) => health?.sickness?.reason === 'slow-disk'),
    );
    await untilTestEnds(delayLogWrites(cluster().process(leader).pid, 800));
    await waitForObstacle('no-healthy-majority');
    expect(await countLogLines(cluster(), 'has resigned in favor')).toBe(resignations);
  });

  test('does not take a leader that is busy with its own work for starved', async () => {
    const work = `
      local clock, fiber = require('clock'), require('fiber')
      local vitals = require('replicaset.health.vitals')
      local started_at, cpu_before = clock.monotonic(), clock.thread()
      while clock.monotonic() < started_at + 2.5 do
          local round_ends_at = clock.thread() + 0.06
          while clock.thread() < round_ends_at do end
          fiber.yield()
      end
      local share = (clock.thread() - cpu_before) / (clock.monotonic() - started_at)
      return {share = share, is_sick = vitals.sickness() ~= nil}`;
    const { share, is_sick } = Object(await cluster().evaluate(leader, work));
    // A machine that gives it less than half of a core can starve it in earnest.
    expect(share > 0.5 && is_sick).toBe(false);
  });
});

describe('A replica set whose heartbeats outlast the stops of its leader', needs('Tarantool 3'), () => {
  const cluster = useCluster({
    adjust: (config) => {
      sectionOf(config, 'replication')['timeout'] = 0.5;
    },
  });

  test('replaces a starved leader, but not its successor if that is starved from the beginning', async () => {
    const first = await cluster().waitForLeader();
    const cure = await untilTestEnds(throttle([cluster().process(first).pid], aTenthOfTheTime));
    const second = await cluster().waitForLeader({ not: first });
    const { health } = await cluster().status(second);
    expect(health?.resignation).toMatchObject({ leader: first, reason: 'starved' });

    await cure();
    await untilTestEnds(throttle([cluster().process(second).pid], aTenthOfTheTime));
    const findObstacle = async () => (await cluster().status(second)).health?.sickness?.obstacle;
    expect(await waitFor('the leader stays', findObstacle, { timeoutMs: 30_000 })).toBe('cooldown');
  });
});

describe('A sharded cluster', needs('Tarantool 3'), () => {
  const fields = [
    { name: 'id', type: 'unsigned' },
    { name: 'text', type: 'string' },
  ];
  const cluster = useShardedCluster({
    spaces: { notes: { sharding_key: ['id'], fields } },
    nodesPerShard: 3,
  });
  const gateway = useShardedGateway(cluster, { REQUEST_TIMEOUT_MS: '30000' });

  test('replaces the leader of a shard whose disk hangs', async () => {
    const { nodes } = cluster();
    const leader = await cluster().leaderOf('shard-b');
    const cure = await untilTestEnds(delayLogWrites(nodes.process(leader).pid, hungDiskMs));
    // One row for each bucket.
    const ids = Array.from({ length: 30 }, (_, index) => index + 1);
    await Promise.all(
      ids.map((id) => gateway().ask(`mutation { addNote(input: { id: ${id}, text: "A" }) { note { id } } }`)),
    );
    expect(await cluster().leaderOf('shard-b')).not.toBe(leader);
    expect(await gateway().ask('{ notes { totalCount } }')).toEqual({ notes: { totalCount: 30 } });

    await cure();
    await waitForHealth(nodes);
    await waitFor(`${leader} has the rows`, () =>
      nodes.evaluate(leader, 'return box.space.notes:len() == 15'),
    );
  });
});
