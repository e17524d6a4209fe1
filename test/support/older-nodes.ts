import { waitForSchema } from '../../tools/testkit/wait-for-schema.js';
import { bundledApplicationDir } from '../../src/node-setup/node-command.js';
import type { TestCluster } from './cluster.js';
import { waitForLinks } from './replication.js';

/**
 * Starts a prepared cluster with the application of the previous release, which creates the spaces. That release cannot found a cluster
 * on the newest Tarantool, so this version does. The cluster needs `storesDeclaration: 'never'`.
 */
export async function startWithOlderApplication(cluster: TestCluster, application: string): Promise<void> {
  cluster.setApplication(bundledApplicationDir);
  await cluster.restart(...cluster.names);
  await waitForLinks(cluster);
  await cluster.killAll('SIGTERM');

  cluster.setApplication(application);
  await cluster.restart(...cluster.names);
  await waitForLinks(cluster);
  await waitForSchema(cluster);
}
