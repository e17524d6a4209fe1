import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { findBucketProblems, readManifest } from '../../../../src/admin/backup/manifest.js';
import { startShardNodes } from '../../../../tools/testkit/sharded-nodes.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { commandFor, delaySnapshots, expectExit } from '../../../support/backups.js';
import { startGateway } from '../../../support/gateway.js';
import { alsoOnTarantool2 } from '../../../support/needs.js';
import { ShardedCluster, useShardedCluster, useShardedGateway } from '../../../support/sharded-cluster.js';

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'text', type: 'string' },
];
const spaces = { notes: { sharding_key: ['id'], fields } };
const cluster = useShardedCluster({ spaces });
const gateway = useShardedGateway(cluster);
const folder = (name = 'backup') => join(cluster().nodes.directory, name);
const run = (...args: string[]) => commandFor(cluster().nodes, args);
const waitUntil = (shard: string, condition: string) =>
  waitFor(condition, async () => (await cluster().evaluate(shard, `return ${condition}`)) === true, {
    timeoutMs: 30_000,
  });
const hasLease = `require('fun').any(function(_, each) return each.name == 'backup' end, require('fiber').info({bt = false}))`;
/** On Tarantool 2.6, a lookup uses the buffer that `pread` would take by default. */
const workDuringReads = `local steps, fiber = require('records.operator.backup'), require('fiber')
  local read = steps.read
  steps.read = function(argument)
    local other = fiber.new(function() while true do box.space._schema:get('version') fiber.yield() end end)
    local chunk = read(argument)
    other:cancel()
    return chunk
  end`;

test(
  'buckets stay during a backup, and move again after the command is killed',
  alsoOnTarantool2,
  async () => {
    await cluster().evaluate('shard-a', delaySnapshots);
    const crashing = run('backup', folder('crashed'));
    onTestFinished(() => crashing.signal('SIGKILL'));
    await waitUntil('shard-a', "snapshot_gate == 'reached'");
    expect(await cluster().trySending(30, 'shard-a')).toContain('a backup is running');
    expect(await expectExit(run('backup', folder()), 1)).toContain('another backup is running');
    crashing.signal('SIGKILL');
    await cluster().evaluate('shard-a', 'snapshot_gate = false');
    expect(await expectExit(run('backup', '--verify', folder('crashed')), 1)).toContain(
      'not the folder of a complete backup',
    );
    for (const shard of cluster().shards) await waitUntil(shard, `not ${hasLease}`);
    await cluster().moveBucket(30, 'shard-a');
    await waitUntil('shard-b', 'vshard.storage.internal.is_rebalancer_active ~= false');
  },
);

test(
  'a backup waits for a move in progress, and counts the rows of the moved bucket once',
  alsoOnTarantool2,
  async () => {
    for (let count = 0; count < 50; count++)
      await gateway().ask('mutation { addNote(input: { text: "a" }) { __typename } }');
    const bucket = Number(
      await cluster().evaluate('shard-a', 'return box.space.notes.index.bucket_id:max().bucket_id'),
    );
    await cluster().evaluate('shard-b', workDuringReads);
    await cluster().pauseMove(bucket, 'shard-b', 'sending');
    const backup = run('backup', folder());
    await waitUntil('shard-b', hasLease);
    await cluster().evaluate(
      'shard-a',
      'local pauses = vshard.storage.internal.errinj pauses.ERRINJ_BUCKET_GC_PAUSE, pauses.ERRINJ_LAST_SEND_DELAY = true, false',
    );
    expect(await expectExit(backup, 0)).toMatch(/15 of 30 buckets\n.*15 of 30 buckets\nRows\n +notes +50\n/);
  },
);

test('buckets that are in no snapshot or in two are named', async () => {
  const manifest = await readManifest(folder());
  for (const shard of manifest.shards) shard.buckets = '1-20';
  expect(findBucketProblems(manifest).join()).toMatch(
    /1-20 of shard-b are also in another.*21-30 are in no shard/,
  );
});

test('shards are restored under other names, and then move buckets among themselves', async () => {
  const copy = await ShardedCluster.prepare({ spaces, shards: ['shard-x', 'shard-y'], nodesPerShard: 2 });
  onTestFinished(() => copy.nodes.stop());
  await expectExit(commandFor(copy.nodes, ['restore', folder()]), 0);
  await startShardNodes(copy.nodes, copy.nodes.names);
  await copy.moveBucket(2, 'shard-y');
  const own = await startGateway(copy.nodes);
  onTestFinished(() => own.stop());
  const all = '{ notes(first: 100) { totalCount nodes { id } } }';
  expect(await own.ask(all)).toEqual(await gateway().ask(all));
  expect(await cluster().ownerOf(2)).toBe('shard-a');
});

test('a renamed field is found on each shard, and its rows are counted together', async () => {
  const renamed = {
    notes: { ...spaces.notes, fields: [fields[0], { name: 'body', type: 'string', default: '-' }] },
  };
  const { nodes } = await ShardedCluster.prepare({ spaces: renamed });
  onTestFinished(() => nodes.stop());
  const refusal = await expectExit(commandFor(nodes, ['restore', folder()]), 1);
  expect(refusal).toMatch(
    /notes\.text would be hidden in \d+ rows\. If it is now body, write `renamed_from: text`/,
  );
  expect(refusal).not.toContain('In the way');
});

test('a bucket whose ids are ahead of the clock gets a gap', async () => {
  const chosen = 4e15;
  await gateway().ask(`mutation { addNote(input: { id: "${chosen}", text: "a" }) { __typename } }`);
  await gateway().ask(`mutation { removeNote(input: { id: "${chosen}" }) { __typename } }`);
  await expectExit(run('backup', folder('ahead')), 0);
  const copy = await ShardedCluster.prepare({ spaces });
  onTestFinished(() => copy.nodes.stop());
  await expectExit(commandFor(copy.nodes, ['restore', folder('ahead'), '--id-gap', '100']), 0);
  await startShardNodes(copy.nodes, copy.nodes.names);
  const readAhead = `return box.space['records.bucket_ids']:pairs()
    :map(function(row) return tonumber(row.last) - ${chosen} end):filter(function(ahead) return ahead >= 0 end):totable()`;
  const found = await Promise.all(copy.shards.map((shard) => copy.evaluate(shard, readAhead)));
  expect(found.flat()).toEqual([100 * 30]);
});

test('a project with another number of shards is told what it needs', async () => {
  const { nodes } = await ShardedCluster.prepare({ spaces, shards: ['shard-a'] });
  onTestFinished(() => nodes.stop());
  expect(await expectExit(commandFor(nodes, ['start', '--from', folder()]), 1)).toContain(
    'The backup has 30 buckets in 2 shards',
  );
});
