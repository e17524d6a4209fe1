import { beforeEach, expect, test } from 'vitest';
import { createLeadershipFeed, type LeadershipFeed } from '../../../../src/leadership/feed.js';
import { describeLeadershipChange } from '../../../../src/local/messages.js';
import { ChangingShards } from '../../../support/fakes/changing-shards.js';
import { FakeReplicaSet } from '../../../support/fakes/fake-replica-set.js';
import { ManualClock } from '../../../support/fakes/manual-clock.js';
import { afterResignation, healthy, sick } from '../../../support/fakes/node-health.js';

let replicaSet: FakeReplicaSet;
let feed: LeadershipFeed;
beforeEach(() => {
  const clock = new ManualClock();
  replicaSet = new FakeReplicaSet(clock);
  feed = createLeadershipFeed(new ChangingShards({ a: new FakeReplicaSet(clock), b: replicaSet }), clock);
});

test('the topology changes when a sickness or a detour begins or ends, but not with its duration', () => {
  let changes = 0;
  feed.getShardFeed('b').onChange(() => (changes += 1));
  const steps: readonly Parameters<FakeReplicaSet['observeNode']>[] = [
    ['instance001', {}, healthy({ pauseSeconds: 0.3 })],
    ['instance001', {}, sick({ seconds: 1 })],
    ['instance001', {}, sick({ seconds: 2 }, { diskSeconds: 2 })],
    ['instance001', {}, sick({ obstacle: 'cooldown' })],
    ['instance001', {}, healthy()],
    ['instance001', {}, afterResignation('instance001')],
    ['instance001', {}, afterResignation('instance001', { ageSeconds: 1 })],
    ['instance001', { via: 'instance002' }],
    ['instance001', { via: undefined }],
  ];
  const counts = steps.map((step) => {
    replicaSet.observeNode(...step);
    return changes;
  });
  expect(counts).toEqual([0, 1, 1, 2, 3, 4, 4, 5, 6]);
});

const readReasons = () => feed.topologies().map(({ leader }) => leader?.health?.sickness?.reason);

test('only the shard of a sick node has it, and only while the node is reachable', () => {
  replicaSet.observeNode('instance001', {}, sick({ reason: 'starved' }));
  expect(readReasons()).toEqual([undefined, 'STARVED']);
  replicaSet.observeNode('instance001', { reach: 'unreachable' });
  expect(readReasons()).toEqual([undefined, undefined]);
});

test('a detour is no election, and a new subscriber still gets the reason of the last one', async () => {
  replicaSet.elect('instance002', { reason: 'slow-disk' });
  replicaSet.reachLeader('instance003');
  const changes = feed.getShardFeed('b').leadershipChanges();
  expect((await changes.next()).value).toMatchObject({
    kind: 'CURRENT',
    isElection: false,
    via: 'instance003',
    reason: 'SLOW_DISK',
  });
  await changes.return(undefined);
  replicaSet.reachLeader();
  replicaSet.loseLeader();
  replicaSet.observe({ leader: 'instance002' });
  replicaSet.reachLeader('instance001');
  replicaSet.elect('instance002');
  const history = feed.getShardFeed('b').history(10);
  expect(history.map(({ kind, isElection, via }) => [kind, isElection, via])).toEqual([
    ['ELECTED', true, null],
    ['ELECTED', false, 'instance003'],
    ['ELECTED', false, null],
    ['LOST', false, null],
    ['ELECTED', false, 'instance001'],
    ['ELECTED', true, null],
  ]);
});

test('start prints the reason of a resignation, and no new leader for a detour', () => {
  replicaSet.elect('instance002', { reason: 'slow-disk' });
  replicaSet.reachLeader('instance003');
  replicaSet.reachLeader();
  const { history } = replicaSet;
  expect(history.map((event) => describeLeadershipChange(event, history))).toEqual([
    'New leader instance002, term 2, after 10 ms without a leader: instance001 resigned because of a slow disk',
    'Same leader instance002, term 2, reached through instance003',
    'Same leader instance002, term 2, reached directly',
  ]);
});
