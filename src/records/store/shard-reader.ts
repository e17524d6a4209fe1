import type { Clock } from '../../base/clock.js';
import { ClusterUnavailableError, NodeOutdatedError, NotAvailableError } from '../../replicaset/errors.js';
import type { ReplicaSet, ReplicaSetObserver } from '../../replicaset/replica-set.js';
import { BytesExceededError, ScanUnfinishedError } from '../model/errors.js';
import { keyOfId, type Id } from '../model/ids.js';
import { idOf, type Row } from '../model/row.js';
import type { Space } from '../model/space.js';
import * as protocol from '../protocol/reads.js';
import type { Lists, PageReply, PageRequest, ReadCall, Wanted } from '../protocol/reads.js';
import type { Read, Selection } from '../query/read.js';
import { Batcher, type PendingRead } from './batcher.js';
import { countBytes, type Operation } from './operation.js';

export type ListRead<Kind extends keyof Lists> = Selection & { readonly kind: Kind };

type Batchers = {
  readonly [Kind in keyof Lists]: Batcher<Wanted<Lists[Kind]['request']>, Lists[Kind]['reply']>;
};
type PendingPage = PendingRead<Wanted<PageRequest>, PageReply>;

/** `row` is null if the reply has none with that id. Its absence means something only for the buckets that the node has covered. */
export interface Found extends Pick<protocol.RowsReply, 'buckets' | 'stamp'> {
  readonly row: Row | null;
}

interface ReaderOptions {
  readonly clock: Clock;
  /** Added to each request for rows by id. */
  readonly target: Pick<protocol.Target, 'buckets'>;
  readonly shardName: () => string;
}

/** Errors that one page causes for a whole call. Only nodes before version 0.4 send a reply that is too large. */
const errorsOfOnePage = [NotAvailableError, NodeOutdatedError, BytesExceededError];

/** Batches the single calls to one shard, so that no read waits for a shard that it does not need. Equal requests share a result. */
export class ShardReader {
  readonly #replicaSet: ReplicaSet & Pick<ReplicaSetObserver, 'view'>;
  readonly #options: ReaderOptions;
  readonly #rows = new Map<Space, Batcher<Id, Found>>();
  readonly #lists: Batchers;
  /** They have their own calls, which an older node refuses. */
  readonly #listsWithBudget: Batchers;

  constructor(replicaSet: ReplicaSet & Pick<ReplicaSetObserver, 'view'>, options: ReaderOptions) {
    this.#replicaSet = replicaSet;
    this.#options = options;
    const createCounter = <Kind extends 'count' | 'groups'>() =>
      new Batcher<Wanted<protocol.CountRequest>, Lists[Kind]['reply']>(replicaSet, (reads, call) =>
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
      count: createCounter<'count'>(),
      groups: createCounter<'groups'>(),
    });
    [this.#lists, this.#listsWithBudget] = [createBatchers(), createBatchers()];
  }

  row({ space, id, mode }: Read<'row'>, operation: Operation): Promise<Found> {
    if (this.#wouldStall(operation)) return Promise.reject(this.#noLeader());
    let batcher = this.#rows.get(space);
    if (batcher === undefined) {
      batcher = new Batcher(this.#replicaSet, (reads, call) => this.#readRows(space, reads, call));
      this.#rows.set(space, batcher);
    }
    return this.#stamped(batcher.read(keyOfId(space, id), id, mode, operation), operation);
  }

  list<Kind extends keyof Lists>(
    { kind, space, mode, tally }: ListRead<Kind>,
    request: Lists[Kind]['request'],
    operation: Operation,
  ): Promise<Lists[Kind]['reply']> {
    if (this.#wouldStall(operation)) return Promise.reject(this.#noLeader());
    const batchers = request.budget === undefined ? this.#lists : this.#listsWithBudget;
    const reading = batchers[kind].read(protocol.textOf(request), { space, request, tally }, mode, operation);
    return this.#stamped(reading, operation);
  }

  /** Live queries run a few at a time: those that waited for this shard would hold up all others. */
  #wouldStall({ onStamp }: Operation): boolean {
    return onStamp !== undefined && this.#replicaSet.view.leader === null;
  }

  #noLeader(): ClusterUnavailableError {
    const { term, previousLeader: lastLeader } = this.#replicaSet.view;
    return new ClusterUnavailableError({ summary: 'There is no leader', term, lastLeader, waitedMs: 0 });
  }

  #stamped<T extends Pick<Found, 'stamp'>>(reading: Promise<T>, { onStamp }: Operation): Promise<T> {
    if (onStamp === undefined) return reading;
    return reading.then((reply) => {
      if (reply.stamp === undefined) throw new TypeError('A reply without a stamp');
      onStamp(this.#options.shardName(), reply.stamp);
      return reply;
    });
  }

  async #readRows(space: Space, reads: readonly PendingRead<Id, Found>[], call: ReadCall): Promise<unknown> {
    const readSlice = (from: number, to?: number) => this.#readRows(space, reads.slice(from, to), call);
    const max = protocol.maxIdsPerCall;
    if (reads.length > max) return Promise.all([readSlice(0, max), readSlice(max)]);
    const { target } = this.#options;
    const request = Object.assign(protocol.targetOf(space), { ids: reads.map(({ item }) => item) }, target);
    let reply: protocol.RowsReply;
    try {
      reply = await protocol.getRows(this.#replicaSet, { space, request }, call);
    } catch (error) {
      if (!(error instanceof BytesExceededError) || reads.length === 1) throw error;
      const half = Math.ceil(reads.length / 2);
      return readSlice(0, half).then(() => readSlice(half));
    }
    const found = new Map(reply.rows.map((row) => [keyOfId(space, idOf(space, row)), row]));
    const { buckets, stamp, bytes } = reply;
    for (const read of reads)
      settle(
        read,
        { row: found.get(keyOfId(space, read.item)) ?? null, buckets, stamp },
        bytes / reads.length,
      );
    return undefined;
  }

  async #readPages(reads: readonly PendingPage[], call: ReadCall): Promise<unknown> {
    // A linearizable list needs its own call: it must be complete, and its rejection must not affect other lists.
    if (call.mode.assurance === 'linearizable' && reads.length > 1) return this.#readEach(reads, call);
    // Calls that arrive together mostly see the same rows.
    if (call.mode.logs !== undefined && reads.length > protocol.maxPagesPerCall) {
      const parts = [reads.slice(0, protocol.maxPagesPerCall), reads.slice(protocol.maxPagesPerCall)];
      return Promise.all(parts.map((part) => this.#readPages(part, call)));
    }
    let open = reads;
    try {
      while (true) {
        const sent = open.slice(0, protocol.maxPagesPerCall);
        const pages = await protocol.getPages(
          this.#replicaSet,
          sent.map(({ item }) => item),
          call,
        );
        for (const [at, read] of sent.entries()) {
          const page = pages[at];
          if (page instanceof Error) read.reject(page);
          else if (page !== undefined) settle(read, page, page.bytes);
        }
        open = open.slice(pages.length);
        if (open.length === 0) return undefined;
        if (this.#options.clock.now() >= call.deadlineAt) throw new ScanUnfinishedError();
      }
    } catch (error) {
      if (open.length === 1 || !errorsOfOnePage.some((kind) => error instanceof kind)) throw error;
      return this.#readEach(open, call);
    }
  }

  #readEach(reads: readonly PendingPage[], call: ReadCall): Promise<unknown> {
    return Promise.all(reads.map((one) => this.#readPages([one], call).catch(one.reject)));
  }
}

function settle<Result>(read: PendingRead<unknown, Result>, result: Result, bytes: number): void {
  const error = countBytes(read.operation, bytes);
  if (error === null) read.resolve(result);
  else read.reject(error);
}

/** A batch holds each of its results until its last reply. Groups that an operation cannot use are dropped at once. */
function settleCount<Result extends Lists['groups']['reply']>(
  read: Pick<PendingRead<unknown, Result>, 'operation' | 'resolve' | 'reject'>,
  reply: Result,
): void {
  const error = read.operation.groupBudget?.error ?? null;
  if (error !== null && reply.groups.length > 0) read.reject(error);
  else read.resolve(reply);
}
