/* Large writes fill the synchronous queue of Tarantool 3 within a moment: replicaset/synchronous_queue.lua. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { type Adjust, sectionOf } from '../../../../tools/testkit/private-config.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { type TestCluster, useCluster, withSettings } from '../../../support/cluster.js';
import { startGateway } from '../../../support/gateway.js';
import { needs } from '../../../support/needs.js';
import { waitForLinks } from '../../../support/replication.js';

const mebibyte = 2 ** 20;
const largeBytes = 900_000;
const readQueueBytes = 'return box.info.synchro.queue.size';
const readLimit = 'return box.cfg.replication_synchro_queue_max_size';
const reload = "require('config'):reload()";

const withNotes =
  (replication: object = {}): Adjust =>
  (config) => {
    withSettings({
      spaces: {
        notes: {
          fields: [
            { name: 'id', type: 'unsigned' },
            { name: 'text', type: 'text', max: largeBytes },
          ],
        },
      },
    })(config);
    Object.assign(sectionOf(config, 'replication'), replication);
  };

/** Lua functions that add a note, and return when that is acknowledged. */
const writers = {
  'a gateway': `function(id, text)
      local request = {
          space = 'notes', operation = 'add', arguments = {rows = {{id, text}}},
          op = 'write', request_id = require('uuid').str(), expires_at = require('clock').monotonic() + 60,
      }
      local reply
      repeat reply = records.write(request) until reply.code ~= 'TRY_AGAIN'
      assert(reply.status == 'ok', reply.message)
  end`,
  'another program': 'function(id, text) box.space.notes:insert({id, text}) end',
};

/** Lua: starts a fiber for each of the ids from the first argument to the second. The global `started` has all these fibers. */
const startWrites = (write: string, bytes: number) => `
  local first, last = ...
  rawset(_G, 'started', rawget(_G, 'started') or {})
  for id = first, last do
      table.insert(started, require('fiber').new(${write}, id, ('x'):rep(${bytes})))
      started[#started]:set_joinable(true)
      require('fiber').sleep(0.005)
  end`;
const startSnapshot = `
  table.insert(started, require('fiber').new(box.snapshot))
  started[#started]:set_joinable(true)
  require('fiber').sleep(0.005)`;
/** Lua: returns the errors of the started fibers. */
const joinStarted = `
  local errors = setmetatable({}, {__serialize = 'seq'})
  for _, each in ipairs(started) do
      local has_succeeded, err = each:join()
      if not has_succeeded then table.insert(errors, tostring(err)) end
  end
  rawset(_G, 'started', nil)
  return errors`;
const countNotes =
  'local first, last = ... return box.space.notes:count(first, "GE") - box.space.notes:count(last, "GT")';

async function findRoles(cluster: TestCluster) {
  await waitForLinks(cluster);
  await waitForSchema(cluster);
  const leader = await cluster.waitForLeader();
  return { leader, followers: cluster.names.filter((name) => name !== leader) };
}

/** Leaves a leader with one follower, which is frozen while `write` runs and until the leader has resigned. Only that leader is a candidate. */
async function resignWithFullQueue(
  cluster: TestCluster,
  write: (leader: string) => Promise<unknown>,
): Promise<void> {
  const { leader, followers } = await findRoles(cluster);
  const [down = '', frozen = ''] = followers;
  await cluster.kill(down);
  // Either of the two nodes could win the next election.
  await cluster.evaluate(frozen, "box.cfg({election_mode = 'voter'})");
  onTestFinished(async () => {
    await cluster.evaluate(frozen, "box.cfg({election_mode = 'candidate'})");
    await cluster.restart(down);
    await waitForLinks(cluster);
  });
  // The writes must arrive before the leader resigns, even on a busy machine.
  await cluster.evaluate(leader, "box.cfg({election_fencing_mode = 'off'})");
  await cluster.freeze(frozen);
  await write(leader);
  await cluster.evaluate(leader, "box.cfg({election_fencing_mode = 'strict'})");
  await waitFor('the leader has resigned', () => cluster.evaluate(leader, 'return box.info.ro'));
  cluster.thaw(frozen);
}

describe('With the default config.yaml', needs('Tarantool 3'), () => {
  const cluster = useCluster({ adjust: withNotes() });

  test('large mutations end well, although their leader has resigned and is elected again', async () => {
    async function start() {
      const started = await startGateway(cluster(), { REQUEST_TIMEOUT_MS: '30000' });
      onTestFinished(() => started.stop());
      return started;
    }
    // A gateway sends only four such writes at a time.
    const gateways = [await start(), await start(), await start()] as const;
    const add = async (id: number) =>
      gateways[id % gateways.length]?.ask(
        'mutation ($input: AddNoteInput!) { addNote(input: $input) { bookmark } }',
        {
          input: { id, text: 'x'.repeat(largeBytes) },
        },
      );

    let responses: Promise<unknown> = Promise.resolve();
    await resignWithFullQueue(cluster(), async (leader) => {
      const countCalls = 'return box.stat.net().REQUESTS_IN_PROGRESS.current';
      responses = Promise.all(Array.from({ length: 11 }, (_, index) => add(index + 1)));
      await waitFor(
        'the writes have arrived',
        async () => Number(await cluster().evaluate(leader, countCalls)) > 11,
      );
    });
    await responses;
    expect(await gateways[0].ask('{ notes { totalCount } }')).toEqual({ notes: { totalCount: 11 } });
  });

  test('the queue has no limit, also after a reload', async () => {
    const { leader } = await findRoles(cluster());
    expect(await cluster().evaluate(leader, readLimit)).toBe(0);
    await cluster().evaluate(leader, reload);
    expect(await cluster().evaluate(leader, readLimit)).toBe(0);
  });

  test('a leader with the option read_only leaves the leadership to another node', async () => {
    const { leader } = await findRoles(cluster());
    await cluster().evaluate(leader, 'box.cfg({read_only = true})');
    await cluster().waitForLeader({ not: leader });
    await cluster().evaluate(leader, 'box.cfg({read_only = false})');
    const isCandidate = "return box.cfg.election_mode == 'candidate'";
    await waitFor(`${leader} is a candidate again`, () => cluster().evaluate(leader, isCandidate));
  });

  test('followers replace a leader that wins, but never takes over', async () => {
    const { followers } = await findRoles(cluster());
    const [stuck = ''] = followers;
    // The trigger runs in the fiber that would log the takeover next.
    const winAndHang = `
      local fiber = require('fiber')
      rawset(_G, 'is_stuck', true)
      require('trigger').set('box.ctl.on_election', 'test', function()
          while is_stuck and box.info.election.state == 'leader' do fiber.sleep(0.01) end
      end)
      fiber.new(pcall, box.ctl.promote)`;
    await cluster().evaluate(stuck, winAndHang);
    const hasWon = "return box.info.election.state == 'leader'";
    await waitFor(`${stuck} has won`, () => cluster().evaluate(stuck, hasWon));

    const others = cluster().names.filter((name) => name !== stuck);
    const isWritable = async () => (await cluster().truth(others)).some(({ writable }) => writable);
    await waitFor('no other node leads', async () => !(await isWritable()));
    await waitFor('another node leads', isWritable, { timeoutMs: 30_000 });
    await cluster().evaluate(stuck, 'is_stuck = false');
    await waitForLinks(cluster());
  });
});

describe('With patient nodes', needs('Tarantool 3'), () => {
  // The followers can be frozen for seconds, without an election or a failed snapshot.
  const cluster = useCluster({ adjust: withNotes({ timeout: 5, synchro_timeout: 60 }) });

  test.for([
    { writer: 'a gateway', first: 100 },
    { writer: 'another program', first: 200 },
  ] as const)(
    'a snapshot behind the large writes of $writer loses no row, also after a reload',
    async ({ writer, first }) => {
      const { leader, followers } = await findRoles(cluster());
      await cluster().evaluate(leader, reload);
      for (const follower of followers) await cluster().freeze(follower);
      await cluster().evaluate(leader, startWrites(writers[writer], largeBytes), first, first + 10);
      await cluster().evaluate(leader, startSnapshot);
      await cluster().evaluate(leader, startWrites(writers[writer], 1), first + 11, first + 13);
      for (const follower of followers) cluster().thaw(follower);
      expect(await cluster().evaluate(leader, joinStarted)).toEqual([]);

      await cluster().kill(leader, 'SIGTERM');
      await cluster().restart(leader);
      await waitForLinks(cluster());
      expect(await cluster().evaluate(leader, countNotes, first, first + 13)).toBe(14);
    },
  );

  test('writes wait for room in the order of their arrival', async () => {
    const { leader, followers } = await findRoles(cluster());
    const noteOrder = `
      rawset(_G, 'order', {})
      require('trigger').set('box.space.notes.on_replace', 'test', function(_, row) table.insert(order, row.id) end)`;
    await cluster().evaluate(leader, noteOrder);
    for (const follower of followers) await cluster().freeze(follower);
    await cluster().evaluate(leader, startWrites(writers['a gateway'], largeBytes), 300, 314);
    await cluster().evaluate(leader, startWrites(writers['a gateway'], 1), 315, 319);
    const queueBytes = await cluster().evaluate(leader, readQueueBytes);
    for (const follower of followers) cluster().thaw(follower);

    expect(await cluster().evaluate(leader, joinStarted)).toEqual([]);
    expect(queueBytes).toBeLessThan(12 * mebibyte);
    const ids = Array.from({ length: 20 }, (_, index) => 300 + index);
    expect(await cluster().evaluate(leader, 'return order')).toEqual(ids);
  });

  test('box.backup.start() ends although large writes lack their quorum', async () => {
    const { leader, followers } = await findRoles(cluster());
    for (const follower of followers) await cluster().freeze(follower);
    await cluster().evaluate(leader, startWrites(writers['another program'], largeBytes), 400, 419);
    const tryBackup = `
      box.cfg({replication_synchro_timeout = 0.1})
      local backup = require('fiber').new(function() pcall(box.backup.start) box.backup.stop() end)
      backup:set_joinable(true)
      local has_ended = backup:join(2)
      box.cfg({replication_synchro_timeout = 60})
      return has_ended`;
    const hasEnded = await cluster().evaluate(leader, tryBackup);
    for (const follower of followers) cluster().thaw(follower);

    expect(await cluster().evaluate(leader, joinStarted)).toEqual([]);
    expect(hasEnded).toBe(true);
  });
});

describe('With a limit in config.yaml', needs('Tarantool 3'), () => {
  const limit = 16 * mebibyte;
  const cluster = useCluster({ adjust: withNotes({ synchro_queue_max_size: limit }) });

  test('a leader that is elected again with a full queue becomes writable, and keeps the limit', async () => {
    await resignWithFullQueue(cluster(), (leader) =>
      cluster().evaluate(leader, startWrites(writers['another program'], largeBytes), 1, 20),
    );
    const leader = await cluster().waitForLeader();
    await waitFor('the limit is back', async () => (await cluster().evaluate(leader, readLimit)) === limit);
    await cluster().evaluate(leader, reload);
    expect(await cluster().evaluate(leader, readLimit)).toBe(limit);
  });
});
