import { mkdir, readdir, readFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { findLeader } from '../../../tools/testkit/direct-connections.js';
import { repeatUntilAborted } from '../../../tools/testkit/repeat-until-aborted.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { run } from '../../support/adopted.js';
import { TestCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { isFullSize } from '../../support/full-size.js';
import { needs } from '../../support/needs.js';
import { waitForLinks } from '../../support/replication.js';
import { ShardedCluster } from '../../support/sharded-cluster.js';
import { firstSpaces, secondSpaces } from './library.js';

/*
 * Each leader freezes just before it logs a write, until another is elected: once for each system space that is written.
 * FULL_SIZE=1 freezes it at every write, also with shards, which takes minutes.
 */

const patience = { timeoutMs: isFullSize ? 900_000 : 120_000 };

const marksIn = (cluster: TestCluster) => join(cluster.directory, 'stalls');

async function startWithStalls(cluster: TestCluster): Promise<void> {
  const variables = {
    TT_PRELOAD: join(packageRoot, 'test/long/releases/stall.lua'),
    STALL_MARKS: marksIn(cluster),
  };
  for (const name of cluster.names) cluster.setEnvironment(name, variables);
  await cluster.restart(...cluster.names);
}

async function isFrozen(cluster: TestCluster, name: string): Promise<boolean> {
  const stat = await readFile(`/proc/${cluster.process(name).pid}/stat`, 'utf8');
  return stat.slice(stat.lastIndexOf(')') + 2).startsWith('T');
}

/** Thaws each frozen node of a replica set as soon as one of the others has taken over, or is frozen at its own first write. */
async function thawReplaced(cluster: TestCluster, names: readonly string[]): Promise<void> {
  for (const name of names) {
    if (!(await isFrozen(cluster, name))) continue;
    const others = names.filter((other) => other !== name);
    const isReplaced = async () => {
      const frozen = await Promise.all(others.map((other) => isFrozen(cluster, other)));
      return frozen.includes(true) || findLeader(await cluster.truth(others), names.length) !== null;
    };
    await waitFor(`another node leads instead of ${name}`, isReplaced, { timeoutMs: 30_000 }).catch(
      async (cause: unknown) => {
        throw new Error(`${name} was not replaced\n${await cluster.readLogs()}`, { cause });
      },
    );
    cluster.thaw(name);
  }
}

/** Runs `work` while leaders stall. Resolves to the writes at which they did, when all nodes replicate again. */
async function withStalls(cluster: TestCluster, work: () => Promise<unknown>): Promise<readonly string[]> {
  const marks = marksIn(cluster);
  await mkdir(marks);
  const ended = new AbortController();
  const thawing = cluster.definition.replicaSets.map(({ nodes }) => {
    const names = nodes.map(({ name }) => name);
    return repeatUntilAborted(ended.signal, 20, async () => {
      if (names.every((name) => cluster.running.includes(name))) await thawReplaced(cluster, names);
    });
  });
  try {
    await Promise.race([work(), ...thawing]);
    await rename(marks, `${marks}.ended`);
    await waitForLinks(cluster);
  } finally {
    ended.abort();
    await Promise.allSettled(thawing);
    for (const name of cluster.running) cluster.thaw(name);
  }
  const writes = await readdir(`${marks}.ended`);
  if (isFullSize) process.stdout.write(`Leaders have stalled at ${writes.length} writes\n`);
  return writes.map((write) => write.split(' ')[1] ?? '');
}

describe('a stalled leader rejoins', { ...needs('Tarantool 3'), timeout: 3 * patience.timeoutMs }, () => {
  test('at any write of a first start', async () => {
    const cluster = await TestCluster.prepare();
    onTestFinished(() => cluster.stop());
    const stalls = await withStalls(cluster, async () => {
      await startWithStalls(cluster);
      await waitForSchema(cluster, patience);
    });
    expect(stalls).toEqual(expect.arrayContaining(['_func', '_index', '_priv', '_sequence', '_space']));
  });

  test('at any write of a release, which finishes', async () => {
    const cluster = await TestCluster.prepare({ adjust: withSettings({ spaces: firstSpaces }) });
    onTestFinished(() => cluster.stop());
    await startWithStalls(cluster);
    await waitForSchema(cluster, patience);
    await waitForLinks(cluster);
    await cluster.reconfigure(withSettings({ spaces: secondSpaces }));
    const stalls = await withStalls(cluster, async () => {
      const { code, output } = await run(['release', '--timeout', String(patience.timeoutMs / 1000)], {
        CLUSTER_CONFIG: cluster.definition.path,
      });
      expect(code, output).toBe(0);
    });
    expect(stalls).toEqual(expect.arrayContaining(['_index', '_schema', '_space']));
  });

  test('at any write of the first start of shards', needs('vshard', 'FULL_SIZE=1'), async () => {
    const spaces = { clients: { sharding_key: ['id'], fields: fieldsOf('id:unsigned name:string') } };
    const { nodes: cluster } = await ShardedCluster.prepare({ spaces, nodesPerShard: 3 });
    onTestFinished(() => cluster.stop());
    const stalls = await withStalls(cluster, async () => {
      await startWithStalls(cluster);
      await waitForSchema(cluster, patience);
    });
    expect(stalls).toContain('_bucket');
  });
});
