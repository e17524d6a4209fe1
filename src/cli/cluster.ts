import { systemClock } from '../clock.js';
import { ConfigWatcher } from '../config/config-watcher.js';
import { type ClusterServiceFactory, launch } from '../local/launch.js';
import { silentLog } from '../observability/log.js';
import { openReplicaSet } from '../replicaset/open-replica-set.js';
import { waitForView } from '../replicaset/replica-set.js';
import { runCommand } from './run-command.js';

/** Observes the nodes: to print the leader, and to stop it last. */
const observerFactory: ClusterServiceFactory = {
  listensOn: () => null,
  open: async ({ cluster, login, settings }) => {
    const { nodes } = cluster;
    const replicaSet = openReplicaSet({ ...settings, ...login, nodes, clock: systemClock, log: silentLog });
    const watcher = new ConfigWatcher({
      cluster,
      login,
      settings,
      log: silentLog,
      onNodes: (next) => replicaSet.changeMembers(next.nodes),
    });
    replicaSet.start();
    watcher.start();
    return {
      observer: replicaSet,
      url: null,
      ready: async (signal) => void (await waitForView(replicaSet, ({ state }) => state === 'led', signal)),
      stop: async () => {
        await watcher.stop();
        await replicaSet.stop();
      },
    };
  },
};

/** `npm run cluster` */
await runCommand((shutdown) => launch(shutdown, observerFactory));
