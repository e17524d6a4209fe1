import { systemClock } from '../base/clock.js';
import { ConfigWatcher } from '../config/config-watcher.js';
import { type ClusterServiceFactory, launch } from '../local/launch.js';
import { silentLog } from '../observability/log.js';
import { waitForViews } from '../shards/observed-shards.js';
import { OpenShards } from '../shards/open-shards.js';
import { runCommand } from './run-command.js';

/** Observes the nodes: to print the leaders, and to stop them last. */
const observerFactory: ClusterServiceFactory = {
  listensOn: () => null,
  open: async ({ cluster, login, settings }) => {
    const shards = new OpenShards({ ...settings, ...login, cluster, clock: systemClock, log: silentLog });
    const watcher = new ConfigWatcher({
      cluster,
      login,
      settings,
      log: silentLog,
      onNodes: (next) => shards.change(next.replicaSets),
    });
    shards.start();
    watcher.start();
    return {
      shards,
      url: null,
      ready: (signal) => waitForViews(shards, ({ state }) => state === 'led', signal),
      stop: async () => {
        await watcher.stop();
        await shards.stop();
      },
    };
  },
};

/** `npm run cluster` */
await runCommand((shutdown) => launch(shutdown, observerFactory));
