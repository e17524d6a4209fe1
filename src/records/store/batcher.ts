import { CancelledError } from '../../replicaset/errors.js';
import type { ReplicaSetObserver } from '../../replicaset/replica-set.js';
import { joinWave } from '../../base/waves.js';
import type { ReadCall } from '../protocol/read-calls.js';
import { toReadModeKey, type ReadMode } from '../query/read-mode.js';
import { chargeResponseBytes, type StoreOperation } from './operation.js';

/** A read that waits for its batch. Equal reads of several operations share one `PendingRead`. */
export interface PendingRead<Item, Result> {
  readonly item: Item;
  /** The first operation that requested the item. */
  readonly operation: StoreOperation;
  readonly resolve: (result: Result) => void;
  readonly reject: (error: unknown) => void;
}

interface Batch<Item, Result> {
  readonly mode: ReadMode;
  readonly operations: StoreOperation[];
  readonly reads: PendingRead<Item, Result>[];
  /** The result of each distinct item, by its key. */
  readonly results: Map<string | number, Promise<Result>>;
}

/**
 * Collects the reads of all GraphQL operations in a wave, and sends them as one call. A wave is a group of requests that
 * have arrived together and are processed back to back (base/waves.ts). Equal reads are sent once. A read never joins a
 * call that was already sent, so no result is older than its request.
 *
 * Without a leader, each operation has its own batch: it needs its own entry in the request queue, which is
 * removed if its client disconnects.
 */
export class Batcher<Item, Result> {
  readonly #replicaSet: Pick<ReplicaSetObserver, 'view'>;
  readonly #run: (reads: readonly PendingRead<Item, Result>[], call: ReadCall) => Promise<unknown>;
  /**
   * The unsent batches by operation (null if shared by all operations), then by read mode. The map is replaced for
   * each wave, not cleared, to spare the garbage collector: see `tarantool/swap-remove-set.ts`.
   */
  #batches = new Map<StoreOperation | null, Map<string, Batch<Item, Result>>>();

  /** `run` settles each read. If it rejects, so do all reads that it has not settled. */
  constructor(
    replicaSet: Pick<ReplicaSetObserver, 'view'>,
    run: (reads: readonly PendingRead<Item, Result>[], call: ReadCall) => Promise<unknown>,
  ) {
    this.#replicaSet = replicaSet;
    this.#run = run;
  }

  /** Adds a read to the next batch, and resolves to its result. `key` must be the same for equal items. */
  read(key: string | number, item: Item, mode: ReadMode, operation: StoreOperation): Promise<Result> {
    // Checked here, because a call that several operations share ignores their signals.
    if (operation.signal?.aborted === true)
      return Promise.reject(new CancelledError('The operation was canceled'));
    const { operations, reads, results } = this.#findOrStartBatch(mode, operation);
    if (operations.at(-1) !== operation) operations.push(operation);
    const known = results.get(key);
    if (known !== undefined) return known;
    const result = new Promise<Result>((resolve, reject) => reads.push({ item, operation, resolve, reject }));
    results.set(key, result);
    return result;
  }

  /** Returns the batch that a read joins. The first batch of a wave schedules the sending of all batches. */
  #findOrStartBatch(mode: ReadMode, operation: StoreOperation): Batch<Item, Result> {
    // Unlike a plain callback, `then` keeps the async context, so the calls belong to the trace of the first operation.
    if (this.#batches.size === 0) void new Promise<void>(joinWave).then(() => this.#sendBatches());
    const owner = this.#replicaSet.view.leader === null ? operation : null;
    let byMode = this.#batches.get(owner);
    if (byMode === undefined) this.#batches.set(owner, (byMode = new Map()));
    const modeKey = toReadModeKey(mode);
    let batch = byMode.get(modeKey);
    if (batch === undefined) {
      batch = { mode, operations: [], reads: [], results: new Map() };
      byMode.set(modeKey, batch);
    }
    return batch;
  }

  #sendBatches(): void {
    const batches = this.#batches;
    this.#batches = new Map();
    for (const byMode of batches.values()) for (const batch of byMode.values()) void this.#runBatch(batch);
  }

  async #runBatch({ mode, operations, reads }: Batch<Item, Result>): Promise<void> {
    try {
      await this.#run(reads, { mode, ...combineCallOptions(operations) });
    } catch (error) {
      for (const { reject } of reads) reject(error);
    }
  }
}

/** Resolves a read, or rejects it if the result takes its operation over the limit of bytes. */
export function settleWithinByteLimit<Result>(
  read: PendingRead<unknown, Result>,
  result: Result,
  bytes: number,
): void {
  const error = chargeResponseBytes(read.operation, bytes);
  if (error === null) read.resolve(result);
  else read.reject(error);
}

/** A shared call has the latest deadline, and is not canceled when only one of its clients disconnects. */
export function combineCallOptions(operations: readonly StoreOperation[]): StoreOperation {
  let deadlineAt = -Infinity;
  let signal = operations[0]?.signal ?? null;
  for (const operation of operations) {
    deadlineAt = Math.max(deadlineAt, operation.deadlineAt);
    if (operation.signal !== signal) signal = null;
  }
  return { deadlineAt, signal };
}
