import { setTimeout as delay } from 'node:timers/promises';
import type { Clock } from '../../base/clock.js';
import { compileConfig } from '../../config/compiled-config.js';
import type { Log } from '../../observability/log.js';
import type { DeclarationToCompile } from '../../records/declaration/compile.js';
import { isSameDeclaration } from '../../records/declaration/variant.js';
import { installDeclaration } from '../../records/protocol/declaration.js';
import type { ReplicaSet, ReplicaSetObserver } from '../../replicaset/replica-set.js';
import { findLeaderStatus } from '../../shards/observed-shards.js';
import { attachToShards, type Shard, type Shards } from '../../shards/shards.js';

/** A leader stores even a large declaration within this time. */
const timeoutMs = 30_000;
/** The pause after a failed call. */
const retryDelayMs = 250;

type InstallableSet = ReplicaSet & ReplicaSetObserver;

interface InstallerOptions {
  /** Returns what this gateway or command serves now. */
  readonly getServed: () => DeclarationToCompile;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Offers the served declaration to each shard that has none, as in a first deployment or after a shard was added. The leader takes it
 * only if no stored row can change: records/schema/installation.lua. Returns a function that stops this.
 */
export function installWhereMissing(shards: Shards<InstallableSet>, options: InstallerOptions): () => void {
  const { getServed, clock, log } = options;
  const stopping = new AbortController();
  /** The declaration that each leader has taken or refused. Keyed by its boot id, because a node can come back with other data. */
  const offered = new Map<string, DeclarationToCompile>();
  let isOffering = false;

  /** Shards get it in their order, and only while the others have the same: two gateways with different files must not split them. */
  function findShardToInstall(served: DeclarationToCompile) {
    const leaders = shards.all.map((shard) => ({ shard, status: findLeaderStatus(shard.replicaSet.view) }));
    const hasOther = leaders.some(
      ({ status }) => status?.declaration && !isSameDeclaration(status.declaration, served.declaration),
    );
    const { shard, status } = leaders.find((leader) => leader.status?.declaration === undefined) ?? {};
    if (hasOther || shard === undefined || status?.lacksDeclaration === undefined) return null;
    return offered.get(status.bootId) === served ? null : { shard, bootId: status.bootId };
  }

  async function offer({ replicaSet }: Shard<InstallableSet>, served: DeclarationToCompile): Promise<void> {
    const call = { deadlineAt: clock.now() + timeoutMs, signal: stopping.signal };
    const refusal = await installDeclaration(replicaSet, await compileConfig(served), call);
    if (refusal !== null) log.error({ declaration: served.declaration.hash }, refusal);
  }

  async function installNext(): Promise<void> {
    const served = getServed();
    const found = isOffering || stopping.signal.aborted ? null : findShardToInstall(served);
    if (found === null) return;

    isOffering = true;
    try {
      await offer(found.shard, served);
      offered.set(found.bootId, served);
    } catch {
      // The router has logged why the shard is unavailable.
      await delay(retryDelayMs, undefined, { ref: false });
    }
    isOffering = false;
    await installNext();
  }

  const detach = attachToShards(shards, ({ replicaSet }) =>
    replicaSet.onView(() => void installNext(), { isBackground: true }),
  );
  return () => {
    stopping.abort();
    detach();
  };
}
