import type { ReplicaSet, ReplicaSetObserver } from '../../replicaset/replica-set.js';
import { BytesExceededError } from '../model/errors.js';
import { keyOfId, type Id } from '../model/ids.js';
import { idOf, type Row } from '../model/row.js';
import type { Space } from '../model/space.js';
import { getRows, maxIdsPerCall, type ReadCall, type RowsReply, type Target } from '../protocol/reads.js';
import type { Read } from '../query/read.js';
import { Batcher, type PendingRead } from './batcher.js';
import { countBytes, type Operation } from './operation.js';

/** Reads rows by id from one replica set, in batches. */
export class RowFinder<Result> {
  readonly #replicaSet: ReplicaSet & Pick<ReplicaSetObserver, 'view'>;
  readonly #target: Pick<Target, 'buckets'>;
  readonly #resultOf: (row: Row | null, reply: RowsReply) => Result;
  readonly #batchers = new Map<Space, Batcher<Id, Result>>();

  /** `resultOf` gets null if the reply has no row with that id. */
  constructor(
    replicaSet: ReplicaSet & Pick<ReplicaSetObserver, 'view'>,
    target: Pick<Target, 'buckets'>,
    resultOf: (row: Row | null, reply: RowsReply) => Result,
  ) {
    this.#replicaSet = replicaSet;
    this.#target = target;
    this.#resultOf = resultOf;
  }

  find({ space, id, mode }: Omit<Read<'row'>, 'filter'>, operation: Operation): Promise<Result> {
    let batcher = this.#batchers.get(space);
    if (batcher === undefined) {
      batcher = new Batcher(this.#replicaSet, (reads, call) => this.#getAll(space, reads, call));
      this.#batchers.set(space, batcher);
    }
    return batcher.read(keyOfId(space, id), id, mode, operation);
  }

  async #getAll(space: Space, reads: readonly PendingRead<Id, Result>[], call: ReadCall): Promise<void> {
    const parts = Array.from({ length: Math.ceil(reads.length / maxIdsPerCall) }, (_, part) =>
      this.#getPart(space, reads.slice(part * maxIdsPerCall, (part + 1) * maxIdsPerCall), call),
    );
    await Promise.all(parts);
  }

  async #getPart(space: Space, reads: readonly PendingRead<Id, Result>[], call: ReadCall): Promise<void> {
    const request = { space: space.name, ids: reads.map(({ item }) => item), ...this.#target };
    let reply: RowsReply;
    try {
      reply = await getRows(this.#replicaSet, { space, request }, call);
    } catch (error) {
      if (!(error instanceof BytesExceededError) || reads.length === 1) throw error;
      const half = Math.ceil(reads.length / 2);
      await this.#getPart(space, reads.slice(0, half), call);
      return this.#getPart(space, reads.slice(half), call);
    }
    const found = new Map(reply.rows.map((row) => [keyOfId(space, idOf(space, row)), row]));
    for (const { item, operation, resolve, reject } of reads) {
      const error = countBytes(operation, reply.bytes / reads.length);
      if (error === null) resolve(this.#resultOf(found.get(keyOfId(space, item)) ?? null, reply));
      else reject(error);
    }
  }
}
