// @module-tag tarantool-2: there, our own code elects leaders.
import { setImmediate } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { useCluster } from '../../../support/cluster.js';
import { startGateway, type GraphQLFailure, type TestGateway } from '../../../support/gateway.js';
import { Load } from '../../../support/load/load.js';
import { needs } from '../../../support/needs.js';
import { expectNothingLost, stopReplication, waitForReplication } from '../../../support/replication.js';

const cluster = useCluster();
let gateway: TestGateway;
beforeAll(async () => {
  gateway = await startGateway(cluster());
});
afterAll(() => gateway.stop());

let leader: string;
let target: string;
let third: string;
beforeEach(async () => {
  leader = await cluster().waitForLeader();
  await waitForReplication(cluster());
  [target = '', third = ''] = cluster().names.filter((name) => name !== leader);
});

const transferTo = (to: string): Promise<unknown> =>
  gateway.ask(
    'mutation ($to: String!) { transferLeadership(to: $to) { term writable leader { name role } } }',
    { to },
  );

/** Returns the extensions of the error. */
const refusal = async (to: string): Promise<unknown> =>
  transferTo(to).catch((error: GraphQLFailure) => error.extensions);

/** Sends one mutation after another until `stop`, which rejects if one has failed. */
function writeAllTheTime(): { count: () => number; stop: () => Promise<void> } {
  let count = 0;
  const stopping = new AbortController();
  const written = (async () => {
    while (!stopping.signal.aborted) {
      await gateway.ask(
        'mutation { addEmployee(input: {name: "A", position: "B", salary: 1}) { employee { id } } }',
      );
      count += 1;
      await setImmediate();
    }
  })();
  // Handled by `stop`.
  written.catch(() => undefined);
  return {
    count: () => count,
    stop: () => {
      stopping.abort();
      return written;
    },
  };
}

test('twenty transfers in a row under load reach their targets; no request fails, no write is lost', async () => {
  const load = Load.start(cluster());
  const overGraphQL = writeAllTheTime();
  let { term } = await cluster().status(leader);
  for (let turn = 0; turn < 20; turn += 1) {
    await load.waitForProgress(20);
    const to = turn % 2 === 0 ? target : third;
    const answer = {
      transferLeadership: { term: expect.any(Number), writable: true, leader: { name: to, role: 'LEADER' } },
    };
    expect(await transferTo(to)).toEqual(answer);
    const status = await cluster().status(to);
    expect(status).toMatchObject({ role: 'leader', writable: true });
    // Exactly one candidacy.
    expect(status.term).toBe(term + 1);
    term = status.term;
  }
  await load.waitForProgress(100);
  await overGraphQL.stop();
  await load.stop();
  expect(overGraphQL.count()).toBeGreaterThan(20);
  expect(load.ledger.counts).toMatchObject({ 'not-applied': 0, unknown: 0 });
  await expectNothingLost(cluster(), load.ledger);
});

test('a transfer waits while the leader connects to the target', async () => {
  const transferAfterClosing = `
    local to = ...
    local peer = require('replicaset.transfer').peers()[to]
    peer.connection:close()
    return replicaset.transfer_leadership({op = 'transfer_leadership', to = to, timeout = 5})`;
  expect(await cluster().evaluate(leader, transferAfterClosing, target)).toEqual({ status: 'ok' });
  expect(await cluster().waitForLeader({ not: leader })).toBe(target);
  await waitFor('the gateway follows', () => transferTo(target).catch(() => false));
});

test('a transfer to the leader itself changes nothing', async () => {
  const { term } = await cluster().status(leader);
  expect(await transferTo(leader)).toMatchObject({ transferLeadership: { term, leader: { name: leader } } });
  expect((await cluster().status(leader)).term).toBe(term);
});

describe('a transfer is refused and the leader continues', () => {
  let load: Load;
  let term: number;
  beforeEach(async () => {
    ({ term } = await cluster().status(leader));
    load = Load.start(cluster());
    await load.waitForProgress(20);
  });
  afterEach(async () => {
    await load.waitForProgress(20);
    await load.stop();
    expect(load.ledger.counts).toMatchObject({ 'not-applied': 0, unknown: 0 });
    expect(await cluster().status(leader)).toMatchObject({ role: 'leader', writable: true, term });
  });

  test('when no node has the name; the error lists the names', async () => {
    const reason = `must be one of ${cluster().names.join(', ')}`;
    expect(await refusal('unknown')).toMatchObject({ code: 'BAD_USER_INPUT', field: 'to', reason });
  });

  test('when the target is dead', async () => {
    await cluster().kill(target);
    expect(await refusal(target)).toEqual({
      code: 'TRANSFER_REFUSED',
      reason: 'UNREACHABLE',
      leader,
      retryable: true,
    });
    await cluster().restart(target);
  });

  test('when the target is frozen; it starts no election when it resumes', async () => {
    await cluster().freeze(target);
    expect(await refusal(target)).toMatchObject({ code: 'TRANSFER_REFUSED', reason: 'UNREACHABLE', leader });
    cluster().thaw(target);
    await waitFor(`${target} follows`, async () => (await cluster().status(target)).leader === leader);
  });

  test('when the target does not replicate', async () => {
    const reconnect = await stopReplication(cluster(), target);
    const refused = await refusal(target);
    await reconnect();
    expect(refused).toMatchObject({ code: 'TRANSFER_REFUSED', reason: 'LAGGING', leader });
  });

  test('while another transfer is in progress', async () => {
    await cluster().freeze(target);
    const both = await Promise.all([refusal(target), refusal(target)]);
    const reasons = both.map((refused) => String(Object(refused).reason));
    expect(new Set(reasons)).toEqual(new Set(['IN_PROGRESS', 'UNREACHABLE']));
    cluster().thaw(target);
    await waitFor(`${target} follows`, async () => (await cluster().status(target)).leader === leader);
  });
});

test('a node starts no election if the leader does not confirm the transfer', async () => {
  const { term } = await cluster().status(leader);
  const chunk = 'return replicaset.start_election(...).is_elected';
  expect(await cluster().evaluate(target, chunk, { op: 'start_election', leader, term })).toBe(false);
  expect(await cluster().status(leader)).toMatchObject({ role: 'leader', term });
});

test('if the target exits when it should start its election, another node leads and no write is lost', async () => {
  const load = Load.start(cluster());
  await load.waitForProgress(20);
  // On either engine the target exits while it handles the request.
  await cluster().evaluate(
    target,
    `local ffi = require('ffi')
     pcall(ffi.cdef, 'int kill(int pid, int sig);')
     local function die() ffi.C.kill(require('tarantool').pid(), 9) end
     rawset(_G.replicaset, 'start_election', die)
     if rawget(_G, 'election') ~= nil then rawset(_G.election, 'resign', die) end`,
  );
  const failure = await transferTo(target).catch((error: GraphQLFailure) => error);
  expect(failure).toMatchObject({ codes: ['TRANSFER_REFUSED'] });
  const next = await cluster().waitForLeader({ not: target });
  await load.waitForProgress(20);
  await cluster().restart(target);
  await load.stop();
  expect(next).not.toBe(target);
  await expectNothingLost(cluster(), load.ledger);
});

test(
  'a target that has just become writable is a candidate once it answers',
  needs('Tarantool 3'),
  async () => {
    const askOnceWritable = `
    box.cfg({read_only = true})
    while box.cfg.election_mode ~= 'voter' do require('fiber').sleep(0.001) end
    box.cfg({read_only = false})
    require('replicaset.transfer_target').can_take_over({leader = ..., term = box.info.election.term})
    return box.cfg.election_mode`;
    expect(await cluster().evaluate(target, askOnceWritable, leader)).toBe('candidate');
  },
);

// Only Tarantool 3 keeps nodes as orphans.
test(
  'an orphan is neither a transfer target nor elected until it has caught up',
  needs('Tarantool 3'),
  async () => {
    const { term } = await cluster().status(leader);
    // Like a clock that is ahead: no row has a lag below this. Of two followers with the same rows, the first by name is the candidate.
    cluster().setEnvironment(target, { TT_REPLICATION_SYNC_LAG: '0.000000001' });
    await cluster().kill(target);
    await cluster().restart(target);
    const isOrphan = async () => (await cluster().status(target)).readOnlyReason === 'orphan';
    await waitFor(`${target} is an orphan`, isOrphan);
    // Until the leader and the gateway have reconnected, it is UNREACHABLE.
    await waitFor('it is refused', async () => Object(await refusal(target)).reason === 'NOT_READY');
    expect((await cluster().status(leader)).term).toBe(term);
    await cluster().kill(leader);
    expect(await cluster().waitForLeader({ not: leader })).toBe(third);
    await cluster().restart(leader);
    expect(await isOrphan()).toBe(true);

    await cluster().evaluate(target, 'box.cfg({replication_sync_lag = 10})');
    await waitFor(`${target} is in step`, async () => !(await isOrphan()));
    await waitForReplication(cluster());
    expect(await transferTo(target)).toMatchObject({ transferLeadership: { leader: { name: target } } });
    cluster().setEnvironment(target, {});
  },
);
