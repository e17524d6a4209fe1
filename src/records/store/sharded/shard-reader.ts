import { NodeOutdatedError, NotAvailableError } from '../../../replicaset/errors.js';
import type { Shard } from '../../../shards/shards.js';
import { Batcher, type Operation, type PendingRead, type ReadCall } from '../batcher.js';
import { FilterTooExpensiveError } from '../../model/errors.js';
import type { Id } from '../../model/ids.js';
import {
  maxPagesPerCall,
  readFrom,
  textOf,
  type ByteCounter,
  type ReadFunction,
  type ReplyFields,
} from '../../protocol/read-call.js';
import type { ReadMode } from '../../query/read-mode.js';
import { RowFinder } from '../row-finder.js';
import type { Row } from '../../model/row.js';
import type { Space } from '../../model/space.js';

/** A missing row means something only for the `buckets` that the node has covered. */
export type Found = Readonly<{ row: Row | null; buckets: unknown }>;

type PendingRequest = PendingRead<object, ReplyFields>;

/** Batches single calls for sharded spaces to one shard, so that no read waits for a shard that it does not need. */
export class ShardReader {
  readonly #read: ReadFunction;
  readonly #bytes: ByteCounter;
  readonly #finder: RowFinder<Found>;
  readonly #pages: Batcher<object, ReplyFields>;
  readonly #counts: Batcher<object, ReplyFields>;

  constructor({ replicaSet }: Shard, bytes: ByteCounter) {
    this.#read = readFrom(replicaSet);
    this.#bytes = bytes;
    this.#finder = new RowFinder(replicaSet, {
      bytes,
      requestFields: { buckets: true },
      resultOf: (row, { buckets }) => ({ row, buckets }),
    });
    this.#pages = new Batcher(replicaSet, (reads, call) => this.#readPages(reads, call));
    this.#counts = new Batcher(replicaSet, async (reads, call) => {
      const count = async (read: PendingRequest) =>
        this.#settle(read, await this.#read('records.count', read.item, call));
      await Promise.all(reads.map((read) => count(read).catch(read.reject)));
    });
  }

  find(space: Space, id: Id, mode: ReadMode, operation: Operation): Promise<Found> {
    return this.#finder.find(space, id, mode, operation);
  }

  /** The page also has `answeredBy`, and the `positions` of its reply. */
  page(request: object, mode: ReadMode, operation: Operation): Promise<ReplyFields> {
    return this.#pages.read(textOf(request), request, mode, operation);
  }

  count(request: object, mode: ReadMode, operation: Operation): Promise<ReplyFields> {
    return this.#counts.read(textOf(request), request, mode, operation);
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
