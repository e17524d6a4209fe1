import { ClusterConnection } from '../admin/cluster-connection.js';
import { ConfigWatcher } from '../config/config-watcher.js';
import { type ClusterServiceFactory, launchLocalCluster } from '../local/launch.js';
import { silentLog } from '../observability/log.js';
import { waitForViews } from '../shards/observed-shards.js';
import { hasLeaderWithSchema } from './first-response.js';
import { runCommand } from './run-command.js';

/* The program behind `npm run cluster`: runs the nodes on this machine, without a gateway. */

/**
 * Takes the place of the gateway, and only observes the nodes. `launchLocalCluster` must know which nodes lead: it prints their names,
 * and stops them after the followers.
 */
const observerFactory: ClusterServiceFactory = {
  getListenAddress: () => null,

  async open(configuration, { prepareNodes }) {
    const { cluster, login, settings } = configuration;
    const { shards } = new ClusterConnection(configuration);
    const configWatcher = new ConfigWatcher({
      cluster,
      login,
      settings,
      log: silentLog,
      onNodes: (changedCluster) => shards.changeShards(changedCluster.replicaSets),
    });
    shards.start();
    configWatcher.start();

    async function stop(): Promise<void> {
      await configWatcher.stop();
      await shards.stop();
    }
    try {
      await prepareNodes(shards);
    } catch (error) {
      await stop();
      throw error;
    }
    return { shards, url: null, ready: (signal) => waitForViews(shards, hasLeaderWithSchema, signal), stop };
  },
};

await runCommand((shutdown) => launchLocalCluster(shutdown, observerFactory));
