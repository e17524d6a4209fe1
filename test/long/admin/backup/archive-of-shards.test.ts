import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import type { Moment } from '../../../../src/admin/backup/archive/moment.js';
import { readShardLists, writeShardList } from '../../../../src/admin/backup/archive/shard-lists.js';
import { type Adjust, sectionOf } from '../../../../tools/testkit/private-config.js';
import { startShardNodes } from '../../../../tools/testkit/sharded-nodes.js';
import { evaluateInShards } from '../../../../tools/testkit/archive/read-restored.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startArchive, stopArchive, waitUntilArchived } from '../../../support/archives.js';
import { commandFor, expectExit } from '../../../support/backups.js';
import { startGateway } from '../../../support/gateway.js';
import { needs } from '../../../support/needs.js';
import { ShardedCluster, useShardedCluster, useShardedGateway } from '../../../support/sharded-cluster.js';

/* docs/archive.md, "Shards". The tests share one archive, and build on each other. */

const spaces = { notes: { sharding_key: ['id'], fields: [{ name: 'id', type: 'unsigned' }] } };
const listServedIds = `box.space.notes:pairs():filter(function(row)
  local status = (box.space._bucket:get(row.bucket_id) or {}).status
  return status == 'active' or status == 'pinned'
end):map(function(row) return row.id end):totable()`;
const idsByShardSchema = z.record(z.string(), z.array(z.number()));

let weightOfThirdShard = 1;
const setWeight: Adjust = (config) => {
  const replicaSets = sectionOf(config, 'groups', 'group001', 'replicasets');
  if ('shard-c' in replicaSets)
    sectionOf(replicaSets, 'shard-c')['sharding'] = { weight: weightOfThirdShard };
};

describe('an archive of shards', needs('vshard'), () => {
  const cluster = useShardedCluster({ spaces, adjust: setWeight });
  const gateway = useShardedGateway(cluster, { RATE_LIMIT: '0' });
  const folder = () => join(cluster().nodes.directory, 'archive');
  const run = (...args: string[]) => commandFor(cluster().nodes, args);
  const catchUp = () => waitUntilArchived(cluster().nodes, 'a1');

  const writes: { id: number; beganAt: number; acknowledgedAt: number }[] = [];
  async function addNote(): Promise<void> {
    const [id, beganAt] = [writes.length + 1, Date.now()];
    await gateway().ask(`mutation { addNote(input: { id: ${id} }) { __typename } }`);
    writes.push({ id, beganAt, acknowledgedAt: Date.now() });
  }

  async function readIdsAt(moment: Moment): Promise<Record<string, number[]>> {
    const values = await evaluateInShards(cluster().nodes, { folder: folder(), moment }, listServedIds);
    return idsByShardSchema.parse(values);
  }

  /** The state must have the notes that were acknowledged until the time, each once, and none that began later. */
  async function expectExactState(timeMs: number): Promise<void> {
    const ids = Object.values(await readIdsAt({ kind: 'time', timeMs })).flat();
    expect(ids.toSorted((a, b) => a - b)).toEqual(writes.slice(0, ids.length).map(({ id }) => id));
    expect(ids.length).toBeGreaterThanOrEqual(writes.filter((write) => write.acknowledgedAt < timeMs).length);
    expect(ids.length).toBeLessThanOrEqual(writes.filter((write) => write.beganAt <= timeMs).length);
  }

  /** vshard keeps the rows of a sent bucket for a minute. The test cluster does not, so this keeps them until the bucket has arrived. */
  async function moveBucket(bucket: number, to: string): Promise<void> {
    const completeMove = await cluster().pauseMove(bucket, to, 'arrived');
    await completeMove();
  }

  /** Runs `work` while a client adds notes. Resolves to random times of that period. */
  async function underLoad(work: () => Promise<void>, timeCount: number): Promise<number[]> {
    const min = Date.now();
    const ended = new AbortController();
    const writing = (async () => {
      while (!ended.signal.aborted) await addNote();
    })();
    await work().finally(() => ended.abort());
    await writing;
    return fc.sample(fc.noBias(fc.integer({ min, max: Date.now() })), { numRuns: timeCount });
  }

  async function restoreCopy(shards: string[], ...options: string[]) {
    const copy = await ShardedCluster.prepare({ spaces, shards });
    onTestFinished(() => copy.nodes.stop());
    const output = await expectExit(commandFor(copy.nodes, ['restore', folder(), ...options]), 0);
    await startShardNodes(copy.nodes, copy.nodes.names);
    const copyGateway = await startGateway(copy.nodes);
    onTestFinished(() => copyGateway.stop());
    return { copy, output, countNotes: () => copyGateway.ask('{ notes { totalCount } }') };
  }

  test('restores any moment while buckets move, also those at which it was stopped', async () => {
    const archive = startArchive(cluster().nodes, folder());
    await archive.waitForOutput(/(shard-.: New base[^]*){2}/, 60_000);
    const times = await underLoad(async () => {
      for (const bucket of [2, 3, 4]) await moveBucket(bucket, 'shard-b');
      await stopArchive(archive);
      for (const bucket of [2, 3, 20]) await moveBucket(bucket, 'shard-a');
    }, 8);
    const secondRun = startArchive(cluster().nodes, folder());
    await catchUp();
    await stopArchive(secondRun);
    for (const timeMs of times) await expectExactState(timeMs);
  });

  test.each(['sending', 'sent', 'arrived'] as const)(
    'restores a cluster whose bucket is at the stage "%s" of a move',
    async (stage) => {
      const archive = startArchive(cluster().nodes, folder());
      for (let count = 0; count < 30; count += 1) await addNote();
      const completeMove = await cluster().pauseMove(5, 'shard-b', stage);
      await catchUp();
      await stopArchive(archive);
      await completeMove();
      await cluster().moveBucket(5, 'shard-a');

      const { copy, countNotes } = await restoreCopy(['shard-a', 'shard-b']);
      expect(await countNotes()).toEqual({ notes: { totalCount: writes.length } });
      const owner = await copy.ownerOf(5);
      await copy.moveBucket(5, owner === 'shard-a' ? 'shard-b' : 'shard-a');
      expect(await countNotes()).toEqual({ notes: { totalCount: writes.length } });
    },
  );

  test('restores the state before a transaction on the second shard, also with a further replica set', async () => {
    const archive = startArchive(cluster().nodes, folder());
    await catchUp();
    const countBefore = writes.length;
    // The bucket of an id is `id % 30 + 1`.
    await gateway().ask('mutation { removeNote(input: { id: 25 }) { __typename } }');
    await gateway().ask('mutation { addNote(input: { id: 25 }) { __typename } }');
    for (let count = 0; count < 30; count += 1) await addNote();
    await catchUp();
    await stopArchive(archive);
    const history = await expectExit(run('history', 'notes', '--kind', 'removed'), 0);
    const [, transaction = ''] = /transaction (\S+)/.exec(history) ?? [];

    const { output, countNotes } = await restoreCopy(
      ['shard-a', 'shard-b', 'shard-c'],
      '--before',
      transaction,
    );
    expect(output).toContain('Skipped c1: the backup has no shard for it');
    expect(output).toMatch(/--position shard-a\/1\/\d+\/\d+,shard-b\/1\/\d+\/\d+\n/);
    expect(await countNotes()).toEqual({ notes: { totalCount: countBefore } });
  });

  test('follows a shard that is added, emptied and stopped, without a gap', async () => {
    const { nodes } = cluster();
    const archive = startArchive(nodes, folder());
    await catchUp();
    await nodes.addNodes(['c1']);
    await startShardNodes(nodes, ['c1']);
    await archive.waitForOutput(/shard-c: New base/, 60_000);
    const reloadNodes = async () => {
      for (const name of nodes.names) await nodes.evaluate(name, "require('config'):reload()");
    };

    let timeWithThreeShards = 0;
    const times = await underLoad(async () => {
      await reloadNodes();
      await moveBucket(6, 'shard-c');
      timeWithThreeShards = Date.now();
      // The archive looks at the shards once a second, and both moves together take less.
      await catchUp();
      await moveBucket(6, 'shard-a');
    }, 3);
    weightOfThirdShard = 0;
    await nodes.reconfigure();
    await reloadNodes();
    const isUnneeded = async () => (await readShardLists(folder())).at(-1)?.shards.length === 2;
    await waitFor('the archive no longer needs shard-c', isUnneeded, { timeoutMs: 30_000 });
    await nodes.kill('c1');
    await catchUp();
    await stopArchive(archive);

    for (const timeMs of times) await expectExactState(timeMs);
    expect(await readIdsAt({ kind: 'time', timeMs: timeWithThreeShards })).toHaveProperty('shard-c');
    expect(Object.keys(await readIdsAt({ kind: 'newest' }))).toEqual(['shard-a', 'shard-b']);
    expect(await expectExit(run('backup', '--verify', folder()), 0)).toMatch(/restored\n.* to .*\nVerified/);
  });

  test('refuses a time at which a bucket had been sent to a shard that it lacks', async () => {
    const archive = startArchive(cluster().nodes, folder());
    await catchUp();
    const completeMove = await cluster().pauseMove(7, 'shard-b', 'arrived');
    const timeMs = Date.now();
    await catchUp();
    await stopArchive(archive);
    await completeMove();

    await writeShardList(folder(), { sinceMs: timeMs, shards: ['shard-a'] });
    await expect(readIdsAt({ kind: 'time', timeMs })).rejects.toThrow(/buckets had been sent to shard-b/);
  });
});
