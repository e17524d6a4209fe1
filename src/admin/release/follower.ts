import { messageOf } from '../../base/errors.js';
import type { Log } from '../../observability/log.js';
import type { ReplicaSetView } from '../../replicaset/view.js';
import { statusOfLeader } from '../../shards/observed-shards.js';
import type { ClusterDefinition } from '../../config/cluster-config.js';
import type { ConfigWatcher } from '../../config/config-watcher.js';

interface ReleaseFollowerOptions {
  readonly watcher: Pick<ConfigWatcher, 'cluster' | 'checkNow'>;
  /** Serves this declaration, with the operations and plugins as they are now. */
  readonly reload: (cluster: ClusterDefinition) => Promise<void>;
  readonly log: Log;
}

/**
 * Serves the files of the project again when `employee-gateway release` has announced them in the cluster. If the config.yaml of this
 * host is another one, it waits for that.
 */
export class ReleaseFollower {
  readonly #options: ReleaseFollowerOptions;
  #servedHash: string;
  /** The id of the release that was announced before this gateway started; undefined before the first leader is known. */
  #earlierId: string | null | undefined;
  /** Of the last release that it has tried to serve, and of the last for which it has read the file. */
  #handledId: string | null = null;
  #readId: string | null = null;
  #reloads: Promise<void> = Promise.resolve();

  constructor(options: ReleaseFollowerOptions) {
    this.#options = options;
    this.#servedHash = options.watcher.cluster.declaration.hash;
  }

  /** Call it with each view of one shard. */
  observe(view: ReplicaSetView): void {
    const leader = statusOfLeader(view)?.declaration;
    if (leader === undefined) return;
    const { release } = leader;
    if (this.#earlierId === undefined) this.#earlierId = release?.id ?? null;
    if (release === null || release.id === this.#handledId) return;
    // Of an earlier release, only the file can be late.
    if (release.id === this.#earlierId && (release.hash === this.#servedHash || release.hash !== leader.hash))
      return;
    const { watcher } = this.#options;
    if (release.id !== this.#readId) {
      this.#readId = release.id;
      void watcher.checkNow().then(() => this.observe(view));
    } else if (watcher.cluster.declaration.hash === release.hash) {
      this.#handledId = release.id;
      void this.reload();
    }
  }

  /** Serves the files as they are now. Never rejects: after a mistake, the last version stays. */
  reload(): Promise<void> {
    const { watcher, reload, log } = this.#options;
    const run = async (): Promise<void> => {
      await watcher.checkNow();
      const { cluster } = watcher;
      // Without the role, the connections have the spaces.
      if (cluster.isPlain) return;
      await reload(cluster);
      this.#servedHash = cluster.declaration.hash;
      log.info(
        { declaration: this.#servedHash },
        `Serving ${cluster.path} and its operations as they are now`,
      );
    };
    this.#reloads = this.#reloads
      .then(run)
      .catch((error: unknown) => log.error({}, `${messageOf(error)}. The last version is still served`));
    return this.#reloads;
  }
}
