import { expect, test, vi } from 'vitest';
import { systemClock } from '../../../../src/base/clock.js';
import { LeaderFailedKeys } from '../../../../src/replicaset/failed-keys.js';
import type { ReplicaSet } from '../../../../src/replicaset/replica-set.js';
import { FakeReplicaSet } from '../../../support/fakes/fake-replica-set.js';

function openKeys(read: ReplicaSet['read'], leader: string | null = 'instance001'): LeaderFailedKeys {
  const { view } = new FakeReplicaSet(systemClock);
  return new LeaderFailedKeys({ clock: systemClock, getView: () => ({ ...view, leader }), read });
}

const createRead = () => vi.fn<ReplicaSet['read']>(async () => ({ status: 'ok', found: ['retry'] }));

test('the keys of one wave share a call', async () => {
  const read = createRead();
  const keys = openKeys(read);
  keys.add('expired');
  expect(await Promise.all([keys.has('new'), keys.has('retry')])).toEqual([false, true]);
  expect(read.mock.calls.map(([request]) => request)).toEqual([
    { op: 'failed_keys', add: ['expired'], find: ['new', 'retry'] },
  ]);
});

test('more keys than a node takes are sent in several calls', async () => {
  const read = createRead();
  const keys = openKeys(read);
  for (let number = 0; number < 2_000; number++) keys.add(String(number));
  expect(await keys.has('retry')).toBe(true);
  expect(read).toHaveBeenCalledTimes(3);
});

test('a request counts as new if the leader does not reply', async () => {
  const keys = openKeys(() => Promise.reject(new Error('No leader')));
  expect(await keys.has('retry')).toBe(false);
});

test('no call waits for a leader', async () => {
  const read = createRead();
  expect(await openKeys(read, null).has('retry')).toBe(false);
  expect(read).not.toHaveBeenCalled();
});
