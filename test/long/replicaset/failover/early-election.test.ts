// @module-tag tarantool-2: there, our own code elects leaders.
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { TestCluster, useCluster } from '../../../support/cluster.js';
import { Load } from '../../../support/load/load.js';
import { needs } from '../../../support/needs.js';
import { expectNothingLost, waitForLinks, waitForReplication } from '../../../support/replication.js';

/*
 * Without early elections, followers wait for four missed heartbeats: here 8 s, which is longer than these tests wait.
 */
const timeoutSeconds = 2;
const cluster = useCluster({
  adjust: (config) => {
    const replication = { timeout: timeoutSeconds, election_timeout: timeoutSeconds };
    config['replication'] = { ...Object(config['replication']), ...replication };
  },
});

/** Delays the exit after SIGTERM, when all else is done, until `file` exists. */
const holdUp = `
  local fiber, fio, file = require('fiber'), require('fio'), ...
  for _, trigger in ipairs(box.ctl.on_shutdown()) do
      box.ctl.on_shutdown(function()
          trigger()
          -- Tarantool 3 ends shutdown triggers after three seconds.
          local deadline = fiber.clock() + 2.5
          while not fio.path.exists(file) and fiber.clock() < deadline do
              fiber.sleep(0.01)
          end
      end, trigger)
  end
`;

test('a leader that is stopped exits after the next one is elected', async () => {
  // After the start, nodes can take one `timeout` to connect.
  await waitForReplication(cluster());
  const leader = await cluster().waitForLeader();
  const { term } = await cluster().status(leader);
  const file = join(cluster().directory, 'may-go');
  await cluster().evaluate(leader, holdUp, file);
  cluster().process(leader).signal('SIGTERM');
  const next = await cluster().waitForLeader({ not: leader });
  expect(cluster().process(leader).hasExited()).toBe(false);
  expect((await cluster().status(next)).term).toBeGreaterThan(term);
  await writeFile(file, '');
  await cluster().process(leader).exited;
  await cluster().restart(leader);
});

test('when the leader’s process exits, an election follows long before the heartbeat timeout', async () => {
  await waitForReplication(cluster());
  const leader = await cluster().waitForLeader();
  const { term } = await cluster().status(leader);
  await cluster().kill(leader);
  const next = await cluster().waitForLeader({ timeoutMs: 2 * timeoutSeconds * 1000 });
  expect((await cluster().status(next)).term).toBeGreaterThan(term);
});

/** Tarantool 2.6 requests votes on separate connections. */
const withVotesByReplication = needs('Tarantool 3');

/** Resolves before the other nodes replicate from the follower again, which takes them one `timeout`. */
async function restartFollower(): Promise<{ leader: string; follower: string; term: number }> {
  await cluster().restart(...cluster().names);
  await waitForReplication(cluster());
  const leader = await cluster().waitForLeader();
  const follower = cluster().names.find((name) => name !== leader) ?? '';
  await cluster().kill(follower);
  await cluster().restart(follower);
  await waitFor(`${follower} follows`, async () => {
    const status = await cluster().status(follower);
    return status.leader === leader && status.readOnlyReason !== 'orphan';
  });
  return { leader, follower, term: (await cluster().status(leader)).term };
}

describe('right after the restart of a follower, one election is enough', withVotesByReplication, () => {
  test('if the leader is killed', async () => {
    const { leader, term } = await restartFollower();
    await cluster().kill(leader);
    expect((await cluster().status(await cluster().waitForLeader())).term).toBe(term + 1);
  });

  test('if leadership is transferred to the follower', async () => {
    const { leader, follower, term } = await restartFollower();
    const transfer = async () => {
      const reply = await cluster().call(leader, 'replicaset.transfer_leadership', {
        op: 'transfer_leadership',
        to: follower,
        timeout: 4,
      });
      return Object(reply).reason !== 'UNREACHABLE' && reply;
    };
    expect(await waitFor('the leader reaches the follower', transfer)).toEqual({ status: 'ok' });
    expect(await cluster().status(follower)).toMatchObject({ role: 'leader', term: term + 1 });
  });
});

/** Counts the elections that a node has started, by the log of Tarantool 3. */
async function candidaciesOf(name: string, { directory } = cluster()): Promise<number> {
  const log = await readFile(join(directory, 'data', name, 'node.log'), 'utf8');
  return log.split('enter candidate state').length - 1;
}

test(
  'a leader that is stopped is not elected again while the others back off',
  withVotesByReplication,
  async (context) => {
    // With the usual timeouts, its own election would begin before its exit.
    const usual = await TestCluster.start();
    context.onTestFinished(() => usual.stop());
    const leader = await usual.waitForLeader();
    const others = usual.names.filter((name) => name !== leader);
    const setMode = (mode: string) =>
      Promise.all(others.map((name) => usual.evaluate(name, 'box.cfg({election_mode = ...})', mode)));
    await setMode('voter');
    await usual.evaluate(leader, holdUp, join(usual.directory, 'never'));
    const before = await candidaciesOf(leader, usual);
    await usual.kill(leader, 'SIGTERM');
    await setMode('candidate');
    expect(await candidaciesOf(leader, usual)).toBe(before);
  },
);

/** Slows down replication on a node until 0.5 s after a process has exited: within one backoff, however busy the machine is. */
const applySlowly = `
  local clock, ffi, ends_at, pid = require('clock'), require('ffi'), math.huge, ...
  ffi.cdef('int kill(int pid, int signal);')
  box.space.requests:on_replace(function()
      ends_at = ffi.C.kill(pid, 0) == 0 and ends_at or math.min(ends_at, clock.monotonic() + 0.5)
      local deadline = math.min(ends_at, clock.monotonic() + 0.002)
      while clock.monotonic() < deadline do end
  end)
`;

test(
  'a voter with a replication lag votes and does not become a second candidate',
  withVotesByReplication,
  async () => {
    await cluster().restart(...cluster().names);
    await waitForReplication(cluster());
    const load = Load.start(cluster(), { writers: 32 });
    for (let round = 1; round <= 5; round += 1) {
      const leader = await cluster().waitForLeader();
      await load.waitForProgress(200);
      // The last by name: with equal logs, the first by name is the candidate.
      const slow = cluster().names.findLast((name) => name !== leader) ?? '';
      const before = await candidaciesOf(slow);
      await cluster().evaluate(slow, applySlowly, cluster().process(leader).pid);
      await load.waitForProgress(300);
      await cluster().kill(leader);
      const next = await cluster().waitForLeader();
      expect({ next, candidacies: (await candidaciesOf(slow)) - before }).toEqual({
        next: cluster().names.find((name) => name !== leader && name !== slow),
        candidacies: 0,
      });
      await cluster().restart(leader);
      await waitForLinks(cluster());
    }
    await load.stop();
    await expectNothingLost(cluster(), load.ledger);
  },
);

// Tarantool 3 fences a leader after two heartbeats and does not reinstate it.
test(
  'a leader that was frozen for less than an election timeout continues in its term',
  needs('Tarantool 2'),
  async () => {
    await cluster().restart(...cluster().names);
    await waitForReplication(cluster());
    const leader = await cluster().waitForLeader();
    const { term } = await cluster().status(leader);
    await cluster().freeze(leader);
    // Longer than its lease of two heartbeats, shorter than the election timeout of four.
    await delay(3 * timeoutSeconds * 1000 - 500);
    cluster().thaw(leader);
    await waitFor('it may write again', async () => (await cluster().status(leader)).writable);
    expect(await cluster().status(leader)).toMatchObject({ role: 'leader', term });
    expect(await cluster().waitForLeader()).toBe(leader);
  },
);
