import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { bundledApplicationDir } from '../../../src/node-setup/node-command.js';
import { releaseEnvironment } from '../../../tools/testkit/sharded-nodes.js';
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
/** Leaves `_bucket` as releases before 0.1.41 have written it. */
const storeOldSchema = `
  local format = box.space._bucket:format()
  box.space._bucket:format({format[1], format[2], format[3]})
  box.space._schema:replace({'vshard_version', 0, 1, 16, 0})`;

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

test('a storage refuses 0.1.40, and says what to do', () => {
  const { tarantool } = cluster.nodes;
  const check = (version: string, role: string) => {
    const script = `
      package.path = '${bundledApplicationDir}/?.lua;' .. package.path
      io.write(select(2, pcall(require('records.catalog.vshard_version').assert_supported, {'${role}'})) or 'accepted')
      os.exit()`;
    const env = { ...process.env, ...releaseEnvironment(tarantool, version) };
    return execFileSync(tarantool.path, ['-e', script], { env, encoding: 'utf8' });
  };
  expect(check('0.1.40', 'storage')).toContain(
    'vshard 0.1.40 is too old: a shard needs 0.1.41 or later. Run "tt rocks install vshard 1.0.0"',
  );
  expect([check('0.1.40', 'router'), check('0.1.41', 'storage')]).toEqual(['accepted', 'accepted']);
});

test('the buckets are created with 0.1.41', async () => {
  await restartWith('0.1.41', 'a1', 'b1');
  await waitForBuckets('shard-a', { readable: '1-30', preparing: null });
  await waitForBuckets('shard-b', { readable: '', preparing: null });
});

test.each(['0.1.41', '0.1.42', '1.0.0'])(
  'no bucket leaves while `_bucket` has an old schema, which a leader with %s upgrades',
  async (version) => {
    await cluster.evaluate('shard-a', storeOldSchema);
    expect(await cluster.trySending(2, 'shard-b')).toContain('updating the schema');
    await restartWith(version, 'a1');
    await waitForBuckets('shard-a', { readable: '1-30', preparing: null });
    expect(await cluster.evaluate('shard-a', fieldCount)).toBe(4);
  },
);

test('buckets move in both directions between 0.1.41 and 1.0.0', async () => {
  await cluster.moveBucket(2, 'shard-b');
  await cluster.moveBucket(3, 'shard-b');
  await cluster.moveBucket(2, 'shard-a');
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
