import { expect, test } from 'vitest';
import type { Space } from '../../../src/records/model/space.js';
import { leaderMode } from '../../../src/records/query/read-mode.js';
import { createRowRead } from '../../../src/records/query/read.js';
import { computeBucket } from '../../../src/records/store/sharded/row-buckets.js';
import { BucketRouter, homeBucket } from '../../../src/shards/bucket-router.js';
import { BucketSet } from '../../../src/shards/bucket-set.js';
import { ChangingShards } from '../../support/fakes/changing-shards.js';
import { FakeRecords, type Row } from '../../support/fakes/fake-records.js';
import { FakeReplicaSet } from '../../support/fakes/fake-replica-set.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';
import { commentsOf, createTrackerRows, createUserStores, declareTracker, toCount, upTo } from './tracker.js';

const clock = new ManualClock();
const ranges = ['1-15', '16-30'] as const;
const allRows: Readonly<Record<string, readonly Row[]>> = createTrackerRows(30);

function findBucket({ shardingKey: key }: Space, row: Row): number {
  return key === null ? homeBucket : computeBucket(key, [row[key[0].index] ?? null], 30);
}

function createShard(spaces: readonly Space[], buckets: string): FakeReplicaSet {
  const records = new FakeRecords(spaces);
  for (const space of spaces) {
    for (const row of allRows[space.name] ?? []) {
      if (BucketSet.parse(buckets).has(findBucket(space, row))) records.space(space.name).put(row);
    }
  }
  const call = records.call.bind(records);
  records.call = (request, now) => {
    if (request.op === 'status') return { status: 'ok', buckets: { readable: buckets } };
    const reply = call(request, now);
    if (request.op === 'read') for (const answer of Object(reply).answers) answer.buckets = buckets;
    return reply;
  };
  return new FakeReplicaSet(clock, records);
}

/** Reads a page, a count and a comment of each issue, and checks them. Resolves to the numbers of calls and reads. */
async function readLevel(
  keys: Parameters<typeof declareTracker>[0],
  ids: readonly number[],
  claims: readonly string[] = ranges,
) {
  const { spaces, comments } = declareTracker(keys);
  const shards = new ChangingShards({ a: createShard(spaces, ranges[0]), b: createShard(spaces, ranges[1]) });
  const router = new BucketRouter(shards, shards.bucketCount, clock);
  shards.all.forEach((shard, index) => router.map.recordClaim(shard, claims[index]));
  const store = createUserStores({ spaces, home: router.home, router, clock })('ann');

  const readIssue = async (id: number) => {
    const page = commentsOf(comments, id);
    const commentId = comments.key.length === 1 ? 2 * id : [id, 2 * id];
    const comment = createRowRead(comments, commentId, leaderMode);
    const [{ rows }, count, row] = await Promise.all([
      store.read(page),
      store.read(toCount(page)),
      store.read(comment),
    ]);
    expect([rows.length, count, row !== null]).toEqual(id % 2 === 1 ? [2, 2, true] : [0, 0, false]);
  };
  await Promise.all(ids.map(readIssue));
  const calls = shards.all.flatMap(({ replicaSet }) => replicaSet.calls);
  return { calls: calls.length, reads: calls.flatMap(({ reads }) => reads).length };
}

const byId = { sharding_key: ['id'] };
const withTheirIssue = { issues: byId, comments: { key: ['issue_id', 'id'], sharding_key: ['issue_id'] } };

test.each([
  ['the nodes evaluate', withTheirIssue, 2],
  ['the gateway joins with the home shard', { comments: byId }, 3],
  ['the gateway joins across shards', { issues: byId, comments: byId }, 4],
])('under a rule that %s, more parents take no more calls or reads', async (_name, keys, calls) => {
  const few = await readLevel(keys, [1, 2, 21, 22, 9]);
  expect(few.calls).toBe(calls);
  expect(await readLevel(keys, upTo(30))).toEqual(few);
});

test('the list of a parent whose bucket has moved is read from its new shard', async () => {
  const { calls } = await readLevel(withTheirIssue, upTo(30), ['1-20', '21-30']);
  expect(calls).toBeGreaterThan(2);
});
