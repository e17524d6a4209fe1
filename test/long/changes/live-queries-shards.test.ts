import { expect, test } from 'vitest';
import { SeededRandom } from '../../../tools/testkit/random.js';
import { repeatUntilAborted } from '../../../tools/testkit/repeat-until-aborted.js';
import { shardOf, startShardNodes } from '../../../tools/testkit/sharded-nodes.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { bucketCount, useShardedCluster, useShardedGateway } from '../../support/sharded-cluster.js';
import { openLive } from './live-queries.js';

/* FULL_SIZE makes this a chaos run: three nodes in each shard, and many more moves and kills. */

const [nodesPerShard, moves] = process.env['FULL_SIZE'] === undefined ? [1, 6] : [3, 60];
const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'value', type: 'unsigned' },
];
const cluster = useShardedCluster({ spaces: { counters: { fields, sharding_key: ['id'] } }, nodesPerShard });
// Longer than the test waits: no query may depend on the timeout of another.
const gateway = useShardedGateway(cluster, { REQUEST_TIMEOUT_MS: '60000' });

/** The rows `id` and `id + bucketCount` are in the bucket `id + 1`, and are only changed together. */
const ids = [1, 2, 20, 21] as const;
const shards = ['shard-a', 'shard-b', 'shard-c'] as const;
const ofPair = (id: number, field: (id: number) => string) =>
  `mutation @transaction { a: ${field(id)} { __typename } b: ${field(id + bucketCount)} { __typename } }`;
const increment = (id: number) =>
  gateway().ask(ofPair(id, (each) => `updateCounter(input: { id: ${each}, increment: { value: 1 } })`));

interface Counters {
  readonly counters: { readonly nodes: readonly { readonly value: number }[] };
}

async function kill(shard: string): Promise<() => Promise<void>> {
  const names = cluster().nodes.running.filter((name) => shardOf(name) === shard);
  for (const name of names) await cluster().nodes.kill(name);
  return () => startShardNodes(cluster().nodes, names);
}

test('results are whole and in order while a shard is added, buckets move and leaders are killed', async () => {
  for (const id of ids)
    await gateway().ask(ofPair(id, (each) => `addCounter(input: { id: ${each}, value: 0 })`));
  const selections = [
    'counters { nodes { value } }',
    ...ids.map((id) => `counters(filter: { id: { in: [${id}, ${id + bucketCount}] } }) { nodes { value } }`),
  ];
  const queries = selections.map((selection) => ({
    selection,
    live: openLive<Counters>(gateway(), selection),
  }));
  const ended = new AbortController();
  // A write can fail while its shard has no leader.
  const writing = ids.map((id) =>
    repeatUntilAborted(ended.signal, 30, async () => void (await increment(id).catch(() => {}))),
  );
  const random = new SeededRandom(1);
  await cluster().addShard('shard-c', nodesPerShard);
  for (let move = 1; move <= moves; move++) {
    await cluster().moveBucket(random.pick(ids) + 1, random.pick(shards));
    if (move % 6 !== 0) continue;
    const leader = await cluster().leaderOf(random.pick(shards));
    await cluster().nodes.kill(leader);
    await startShardNodes(cluster().nodes, [leader]);
  }
  await cluster().moveBucket(3, 'shard-c');
  await waitFor('each query has had several snapshots', () =>
    queries.every(({ live }) => live.events.filter(({ isSnapshot }) => isSnapshot).length > 5),
  );
  ended.abort();
  await Promise.all(writing);
  // Only the log of the new shard has this change.
  await waitFor('a write is acknowledged', () => increment(2));
  for (const { selection, live } of queries) {
    await live.expectLast(await waitFor('the query is answered', () => gateway().ask(`{ ${selection} }`)));
    let previous: readonly number[] = [];
    for (const { data, isSnapshot } of live.events) {
      const values = data.counters.nodes.map(({ value }) => value);
      expect(values).toHaveLength(selection === selections[0] ? 2 * ids.length : 2);
      expect(previous.filter((value, at) => value > (values[at] ?? 0))).toEqual([]);
      if (isSnapshot) expect(values.slice(0, values.length / 2)).toEqual(values.slice(values.length / 2));
      previous = values;
    }
  }
  const results = queries.flatMap(({ live }) => live.events);
  if (nodesPerShard > 1)
    process.stdout.write(
      `${results.length} results, ${results.filter((each) => each.isSnapshot).length} snapshots\n`,
    );
});

test('a shard that is down pauses only the queries that read it, however many these are', async () => {
  await cluster().moveBucket(6, 'shard-a');
  const add = (id: number) =>
    gateway().ask(`mutation { addCounter(input: { id: ${id}, value: 9999 }) { __typename } }`);
  const ofAllShards = Array.from({ length: 250 }, (_, at) =>
    openLive(gateway(), `counters(filter: { value: { gt: ${9000 + at} } }) { totalCount }`),
  );
  const before = openLive(gateway(), 'counter(id: 5) { value }');
  for (const live of ofAllShards) await live.expectLast({ counters: { totalCount: 0 } });
  const restart = await kill('shard-b');
  await add(5);
  await before.expectLast({ counter: { value: 9999 } });
  const during = openLive(gateway(), `counter(id: ${5 + bucketCount}) { value }`);
  await during.expectLast({ counter: null });
  await add(5 + bucketCount);
  await during.expectLast({ counter: { value: 9999 } });
  await restart();
  for (const live of ofAllShards) await live.expectLast({ counters: { totalCount: 2 } });
});

test('a query goes on when a shard is emptied and removed', async () => {
  const live = openLive(gateway(), 'counters { totalCount }');
  const { counters } = Object(await gateway().ask('{ counters { totalCount } }'));
  await live.expectLast({ counters });
  for (const id of ids) await cluster().moveBucket(id + 1, 'shard-a');
  const { nodes } = cluster();
  const names = nodes.names.filter((name) => shardOf(name) === 'shard-c');
  for (const name of names) await nodes.kill(name, 'SIGTERM');
  await nodes.removeNodes(names);
  for (const name of nodes.running) await nodes.evaluate(name, "require('config'):reload()");
  await waitFor(
    'the gateway has forgotten it',
    async () => !JSON.stringify(await gateway().ask('{ topology { nodes { name } } }')).includes('"c1"'),
  );
  await gateway().ask('mutation { addCounter(input: { id: 7, value: 0 }) { __typename } }');
  await live.expectLast({ counters: { totalCount: counters.totalCount + 1 } });
});
