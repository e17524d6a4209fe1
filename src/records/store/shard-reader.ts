import type { Clock } from '../../clock.js';
import { NodeOutdatedError, NotAvailableError } from '../../replicaset/errors.js';
import type { ReplicaSet, ReplicaSetObserver } from '../../replicaset/replica-set.js';
import { BytesExceededError, ScanUnfinishedError } from '../model/errors.js';
import type { Row } from '../model/row.js';
import type { Space } from '../model/space.js';
import {
  getCount,
  getPages,
  maxPagesPerCall,
  textOf,
  type CountReply,
  type Covering,
  type ListRequest,
  type PageReply,
  type PageRequest,
  type ReadCall,
} from '../protocol/reads.js';
import type { ReadMode } from '../query/read-mode.js';
import { Batcher, type PendingRead } from './batcher.js';
import { countBytes, type Operation } from './operation.js';
import { RowFinder } from './row-finder.js';

/** A missing row means something only for the buckets that the node has covered. */
interface Found extends Covering {
  readonly row: Row | null;
}

interface WantedPage {
  readonly space: Space;
  readonly request: PageRequest;
}

/** Errors that one page causes for a whole call. Only nodes before version 0.4 send a reply that is too large. */
const errorsOfOnePage = [NotAvailableError, NodeOutdatedError, BytesExceededError];

/** Batches the single calls to one shard, so that no read waits for a shard that it does not need. Equal requests share a result. */
export class ShardReader {
  /** For spaces without a sharding key. */
  readonly rows: RowFinder<Row | null>;
  readonly rowsInBuckets: RowFinder<Found>;
  readonly #replicaSet: ReplicaSet;
  readonly #clock: Clock;
  readonly #pages: Batcher<WantedPage, PageReply>;
  /** They have their own calls, which an older node refuses. */
  readonly #pagesWithBudget: Batcher<WantedPage, PageReply>;
  readonly #counts: Batcher<ListRequest, CountReply>;

  constructor(replicaSet: ReplicaSet & Pick<ReplicaSetObserver, 'view'>, clock: Clock) {
    this.#replicaSet = replicaSet;
    this.#clock = clock;
    this.rows = new RowFinder(replicaSet, {}, (row) => row);
    this.rowsInBuckets = new RowFinder(replicaSet, { buckets: true }, (row, { buckets }): Found => ({
      row,
      buckets,
    }));
    this.#pages = new Batcher(replicaSet, (reads, call) => this.#readPages(reads, call));
    this.#pagesWithBudget = new Batcher(replicaSet, (reads, call) => this.#readPages(reads, call));
    this.#counts = new Batcher(replicaSet, async (reads, call) => {
      await Promise.all(
        reads.map(({ item, resolve, reject }) => getCount(replicaSet, item, call).then(resolve, reject)),
      );
    });
  }

  page(page: WantedPage, mode: ReadMode, operation: Operation): Promise<PageReply> {
    const batcher = page.request.budget === undefined ? this.#pages : this.#pagesWithBudget;
    return batcher.read(textOf(page.request), page, mode, operation);
  }

  count(request: ListRequest, mode: ReadMode, operation: Operation): Promise<CountReply> {
    return this.#counts.read(textOf(request), request, mode, operation);
  }

  async #readPages(reads: readonly PendingRead<WantedPage, PageReply>[], call: ReadCall): Promise<void> {
    // A linearizable list needs its own call: it must be complete, and its rejection must not affect other lists.
    if (call.mode.assurance === 'linearizable' && reads.length > 1) return this.#readEach(reads, call);
    let open = reads;
    try {
      while (true) {
        const wanted = open.slice(0, maxPagesPerCall).map(({ item }) => item);
        const pages = await getPages(this.#replicaSet, wanted, call);
        for (const [at, page] of pages.entries()) settle(open[at], page);
        open = open.slice(pages.length);
        if (open.length === 0) return;
        if (this.#clock.now() >= call.deadlineAt) throw new ScanUnfinishedError();
      }
    } catch (error) {
      if (open.length === 1 || !errorsOfOnePage.some((kind) => error instanceof kind)) throw error;
      await this.#readEach(open, call);
    }
  }

  async #readEach(reads: readonly PendingRead<WantedPage, PageReply>[], call: ReadCall): Promise<void> {
    await Promise.all(reads.map((one) => this.#readPages([one], call).catch(one.reject)));
  }
}

function settle(read: PendingRead<WantedPage, PageReply> | undefined, page: PageReply | Error): void {
  if (read === undefined) return;
  const result = page instanceof Error ? page : (countBytes(read.operation, page.bytes) ?? page);
  if (result instanceof Error) read.reject(result);
  else read.resolve(result);
}
