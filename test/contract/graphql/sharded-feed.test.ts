import { afterEach, expect, test, vi } from 'vitest';
import { Row } from '../../../src/records/model/row.js';
import { findSpace } from '../../../src/records/model/space.js';
import {
  logBeginning,
  CursorExpiredError,
  decodeChangesCursor,
  requireSinglePosition,
} from '../../../src/records/query/position.js';
import { everyRow } from '../../../src/records/query/filter.js';
import { CallerView } from '../../../src/records/store/changes/caller-view.js';
import { toRowChange } from '../../../src/records/store/changes/row-change.js';
import { ShardedFeed } from '../../../src/records/store/changes/sharded-feed.js';
import { BucketRouter } from '../../../src/shards/bucket-router.js';
import { FakeReplicaSet, unsharded } from '../../support/fakes/fake-replica-set.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';
import { spaces } from '../../support/spaces.js';

afterEach(() => void vi.useRealTimers());

test('a shard that the gateway does not know ends a subscription, and the calls to the others', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const clock = new ManualClock();
  const replicaSet = new FakeReplicaSet(clock);
  const { log } = replicaSet.records.space('employees');
  log.entries.push(['', 2, 2e15, 'link', ['b', 0]]);
  log.append(null, [7, 'Ann', 'Developer', 1]);
  const shards = { ...unsharded(replicaSet), all: [{ name: 'a', replicaSet }] };
  const feed = new ShardedFeed(new BucketRouter(shards, 30, clock), clock);
  const events = feed.subscribe(
    findSpace('employees', spaces),
    new Map([['a', logBeginning]]),
    (_, positions) => [...positions.keys()],
  );

  expect((await events.next()).value).toEqual(['a', 'b']);
  vi.advanceTimersByTime(10_000);
  await expect(events.next()).rejects.toThrow(CursorExpiredError);
  expect(replicaSet.calls[0]?.signal?.aborted).toBe(true);
});

test('subscribers at different positions on another shard each get their own cursor', () => {
  const space = findSpace('employees', spaces);
  const entry = { number: 5, at: 6, previous: null, row: new Row([7, 'Ann', 'Developer', 1]), bytes: 1 };
  const visible = new CallerView(space, everyRow, { permissions: new Set(), access: null });
  for (const number of [1, 2, 1]) {
    const positions = new Map([['a', { number: 5, at: 6 }]]).set('b', { number, at: 3 });
    expect(
      decodeChangesCursor(space, toRowChange(entry, visible, { positions, secret: null })?.cursor ?? ''),
    ).toEqual(positions);
  }
});

test('a gateway without sharding continues from the cursor of one shard, but not of two', () => {
  const position = { number: 3, at: 4 };
  const positions = new Map([['a', position]]);
  expect(requireSinglePosition(positions)).toBe(position);
  expect(() => requireSinglePosition(positions.set('b', position))).toThrow(CursorExpiredError);
});
