import type { Clock } from '../../base/clock.js';
import { NodeOutdatedError, NotAvailableError } from '../../replicaset/errors.js';
import type { ReplicaSet, ReplicaSetObserver } from '../../replicaset/replica-set.js';
import { BytesExceededError, MomentLostError, ScanUnfinishedError, NodeLimitError } from '../model/errors.js';
import { getCount, getPages, type ReadCall, type SpaceRequest } from '../protocol/read-calls.js';
import type { PageReply, RepliesByKind } from '../protocol/read-replies.js';
import {
  maxPagesPerCall,
  serializeListRequest,
  type CountRequest,
  type NodePageRequest,
  type RequestTarget,
} from '../protocol/reads.js';
import type { Read, ReadKind } from '../query/read.js';
import { Batcher, settleWithinByteLimit, type PendingRead } from './batcher.js';
import type { StoreOperation } from './operation.js';
import { buildCountStepRequest, buildPageStepRequest, type ReadStep } from './read-step.js';
import { RowBatcher } from './row-batcher.js';

type PendingPage = PendingRead<SpaceRequest<NodePageRequest>, PageReply>;

export interface CustomCodeReaderOptions {
  readonly clock: Clock;
  /** Added to each request for rows by id. */
  readonly target: Pick<RequestTarget, 'buckets'>;
}

/** The errors with which a single page can fail a whole call. Only nodes before version 0.4 cause BytesExceededError in this way. */
const singlePageErrors = [
  NotAvailableError,
  NodeLimitError,
  NodeOutdatedError,
  BytesExceededError,
  MomentLostError,
];

/**
 * Sends the reads of serializable custom code to one shard, which ask for a hash of each row (digests). Rows by id, pages and counts have
 * separate calls. It also takes the other reads that `BatchReader`, which puts all kinds into one call, cannot send:
 * - reads from older nodes, and all reads in select-only mode;
 * - LINEARIZABLE reads;
 * - requests that a node sort the keys of several shards (`merge`).
 *
 * Rows without derived fields are complete. An expensive list has a budget: a limit on the rows that the node may examine.
 * Equal requests share a result.
 */
export class CustomCodeReader {
  readonly #replicaSet: ReplicaSet & Pick<ReplicaSetObserver, 'view'>;
  readonly #options: CustomCodeReaderOptions;
  readonly #rows: RowBatcher;
  readonly #pageBatcher: Batcher<SpaceRequest<NodePageRequest>, PageReply>;
  /** Pages with a budget have their own calls, because an older node refuses a whole call that has a budget. */
  readonly #budgetedPageBatcher: Batcher<SpaceRequest<NodePageRequest>, PageReply>;
  /** A call has only one count or aggregation, so this batcher just lets equal requests share a call. */
  readonly #countBatcher: Batcher<SpaceRequest<CountRequest>, RepliesByKind['groups']>;

  constructor(replicaSet: ReplicaSet & Pick<ReplicaSetObserver, 'view'>, options: CustomCodeReaderOptions) {
    this.#replicaSet = replicaSet;
    this.#options = options;
    this.#rows = new RowBatcher(replicaSet, options.target);
    this.#pageBatcher = new Batcher(replicaSet, (reads, call) => this.#readPages(reads, call));
    this.#budgetedPageBatcher = new Batcher(replicaSet, (reads, call) => this.#readPages(reads, call));
    this.#countBatcher = new Batcher(replicaSet, (reads, call) => {
      const counts = reads.map((read) =>
        getCount(replicaSet, read.item, call).then((reply) => settleCount(read, reply), read.reject),
      );
      return Promise.all(counts);
    });
  }

  /** Rejects with NodeOutdatedError if the node is to evaluate the rule or the derived fields of a read by id. */
  read(read: Read, step: ReadStep, operation: StoreOperation): Promise<RepliesByKind[ReadKind]> {
    if (read.kind === 'row') {
      if (step.sendsRule !== true && read.viewpoint === undefined) return this.#rows.read(read, operation);
      return Promise.reject(new NodeOutdatedError(this.#replicaSet.view.leader ?? 'A node'));
    }

    const { space, mode } = read;
    const { tally } = step;
    if (read.kind === 'page') {
      const request = buildPageStepRequest(read, step);
      const batcher = request.budget === undefined ? this.#pageBatcher : this.#budgetedPageBatcher;
      return batcher.read(serializeListRequest(request), { space, request, tally }, mode, operation);
    }
    const request = buildCountStepRequest(read, step);
    return this.#countBatcher.read(serializeListRequest(request), { space, request, tally }, mode, operation);
  }

  /**
   * Reads pages with as few calls as possible, and settles their reads. If one page fails a shared call, each page
   * is retried alone.
   */
  async #readPages(reads: readonly PendingPage[], call: ReadCall): Promise<unknown> {
    // A linearizable list needs its own call: it must be complete, and its rejection must not affect other lists.
    if (call.mode.assurance === 'linearizable' && reads.length > 1)
      return this.#readPagesSeparately(reads, call);
    // Only live queries ask for the ends of the change logs. Their pages should show one state of the data, which is
    // likelier if their calls are sent concurrently, and not one after the other as below.
    const isLiveQuery = call.mode.logs !== undefined;
    if (isLiveQuery && reads.length > maxPagesPerCall) {
      const parts = [reads.slice(0, maxPagesPerCall), reads.slice(maxPagesPerCall)];
      return Promise.all(parts.map((part) => this.#readPages(part, call)));
    }
    let unanswered = reads;
    try {
      while (true) {
        const sent = unanswered.slice(0, maxPagesPerCall);
        const pages = await getPages(
          this.#replicaSet,
          sent.map(({ item }) => item),
          call,
        );
        // A node that runs out of time returns only the first pages. The next call asks for the rest.
        for (const [index, read] of sent.entries()) {
          const page = pages[index];
          if (page instanceof Error) read.reject(page);
          else if (page !== undefined) settleWithinByteLimit(read, page, page.bytes);
        }
        unanswered = unanswered.slice(pages.length);
        if (unanswered.length === 0) return undefined;
        if (this.#options.clock.now() >= call.deadlineAt) throw new ScanUnfinishedError();
      }
    } catch (error) {
      const canStemFromOnePage = singlePageErrors.some((kind) => error instanceof kind);
      if (!canStemFromOnePage || unanswered.length === 1) throw error;
      return this.#readPagesSeparately(unanswered, call);
    }
  }

  #readPagesSeparately(reads: readonly PendingPage[], call: ReadCall): Promise<unknown> {
    return Promise.all(reads.map((read) => this.#readPages([read], call).catch(read.reject)));
  }
}

/**
 * Resolves a count or aggregation. If the operation has already exceeded its memory limit for groups, rejects instead:
 * the batch would otherwise keep these groups in memory until its last reply.
 */
function settleCount<Result extends RepliesByKind['groups']>(
  read: Pick<PendingRead<unknown, Result>, 'operation' | 'resolve' | 'reject'>,
  reply: Result,
): void {
  const error = read.operation.groupBudget?.error ?? null;
  if (error !== null && reply.groups.length > 0) read.reject(error);
  else read.resolve(reply);
}
