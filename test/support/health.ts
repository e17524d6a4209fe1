import { readFile } from 'node:fs/promises';
import type { PrivateCluster } from '../../tools/testkit/private-cluster.js';
import { waitFor } from '../../tools/testkit/wait-for.js';
import { waitForLinks } from './replication.js';

/** Resolves when all nodes replicate, and none counts as sick. */
export async function waitForHealth(cluster: PrivateCluster): Promise<void> {
  await waitForLinks(cluster);
  await waitFor('no node is sick', async () => {
    const statuses = await Promise.all(cluster.names.map((name) => cluster.status(name)));
    return statuses.every(({ health }) => health?.sickness === null);
  });
}

/** The number of lines in the logs of all nodes that contain a text. */
export async function countLogLines(cluster: PrivateCluster, text: string): Promise<number> {
  const logs = await Promise.all(
    cluster.names.map((name) => readFile(cluster.process(name).logPath, 'utf8')),
  );
  return logs.join('').split(text).length - 1;
}
