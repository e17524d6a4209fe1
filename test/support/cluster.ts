import { afterAll, afterEach, beforeAll } from 'vitest';
import { withOpenSpaces } from '../../tools/testkit/open-spaces.js';
import { PrivateCluster, type PrivateClusterOptions } from '../../tools/testkit/private-cluster.js';
import type { Adjust } from '../../tools/testkit/private-config.js';
import { expectCleanLogs, expectRequestsToWork } from './final-checks.js';
import { waitFor } from '../../tools/testkit/wait-for.js';
import { keepLogs } from './keep-logs.js';
import { waitForLinks } from './replication.js';
import { findTestTarantool } from './tarantool.js';

/** Which cluster a test wants; three nodes with the shipped names otherwise. */
export interface ClusterOptions extends Pick<
  PrivateClusterOptions,
  'names' | 'adjust' | 'links' | 'hasOwnClocks' | 'storesDeclaration'
> {
  /** The errors in the logs of the nodes that the test provokes. */
  readonly expectedErrors?: RegExp;
}

const withFinalChecks = async (options: ClusterOptions): Promise<PrivateClusterOptions> => ({
  ...options,
  tarantool: await findTestTarantool(),
  beforeStop: async (cluster) => {
    try {
      await expectCleanLogs(cluster, options.expectedErrors);
      await expectRequestsToWork(cluster);
    } finally {
      await keepLogs(cluster.directory);
    }
  },
});

/** Adds settings of the role `roles.records`, exactly as they are given. */
export const withExactSettings =
  (settings: object): Adjust =>
  (config) => {
    Object.assign(Object(config['roles_cfg'])['roles.records'], settings);
  };

/** Adds settings of the role `roles.records`. Their `spaces` get `true` for each rule that they need but lack. */
export const withSettings = (settings: object): Adjust =>
  withExactSettings(
    'spaces' in settings ? { ...settings, spaces: withOpenSpaces(settings.spaces) } : settings,
  );

/** The first leader is writable before it has granted all functions and created the spaces. A gateway waits for that, but a test calls the nodes directly. */
async function waitForGrants(cluster: PrivateCluster): Promise<void> {
  async function haveAllGrants(): Promise<boolean> {
    const statuses = await Promise.all(cluster.names.map((name) => cluster.status(name)));
    return statuses.every(
      ({ awaitsGrants, declaration, schemaVersion }) =>
        awaitsGrants !== true && (declaration === undefined || schemaVersion !== null),
    );
  }
  await waitFor('all nodes have the grants', haveAllGrants, { timeoutMs: 30_000 });
}

/** Real Tarantool processes that belong to a test. `stop` fails the test if the final checks do. */
export type TestCluster = PrivateCluster;

export const TestCluster = {
  /** Starts every node, and resolves when all replicate: two nodes can have a leader before the third has joined. */
  start: async (options: ClusterOptions = {}): Promise<TestCluster> => {
    const cluster = await PrivateCluster.start(await withFinalChecks(options));
    await waitForLinks(cluster);
    await waitForGrants(cluster);
    return cluster;
  },

  /** All but the processes: `restart` starts them one by one. */
  prepare: async (options: ClusterOptions = {}): Promise<TestCluster> =>
    PrivateCluster.prepare(await withFinalChecks(options)),
};

/** A cluster for the tests of a file, started before the first; a test that fails prints the logs of its nodes. */
export function useCluster(options: ClusterOptions = {}): () => TestCluster {
  let cluster: TestCluster | null = null;
  beforeAll(async () => {
    cluster = await TestCluster.start(options);
  });
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail' && cluster !== null)
      process.stderr.write(`${await cluster.readLogs()}\n`);
  });
  afterAll(() => cluster?.stop());
  return () => {
    if (cluster === null) throw new Error('The cluster has not been started');
    return cluster;
  };
}
