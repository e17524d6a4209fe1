import type { ReplicaSet, ReplicaSetObserver } from '../../replicaset/replica-set.js';
import { Batcher, type Operation, type PendingRead, type ReadCall } from './batcher.js';
import { BytesExceededError } from '../model/errors.js';
import { keyOfId, type Id } from '../model/ids.js';
import { readFrom, type ByteCounter, type OkReply, type ReadFunction } from '../protocol/read-call.js';
import type { ReadMode } from '../query/read-mode.js';
import { idOf, parseRows, type Row } from '../model/row.js';
import type { Space } from '../model/space.js';

const maxIdsPerCall = 500;

interface FinderOptions<Result> {
  readonly bytes: ByteCounter;
  /** Added to each request. */
  readonly requestFields?: object;
  /** `row` is null if the reply has none with that id. */
  readonly resultOf: (row: Row | null, reply: OkReply) => Result;
}

/** Reads rows by id from one replica set, in batches. */
export class RowFinder<Result> {
  readonly #replicaSet: Pick<ReplicaSetObserver, 'view'>;
  readonly #read: ReadFunction;
  readonly #options: FinderOptions<Result>;
  readonly #batchers = new Map<Space, Batcher<Id, Result>>();

  constructor(replicaSet: ReplicaSet & Pick<ReplicaSetObserver, 'view'>, options: FinderOptions<Result>) {
    this.#replicaSet = replicaSet;
    this.#read = readFrom(replicaSet);
    this.#options = options;
  }

  find(space: Space, id: Id, mode: ReadMode, operation: Operation): Promise<Result> {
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
    const { bytes, requestFields, resultOf } = this.#options;
    const request = { space: space.name, ids: reads.map(({ item }) => item), ...requestFields };
    let reply: OkReply;
    try {
      reply = await this.#read('records.get', request, call);
    } catch (error) {
      if (!(error instanceof BytesExceededError) || reads.length === 1) throw error;
      const half = Math.ceil(reads.length / 2);
      await this.#getPart(space, reads.slice(0, half), call);
      return this.#getPart(space, reads.slice(half), call);
    }
    const found = new Map(
      parseRows(space, reply['rows']).map((row) => [keyOfId(space, idOf(space, row)), row]),
    );
    const bytesPerRead = Number(reply['bytes'] ?? 0) / reads.length;
    for (const { item, operation, resolve, reject } of reads) {
      const error = bytes.add(operation, bytesPerRead);
      if (error === null) resolve(resultOf(found.get(keyOfId(space, item)) ?? null, reply));
      else reject(error);
    }
  }
}
