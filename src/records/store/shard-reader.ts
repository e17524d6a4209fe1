import type { Clock } from '../../base/clock.js';
import { ClusterUnavailableError, NodeOutdatedError, NotAvailableError } from '../../replicaset/errors.js';
import type { ReplicaSet, ReplicaSetObserver } from '../../replicaset/replica-set.js';
import { BytesExceededError, ScanUnfinishedError } from '../model/errors.js';
import { toCanonicalIdKey, type Id } from '../model/ids.js';
import { readRowId, type Row } from '../model/row.js';
import type { Space } from '../model/space.js';
import * as protocol from '../protocol/reads.js';
import type { ListCalls, PageReply, NodePageRequest, ReadCall, SpaceRequest } from '../protocol/reads.js';
import type { Read, ReadSelection } from '../query/read.js';
import { Batcher, type PendingRead } from './batcher.js';
import { chargeResponseBytes, type StoreOperation } from './operation.js';

/** A read of a list: a page, a count or an aggregation. */
export type ListRead<Kind extends keyof ListCalls> = ReadSelection & { readonly kind: Kind };

type Batchers = {
  readonly [Kind in keyof ListCalls]: Batcher<
    SpaceRequest<ListCalls[Kind]['request']>,
    ListCalls[Kind]['reply']
  >;
};
type PendingPage = PendingRead<SpaceRequest<NodePageRequest>, PageReply>;

/**
 * The result of a read by id. A null `row` proves only that the row is not in the `buckets` that the node has
 * covered.
 */
export interface RowLookup extends Pick<protocol.RowsReply, 'buckets' | 'stamp'> {
  readonly row: Row | null;
}

interface ReaderOptions {
  readonly clock: Clock;
  /** Added to each request for rows by id. */
  readonly target: Pick<protocol.RequestTarget, 'buckets'>;
  readonly shardName: () => string;
}

/** Errors that one page causes for a whole call. Only nodes before version 0.4 send a reply that is too large. */
const singlePageErrors = [NotAvailableError, NodeOutdatedError, BytesExceededError];

/**
 * Batches the reads of one shard into calls. Each shard has its own reader, so that no read waits for a shard that
 * it does not need. Equal requests share a result.
 */
export class ShardReader {
  readonly #replicaSet: ReplicaSet & Pick<ReplicaSetObserver, 'view'>;
  readonly #options: ReaderOptions;
  readonly #rowBatchers = new Map<Space, Batcher<Id, RowLookup>>();
  readonly #listBatchers: Batchers;
  /**
   * Requests with a budget of examined rows are batched separately, because an older node refuses a whole call
   * that has a budget.
   */
  readonly #budgetedListBatchers: Batchers;

  constructor(replicaSet: ReplicaSet & Pick<ReplicaSetObserver, 'view'>, options: ReaderOptions) {
    this.#replicaSet = replicaSet;
    this.#options = options;
    // A call has only one count or aggregation, so these batchers just let equal requests share a call.
    const createCountBatcher = <Kind extends 'count' | 'groups'>() =>
      new Batcher<SpaceRequest<protocol.CountRequest>, ListCalls[Kind]['reply']>(replicaSet, (reads, call) =>
        Promise.all(
          reads.map((read) =>
            protocol
              .getCount(replicaSet, read.item, call)
              .then((reply) => settleCount(read, reply), read.reject),
          ),
        ),
      );
    const createBatchers = (): Batchers => ({
      page: new Batcher(replicaSet, (reads, call) => this.#readPages(reads, call)),
      count: createCountBatcher<'count'>(),
      groups: createCountBatcher<'groups'>(),
    });
    this.#listBatchers = createBatchers();
    this.#budgetedListBatchers = createBatchers();
  }

  readRow({ space, id, mode }: Read<'row'>, operation: StoreOperation): Promise<RowLookup> {
    if (this.#wouldStall(operation)) return Promise.reject(this.#createNoLeaderError());
    let batcher = this.#rowBatchers.get(space);
    if (batcher === undefined) {
      batcher = new Batcher(this.#replicaSet, (reads, call) => this.#readRows(space, reads, call));
      this.#rowBatchers.set(space, batcher);
    }
    return this.#reportStamp(batcher.read(toCanonicalIdKey(space, id), id, mode, operation), operation);
  }

  readList<Kind extends keyof ListCalls>(
    { kind, space, mode, tally }: ListRead<Kind>,
    request: ListCalls[Kind]['request'],
    operation: StoreOperation,
  ): Promise<ListCalls[Kind]['reply']> {
    if (this.#wouldStall(operation)) return Promise.reject(this.#createNoLeaderError());
    const batchers = request.budget === undefined ? this.#listBatchers : this.#budgetedListBatchers;
    const reading = batchers[kind].read(
      protocol.serializeListRequest(request),
      { space, request, tally },
      mode,
      operation,
    );
    return this.#reportStamp(reading, operation);
  }

  /**
   * True for a live query while the shard has no leader. Only a few live queries run at a time, so waiting would
   * hold up all others.
   */
  #wouldStall({ onStamp }: StoreOperation): boolean {
    const isLiveQuery = onStamp !== undefined;
    return isLiveQuery && this.#replicaSet.view.leader === null;
  }

  #createNoLeaderError(): ClusterUnavailableError {
    const { term, previousLeader: lastLeader } = this.#replicaSet.view;
    return new ClusterUnavailableError({ summary: 'There is no leader', term, lastLeader, waitedMs: 0 });
  }

  /** Passes the stamp of the reply (where the change logs ended) to the operation, if the operation wants stamps. */
  #reportStamp<T extends Pick<RowLookup, 'stamp'>>(
    reading: Promise<T>,
    { onStamp }: StoreOperation,
  ): Promise<T> {
    if (onStamp === undefined) return reading;
    return reading.then((reply) => {
      if (reply.stamp === undefined) throw new TypeError('A reply without a stamp');
      onStamp(this.#options.shardName(), reply.stamp);
      return reply;
    });
  }

  /**
   * Reads rows by id, and settles their reads. Splits the batch if it has too many ids, or if the reply is too
   * large.
   */
  async #readRows(
    space: Space,
    reads: readonly PendingRead<Id, RowLookup>[],
    call: ReadCall,
  ): Promise<unknown> {
    const readSlice = (from: number, to?: number) => this.#readRows(space, reads.slice(from, to), call);
    const max = protocol.maxIdsPerCall;
    if (reads.length > max) return Promise.all([readSlice(0, max), readSlice(max)]);
    const { target } = this.#options;
    const request = Object.assign(
      protocol.buildRequestTarget(space),
      { ids: reads.map(({ item }) => item) },
      target,
    );
    let reply: protocol.RowsReply;
    try {
      reply = await protocol.getRows(this.#replicaSet, { space, request }, call);
    } catch (error) {
      if (!(error instanceof BytesExceededError) || reads.length === 1) throw error;
      const half = Math.ceil(reads.length / 2);
      return readSlice(0, half).then(() => readSlice(half));
    }
    const found = new Map(reply.rows.map((row) => [toCanonicalIdKey(space, readRowId(space, row)), row]));
    const { buckets, stamp, bytes } = reply;
    const averageBytes = bytes / reads.length;
    for (const read of reads)
      settleWithinByteLimit(
        read,
        { row: found.get(toCanonicalIdKey(space, read.item)) ?? null, buckets, stamp },
        averageBytes,
      );
    return undefined;
  }

  /**
   * Reads pages with as few calls as possible, and settles their reads. If one page fails a shared call, each page
   * is retried alone.
   */
  async #readPages(reads: readonly PendingPage[], call: ReadCall): Promise<unknown> {
    // A linearizable list needs its own call: it must be complete, and its rejection must not affect other lists.
    if (call.mode.assurance === 'linearizable' && reads.length > 1)
      return this.#readPagesSeparately(reads, call);
    // The calls of live queries are sent concurrently: calls that arrive together mostly see the same state.
    const isLiveQuery = call.mode.logs !== undefined;
    if (isLiveQuery && reads.length > protocol.maxPagesPerCall) {
      const parts = [reads.slice(0, protocol.maxPagesPerCall), reads.slice(protocol.maxPagesPerCall)];
      return Promise.all(parts.map((part) => this.#readPages(part, call)));
    }
    let unanswered = reads;
    try {
      while (true) {
        const sent = unanswered.slice(0, protocol.maxPagesPerCall);
        const pages = await protocol.getPages(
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
      if (unanswered.length === 1 || !singlePageErrors.some((kind) => error instanceof kind)) throw error;
      return this.#readPagesSeparately(unanswered, call);
    }
  }

  #readPagesSeparately(reads: readonly PendingPage[], call: ReadCall): Promise<unknown> {
    return Promise.all(reads.map((read) => this.#readPages([read], call).catch(read.reject)));
  }
}

/** Resolves a read, or rejects it if the result takes its operation over the limit of bytes. */
function settleWithinByteLimit<Result>(
  read: PendingRead<unknown, Result>,
  result: Result,
  bytes: number,
): void {
  const error = chargeResponseBytes(read.operation, bytes);
  if (error === null) read.resolve(result);
  else read.reject(error);
}

/**
 * Resolves a count or aggregation. Groups for an operation that has exceeded its budget are dropped at once,
 * because a batch keeps all of its results in memory until its last reply.
 */
function settleCount<Result extends ListCalls['groups']['reply']>(
  read: Pick<PendingRead<unknown, Result>, 'operation' | 'resolve' | 'reject'>,
  reply: Result,
): void {
  const error = read.operation.groupBudget?.error ?? null;
  if (error !== null && reply.groups.length > 0) read.reject(error);
  else read.resolve(reply);
}
