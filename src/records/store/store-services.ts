import { hash } from 'node:crypto';
import { memoize } from '../../base/memoize.js';
import { attachToShards } from '../../shards/shards.js';
import type { Space } from '../model/space.js';
import { listExpiringRuleSpaces } from '../query/expiry.js';
import type { RowReadable } from '../query/read.js';
import type { AccessOptions } from './access.js';
import { CursorKeys } from './changes/cursor-keys.js';
import { ChangeFeed, type LogSource } from './changes/feed.js';
import { ShardedFeed } from './changes/sharded-feed.js';
import type { ExternalReader } from './live/live-query.js';
import { createLiveScope, type LiveScope } from './live/live-scope.js';
import type { StoreOperation } from './operation.js';
import { getHomeShardName, Reader, type StoreCluster } from './reader.js';
import { RuleClock } from './rule-clock.js';
import { ShardedWrites } from './sharded/sharded-writes.js';
import type { TextJudge } from './text-judge.js';
import type { AttachSources } from './watches/followed-space.js';
import { Watcher } from './watches/watcher.js';
import { createDryRunSender, createWriter, type DryRunSender, type Writer } from './writer.js';

/** The long-lived objects that all stores share, for one declaration. A `Store` itself serves only one caller for one operation. */
export interface StoreServices extends Pick<StoreCluster, 'spaces' | 'clock'> {
  readonly reader: Pick<Reader, 'read'>;
  /** Set in a run of a live query. */
  readonly readExternal?: ExternalReader;
  /** Asks a node to compare strings whose collation the gateway cannot reproduce. */
  readonly judge: TextJudge;
  readonly cluster: StoreCluster;
  readonly accessOptions: AccessOptions;
  readonly writer: Writer;
  readonly sendDryRun: DryRunSender;
  /** Null without sharding. */
  readonly shardedWrites: ShardedWrites | null;
  /** The changes of the home shard. */
  readonly feed: ChangeFeed;
  /** The changes of sharded spaces. Null without sharding. */
  readonly shardedFeed: ShardedFeed | null;
  readonly cursorKeys: CursorKeys;
  /** Tells live queries and subscriptions which changes concern them. */
  readonly watcher: Watcher;
  /** The state that all live queries share. */
  readonly live: LiveScope;
  readonly spacesWithFieldRules: readonly Space[];
  /** All permissions that a caller can have. */
  readonly permissions: readonly string[];
  /** Returns a short value that is equal for callers with the same permissions. */
  readonly summarizePermissions: (given: Pick<ReadonlySet<string>, 'has'>) => readonly string[] | string;
}

export interface StoreOptions extends Pick<LogSource, 'isReplaced'> {
  /** All permissions that a caller can have. */
  readonly permissions: readonly string[];
}

interface ServiceOptions extends StoreOptions {
  /** Returns the number of stores opened so far. While it grows, live queries slow down to leave time for other operations. */
  readonly countOpenedStores: () => number;
}

export function createStoreServices(
  cluster: StoreCluster,
  { permissions, isReplaced, countOpenedStores }: ServiceOptions,
): StoreServices {
  const { spaces, home, router, clock } = cluster;
  const reader = new Reader(cluster);

  // Checks of references across shards must also see the rows that rules hide from the caller.
  const openUnrestricted = (operation: StoreOperation): RowReadable => ({
    read: (read) => reader.read(read, operation),
  });
  const shardedWrites =
    router && new ShardedWrites(router, { spaces, openUnrestricted, judge: reader.judge, clock });

  const feed = new ChangeFeed({ replicaSet: home, clock, isReplaced });
  const shardedFeed = router && new ShardedFeed(router, clock, isReplaced);

  // Connects the watcher to the change feed of each shard that can store rows of a space.
  const attachSources: AttachSources = (space, attach) => {
    const isOnHomeShard = router === null || shardedFeed === null || space.shardingKey === null;
    if (isOnHomeShard) return attach({ feed, shardName: () => getHomeShardName(router) });
    return attachToShards(router.shards, (shard) =>
      attach({ feed: shardedFeed.getShardFeed(shard), shardName: () => shard.name }),
    );
  };

  const expiringSpaces = listExpiringRuleSpaces(spaces);
  const ruleClock = expiringSpaces.length === 0 ? undefined : new RuleClock(cluster);
  const expiry = ruleClock && { ruleClock, spaces: expiringSpaces };
  const watcher = new Watcher({ reader, clock, attachSources, expiry });

  return {
    spaces,
    clock,
    reader,
    judge: reader.judge,
    cluster,
    accessOptions: { spaces, isSelectOnly: cluster.isSelectOnly, ruleClock },
    writer: createWriter(cluster, shardedWrites),
    sendDryRun: createDryRunSender(cluster, shardedWrites),
    shardedWrites,
    feed,
    shardedFeed,
    cursorKeys: new CursorKeys(cluster),
    watcher,
    live: createLiveScope({ reader, spaces, clock, watcher }, countOpenedStores),
    spacesWithFieldRules: spaces.filter(({ fields }) => fields.some(({ readRule }) => readRule !== null)),
    permissions,
    summarizePermissions: memoize((given) => shortenList(permissions.filter((name) => given.has(name)))),
  };
}

/** The permissions of about twenty spaces. Each subscription keeps the key of its store, which must stay short. */
const maxListedPermissions = 50;

const shortenList = (names: readonly string[]): readonly string[] | string =>
  names.length <= maxListedPermissions ? names : hash('sha256', JSON.stringify(names), 'base64');
