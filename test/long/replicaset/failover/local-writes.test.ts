/* A write that is logged but not replicated must not end the synchronous queue of a node: replicaset/health/local_writes.lua. */
import { beforeAll, describe, expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { useCluster } from '../../../support/cluster.js';
import { isTarantoolAtLeast, needs } from '../../../support/needs.js';
import { waitForLinks, waitForReplication } from '../../../support/replication.js';

const createSpaces = `
  box.schema.space.create('own', {is_local = true}):create_index('id')
  box.schema.space.create('own_disk', {is_local = true, engine = 'vinyl'}):create_index('id')
  box.schema.space.create('cache', {temporary = true}):create_index('id')
  box.schema.space.create('shared', {is_sync = true}):create_index('id')`;

/** Lua: leaves a write without its quorum in the queue of every node. */
const writeWithoutQuorum = `
  box.cfg({election_fencing_mode = 'off'})
  box.cfg({replication_synchro_quorum = 4})
  require('fiber').create(pcall, box.space.shared.replace, box.space.shared, {1})`;
const regainQuorum =
  "box.cfg({replication_synchro_quorum = 'N / 2 + 1'}) box.cfg({election_fencing_mode = 'strict'})";

/** Lua: begins a write. The global `outcome` becomes true, or the error. */
const begin = (write: string) => `
  rawset(_G, 'outcome', false)
  require('fiber').create(function()
      local has_succeeded, err = pcall(function() ${write} end)
      outcome = has_succeeded or tostring(err)
  end)`;

const setDelay = (trigger: string) =>
  `require('trigger').set('box.space.shared.on_replace', 'test', ${trigger})`;

describe('While a write waits for its quorum', needs('Tarantool 3'), () => {
  const cluster = useCluster();

  beforeAll(async () => {
    await cluster().evaluate(await cluster().waitForLeader(), createSpaces);
  });

  async function stallQueues() {
    await waitForLinks(cluster());
    const leader = await cluster().waitForLeader();
    await waitForReplication(cluster());
    await cluster().evaluate(leader, writeWithoutQuorum);
    const followers = cluster().names.filter((name) => name !== leader);
    for (const name of followers)
      await waitFor(`${name} has the write`, () =>
        cluster().evaluate(name, 'return box.info.synchro.queue.len > 0'),
      );
    return { leader, followers };
  }

  async function readOutcome(node: string): Promise<unknown> {
    await waitFor(`the write of ${node} has ended`, () =>
      cluster().evaluate(node, 'return outcome ~= false'),
    );
    return cluster().evaluate(node, 'return outcome');
  }

  test.for([
    'box.space.own:replace({1})',
    'box.space.own_disk:replace({1})',
    'box.space.own:delete(404)',
    'box.space.own:truncate()',
    'box.space.cache:truncate()',
  ])('the followers run %s, and still replace a killed leader', async (write) => {
    const { leader, followers } = await stallQueues();
    for (const name of followers) await cluster().evaluate(name, begin(write));

    await cluster().kill(leader);
    await cluster().waitForLeader({ not: leader, timeoutMs: 5000 });
    for (const name of followers) expect(await readOutcome(name)).toBe(true);
    await cluster().restart(leader);
  });

  test('the leader writes a local row, and still follows its successor', async () => {
    const { leader } = await stallQueues();
    await cluster().evaluate(leader, begin('box.space.own:replace({2})'));

    await cluster().evaluate(leader, `box.cfg({election_mode = 'voter'}) ${regainQuorum}`);
    await cluster().waitForLeader({ not: leader });
    expect(await readOutcome(leader)).toBe(true);
    await cluster().evaluate(leader, "box.cfg({election_mode = 'candidate'})");
    await waitForLinks(cluster());
  });

  test('local writes commit on every node, although the writes of gateways never leave the queue empty', async () => {
    await waitForLinks(cluster());
    const leader = await cluster().waitForLeader();
    const followers = cluster().names.filter((name) => name !== leader);
    // The followers take one write at a time, so the other writes lack their quorum.
    for (const name of followers)
      await cluster().evaluate(name, setDelay("function() require('fiber').sleep(0.005) end"));
    const keepWriting = `
      rawset(_G, 'is_writing', true)
      local function write(id)
          while is_writing and require('records.storage.write_gate').pass() do box.space.shared:replace({id}) end
      end
      for id = 1, 6 do
          require('fiber').create(pcall, write, id)
          require('fiber').sleep(0.005)
      end`;
    await cluster().evaluate(leader, keepWriting);
    for (const name of cluster().names) {
      await cluster().evaluate(name, begin('box.space.own:replace({1})'));
      expect([name, await readOutcome(name)]).toEqual([name, true]);
    }
    await cluster().evaluate(leader, 'is_writing = false');
    for (const name of followers) await cluster().evaluate(name, setDelay('function() end'));
    await waitFor('the writes have ended', () =>
      cluster().evaluate(leader, 'return box.info.synchro.queue.len == 0'),
    );
  });

  test('a transaction with a replicated row does not wait, and a local one has a deadline', async () => {
    const { leader } = await stallQueues();
    const writeBoth = 'box.atomic(function() box.space.own:replace({3}) box.space.shared:replace({3}) end)';
    const countQueued = 'return box.info.synchro.queue.len';
    const queued = Number(await cluster().evaluate(leader, countQueued));
    expect(await cluster().evaluate(leader, `${begin(writeBoth)} ${countQueued}`)).toBe(queued + 1);

    await cluster().evaluate(leader, 'box.cfg({txn_synchro_timeout = 0.1})');
    const error = await cluster().evaluate(
      leader,
      'return tostring(select(2, pcall(box.space.own.replace, box.space.own, {4})))',
    );
    await cluster().evaluate(leader, `box.cfg({txn_synchro_timeout = 5}) ${regainQuorum}`);
    // A release with the fix needs no guard, and reports its own timeout.
    expect(error).toMatch(isTarantoolAtLeast('3.10.1') ? /timed out/ : /was rolled back/);
  });
});
