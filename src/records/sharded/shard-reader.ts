import { NodeOutdatedError, NotAvailableError } from '../../replicaset/errors.js';
import type { Shard } from '../../shards/shards.js';
import { Batcher, type Operation, type PendingRead, type ReadCall } from '../batcher.js';
import { BytesExceededError, FilterTooExpensiveError } from '../errors.js';
import { keyOfId, type Id } from '../ids.js';
import {
  maxIdsPerCall,
  maxPagesPerCall,
  readFrom,
  textOf,
  type ByteCounter,
  type ReadFunction,
  type ReplyFields,
} from '../read-call.js';
import type { ReadMode } from '../read-mode.js';
import { parseRows } from '../reader.js';
import { idOf, type Row } from '../row.js';
import type { Space } from '../space.js';

/** A missing row means something only for the `buckets` that the node has covered. */
export type Found = Readonly<{ row: Row | null; buckets: unknown }>;

type PendingRequest = PendingRead<object, ReplyFields>;

/** Batches single calls for sharded spaces to one shard, so that no read waits for a shard that it does not need. */
export class ShardReader {
  readonly #shard: Shard;
  readonly #read: ReadFunction;
  readonly #bytes: ByteCounter;
  readonly #finders = new Map<Space, Batcher<Id, Found>>();
  readonly #pages: Batcher<object, ReplyFields>;
  readonly #counts: Batcher<object, ReplyFields>;

  constructor(shard: Shard, bytes: ByteCounter) {
    this.#shard = shard;
    this.#read = readFrom(shard.replicaSet);
    this.#bytes = bytes;
    this.#pages = new Batcher(shard.replicaSet, (reads, call) => this.#readPages(reads, call));
    this.#counts = new Batcher(shard.replicaSet, async (reads, call) => {
      const count = async (read: PendingRequest) =>
        this.#settle(read, await this.#read('records.count', read.item, call));
      await Promise.all(reads.map((read) => count(read).catch(read.reject)));
    });
  }

  find(space: Space, id: Id, mode: ReadMode, operation: Operation): Promise<Found> {
    let finder = this.#finders.get(space);
    if (finder === undefined) {
      finder = new Batcher(this.#shard.replicaSet, (reads, call) => this.#getAll(space, reads, call));
      this.#finders.set(space, finder);
    }
    return finder.read(keyOfId(space, id), id, mode, operation);
  }

  /** The page also has `answeredBy`, and the `positions` of its reply. */
  page(request: object, mode: ReadMode, operation: Operation): Promise<ReplyFields> {
    return this.#pages.read(textOf(request), request, mode, operation);
  }

  count(request: object, mode: ReadMode, operation: Operation): Promise<ReplyFields> {
    return this.#counts.read(textOf(request), request, mode, operation);
  }

  async #getAll(space: Space, reads: readonly PendingRead<Id, Found>[], call: ReadCall): Promise<void> {
    try {
      if (reads.length <= maxIdsPerCall) return await this.#get(space, reads, call);
    } catch (error) {
      if (!(error instanceof BytesExceededError) || reads.length === 1) throw error;
    }
    const half = Math.ceil(reads.length / 2);
    await this.#getAll(space, reads.slice(0, half), call);
    return this.#getAll(space, reads.slice(half), call);
  }

  async #get(space: Space, reads: readonly PendingRead<Id, Found>[], call: ReadCall): Promise<void> {
    const request = { space: space.name, ids: reads.map(({ item }) => item), buckets: true };
    const { rows, bytes = 0, buckets } = await this.#read('records.get', request, call);
    const found = new Map(parseRows(space, rows).map((row) => [keyOfId(space, idOf(space, row)), row]));
    for (const { item, operation, resolve, reject } of reads) {
      const error = this.#bytes.add(operation, Number(bytes) / reads.length);
      if (error === null) resolve({ row: found.get(keyOfId(space, item)) ?? null, buckets });
      else reject(error);
    }
  }

  async #readPages(reads: readonly PendingRequest[], call: ReadCall): Promise<void> {
    let open = reads;
    try {
      while (open.length > 0) open = open.slice(await this.#readFirstPages(open, call));
    } catch (error) {
      const isOfOnePage = error instanceof NotAvailableError || error instanceof NodeOutdatedError;
      if (!isOfOnePage || open.length === 1) throw error;
      await Promise.all(open.map((read) => this.#readFirstPages([read], call).catch(read.reject)));
    }
  }

  /** Returns how many pages the node had time for. */
  async #readFirstPages(reads: readonly PendingRequest[], call: ReadCall): Promise<number> {
    let answeredBy = '';
    const requests = reads.slice(0, maxPagesPerCall).map(({ item }) => item);
    const { pages, positions } = await this.#read(
      'records.pages',
      requests,
      call,
      (node) => (answeredBy = node),
    );
    if (!Array.isArray(pages) || pages.length === 0) throw new TypeError('A reply without pages');
    for (const [at, read] of reads.slice(0, pages.length).entries()) {
      this.#settle(read, { ...pages[at], positions, answeredBy });
    }
    return pages.length;
  }

  #settle({ operation, resolve, reject }: PendingRequest, result: ReplyFields): void {
    const { too_expensive: refusal, bytes = 0 } = result;
    const error =
      refusal == null
        ? this.#bytes.add(operation, Number(bytes))
        : new FilterTooExpensiveError(Object(refusal));
    if (error === null) resolve(result);
    else reject(error);
  }
}
