import { getErrorMessage } from '../../base/errors.js';
import type { Log } from '../../observability/log.js';
import { type DeclarationId, isSameDeclaration } from '../../records/declaration/variant.js';
import type { ReplicaSetView } from '../../replicaset/view.js';
import { findLeaderStatus } from '../../shards/observed-shards.js';
import type { DeclarationStatus } from '../../tarantool/node-status.js';
import type { ClusterDefinition } from '../../config/cluster-config.js';
import type { ConfigWatcher } from '../../config/config-watcher.js';

interface ReleaseFollowerOptions {
  readonly watcher: Pick<ConfigWatcher, 'cluster' | 'checkNow'>;
  /** Makes the gateway serve this configuration, with the current files of the custom operations and plugins. */
  readonly reload: (cluster: ClusterDefinition) => Promise<void>;
  readonly log: Log;
}

/**
 * Reloads a running gateway when `employee-gateway release` announces a release in the status of the leader. An announcement has a unique
 * id, and the hash of a declaration. If the file on this host has another hash, the gateway reloads only when the announced file has
 * arrived. A gateway that the nodes refuse also reloads without an announcement, as after a restore with another file.
 */
export class ReleaseFollower {
  readonly #options: ReleaseFollowerOptions;
  /** The declaration that this gateway serves. */
  #served: DeclarationId;
  /** The id of the last release before this gateway started. Null if there was no release; undefined until a leader is seen. */
  #idAtStart: string | null | undefined;
  /** The id of the last release for which config.yaml was read again. */
  #fileCheckedForId: string | null = null;
  /** The id of the last release for which a reload was started. */
  #reloadedForId: string | null = null;
  #followedId: string | null = null;
  /** The last variant whose refusal was logged. */
  #refusedVariant: string | undefined;
  /** The last file that was loaded because of a refusal. */
  #reloadedForRefusal: ClusterDefinition | null = null;
  /** The end of the queue of reloads, which run one at a time. */
  #lastReload: Promise<void> = Promise.resolve();

  constructor(options: ReleaseFollowerOptions) {
    this.#options = options;
    this.#served = options.watcher.cluster.declaration;
  }

  /** The id of the last release for which this gateway has loaded its files, or has failed to. Null before the first. */
  get followedId(): string | null {
    return this.#followedId;
  }

  /**
   * Starts a reload if the leader announces a new release whose file this host has. Must be called whenever the observed state (the
   * view) of a shard changes, and always for the same shard.
   */
  observe(view: ReplicaSetView): void {
    const leaderDeclaration = findLeaderStatus(view)?.declaration;
    if (leaderDeclaration === undefined) return;

    this.#followRefusal(leaderDeclaration);
    const { release } = leaderDeclaration;
    if (this.#idAtStart === undefined) this.#idAtStart = release?.id ?? null;
    if (release === null || release.id === this.#reloadedForId) return;

    // A release from before this gateway started needs a reload only if the gateway has started with an outdated file: it does not
    // serve the released file, and the leader still does.
    if (release.id === this.#idAtStart) {
      const isServed = isSameDeclaration(release, this.#served);
      const isSuperseded = !isSameDeclaration(release, leaderDeclaration);
      if (isServed) this.#followedId = release.id;
      if (isServed || isSuperseded) return;
    }

    const { watcher } = this.#options;
    if (release.id !== this.#fileCheckedForId) {
      // The watcher may not have noticed the new file yet: read it, and then decide again.
      this.#fileCheckedForId = release.id;
      void watcher.checkNow().then(() => this.observe(view));
    } else if (isSameDeclaration(watcher.cluster.declaration, release)) {
      this.#reloadedForId = release.id;
      void this.reload().then(() => (this.#followedId = release.id));
    }
  }

  #followRefusal(leaderDeclaration: DeclarationStatus): void {
    const { refused, hash, release } = leaderDeclaration;
    if (refused === undefined || refused !== this.#served.variant) return;

    const { watcher, log } = this.#options;
    const { cluster } = watcher;
    if (refused !== this.#refusedVariant) {
      this.#refusedVariant = refused;
      const message = `A release has replaced the rules or permissions of this gateway. It is not ready until ${cluster.path} has the declaration ${hash}`;
      log.error({ declaration: this.#served.hash }, message);
    }

    const isAnnounced = release !== null && isSameDeclaration(release, leaderDeclaration);
    const hasFile = isSameDeclaration(cluster.declaration, leaderDeclaration);
    if (isAnnounced || !hasFile || cluster === this.#reloadedForRefusal) return;
    this.#reloadedForRefusal = cluster;
    void this.reload();
  }

  /** Queues a reload of the project's files. Never rejects: a failure is logged, and the gateway keeps serving the last version. */
  reload(): Promise<void> {
    const { log } = this.#options;
    this.#lastReload = this.#lastReload
      .then(() => this.#serveCurrentFiles())
      .catch((error: unknown) =>
        log.error({}, `${getErrorMessage(error)}. The last version is still served`),
      );
    return this.#lastReload;
  }

  async #serveCurrentFiles(): Promise<void> {
    const { watcher, reload, log } = this.#options;
    await watcher.checkNow();
    const { cluster } = watcher;
    // In select-only mode, each connection to a node was given the spaces when it was created. So only a restart can change the spaces.
    if (cluster.isSelectOnly) return;

    await reload(cluster);
    this.#served = cluster.declaration;
    log.info(
      { declaration: this.#served.hash },
      `Serving ${cluster.path} and its operations as they are now`,
    );
  }
}
