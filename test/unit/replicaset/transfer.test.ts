import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import {
  ClusterUnavailableError,
  StoppingError,
  TransferRefusedError,
  TransferUnconfirmedError,
  UnknownNodeError,
} from '../../../src/replicaset/errors.js';
import { checkTransfer, LeadershipTransfer } from '../../../src/replicaset/leadership-transfer.js';
import { NodeError } from '../../../src/tarantool/errors.js';
import type { Reply } from '../../../src/tarantool/reply.js';
import { FakeReplicaSet } from '../../support/fakes/fake-replica-set.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';

const [leader, to, third] = ['instance001', 'instance002', 'instance003'];
const timeoutMs = 5_000;

let clock: ManualClock;
let replicaSet: FakeReplicaSet;
let transfers: LeadershipTransfer;
/** The calls to the leader, and its reply. */
let asked: unknown[];
let answer: () => Promise<Reply>;
let probes: number;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  clock = new ManualClock();
  replicaSet = new FakeReplicaSet(clock);
  asked = [];
  probes = 0;
  answer = () => new Promise(() => undefined);
  const call = (node: string) => (fn: string, args: readonly unknown[]) => {
    asked.push([node, fn, ...args]);
    return answer();
  };
  transfers = new LeadershipTransfer({
    clock,
    observer: replicaSet,
    nodes: new Map([leader, to, third].map((name) => [name, { call: call(name) }])),
    probeAll: () => {
      probes += 1;
    },
  });
});
afterEach(() => {
  vi.useRealTimers();
  expect(replicaSet.listenerCount).toBe(0);
});

const transfer = (name = to) => transfers.transferLeadership(name, { deadlineAt: clock.now() + timeoutMs });
const failing = (...[code, outcome]: [NodeError['code'], NodeError['outcome']]) =>
  Promise.reject(new NodeError(code, { outcome, node: leader, message: 'as the test wants' }));

describe('before the call to the leader', () => {
  test('a transfer to the current leader resolves without a call', async () => {
    await transfer(leader);
    expect(asked).toEqual([]);
  });

  test('an unknown node is rejected', async () => {
    await expect(transfer('unknown')).rejects.toThrow(UnknownNodeError);
  });

  test('a transfer without a leader is refused', async () => {
    replicaSet.loseLeader();
    await expect(transfer()).rejects.toMatchObject({ reason: 'NO_LEADER', leader: null });
  });

  test('an unreachable target is refused', () => {
    replicaSet.observeNode(to, { reach: 'unreachable' });
    expect(checkTransfer(replicaSet.view, to)).toEqual({ kind: 'refuse', reason: 'UNREACHABLE' });
  });

  test('a target that a new gateway has not polled yet is left to the leader', () => {
    replicaSet.observeNode(to, { reach: 'unknown' });
    expect(checkTransfer(replicaSet.view, to)).toMatchObject({ kind: 'call', leader });
  });
});

describe('the leader is called once, with the remaining time', () => {
  test('it resolves only when the view shows the new leader', async () => {
    answer = async () => ({ status: 'ok' });
    const onDone = vi.fn();
    const done = transfer().then(onDone);
    replicaSet.loseLeader();
    await vi.advanceTimersByTimeAsync(10);
    expect(probes).toBe(1);
    expect(onDone).not.toHaveBeenCalled();
    replicaSet.elect(to);
    await done;
    expect(asked).toEqual([
      [
        leader,
        'replicaset.transfer_leadership',
        { op: 'transfer_leadership', to, timeout: timeoutMs / 1000 },
      ],
    ]);
  });

  test('it resolves if the view shows the new leader but the leader does not reply', async () => {
    const done = transfer();
    replicaSet.elect(to);
    await done;
  });

  test('it rejects with the reason of the leader', async () => {
    answer = async () => ({
      status: 'rejected',
      code: 'TRANSFER_REFUSED',
      reason: 'LAGGING',
      rows_behind: 7,
    });
    const refused = await transfer().catch((error: unknown) => error);
    expect(refused).toBeInstanceOf(TransferRefusedError);
    expect(refused).toMatchObject({
      reason: 'LAGGING',
      leader,
      message: 'instance002 is behind the leader by 7 rows and does not catch up; instance001 is the leader',
    });
  });

  test('it rejects for an unknown reason, too', async () => {
    answer = async () => ({ status: 'rejected', code: 'TRANSFER_REFUSED', reason: 'MOON_PHASE' });
    await expect(transfer()).rejects.toMatchObject({ reason: 'NOT_ELECTED' });
  });

  test('it rejects with NO_LEADER if the node does not lead any more', async () => {
    answer = () => failing('READ_ONLY', 'not-applied');
    await expect(transfer()).rejects.toMatchObject({ reason: 'NO_LEADER' });
  });

  test('it rejects with ClusterUnavailableError if the call cannot be sent', async () => {
    answer = () => failing('NOT_CONNECTED', 'not-applied');
    await expect(transfer()).rejects.toThrow(ClusterUnavailableError);
  });
});

describe('when the connection to the leader breaks, the view decides:', () => {
  beforeEach(() => {
    answer = () => failing('CONNECTION_LOST', 'unknown');
  });

  test('the target leads', async () => {
    const done = transfer();
    await vi.advanceTimersByTimeAsync(1);
    replicaSet.elect(to);
    await done;
  });

  test('another node leads', async () => {
    const done = transfer();
    replicaSet.loseLeader();
    replicaSet.elect(third);
    await expect(done).rejects.toMatchObject({ reason: 'NOT_ELECTED', leader: third });
  });

  test('nothing changes until the deadline, and the result is unknown', async () => {
    const done = transfer();
    const settled = expect(done).rejects.toThrow(TransferUnconfirmedError);
    await vi.advanceTimersByTimeAsync(timeoutMs);
    await settled;
  });
});

test('stop() rejects current and later transfers', async () => {
  const done = transfer();
  transfers.stop();
  await expect(done).rejects.toThrow(StoppingError);
  await expect(transfer()).rejects.toThrow(StoppingError);
});
