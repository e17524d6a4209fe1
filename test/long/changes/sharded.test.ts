// @module-tag tarantool-2: both versions must pass these tests.
import { expect, test } from 'vitest';
import { decodeList, encodeList } from '../../../src/records/query/cursor.js';
import { checkChangesByRow } from '../../../tools/testkit/check-changes.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { follow, summaryOf, textsOf, waitForList, type LiveList } from '../../support/changes.js';
import { receiveAfterReconnect } from '../../support/clients.js';
import { useShardedCluster, useShardedGateway } from '../../support/sharded-cluster.js';

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'text', type: 'string' },
];
const cluster = useShardedCluster({ spaces: { notes: { fields, sharding_key: ['id'] }, tags: { fields } } });
const gateway = useShardedGateway(cluster);
const notes = textsOf('note');

/** Writes the row of a bucket, as another program would. */
const write = async (bucket: number, count = 1) =>
  cluster().evaluate(
    await cluster().ownerOf(bucket),
    `local bucket, count = ...
    box.atomic(function()
        for _ = 1, count do box.space.notes:replace({bucket - 1, require('uuid').str(), bucket}) end
    end)`,
    bucket,
    count,
  );

async function waitForChanges({ subscriber }: LiveList, count: number): Promise<void> {
  await waitFor(`${count} changes`, () => subscriber.failure !== null || subscriber.changes.length >= count);
  expect(subscriber.failure).toBeNull();
}

async function expectChanges(live: LiveList, count: number): Promise<void> {
  await waitForChanges(live, count);
  const { rows: finalRows } = await waitForList(gateway().url, notes);
  expect(live.subscriber.changes).toHaveLength(count);
  expect(checkChangesByRow({ list: live.list, changes: live.subscriber.changes, finalRows })).toEqual([]);
}

test('a row that moves back and forth has each change once and in order, also for late subscribers', async () => {
  const live = await follow([gateway()], notes);
  await write(5, 699);
  await cluster().evaluate('shard-a', 'box.space.notes:delete(4)');
  await cluster().moveBucket(5, 'shard-b');
  await write(5, 300);
  await cluster().moveBucket(5, 'shard-a');
  await write(5);
  await expectChanges(live, 1001);
  await expectChanges(await follow([gateway()], notes, live.list), 1001);

  const { changes } = live.subscriber;
  const resumed = await follow([gateway()], notes, { ...live.list, cursor: changes[799]?.cursor ?? '' });
  await waitForChanges(resumed, 201);
  expect(resumed.subscriber.changes.map(({ row }) => row)).toEqual(changes.slice(800).map(({ row }) => row));

  const cursor = encodeList(['notes', Object(decodeList(live.list.cursor)[1]).slice(0, 2)]);
  const fromBeforeSharding = await follow([gateway()], notes, { ...live.list, cursor });
  await expectChanges(fromBeforeSharding, 1001);
});

test('a subscription without a cursor has no earlier changes', async () => {
  const events = gateway().subscribe('subscription { noteChanged { id } }');
  await waitFor('an event', () => write(20).then(() => events.length > 0));
  expect(events[0]).toEqual({ id: '19' });
});

test('the client module misses no change if it reconnects before its first event', async () => {
  const result = await receiveAfterReconnect('subscription { noteChanged { id } }', {
    url: new URL('/graphql', gateway().url).href,
    write: () => write(5),
  });
  expect(result).toEqual({ data: { noteChanged: { id: '4' } } });
});

test('a space without a sharding key is followed on its shard', async () => {
  const live = await follow([gateway()], textsOf('tag'));
  await gateway().ask('mutation { addTag(input: { text: "a" }) { bookmark } }');
  expect(summaryOf(await live.expectComplete())).toBe('ADDED 1');
});

test('a node refuses a gateway that does not know the sharding', async () => {
  const reply = await cluster().evaluate(
    'shard-a',
    "return records.get({op = 'read_changes', space = 'notes'})",
  );
  expect(reply).toMatchObject({ status: 'rejected', code: 'NOT_AVAILABLE' });
});

test('a shard without a leader delays no other, also not for a bucket that it has sent', async () => {
  const list = await waitForList(gateway().url, notes);
  await cluster().moveBucket(21, 'shard-a');
  await write(22);
  await cluster().nodes.kill('b1');
  const live = await follow([gateway()], notes, list);
  await write(21);
  await waitForChanges(live, 1);
  await cluster().nodes.restart('b1');
  await expectChanges(live, 2);
});

test('a subscription finds a shard that is added, but never its changes from an earlier use', async () => {
  const live = await follow([gateway()], notes);
  await cluster().addShard('shard-c');
  await write(7);
  const finish = await cluster().pauseMove(7, 'shard-c', 'sent');
  const [listedMeanwhile] = await Promise.all([follow([gateway()], notes), finish()]);
  await write(7);
  await expectChanges(listedMeanwhile, 1);
  await expectChanges(live, 2);

  await cluster().moveBucket(7, 'shard-a');
  const withoutShard = await follow([gateway()], notes);
  await cluster().moveBucket(7, 'shard-c');
  await write(7);
  await expectChanges(live, 3);
  await withoutShard.expectFailure('CURSOR_EXPIRED');
});
