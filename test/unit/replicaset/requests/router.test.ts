import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { systemClock } from '../../../../src/base/clock.js';
import {
  CancelledError,
  ClusterUnavailableError,
  NodeOutdatedError,
  OutcomeUnknownError,
  OverloadedError,
  StoppingError,
  UnknownNodeError,
} from '../../../../src/replicaset/errors.js';
import type { ReadTarget } from '../../../../src/replicaset/replica-set.js';
import { NodeError, type NodeErrorCode } from '../../../../src/tarantool/errors.js';
import type { Reply } from '../../../../src/tarantool/reply.js';
import { FakeCluster } from '../fake-cluster.js';
import type { FakeCall } from '../fake-node.js';
import { followerOf, leaderOf, statusOf } from '../notation.js';

let cluster: FakeCluster;

beforeEach(() => {
  vi.useFakeTimers();
  cluster = new FakeCluster();
});

afterEach(async () => {
  await cluster.replicaSet.stop();
  // What may be left are the pauses of requests that were to be repeated.
  await vi.advanceTimersByTimeAsync(100);
  expect(vi.getTimerCount()).toBe(0);
  vi.useRealTimers();
});

const done: Reply = { status: 'ok', done: true };
const aLeads = [
  leaderOf('a', 5),
  followerOf('a', 'b', { term: 5 }),
  followerOf('a', 'c', { term: 5 }),
] as const;
const bLeads = [leaderOf('b', 6), followerOf('b', 'c', { term: 6 })] as const;

/** How a request ended, to be looked at without waiting for it. */
interface Ending {
  reply: Reply | null;
  error: unknown;
}

function follow(request: Promise<Reply>): Ending {
  const ending: Ending = { reply: null, error: null };
  request.then(
    (reply) => (ending.reply = reply),
    (error: unknown) => (ending.error = error),
  );
  return ending;
}

const write = ({ name = 'write', forMs = 5_000 } = {}): Ending =>
  follow(cluster.replicaSet.write({ op: 'write', name }, { deadlineAt: systemClock.now() + forMs }));

const read = ({
  target = { kind: 'leader' },
  forMs = 5_000,
}: { target?: ReadTarget; forMs?: number } = {}): Ending =>
  follow(cluster.replicaSet.read({ op: 'read' }, { target, deadlineAt: systemClock.now() + forMs }));

const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms);
/** Deadlines take effect after one more read of the sockets, which takes a millisecond with fake timers. */
const lastLookMs = 1;

/** Returns the name that the test has given a request, or else its operation. */
const nameOf = ({ args: [request] }: FakeCall): string => Object(request).name ?? Object(request).op;

/** Answers every request on a node; returns the names of the requests, in order. */
function answering(name: string, reply: Reply = done): string[] {
  const called: string[] = [];
  cluster.node(name).onCall = (call) => {
    called.push(nameOf(call));
    call.answer(reply);
  };
  return called;
}

/** Fails every request on a node; returns when it was called, in ms from now. */
function failing(name: string, code: NodeErrorCode, times = Infinity): number[] {
  const start = systemClock.now();
  const calledAt: number[] = [];
  cluster.node(name).onCall = (call) => {
    calledAt.push(Math.round(systemClock.now() - start));
    if (calledAt.length <= times) call.fail(code);
    else call.answer(done);
  };
  return calledAt;
}

it('a node that does not answer gets 10,000 requests, and the others are refused at once', async () => {
  await cluster.start(...aLeads);
  const endings = Array.from({ length: 20_000 }, () => read());
  await pass(0);
  expect(cluster.node('a').calls).toHaveLength(10_000);
  expect(endings.filter(({ error }) => error instanceof OverloadedError)).toHaveLength(10_000);
}, 60_000);

describe('of 300 simultaneous writes', () => {
  let endings: Ending[];
  beforeEach(async () => {
    await cluster.start(...aLeads);
    endings = Array.from({ length: 300 }, () => write({ forMs: 1_000 }));
    await pass(0);
  });

  it('the leader gets 256, and one more for each answer; a read does not wait', async () => {
    const { calls } = cluster.node('a');
    expect(calls).toHaveLength(256);
    const called = answering('a');
    read();
    calls[0]?.answer(done);
    await pass(0);
    expect(called).toEqual(['read', ...Array.from({ length: 44 }, () => 'write')]);
  });

  it('those that were not sent in time are known not to be applied', async () => {
    await pass(900 + lastLookMs);
    expect(endings.filter(({ error }) => error instanceof OverloadedError)).toHaveLength(44);
  });

  it('all reach the next leader once', async () => {
    const called = answering('b');
    await cluster.say(...bLeads);
    await pass(500);
    expect(endings.filter(({ reply }) => reply === done)).toHaveLength(300);
    expect(called).toHaveLength(300);
  });
});

const send = (name: string, value: unknown) =>
  follow(
    cluster.replicaSet.write({ op: 'write', name, rows: [value] }, { deadlineAt: systemClock.now() + 1_000 }),
  );
const listCalls = (node: string) => cluster.node(node).calls.map(nameOf);

describe('of 20 simultaneous writes of 2 MB', () => {
  const large = 'x'.repeat(2e6);

  let endings: Ending[];
  beforeEach(async () => {
    await cluster.start(...aLeads);
    endings = Array.from({ length: 20 }, (_, index) => send(`large ${index}`, large));
    await pass(0);
  });

  it('the leader gets two, and one more for each answer; smaller writes do not wait', async () => {
    send('small', 'x');
    send('medium', 'x'.repeat(300_000));
    await pass(0);
    cluster.node('a').calls[0]?.answer(done);
    await pass(0);
    expect(listCalls('a')).toEqual(['large 1', 'small', 'medium', 'large 2']);
  });

  it.each([
    ['bytes', Buffer.alloc(2e6)],
    ['characters of three bytes', '春'.repeat(400_000)],
    ['numbers', Array.from({ length: 200_000 }, () => 0.5)],
    ['keys', { [large]: null }],
  ])('a large write of %s waits too', async (_, value) => {
    send('other', value);
    await pass(0);
    expect(listCalls('a')).toEqual(['large 0', 'large 1']);
  });

  it('a large dry run waits too', async () => {
    const options = { target: { kind: 'leader' }, deadlineAt: systemClock.now() + 1_000 } as const;
    follow(cluster.replicaSet.read({ op: 'write', rows: [large] }, { ...options, isDryRun: true }));
    await pass(0);
    expect(listCalls('a')).toEqual(['large 0', 'large 1']);
  });

  it('those that were not sent in time are known not to be applied', async () => {
    await pass(900 + lastLookMs);
    expect(endings.filter(({ error }) => error instanceof OverloadedError)).toHaveLength(18);
  });

  it('the next leader first gets the two whose outcome is unknown, and a small write, and then all once', async () => {
    await cluster.say(...bLeads);
    send('small', 'x');
    await pass(100);
    expect(listCalls('b').toSorted()).toEqual(['large 0', 'large 1', 'small']);

    const called = answering('b');
    for (const call of cluster.node('b').calls.slice()) call.answer(done);
    await pass(0);
    expect(endings.filter(({ reply }) => reply === done)).toHaveLength(20);
    expect(called).toHaveLength(18);
  });

  it.each(['TURN_PENDING', 'CONSTRAINT_PENDING'] as const)(
    'one that gets %s lets the next go',
    async (code) => {
      cluster.node('a').calls[0]?.fail(code);
      await pass(0);
      expect(listCalls('a')).toEqual(['large 1', 'large 2']);
    },
  );
});

describe('a request for the leader', () => {
  it('is sent to the leader with its arguments and deadline', async () => {
    await cluster.start(...aLeads);
    const deadlineAt = systemClock.now() + 777;
    const ending = follow(cluster.replicaSet.write({ op: 'write', id: 1 }, { deadlineAt }));
    await pass(0);
    const [call] = cluster.node('a').calls;
    expect(call).toMatchObject({ fn: 'records.write', args: [{ op: 'write', id: 1 }], deadlineAt });
    call?.answer(done);
    await pass(0);
    expect(ending.reply).toBe(done);
  });

  it('has a deadline in the monotonic clock of the node, whatever the wall clocks show', async () => {
    // The simulated clock starts at 0, where a wrong sign has no effect.
    await pass(90_000);
    const now = systemClock.now();
    const clocks = { monotonicMs: now + 60_000, wallMs: 0 };
    await cluster.start({ ...leaderOf('a', 5), clocks }, followerOf('a', 'b', { term: 5 }));
    void follow(cluster.replicaSet.write({ op: 'write' }, { deadlineAt: now + 1_500 }));
    await pass(0);
    const [call] = cluster.node('a').calls;
    expect(call?.args).toEqual([{ op: 'write', expires_at: expect.closeTo((now + 61_500) / 1000, 1) }]);
    call?.answer(done);
  });

  it('resolves with a rejection, which is final', async () => {
    await cluster.start(...aLeads);
    const rejected: Reply = { status: 'rejected', code: 'EMPLOYEE_EXISTS' };
    const called = answering('a', rejected);
    const ending = write();
    await pass(100);
    expect([ending.reply, called.length]).toEqual([rejected, 1]);
  });

  it('can wait with a bigint in its arguments', async () => {
    await cluster.start(followerOf('a', 'b'), followerOf('a', 'c'));
    answering('a');
    const options = { target: { kind: 'leader' }, deadlineAt: systemClock.now() + 5_000 } as const;
    const ending = follow(cluster.replicaSet.read({ op: 'read', after: [2n ** 60n] }, options));
    await pass(100);
    await cluster.say(...aLeads);
    expect(ending).toEqual({ reply: done, error: null });
  });

  it('waits for the first leader', async () => {
    await cluster.start(followerOf('a', 'b'), followerOf('a', 'c'));
    const called = answering('a');
    const ending = write();
    await pass(2_000);
    expect(called).toEqual([]);
    await cluster.say(...aLeads);
    expect(ending.reply).toBe(done);
  });

  it('is sent in order of arrival when there is a leader', async () => {
    await cluster.start(followerOf('a', 'b'));
    const called = answering('a');
    for (const name of ['1', '2', '3']) write({ name });
    await cluster.say(...aLeads);
    expect(called).toEqual(['1', '2', '3']);
  });

  it.each([
    [9_999, '10 s'],
    [1_498, '1.5 s'],
    [999, '1 s'],
    [499, '500 ms'],
  ])('words a wait of %d ms for a leader as %s', async (forMs, words) => {
    await cluster.start(...aLeads);
    cluster.kill('a');
    await pass(100);
    const ending = write({ forMs });
    await pass(forMs + lastLookMs);
    expect(ending.error).toMatchObject({ message: expect.stringContaining(`No leader within ${words} (`) });
  });

  it('fails at its deadline without a leader, with term, last leader and waiting time', async () => {
    await cluster.start(...aLeads);
    cluster.kill('a');
    await pass(100);
    const ending = write({ forMs: 5_000 });
    await pass(4_999);
    expect(ending.error).toBeNull();
    await pass(1 + lastLookMs);
    expect(ending.error).toBeInstanceOf(ClusterUnavailableError);
    expect(ending.error).toMatchObject({
      message: 'No leader within 5 s (term 5, last leader a)',
      term: 5,
      lastLeader: 'a',
      waitedMs: 5_000 + lastLookMs,
    });
  });

  it('names a full disk as the cause, also after the node has exited', async () => {
    const disk = { directory: '/data', free: 4_096, needed: 2 ** 29 };
    await cluster.start(
      statusOf('a', { disk }),
      statusOf('b', { disk: { ...disk, free: 2 ** 28 } }),
      statusOf('c'),
    );
    cluster.kill('a');
    const ending = write({ forMs: 300 });
    await pass(300 + lastLookMs);
    expect(ending.error).toMatchObject({
      message: expect.stringContaining('No leader within 300 ms; the disk is full on a ('),
    });
  });

  it('reports that there was never a leader, or that two nodes report that they lead', async () => {
    await cluster.start(statusOf('b'));
    const first = read({ forMs: 300 });
    await pass(300 + lastLookMs);
    expect(first.error).toMatchObject({
      message:
        'No leader within 300 ms: no majority of the nodes responds; they may still be starting (term 0, no leader seen yet)',
      lastLeader: null,
    });
    await cluster.say(leaderOf('a', 5), leaderOf('b', 5));
    const second = read({ forMs: 300 });
    await pass(300 + lastLookMs);
    expect(second.error).toMatchObject({
      message: 'No leader within 300 ms: two nodes report that they lead (term 5, last leader a)',
    });
  });

  it('is not sent when its deadline has passed', async () => {
    await cluster.start(...aLeads);
    const called = answering('a');
    const ending = write({ forMs: 0 });
    await pass(0);
    expect(ending.error).toBeInstanceOf(ClusterUnavailableError);
    expect(ending.error).toHaveProperty(
      'message',
      'The deadline of the operation had already passed (term 5, last leader a)',
    );
    expect(called).toEqual([]);
  });

  it('has one deadline for all attempts', async () => {
    await cluster.start(...aLeads);
    const deadlines = new Set<number>();
    cluster.node('a').onCall = (call) => {
      deadlines.add(call.deadlineAt);
      call.fail('TRY_AGAIN');
    };
    const ending = write({ forMs: 3_000 });
    await pass(3_000);
    expect(ending.error).toMatchObject({
      message: 'No reply within 3 s (term 5, last leader a)',
      waitedMs: 3_000,
    });
    expect(ending.error).toHaveProperty('cause', expect.any(NodeError));
    expect(deadlines.size).toBe(1);
  });

  it('a rejected write ends the leadership in the view before the next poll', async () => {
    await cluster.start(...aLeads);
    cluster.freeze('a');
    const ending = write();
    await pass(0);
    cluster.node('a').calls[0]?.fail('READ_ONLY');
    await pass(0);
    expect(cluster.replicaSet.view).toMatchObject({ leader: null, state: 'electing' });
    const called = answering('b');
    await cluster.say(...bLeads);
    expect([ending.reply, called.length]).toEqual([done, 1]);
  });

  it('is not sent too often to a leader that claims to be writable but rejects writes', async () => {
    await cluster.start(...aLeads);
    const refusedAt = failing('a', 'READ_ONLY');
    const endings = Array.from({ length: 20 }, () => write({ forMs: 3_000 }));
    await pass(3_000 + lastLookMs);
    // Each of the twenty asks it a few times: first at once, then whenever it is trusted again.
    expect(refusedAt.length / endings.length).toBeLessThan(10);
    expect(cluster.replicaSet.history.length).toBeLessThan(20);
    for (const { error } of endings) expect(error).toBeInstanceOf(ClusterUnavailableError);
  });

  it.each(['TRY_AGAIN', 'NOT_CONNECTED', 'ACCESS_DENIED'] as const)(
    'is retried with growing backoff while the leader replies %s',
    async (code) => {
      await cluster.start(...aLeads);
      const calledAt = failing('a', code, 7);
      const ending = write();
      await pass(1_000);
      expect(calledAt).toEqual([0, 0, 1, 3, 7, 15, 31, 63]);
      expect(ending.reply).toBe(done);
    },
  );

  it('goes to the leader when a replica does not have the write of its bookmark', async () => {
    await cluster.start(...aLeads);
    for (const name of ['b', 'c']) failing(name, 'BEHIND');
    const called = answering('a');
    const ending = read({ target: { kind: 'replica' } });
    await pass(10);
    expect([ending.reply, called]).toEqual([done, ['read']]);
  });

  it('waits for a named node that is behind, but not for a write that the leader does not have', async () => {
    await cluster.start(...aLeads);
    const target = { kind: 'node', name: 'b' } as const;
    failing('b', 'BEHIND', 2);
    const asked = answering('a', { status: 'ok', of: 'the leader' });
    const known = read({ target });
    await pass(100);
    expect([known.reply, asked.length]).toEqual([done, 2]);

    failing('b', 'BEHIND');
    const rejected: Reply = { status: 'rejected', code: 'BOOKMARK_UNKNOWN' };
    answering('a', rejected);
    const unknown = read({ target });
    await pass(100);
    expect(unknown.reply).toBe(rejected);
  });

  it('is retried if a node rejects it as late and there is time left', async () => {
    await cluster.start(...aLeads);
    failing('a', 'DEADLINE_PASSED', 1);
    const ending = write({ forMs: 5_000 });
    await pass(10);
    expect(ending.reply).toBe(done);
  });

  it('names the pending constraint at its deadline, also if its last attempt came too late', async () => {
    await cluster.start(...aLeads);
    failing('a', 'CONSTRAINT_PENDING');
    const ending = write({ forMs: 5_000 });
    await pass(4_000);
    failing('a', 'DEADLINE_PASSED');
    await pass(1_100);
    expect(ending.error).toMatchObject({
      name: 'ClusterUnavailableError',
      message: expect.stringContaining('The write has waited 5 s'),
    });
  });

  it('fails at once if the node is out of memory, unless an earlier attempt may have been applied', async () => {
    await cluster.start(...aLeads);
    const calledAt = failing('a', 'OUT_OF_MEMORY');
    const first = write();
    await pass(0);
    expect(first.error).toMatchObject({ name: 'OutOfMemoryError', cause: { node: 'a' } });
    expect(calledAt).toHaveLength(1);

    cluster.node('a').onCall = (call) => {
      if (call.fn === 'records.write') call.fail('QUORUM_UNCONFIRMED', 'unknown');
      failing('a', 'OUT_OF_MEMORY');
    };
    const second = write();
    await pass(10);
    expect(second.error).toBeInstanceOf(OutcomeUnknownError);
  });

  it('fails with the error of the node if the defect persists', async () => {
    await cluster.start(...aLeads);
    const calledAt = failing('a', 'NODE_FAILURE');
    const ending = write();
    await pass(1_000);
    expect(calledAt).toHaveLength(5);
    expect(ending.error).toMatchObject({ name: 'NodeError', code: 'NODE_FAILURE', node: 'a' });
  });

  it('does not fail by one odd error after a failover that took many attempts', async () => {
    await cluster.start(...aLeads);
    let calls = 0;
    cluster.node('a').onCall = (call) => {
      calls += 1;
      if (calls <= 10) call.fail('TRY_AGAIN');
      else if (calls === 11) call.fail('NODE_FAILURE');
      else call.answer(done);
    };
    const ending = write({ forMs: 60_000 });
    await pass(1_000);
    expect(ending.reply).toBe(done);
  });

  it('fails soon if the node is outdated, unless another one leads then', async () => {
    await cluster.start(...aLeads);
    const calledAt = failing('a', 'UNSUPPORTED');
    const ending = write({ forMs: 60_000 });
    await pass(10);
    expect(calledAt).toHaveLength(5);
    expect(ending.error).toBeInstanceOf(NodeOutdatedError);
    expect(ending.error).toMatchObject({ node: 'a' });
  });

  it('fails after one poll if the leader is set up and has no such function', async () => {
    await cluster.start(...aLeads);
    failing('a', 'NOT_READY');
    const ending = write({ forMs: 60_000 });
    await pass(20);
    expect(ending.error).toBeInstanceOf(NodeOutdatedError);
  });

  it.each([{ awaitsGrants: true }, { schemaVersion: null }])(
    'waits for a function if the next poll shows that the leader is not set up: %j',
    async (starting) => {
      await cluster.start(...aLeads);
      cluster.freeze('a');
      failing('a', 'NOT_READY');
      const ending = write({ forMs: 60_000 });
      await pass(500);
      await cluster.say({ ...leaderOf('a', cluster.replicaSet.view.term), ...starting });
      await pass(5_000);
      cluster.node('a').onCall = (call) => call.answer(done);
      await pass(50);
      expect(ending.reply).toBe(done);
    },
  );

  it('causes a poll of the node if its call fails; a timeout alone does not depose the leader', async () => {
    cluster = new FakeCluster({ pollIntervalMs: 1_000 });
    await cluster.start(...aLeads);
    const ending = read();
    await pass(500);
    cluster.freeze('a');
    expect(cluster.polls('a').calls).toHaveLength(0);
    cluster.node('a').calls[0]?.fail('TIMEOUT', 'unknown');
    await pass(0);
    expect(ending.error).toBeInstanceOf(ClusterUnavailableError);
    expect(cluster.polls('a').calls).toHaveLength(1);
    expect(cluster.replicaSet.view.leader).toBe('a');
  });
});

describe('a write without a reply', () => {
  it('is retried on the next leader if the connection breaks', async () => {
    await cluster.start(...aLeads);
    const ending = write();
    await pass(0);
    const sent = cluster.node('a').calls[0]?.args;
    const again: unknown[] = [];
    cluster.node('b').onCall = (call) => {
      again.push(call.args);
      call.answer(done);
    };
    cluster.kill('a');
    await cluster.say(...bLeads);
    expect(ending.reply).toBe(done);
    expect(again).toEqual([sent]);
  });

  it('is retried on the same leader if only the connection breaks', async () => {
    await cluster.start(...aLeads);
    const ending = write();
    await pass(0);
    cluster.node('a').disconnect();
    await pass(5);
    expect(ending).toEqual({ reply: null, error: null });
    answering('a');
    cluster.node('a').connect();
    await pass(50);
    expect(ending.reply).toBe(done);
  });

  it.each(['QUORUM_UNCONFIRMED', 'CONNECTION_LOST', 'NODE_FAILURE', 'BAD_REPLY'] as const)(
    'is retried after %s, although it may have been applied',
    async (code) => {
      await cluster.start(...aLeads);
      const ending = write();
      await pass(0);
      cluster.node('a').calls[0]?.fail(code, 'unknown');
      await pass(0);
      cluster.node('a').calls[0]?.answer(done);
      await pass(0);
      expect(ending.reply).toBe(done);
    },
  );

  it('S39: has an unknown outcome if there is no leader afterwards', async () => {
    await cluster.start(...aLeads);
    const ending = write({ forMs: 500 });
    await pass(0);
    cluster.kill('a');
    await pass(500 + lastLookMs);
    expect(ending.error).toBeInstanceOf(OutcomeUnknownError);
    expect(ending.error).toMatchObject({
      message: 'a did not confirm whether the write took effect',
      node: 'a',
      cause: expect.objectContaining({ message: 'No leader within 500 ms (term 5, last leader a)' }),
    });
  });

  it('has an unknown outcome if a later attempt fails with a defect', async () => {
    await cluster.start(...aLeads);
    const ending = write();
    await pass(0);
    cluster.node('a').calls[0]?.fail('CONNECTION_LOST', 'unknown');
    failing('a', 'NODE_FAILURE');
    await pass(1_000);
    expect(ending.error).toBeInstanceOf(OutcomeUnknownError);
  });

  it('has a known outcome once a node has replied', async () => {
    await cluster.start(...aLeads);
    const ending = write();
    await pass(0);
    cluster.node('a').calls[0]?.fail('CONNECTION_LOST', 'unknown');
    const rejected: Reply = { status: 'rejected', code: 'EMPLOYEE_EXISTS' };
    answering('a', rejected);
    await pass(0);
    expect(ending.reply).toBe(rejected);
  });

  it('S20: has an unknown outcome at its deadline, and the leader stays', async () => {
    await cluster.start(...aLeads);
    const ending = write({ forMs: 500 });
    await pass(500 + lastLookMs);
    expect(ending.error).toBeInstanceOf(OutcomeUnknownError);
    expect(cluster.replicaSet.view.leader).toBe('a');
  });

  it('is retried on a frozen leader after its connection was replaced', async () => {
    await cluster.start(...aLeads);
    const ending = write();
    await pass(0);
    cluster.freeze('a');
    await pass(2_000);
    expect(cluster.replicaSet.view.leader).toBeNull();
    // A connection over which nothing has come for so long is not trusted with anything new.
    expect(cluster.node('a').asked).toContain('renew');
    expect(ending).toEqual({ reply: null, error: null });
    answering('a');
    cluster.node('a').connect();
    await cluster.say(...aLeads);
    expect(ending.reply).toBe(done);
  });

  it('is retried as soon as another node leads, and ignores the late reply of the frozen leader', async () => {
    await cluster.start(...aLeads);
    const ending = write();
    await pass(0);
    cluster.freeze('a');
    const [zombie] = cluster.node('a').calls;
    await cluster.say(...bLeads);
    expect(cluster.node('b').calls).toHaveLength(1);
    zombie?.answer({ status: 'ok', stale: true });
    await pass(0);
    expect(ending.reply).toBeNull();
    cluster.node('b').calls[0]?.answer(done);
    await pass(0);
    expect(ending.reply).toBe(done);
  });

  it('keeps waiting if its leader is elected again', async () => {
    await cluster.start(...aLeads);
    const ending = write();
    await pass(0);
    await cluster.say(leaderOf('a', 6));
    await pass(1_000);
    expect(cluster.replicaSet.view).toMatchObject({ leader: 'a', term: 6 });
    expect(ending).toEqual({ reply: null, error: null });
    cluster.node('a').calls[0]?.answer(done);
    await pass(0);
    expect(ending.reply).toBe(done);
  });
});

describe('requests that are retried after the loss of a leader', () => {
  it('reach the next leader a few at a time, together with queued ones, and all get a reply', async () => {
    await cluster.start(...aLeads);
    const sent = Array.from({ length: 60 }, () => write());
    await pass(0);
    cluster.kill('a');
    const waiting = Array.from({ length: 40 }, () => write());
    await cluster.say(...bLeads);
    expect(cluster.node('b').calls).toHaveLength(8);
    let most = 0;
    while (cluster.node('b').calls.length > 0) {
      most = Math.max(most, cluster.node('b').calls.length);
      for (const call of cluster.node('b').calls.slice()) call.answer(done);
      await pass(0);
    }
    expect(most).toBeLessThan(100);
    for (const { reply } of [...sent, ...waiting]) expect(reply).toBe(done);
    const { requests, buffer } = cluster.replicaSet.counts;
    expect(requests).toMatchObject({ accepted: 100, completed: 100, inFlight: 0 });
    expect(buffer).toMatchObject({ buffered: 100, drained: 100, waiting: 0 });
  });

  it('are not refused if the queue is full', async () => {
    cluster = new FakeCluster({ maxWaitingRequests: 2 });
    await cluster.start(...aLeads);
    const sent = Array.from({ length: 10 }, () => write());
    await pass(0);
    cluster.kill('a');
    await pass(0);
    const late = write();
    await pass(0);
    expect(late.error).toBeInstanceOf(OverloadedError);
    answering('b');
    await cluster.say(...bLeads);
    for (const { reply } of sent) expect(reply).toBe(done);
    expect(cluster.replicaSet.counts.requests).toMatchObject({ accepted: 10, completed: 10, refused: 1 });
  });
});

describe('a request whose client has disconnected', () => {
  it('leaves the queue and is not sent', async () => {
    cluster = new FakeCluster({ maxWaitingRequests: 1 });
    await cluster.start(followerOf('a', 'b'));
    const client = new AbortController();
    const deadlineAt = systemClock.now() + 5_000;
    const gone = follow(cluster.replicaSet.write({ op: 'write' }, { deadlineAt, signal: client.signal }));
    await pass(0);
    client.abort();
    const next = write();
    const called = answering('a');
    await cluster.say(...aLeads);
    expect(gone.error).toBeInstanceOf(CancelledError);
    expect(next.reply).toBe(done);
    expect(called).toEqual(['write']);
    expect(cluster.replicaSet.counts.requests).toMatchObject({ accepted: 2, completed: 1, cancelled: 1 });
  });

  it('is not retried, and a write has an unknown outcome', async () => {
    await cluster.start(...aLeads);
    const client = new AbortController();
    const deadlineAt = systemClock.now() + 5_000;
    const gone = follow(cluster.replicaSet.write({ op: 'write' }, { deadlineAt, signal: client.signal }));
    await pass(0);
    client.abort();
    const called = answering('b');
    cluster.kill('a');
    await cluster.say(...bLeads);
    expect(gone.error).toBeInstanceOf(OutcomeUnknownError);
    expect(called).toEqual([]);
  });
});

describe('a read without a reply', () => {
  it('is retried on the next leader if the connection breaks', async () => {
    await cluster.start(...aLeads);
    const ending = read();
    await pass(0);
    const called = answering('b');
    cluster.kill('a');
    await cluster.say(...bLeads);
    expect([ending.reply, called.length]).toEqual([done, 1]);
  });

  it('is retried as soon as another node leads, and ignores the late reply of the frozen leader', async () => {
    await cluster.start(...aLeads);
    const ending = read();
    await pass(0);
    cluster.freeze('a');
    const [zombie] = cluster.node('a').calls;
    await cluster.say(...bLeads);
    expect(cluster.node('b').calls).toHaveLength(1);
    zombie?.answer({ status: 'ok', stale: true });
    await pass(0);
    expect(ending.reply).toBeNull();
    cluster.node('b').calls[0]?.answer(done);
    await pass(0);
    expect(ending.reply).toBe(done);
  });

  it('fails at its deadline', async () => {
    await cluster.start(...aLeads);
    const ending = read({ forMs: 400 });
    await pass(400);
    expect(ending.error).toMatchObject({ message: 'No reply within 400 ms (term 5, last leader a)' });
  });
});

describe('onAnsweredBy', () => {
  it('is called once, with the node that served the read', async () => {
    await cluster.start(...aLeads);
    const answeredBy: string[] = [];
    const onAnsweredBy = (node: string) => answeredBy.push(node);
    const target: ReadTarget = { kind: 'leader' };
    const deadlineAt = systemClock.now() + 5_000;
    const ending = follow(cluster.replicaSet.read({ op: 'read' }, { target, deadlineAt, onAnsweredBy }));
    await pass(0);
    answering('b');
    cluster.kill('a');
    await cluster.say(...bLeads);
    expect([ending.reply, answeredBy]).toEqual([done, ['b']]);
  });
});

describe('a read of a replica', () => {
  const target: ReadTarget = { kind: 'replica' };

  it('goes to the healthy followers in rotation', async () => {
    await cluster.start(...aLeads);
    const [onB, onC] = [answering('b'), answering('c')];
    for (let i = 0; i < 6; i += 1) read({ target });
    await pass(0);
    expect([onB.length, onC.length]).toEqual([3, 3]);
  });

  it('goes to the leader when there is no healthy follower, and waits for either', async () => {
    await cluster.start();
    const ending = read({ target });
    await pass(50);
    const called = answering('a');
    await cluster.say(leaderOf('a', 5));
    expect([ending.reply, called.length]).toEqual([done, 1]);
  });

  it('is retried on another follower if the first one fails', async () => {
    await cluster.start(...aLeads);
    failing('b', 'NOT_READY');
    failing('c', 'NOT_READY', 0);
    const endings = [read({ target }), read({ target })];
    await pass(10);
    expect(endings.map(({ reply }) => reply)).toEqual([done, done]);
  });

  it('is retried when a frozen follower becomes unreachable', async () => {
    await cluster.start(...aLeads);
    cluster.freeze('b');
    const [first, second] = [read({ target }), read({ target })];
    answering('c');
    await pass(0);
    cluster.node('c').calls[0]?.answer(done);
    await pass(1_200);
    expect([first.reply, second.reply]).toEqual([done, done]);
  });
});

describe('a read of a named node', () => {
  it('goes to that node, whatever its role', async () => {
    await cluster.start(...aLeads);
    const called = answering('c');
    const ending = read({ target: { kind: 'node', name: 'c' } });
    await pass(0);
    expect([ending.reply, called.length]).toEqual([done, 1]);
  });

  it('fails if no node has this name', async () => {
    await cluster.start(...aLeads);
    const ending = read({ target: { kind: 'node', name: 'z' } });
    await pass(0);
    expect(ending.error).toBeInstanceOf(UnknownNodeError);
    expect(ending.error).toMatchObject({ node: 'z', knownNodes: ['a', 'b', 'c'] });
  });

  it('fails at once when the node is unreachable', async () => {
    await cluster.start(...aLeads);
    cluster.kill('c');
    const ending = read({ target: { kind: 'node', name: 'c' } });
    await pass(0);
    expect(ending.error).toBeInstanceOf(ClusterUnavailableError);
    expect(ending.error).toMatchObject({
      message: 'Node c is unreachable (term 5, last leader a)',
      waitedMs: 0,
    });
  });

  it('fails if the node exits before it replies', async () => {
    await cluster.start(...aLeads);
    const ending = read({ target: { kind: 'node', name: 'c' } });
    await pass(10);
    cluster.kill('c');
    await pass(10);
    expect(ending.error).toBeInstanceOf(ClusterUnavailableError);
  });

  it('waits for the first status of the node', async () => {
    await cluster.start();
    const called = answering('c');
    const ending = read({ target: { kind: 'node', name: 'c' } });
    await pass(20);
    expect(called).toEqual([]);
    await cluster.say(followerOf('a', 'c'));
    expect(ending.reply).toBe(done);
  });

  it('keeps waiting for a frozen former leader although another node leads', async () => {
    await cluster.start(...aLeads);
    const ending = read({ target: { kind: 'node', name: 'a' } });
    await pass(0);
    await cluster.say(...bLeads);
    await pass(100);
    cluster.node('a').calls[0]?.answer(done);
    await pass(0);
    expect(ending.reply).toBe(done);
  });
});

describe('the limits', () => {
  it('refuses requests if the queue is full, and keeps the queued ones', async () => {
    cluster = new FakeCluster({ maxWaitingRequests: 2 });
    await cluster.start(followerOf('a', 'b'));
    const endings = [write(), read(), write(), read()];
    await pass(0);
    expect(endings.map(({ error }) => error instanceof OverloadedError)).toEqual([false, false, true, true]);
    answering('a');
    await cluster.say(...aLeads);
    expect(endings.map(({ reply }) => reply)).toEqual([done, done, null, null]);
  });

  it('rejects queued and later requests on stop(); writes in flight have an unknown outcome', async () => {
    await cluster.start(...aLeads);
    const [sentWrite, sentRead] = [write(), read()];
    await pass(0);
    cluster.freeze('a');
    await pass(1_200);
    const waiting = write();
    await pass(0);
    const stopped = cluster.replicaSet.stop();
    expect(cluster.replicaSet.stop()).toBe(stopped);
    await stopped;
    const late = read();
    await pass(0);
    expect(sentWrite.error).toBeInstanceOf(OutcomeUnknownError);
    for (const { error } of [sentRead, waiting, late]) expect(error).toBeInstanceOf(StoppingError);
  });

  it('sends nothing after stop(), even with a leader', async () => {
    await cluster.start(...aLeads);
    await cluster.replicaSet.stop();
    const ending = write();
    await pass(0);
    expect(ending.error).toBeInstanceOf(StoppingError);
    expect(cluster.node('a').asked).not.toContain('call');
  });
});
