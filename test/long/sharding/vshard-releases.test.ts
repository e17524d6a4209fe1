import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { bundledApplicationDir } from '../../../src/node-setup/node-command.js';
import { releaseEnvironment } from '../../../tools/testkit/sharded-nodes.js';
import { run } from '../../support/adopted.js';
import { startGateway } from '../../support/gateway.js';
import { needs } from '../../support/needs.js';
import { bucketCount, ShardedCluster } from '../../support/sharded-cluster.js';

/* Two shards go through the releases of vshard. The tests are steps of one story. */

/** One in each bucket. */
const ids = Array.from({ length: bucketCount }, (_, index) => index + 1);
const notes = {
  sharding_key: ['id'],
  fields: [{ name: 'id', type: 'unsigned' }],
  rows: ids.map((id) => [id]),
};
const fieldCount = 'return #box.space._bucket:format()';

let cluster: ShardedCluster;

async function restartWith(version: string, ...names: readonly string[]): Promise<void> {
  const { nodes } = cluster;
  for (const name of names) {
    if (nodes.running.includes(name)) await nodes.kill(name);
    nodes.setEnvironment(name, releaseEnvironment(nodes.tarantool, version));
  }
  await nodes.restart(...names);
}

const waitForBuckets = (shard: string, expected: object) =>
  expect
    .poll(async () => (await cluster.nodes.status(await cluster.leaderOf(shard))).buckets, {
      timeout: 30_000,
    })
    .toMatchObject(expected);

const preparing = (text: string) => ({ preparing: expect.stringContaining(text) });

async function expectAllNotes(): Promise<void> {
  const gateway = await startGateway(cluster.nodes);
  try {
    await gateway.ask(
      'mutation { removeNote(input: {id: 2}) { bookmark } addNote(input: {id: 2}) { bookmark } }',
    );
    expect(await gateway.ask('{ notes { totalCount } }')).toEqual({ notes: { totalCount: ids.length } });
  } finally {
    await gateway.stop();
  }
}

beforeAll(async () => {
  cluster = await ShardedCluster.prepare({ spaces: { notes } });
});
afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') process.stderr.write(`${await cluster.nodes.readLogs()}\n`);
  expect(cluster.nodes.deaths).toEqual([]);
});
afterAll(() => cluster.nodes.stop());

test('no buckets are created with 0.1.36, and check says so', async () => {
  await restartWith('0.1.36', 'a1', 'b1');
  for (const shard of cluster.shards)
    await waitForBuckets(shard, { readable: '', ...preparing('vshard 0.1.36 is too old') });
  const { output } = await run(['check'], { CLUSTER_CONFIG: cluster.nodes.definition.path });
  expect(output).toContain('vshard 0.1.36 is too old: upgrade to 0.1.41');
});

test('a leader upgrades the schema of vshard, which it did not lead at its start', async () => {
  expect(await cluster.evaluate('shard-a', fieldCount)).toBe(3);
  await restartWith('0.1.41', 'a1');
  await waitForBuckets('shard-a', { readable: '1-30', preparing: null });
  expect(await cluster.evaluate('shard-a', fieldCount)).toBe(4);
});

test('no bucket arrives on a shard with 0.1.40', async () => {
  await restartWith('0.1.40', 'b1');
  await waitForBuckets('shard-b', preparing('vshard 0.1.40 is too old'));
  expect(await cluster.trySending(2, 'shard-b')).toContain('cannot move now: vshard 0.1.40');
  await waitForBuckets('shard-a', { active: bucketCount });
});

test('buckets move when both shards have the current schema, and not before', async () => {
  await restartWith('0.1.42', 'a1', 'b1');
  await cluster.moveBucket(2, 'shard-b');
  expect(await cluster.evaluate('shard-b', fieldCount)).toBe(4);
  const sendWithOldSchema = `
    local schema = require('vshard.storage.schema')
    local current = schema.current_version
    schema.current_version = function() return type(current()) == 'number' and 3 or schema.version_make({0, 1, 16, 0}) end
    local _, first, second = pcall(vshard.storage.bucket_send, 2, 'shard-a')
    schema.current_version = current
    return tostring(second or first)`;
  expect(await cluster.evaluate('shard-b', sendWithOldSchema)).toContain('updating the schema');
  await expectAllNotes();
});

test.each(['0.1.36', '0.1.40'])('shards with %s serve their buckets, and move none', async (version) => {
  await restartWith(version, 'a1', 'b1');
  for (const shard of cluster.shards) await waitForBuckets(shard, preparing(`vshard ${version} is too old`));
  expect(await cluster.trySending(2, 'shard-a')).toContain(`Bucket 2 cannot move now: vshard ${version}`);
  await expectAllNotes();
});

test('no bucket moves while a follower has an older release than its leader', async () => {
  await cluster.nodes.addNodes(['c1', 'c2', 'c3']);
  await restartWith('0.1.42', 'a1', 'b1', 'c1', 'c2', 'c3');
  await cluster.moveBucket(3, 'shard-c');
  const follower = (await cluster.leaderOf('shard-c')) === 'c1' ? 'c2' : 'c1';
  await restartWith('0.1.40', follower);
  await waitForBuckets('shard-c', preparing(`the vshard of ${follower} is too old`));
  expect(await cluster.trySending(3, 'shard-a')).toContain('Bucket 3 cannot move now');
  await restartWith('0.1.42', follower);
  await cluster.moveBucket(3, 'shard-a');
  await expectAllNotes();
});

// Lua reports neither an assignment that nothing reads, nor the read of a field that is gone.
test(
  'the installed vshard uses the private names that catalog/vshard.lua sets and reads',
  needs('vshard'),
  () => {
    const adapter = readFileSync(join(bundledApplicationDir, 'records/catalog/vshard.lua'), 'utf8');
    const times = adapter.match(/(?<=^ +)[A-Z_]+(?= = [\d.]+,$)/gm) ?? [];
    const fields = adapter.match(/(?<=\binternal\.)\w+/g) ?? [];
    expect(times).toContain('WAIT_LSN_STEP');
    expect(fields).toContain('is_bucket_in_sync');
    const uses = [
      ...times.map((name) => `consts.${name}`),
      ...fields.map((name) => `M.${name}`),
      "'vshard.storage._call'",
      "'bucket_test_send'",
      'locate_master = ',
      'collectgarbage()',
    ];

    const printPath = "io.write((package.search('vshard'))) os.exit()";
    const entry = execFileSync(cluster.nodes.tarantool.path, ['-e', printPath], { encoding: 'utf8' });
    const source = ['storage/init.lua', 'replicaset.lua']
      .map((file) => readFileSync(join(dirname(entry), file), 'utf8'))
      .join('\n');
    expect(uses.filter((use) => !source.includes(use))).toEqual([]);
  },
);
