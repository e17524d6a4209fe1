import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { packageRoot } from '../../src/base/package-root.js';
import { waitFor } from '../../tools/testkit/wait-for.js';
import { TestCluster } from './cluster.js';

/** A new node that has copied the data, and cannot confirm writes yet. */
interface HeldNode {
  readonly uuid: string;
  readonly release: () => Promise<void>;
}

/** Starts a cluster for one test, and prints its logs if that test fails. */
export async function startClusterToGrow(names: readonly string[]): Promise<TestCluster> {
  const cluster = await TestCluster.prepare({ names });
  onTestFinished(async ({ task }) => {
    if (task.result?.state === 'fail') process.stderr.write(`${await cluster.readLogs()}\n`);
    await cluster.stop();
  });
  // A reload or restart waits this long for the nodes that are held.
  for (const name of names) cluster.setEnvironment(name, { TT_REPLICATION_CONNECT_TIMEOUT: '0.5' });
  await cluster.restart(...names);
  await cluster.waitForLeader();
  return cluster;
}

/** Starts a node that `addNodes` has added, and resolves when it has its first snapshot. */
export async function startHeldNode(
  cluster: TestCluster,
  name: string,
  variables: Readonly<Record<string, string>> = {},
): Promise<HeldNode> {
  const latch = join(cluster.directory, `${name}.latch`);
  await writeFile(latch, '');
  cluster.setEnvironment(name, {
    TT_PRELOAD: join(packageRoot, 'test/support/hold-join.lua'),
    JOIN_LATCH: latch,
    // As in a container.
    TT_INSTANCE_NAME: name,
    RECORDS_FOUNDING_PERMIT: join(cluster.directory, 'no-permit'),
    ...variables,
  });
  await cluster.restart(name);
  const findUuid = async () => {
    const log = await readFile(cluster.process(name).logPath, 'utf8');
    return /Held with the UUID (\S+)/.exec(log)?.[1];
  };
  const uuid = await waitFor(`${name} has copied the data`, findUuid, { timeoutMs: 30_000 });
  return { uuid, release: () => rm(latch) };
}

/** Makes nodes read config.yaml. */
export async function reloadNodes(cluster: TestCluster, names: readonly string[]): Promise<void> {
  for (const name of names) await cluster.evaluate(name, "require('config'):reload()");
}
