import { CancelledError } from '../../replicaset/errors.js';
import type { ReplicaSetObserver } from '../../replicaset/replica-set.js';
import { joinWave } from '../../base/waves.js';
import type { ReadCall } from '../protocol/reads.js';
import { keyOfReadMode, type ReadMode } from '../query/read-mode.js';
import type { Operation } from './operation.js';

/** A read that waits for its batch. Equal reads of several operations share one. */
export interface PendingRead<T, R> {
  readonly item: T;
  /** The first operation that requested it. */
  readonly operation: Operation;
  readonly resolve: (result: R) => void;
  readonly reject: (error: unknown) => void;
}

interface Batch<T, R> {
  readonly mode: ReadMode;
  readonly operations: Operation[];
  readonly reads: PendingRead<T, R>[];
  /** By the key of the item. */
  readonly results: Map<string | number, Promise<R>>;
}

/**
 * Collects the reads of all operations of one wave (waves.ts), and runs them together; equal reads run once. The call is
 * sent after the last read was requested, so no result is older than its request.
 *
 * Without a leader, each operation has its own batch: it needs its own entry in the request queue, which is removed if its client
 * disconnects.
 */
export class Batcher<T, R> {
  readonly #replicaSet: Pick<ReplicaSetObserver, 'view'>;
  readonly #run: (reads: readonly PendingRead<T, R>[], call: ReadCall) => Promise<unknown>;
  /** By operation, or null for all, and by read mode. New for each turn: see `tarantool/swap-remove-set.ts`. */
  #batches = new Map<Operation | null, Map<string, Batch<T, R>>>();

  /** `run` settles each read. If it rejects, so do all reads that it has not settled. */
  constructor(
    replicaSet: Pick<ReplicaSetObserver, 'view'>,
    run: (reads: readonly PendingRead<T, R>[], call: ReadCall) => Promise<unknown>,
  ) {
    this.#replicaSet = replicaSet;
    this.#run = run;
  }

  /** `key` is the same for equal items. */
  read(key: string | number, item: T, mode: ReadMode, operation: Operation): Promise<R> {
    // A call that it shared with other operations would not be canceled.
    if (operation.signal?.aborted === true)
      return Promise.reject(new CancelledError('The operation was canceled'));
    const { operations, reads, results } = this.#batchFor(mode, operation);
    if (operations.at(-1) !== operation) operations.push(operation);
    const known = results.get(key);
    if (known !== undefined) return known;
    const result = new Promise<R>((resolve, reject) => reads.push({ item, operation, resolve, reject }));
    results.set(key, result);
    return result;
  }

  #batchFor(mode: ReadMode, operation: Operation): Batch<T, R> {
    // The promise keeps the trace of the first operation.
    if (this.#batches.size === 0) void new Promise<void>(joinWave).then(() => this.#send());
    const owner = this.#replicaSet.view.leader === null ? operation : null;
    let byMode = this.#batches.get(owner);
    if (byMode === undefined) this.#batches.set(owner, (byMode = new Map()));
    const modeKey = keyOfReadMode(mode);
    let batch = byMode.get(modeKey);
    if (batch === undefined) {
      batch = { mode, operations: [], reads: [], results: new Map() };
      byMode.set(modeKey, batch);
    }
    return batch;
  }

  #send(): void {
    const batches = this.#batches;
    this.#batches = new Map();
    for (const byMode of batches.values()) for (const batch of byMode.values()) void this.#settle(batch);
  }

  async #settle({ mode, operations, reads }: Batch<T, R>): Promise<void> {
    try {
      await this.#run(reads, { mode, ...combine(operations) });
    } catch (error) {
      for (const { reject } of reads) reject(error);
    }
  }
}

/** A shared call has the latest deadline, and is not canceled when only one of its clients disconnects. */
function combine(operations: readonly Operation[]): Operation {
  let deadlineAt = -Infinity;
  let signal = operations[0]?.signal ?? null;
  for (const operation of operations) {
    deadlineAt = Math.max(deadlineAt, operation.deadlineAt);
    if (operation.signal !== signal) signal = null;
  }
  return { deadlineAt, signal };
}
