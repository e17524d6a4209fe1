import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { createLeadershipFeed, type LeadershipFeed } from '../../../../src/leadership/feed.js';
import type { LeadershipChange } from '../../../../src/leadership/leadership.type.js';
import { ChangingShards } from '../../../support/fakes/changing-shards.js';
import { FakeReplicaSet, unsharded } from '../../../support/fakes/fake-replica-set.js';
import { ManualClock } from '../../../support/fakes/manual-clock.js';

let clock: ManualClock;
let replicaSet: FakeReplicaSet;
let feed: LeadershipFeed;
beforeEach(() => {
  clock = new ManualClock();
  replicaSet = new FakeReplicaSet(clock);
  feed = createLeadershipFeed(unsharded(replicaSet), clock);
});

/** The next value of either kind. */
async function next<T>(source: AsyncGenerator<T>): Promise<T> {
  const { value, done } = await source.next();
  if (done === true) throw new Error('The source has ended');
  return value;
}
const summary = ({ sequence, kind, term, leader, previousLeader, leaderlessMs }: LeadershipChange) => ({
  sequence,
  kind,
  term,
  leader: leader?.name ?? null,
  previousLeader: previousLeader?.name ?? null,
  leaderlessMs,
});

describe('leadership changes', () => {
  test('begin with the current state, even before the first election', async () => {
    expect(summary(await next(feed.getShardFeed().leadershipChanges()))).toEqual({
      sequence: 0,
      kind: 'CURRENT',
      term: 1,
      leader: 'instance001',
      previousLeader: null,
      leaderlessMs: null,
    });
  });

  test('arrive in order: the loss, then the election', async () => {
    const changes = feed.getShardFeed().leadershipChanges();
    await next(changes);
    const loss = next(changes);
    replicaSet.loseLeader();
    replicaSet.elect('instance002', { leaderlessMs: 30 });
    expect(summary(await loss)).toEqual({
      sequence: 1,
      kind: 'LOST',
      term: 1,
      leader: null,
      previousLeader: 'instance001',
      leaderlessMs: null,
    });
    expect(summary(await next(changes))).toEqual({
      sequence: 2,
      kind: 'ELECTED',
      term: 2,
      leader: 'instance002',
      previousLeader: 'instance001',
      leaderlessMs: 30,
    });
  });

  test('begin with the leaderless time if there is no leader', async () => {
    replicaSet.loseLeader();
    clock.advance(250);
    expect(summary(await next(feed.getShardFeed().leadershipChanges()))).toMatchObject({
      sequence: 1,
      kind: 'CURRENT',
      leader: null,
      previousLeader: 'instance001',
      leaderlessMs: 250,
    });
  });

  test('have no leaderless time if it began before the gateway started', async () => {
    replicaSet.observe({ state: 'electing', leader: null });
    expect(await next(feed.getShardFeed().leadershipChanges())).toMatchObject({
      leader: null,
      leaderlessMs: null,
    });
  });

  test('arrive when a node has another package or declaration, not when that gets older', async () => {
    const topologies = feed.getShardFeed().topologyChanges();
    await next(topologies);
    const declaration = { hash: 'a', ageSeconds: 1, ofGateways: [], release: null, needsOutline: false };
    const first = next(topologies);
    replicaSet.observeNode('instance001', {}, { declaration });
    expect((await first).nodes[0]).toMatchObject({ packageVersion: null, declarationHash: 'a' });
    const second = next(topologies);
    replicaSet.observeNode('instance001', {}, { declaration: { ...declaration, ageSeconds: 2 } });
    replicaSet.observeNode('instance001', {}, { packageVersion: '0.5.1' });
    expect((await second).nodes[0]).toMatchObject({ packageVersion: '0.5.1' });
  });

  test('give a slow subscriber only the newest one, with a gap in the sequence', async () => {
    const changes = feed.getShardFeed().leadershipChanges();
    await next(changes);
    replicaSet.loseLeader();
    replicaSet.elect('instance002');
    replicaSet.loseLeader();
    replicaSet.elect('instance003', { leaderlessMs: 40 });
    expect(summary(await next(changes))).toEqual({
      sequence: 4,
      kind: 'ELECTED',
      term: 3,
      leader: 'instance003',
      previousLeader: 'instance002',
      leaderlessMs: 40,
    });
    const following = next(changes);
    replicaSet.loseLeader();
    expect(await following).toMatchObject({ sequence: 5, kind: 'LOST' });
  });

  test('remove all listeners, wherever the subscribers stop', async () => {
    const waiting = feed.getShardFeed().leadershipChanges();
    const busy = feed.getShardFeed().leadershipChanges();
    const unused = feed.getShardFeed().leadershipChanges();
    await Promise.all([next(waiting), next(busy)]);
    const pending = waiting.next();
    expect(replicaSet.listenerCount).toBe(1);
    await Promise.all([waiting, busy, unused].map((source) => source.return(undefined)));
    expect((await pending).done).toBe(true);
    expect(replicaSet.listenerCount).toBe(0);
  });
});

describe('topology changes', () => {
  test('begin with the current state, and arrive when a node is lost', async () => {
    const topologies = feed.getShardFeed().topologyChanges();
    expect((await next(topologies)).nodes.map(({ role }) => role)).toEqual([
      'LEADER',
      'FOLLOWER',
      'FOLLOWER',
    ]);
    const changed = next(topologies);
    replicaSet.observeNode('instance003', { reach: 'unreachable', problem: 'refused' });
    expect((await changed).nodes.map(({ role }) => role)).toEqual(['LEADER', 'FOLLOWER', 'UNREACHABLE']);
  });

  test('arrive when a replication stream stops, not when lag or log positions change', async () => {
    const topologies = feed.getShardFeed().topologyChanges();
    await next(topologies);
    const changed = next(topologies);
    const stream = { status: 'follow', lagSeconds: 2, idleSeconds: 3, message: null };
    replicaSet.observeNode('instance002', {}, { lsn: 999, uptimeSeconds: 61 });
    replicaSet.observeNode(
      'instance002',
      {},
      {
        replication: [
          { peer: 'instance001', upstream: stream, downstream: stream },
          { peer: 'instance003', upstream: stream, downstream: stream },
        ],
      },
    );
    const stopped = { status: 'stopped', lagSeconds: null, idleSeconds: 5, message: 'unexpected EOF' };
    replicaSet.observeNode(
      'instance002',
      {},
      {
        replication: [
          { peer: 'instance001', upstream: stream, downstream: stream },
          { peer: 'instance003', upstream: stream, downstream: stopped },
        ],
      },
    );
    const node = (await changed).nodes[1];
    expect(node?.replication[1]?.downstream).toMatchObject({
      status: 'stopped',
      lagSeconds: null,
      idleSeconds: 5,
      message: 'unexpected EOF',
    });
    expect(node?.lsn).toBe(999);
  });

  test('arrive when the problems of declared spaces change, not when the same ones are reported again', async () => {
    const topologies = feed.getShardFeed().topologyChanges();
    expect((await next(topologies)).declarationProblems).toEqual([]);
    const problem = {
      space: 'rooms',
      path: 'spaces.rooms.fields[1]',
      message: 'title is unique, but rows 1 and 2',
    };
    const first = next(topologies);
    replicaSet.observe({ declarationProblems: [problem] });
    expect((await first).declarationProblems).toEqual([problem]);
    const second = next(topologies);
    replicaSet.observe({ declarationProblems: [{ ...problem }] });
    replicaSet.observeNode(
      'instance002',
      {},
      { declarationProblems: [{ ...problem, message: 'is unique' }] },
    );
    replicaSet.observe({ declarationProblems: undefined });
    expect((await second).declarationProblems).toEqual([]);
  });

  test('arrive when the archive stops, not when its age changes', async () => {
    replicaSet.observeNode('instance001', {}, { archive: { ageSeconds: 1, isRunning: true } });
    const topologies = feed.getShardFeed().topologyChanges();
    await next(topologies);
    const changed = next(topologies);
    replicaSet.observeNode('instance001', {}, { archive: { ageSeconds: 10, isRunning: true } });
    replicaSet.observeNode('instance001', {}, { archive: { ageSeconds: 20, isRunning: false } });
    replicaSet.observeNode('instance001', {}, { archive: { ageSeconds: 30, isRunning: false } });
    expect((await changed).archive).toEqual({ ageSeconds: 20, isRunning: false });
  });

  test('give a slow subscriber only the newest one', async () => {
    const topologies = feed.getShardFeed().topologyChanges();
    await next(topologies);
    replicaSet.observeNode('instance003', { reach: 'unreachable' });
    replicaSet.loseLeader();
    replicaSet.elect('instance002');
    expect(await next(topologies)).toMatchObject({
      term: 2,
      leader: { name: 'instance002' },
      writable: true,
    });
  });

  test('need one listener for all subscribers, and none without subscribers', async () => {
    const sources = Array.from({ length: 100 }, () => feed.getShardFeed().topologyChanges());
    await Promise.all(sources.map(next));
    expect(replicaSet.listenerCount).toBe(1);
    await Promise.all(sources.map((source) => source.return(undefined)));
    expect(replicaSet.listenerCount).toBe(0);

    const late = feed.getShardFeed().topologyChanges();
    await next(late);
    const changed = next(late);
    replicaSet.loseLeader();
    expect((await changed).leader).toBeNull();
  });
});

describe('the history', () => {
  test('has the last changes, newest last', () => {
    replicaSet.loseLeader();
    replicaSet.elect('instance002');
    replicaSet.loseLeader();
    expect(
      feed
        .getShardFeed()
        .history(2)
        .map(({ sequence }) => sequence),
    ).toEqual([2, 3]);
    expect(feed.getShardFeed().history(1000)).toHaveLength(3);
  });

  test.each([0, -1, 1001])('rejects a request for %d changes', (last) => {
    expect(() => feed.getShardFeed().history(last)).toThrow('last must be from 1 to 1000');
  });
});

test('snapshots arrive at once, after a change, and every second, until the last subscriber leaves', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const snapshots = feed.snapshots();
  expect(await next(snapshots)).toMatchObject({ topology: { term: 1 }, history: [] });
  replicaSet.elect('instance002');
  const elected = { topology: { term: 2 }, history: [{ kind: 'ELECTED' }] };
  expect(await next(snapshots)).toMatchObject(elected);
  vi.advanceTimersByTime(1_000);
  expect(await next(snapshots)).toMatchObject(elected);
  await snapshots.return(undefined);
  expect([replicaSet.listenerCount, vi.getTimerCount()]).toEqual([0, 0]);
});

describe('with shards', () => {
  let other: FakeReplicaSet;
  let shards: ChangingShards<FakeReplicaSet>;
  beforeEach(() => {
    other = new FakeReplicaSet(clock);
    shards = new ChangingShards({ a: replicaSet });
    feed = createLeadershipFeed(shards, clock);
  });

  test('snapshots follow a shard that is added, and have the history of all in order', async () => {
    const snapshots = feed.snapshots();
    await next(snapshots);
    shards.add('b', other);
    other.elect('instance002');
    expect(await next(snapshots)).toMatchObject({
      topologies: [
        { shard: 'a', term: 1 },
        { shard: 'b', term: 2 },
      ],
    });
    clock.advance(1);
    replicaSet.loseLeader();
    expect(await next(snapshots)).toMatchObject({ history: [{ shard: 'b' }, { shard: 'a' }] });
    await snapshots.return(undefined);
    expect(other.listenerCount).toBe(0);
  });

  test('a subscription ends when its shard is removed', async () => {
    shards.add('b', other);
    const changes = feed.getShardFeed('b').leadershipChanges();
    expect(await next(changes)).toMatchObject({ shard: 'b' });
    const waiting = changes.next();
    shards.remove('b');
    expect(await waiting).toMatchObject({ done: true });
    expect(other.listenerCount).toBe(0);
    expect(() => feed.getShardFeed('b')).toThrow('shard must be one of a');
  });
});
