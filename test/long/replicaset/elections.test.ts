// @module-tag tarantool-2: that version has our own election.
import { beforeEach, describe, expect, test } from 'vitest';
import type { NodeStatus } from '../../../src/tarantool/node-status.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster } from '../../support/cluster.js';
import { Load } from '../../support/load/load.js';
import { needs } from '../../support/needs.js';
import { readRows } from '../../support/reads.js';
import { employeesOn, expectNothingLost, waitForReplication } from '../../support/replication.js';
import { add, write, writeRequest } from '../../support/writes.js';

const cluster = useCluster();
let leader: string;
beforeEach(async () => {
  leader = await cluster().waitForLeader();
  await waitForReplication(cluster());
});

const others = (name: string) => cluster().names.filter((candidate) => candidate !== name);
const statuses = () => Promise.all(cluster().names.map((name) => cluster().status(name)));
const namesOn = async (node: string) => (await employeesOn(cluster(), node)).map(({ name }) => name);

const leads = ({ name }: NodeStatus) => name === leader;

describe('after a start', () => {
  test('one node is the writable leader, and all nodes report it', async () => {
    const words = await statuses();
    expect(words.map(({ role }) => role)).toEqual(words.map((word) => (leads(word) ? 'leader' : 'follower')));
    expect(words.map(({ writable }) => writable)).toEqual(words.map(leads));
    expect(new Set(words.map(({ leader: known, term }) => `${known} in ${term}`)).size).toBe(1);
  });
});

describe('when the leader is killed', () => {
  test('another is elected in a higher term, and the old leader returns as a follower with all rows', async () => {
    const { term } = await cluster().status(leader);
    await cluster().kill(leader);
    const next = await cluster().waitForLeader();
    expect(next).not.toBe(leader);
    expect((await cluster().status(next)).term).toBeGreaterThan(term);
    await add(cluster(), next, [[null, 'Written meanwhile', 'Worker', 1]]);
    await cluster().restart(leader);
    await waitForReplication(cluster());
    expect(await cluster().status(leader)).toMatchObject({ role: 'follower', writable: false, leader: next });
    expect(await namesOn(leader)).toContain('Written meanwhile');
  });

  test('and its data is removed, it resyncs', async () => {
    await add(cluster(), leader, [[null, 'Written before', 'Worker', 1]]);
    await cluster().kill(leader);
    await cluster().wipe(leader);
    const next = await cluster().waitForLeader();
    await add(cluster(), next, [[null, 'Written after', 'Worker', 1]]);
    await cluster().restart(leader);
    await waitForReplication(cluster());
    expect(await namesOn(leader)).toEqual(expect.arrayContaining(['Written before', 'Written after']));
    expect(await cluster().status(leader)).toMatchObject({ role: 'follower', leader: next });
  });
});

/** Kills all others. Resolves when the survivor has detected it. */
async function isolate(survivor: string): Promise<void> {
  await Promise.all(others(survivor).map((name) => cluster().kill(name)));
  await waitFor(`${survivor} steps down`, async () => {
    const { writable, role } = await cluster().status(survivor);
    return !writable && role !== 'leader';
  });
}

describe('when two of three nodes are down', () => {
  test.each([
    ['the leader', () => leader],
    ['a follower', () => others(leader)[0] ?? ''],
  ])('%s that survives refuses writes and serves reads until they return', async (_, choose) => {
    const survivor = choose();
    const { term } = await cluster().status(leader);
    await add(cluster(), leader, [[null, `Before ${survivor} was alone`, 'Worker', 1]]);
    await isolate(survivor);

    const id = 1_000_000;
    const refused = write(cluster(), survivor, writeRequest('add', { rows: [[id, 'Refused', 'Worker', 1]] }));
    await expect(refused).rejects.toMatchObject({ code: 'READ_ONLY', outcome: 'not-applied' });
    expect(await readRows(cluster(), survivor, [1, id])).toEqual([[1, 'John Doe', 'Manager', 5000]]);

    await cluster().restart(...others(survivor));
    const next = await cluster().waitForLeader();
    expect((await cluster().status(next)).term).toBeGreaterThan(term);
    await add(cluster(), next, [[null, `After ${survivor} was alone`, 'Worker', 1]]);
    await waitForReplication(cluster());
    const names = await namesOn(survivor);
    expect(names).toEqual(
      expect.arrayContaining([`Before ${survivor} was alone`, `After ${survivor} was alone`]),
    );
    expect(names).not.toContain('Refused');
  });
});

test('a leader whose followers are frozen neither acknowledges a write or its repetition, nor returns its row', async () => {
  const [space, id] = ['employees', 2_000_000];
  const filter = { name: { eq: 'Unconfirmed' } };
  const request = writeRequest('add', { rows: [[id, 'Unconfirmed', 'Worker', 1]] });
  const reads = [
    { kind: 'rows', space, ids: [id] },
    { kind: 'page', space, filter, order: 'id', descending: false, limit: 1 },
    { kind: 'count', space, filter },
  ];
  const replies: string[] = [];
  const send = (fn: string, ...args: readonly unknown[]) =>
    cluster()
      .call(leader, fn, ...args)
      .then((reply) => replies.push(`${fn}: ${JSON.stringify(reply)}`));

  await Promise.all(others(leader).map((name) => cluster().freeze(name)));
  // One connection keeps their order. Each call may be refused, or wait for the followers.
  const calls = Promise.allSettled([
    send('records.write', request),
    send('records.write', request),
    ...['any', 'leader', 'linearizable'].flatMap((consistency) =>
      reads.map((read) => send('records.pages', { op: 'read', reads: [read], consistency })),
    ),
  ]);
  await waitFor(`${leader} steps down`, async () => !(await cluster().status(leader)).writable);
  const withRow = replies.filter((reply) => /"Unconfirmed"|"results":\[1\]/.test(reply));
  for (const name of others(leader)) cluster().thaw(name);
  await calls;
  expect(withRow).toEqual([]);
});

// Tarantool 3 compares logs itself, and a node that starts alone waits for the others before it responds.
test('a node that has missed writes is not elected', needs('Tarantool 2'), async () => {
  for (let round = 1; round <= 5; round += 1) {
    const first = await cluster().waitForLeader();
    const [late = '', other = ''] = others(first);
    await cluster().kill(late);
    await add(cluster(), first, [[null, `Missed by ${late} in round ${round}`, 'Worker', 1]]);
    await cluster().killAll();
    // It becomes a candidate before the other one runs, and is the first to request a vote.
    await cluster().restart(late);
    await waitFor(`${late} runs`, async () => (await cluster().status(late)).role !== 'leader');
    await cluster().restart(other);
    expect(await cluster().waitForLeader()).toBe(other);
    await cluster().restart(first);
    await waitForReplication(cluster());
    expect(await namesOn(late)).toContain(`Missed by ${late} in round ${round}`);
  }
});

describe('when all nodes are killed at once, under load', () => {
  test('every acknowledged write is there after the restart', async () => {
    const load = Load.start(cluster());
    for (let death = 1; death <= 3; death += 1) {
      await load.waitForProgress(200);
      await cluster().killAll();
      await cluster().restart(...cluster().names);
    }
    await load.waitForProgress(200);
    await load.stop();
    await expectNothingLost(cluster(), load.ledger);
  });
});
