import type { ClosableGenerator } from '../../closable-generator.js';
import { privatePermissionsOf, type Permissions } from '../model/permissions.js';
import type { Space } from '../model/space.js';
import type { RowFilter } from '../query/filter.js';
import { onlyPosition, type Position, type Positions } from '../query/position.js';
import type { Read, ReadKind, Results } from '../query/read.js';
import type { Write, Written } from '../query/write.js';
import { ChangeFeed, type LogSource } from './changes/feed.js';
import { changeOf, type RowChange } from './changes/row-change.js';
import { rowMatcherOf } from './changes/row-matcher.js';
import { ShardedFeed } from './changes/sharded-feed.js';
import type { Operation } from './operation.js';
import { Reader, type Cluster } from './reader.js';
import { ShardedWrites, type IdDrawer } from './sharded/sharded-writes.js';
import { createWriter, type Writer } from './writer.js';

export interface Caller {
  readonly subject: string | null;
  readonly permissions: Permissions;
}

/** What the stores of one declaration have in common. */
interface Shared {
  readonly reader: Reader;
  readonly writer: Writer;
  readonly shardedWrites: ShardedWrites | null;
  readonly feed: ChangeFeed;
  readonly shardedFeed: ShardedFeed | null;
  readonly permissions: readonly string[];
  /** Those of single fields. */
  readonly privatePermissions: readonly string[];
}

const unrestricted: Caller = { subject: null, permissions: { has: () => true } };

interface StoreOptions extends Pick<LogSource, 'isReplaced'> {
  /** All that a caller can have. */
  readonly permissions: readonly string[];
}

/** Makes the function that opens a store. */
export function createStores(
  cluster: Cluster,
  { permissions, isReplaced }: StoreOptions,
): (caller: Caller, operation: Operation) => Store {
  const { spaces, home, router, clock } = cluster;
  const open = (caller: Caller, operation: Operation): Store => new Store(shared, caller, operation);
  // A reference must hold, whether or not the caller can see its other end.
  const openUnrestricted = (operation: Operation): Store => open(unrestricted, operation);
  const shardedWrites = router && new ShardedWrites(router, { spaces, openUnrestricted });
  const shared: Shared = {
    reader: new Reader(cluster),
    writer: createWriter(cluster, shardedWrites),
    shardedWrites,
    feed: new ChangeFeed({ replicaSet: home, clock, isReplaced }),
    shardedFeed: router && new ShardedFeed(router, clock, isReplaced),
    permissions,
    privatePermissions: spaces.flatMap(({ fields }) => privatePermissionsOf(fields)),
  };
  return open;
}

/**
 * The rows as one caller has them during one operation, and the only way to them. Callers share a call to a node only for the
 * reads that their stores pass on, and share anything made from rows only if their stores have the same `key`.
 */
export class Store {
  readonly #shared: Shared;
  readonly #caller: Caller;
  readonly #operation: Operation;

  constructor(shared: Shared, caller: Caller, operation: Operation) {
    this.#shared = shared;
    this.#caller = caller;
    this.#operation = operation;
  }

  /** Equal for callers that get the same results. */
  get key(): string {
    return JSON.stringify(this.#shared.permissions.filter((each) => this.#caller.permissions.has(each)));
  }

  /** True if the operation has read a large page or row, so that its response can exceed the limit. */
  get hasReadMuch(): boolean {
    return this.#operation.bytes !== undefined;
  }

  /** The store of the same caller for another operation, such as one event of a subscription. */
  during(operation: Operation): Store {
    return new Store(this.#shared, this.#caller, operation);
  }

  /** Rejects like `Reader.read`. */
  read<Kind extends ReadKind>(read: Read<Kind>): Promise<Results[Kind]> {
    return this.#shared.reader.read(read, this.#operation);
  }

  /** A retry with the same key changes nothing, and gets the first outcome. Rejects like `Writer`. */
  write(write: Write, idempotencyKey: string): Promise<Written> {
    const { subject, permissions } = this.#caller;
    const { writer, privatePermissions } = this.#shared;
    // A replay reveals whether its values equal the first ones, so only the owner can replay what it may not read.
    const repeatableBy = privatePermissions.every((each) => permissions.has(each)) ? null : subject;
    return writer(write, { idempotencyKey, repeatableBy, permissions }, this.#operation);
  }

  /** For the random ids of one write, whose `steps` can still grow. */
  createIdDrawer(write: Pick<Write, 'spaces' | 'steps'>): IdDrawer {
    return this.#shared.shardedWrites?.createIdDrawer(write) ?? ((_space, draw) => draw());
  }

  /** The changes of matching rows after a position, or from now on, beyond the end of the operation. Throws like `ChangeFeed.subscribe`. */
  follow(space: Space, filter: RowFilter, after: Position | Positions | null): ClosableGenerator<RowChange> {
    const { feed, shardedFeed } = this.#shared;
    const { matches, prepare } = rowMatcherOf(space, filter);
    const fields = space.fields.filter(
      ({ permission }) => permission === null || this.#caller.permissions.has(permission),
    );
    const visible = { space, fields, matches };
    return shardedFeed !== null && space.shardingKey !== null
      ? shardedFeed.subscribe(space, after, (entry, all) => changeOf(entry, visible, all), prepare)
      : feed.subscribe(space, after && onlyPosition(after), (entry) => changeOf(entry, visible), prepare);
  }
}
