import type { Clock } from '../base/clock.js';
import type { Space } from '../records/model/space.js';
import type { TarantoolNode } from '../tarantool/node.js';
import { BucketReader, bucketSpace, type StoredBuckets } from './buckets.js';
import { readStoredSpace, type StoredSpace } from './catalog.js';
import type { NodeInfo, Session } from './session.js';
import { problemWithSharding } from './sharded-table.js';
import { grantRead, openTable, type Table } from './table.js';

export interface Read {
  readonly session: Session;
  readonly node: NodeInfo;
}

interface Options {
  readonly clock: Clock;
  readonly user: string;
  readonly bucketCount: number | null;
}

/** A grant does not change the version of the schema, and is noticed after this time. */
const ttlMs = 5_000;

interface Cache {
  readonly version: string;
  readonly expiresAt: number;
  readonly tables: Map<Space, Table | string>;
  bucketSpace?: StoredSpace | null;
}

/** The spaces and buckets of one node. A text says why a space cannot be read. Methods reject like the session. */
export class NodeCatalog {
  readonly #connection: TarantoolNode;
  readonly #options: Options;
  readonly #buckets = new BucketReader();
  #cache: Cache | null = null;

  constructor(connection: TarantoolNode, options: Options) {
    this.#connection = connection;
    this.#options = options;
  }

  async table(space: Space, read: Read): Promise<Table | string> {
    const { tables } = this.#cacheOf(read.node);
    const table = tables.get(space) ?? (await this.#open(space, read));
    tables.set(space, table);
    return table;
  }

  async buckets({ session, node }: Read): Promise<StoredBuckets | string> {
    const { user, bucketCount } = this.#options;
    const stored = (this.#cacheOf(node).bucketSpace ??= await readStoredSpace(bucketSpace, session));
    if (stored?.isReadable !== true)
      return `needs the buckets of vshard: run ${grantRead(user, bucketSpace)}`;
    const buckets = await this.#buckets.read(stored.id, session);
    const highest = buckets.all.ranges.at(-1)?.last ?? 0;
    return highest > Number(bucketCount)
      ? `has the bucket ${highest}: correct sharding.bucket_count`
      : buckets;
  }

  async #open(space: Space, read: Read): Promise<Table | string> {
    const [{ session }, { user, bucketCount }] = [read, this.#options];
    const table = await openTable(space, { session, user });
    if (bucketCount === null) return table;
    const buckets = await this.buckets(read);
    if (typeof buckets === 'string') return buckets;
    if (typeof table === 'string') return table;
    return (await problemWithSharding(table, { session, bucketCount })) ?? table;
  }

  #cacheOf({ schemaVersion }: NodeInfo): Cache {
    // A restart resets the schema version.
    const [version, now] = [
      JSON.stringify([this.#connection.phase, schemaVersion]),
      this.#options.clock.now(),
    ];
    if (this.#cache?.version !== version || now >= this.#cache.expiresAt)
      this.#cache = { version, expiresAt: now + ttlMs, tables: new Map() };
    return this.#cache;
  }
}
