import type { Clock } from '../base/clock.js';
import { type FailedKeys, FastLane } from '../base/fast-lane.js';
import { DeadlineSet } from '../tarantool/deadline-set.js';
import type { SwapRemoveMember } from '../tarantool/swap-remove-set.js';
import type { CancelSignal } from './replica-set.js';

/** The rest of a waiter's time is a reserve: an overtaken backlog is served in smaller batches, and so shrinks more slowly than before. */
const plannedWaitShare = 0.6;
/** A client that leaves after this wait has probably timed out, and retries. */
const minWaitToGiveUpMs = 1_000;

interface ThrottleOptions {
  readonly clock: Clock;
  readonly slots: number;
  readonly failedKeys: FailedKeys;
  /** While requests overtake the backlog, the backlog gets a slot only if this returns true. */
  readonly hasSpareCapacity: () => boolean;
  /** Returns the number of requests that have passed this queue and are unfinished. A backlog that only moves on has not shrunk. */
  readonly countPassed: () => number;
}

export interface ThrottledRequest {
  /** The idempotency key, by which a retry is recognized. */
  readonly key: string | null;
  /** True if the client has said that the request is a retry. */
  readonly isDeclaredRetry?: boolean;
  /** The monotonic time at which the request stops waiting. */
  readonly deadlineAt: number;
  readonly signal: CancelSignal | null;
}

type ThrottleResult = 'acquired' | 'expired' | 'cancelled';

interface Waiter extends ThrottledRequest, SwapRemoveMember {
  readonly queuedAt: number;
  readonly resolve: (result: ThrottleResult) => void;
  readonly onAbort: () => void;
}

/** A semaphore whose waiters have deadlines. They get their slots in order, except after an overload: base/fast-lane.ts. */
export class Throttle {
  readonly #options: ThrottleOptions;
  readonly #backlog = new Set<Waiter>();
  readonly #overtaking = new Set<Waiter>();
  readonly #deadlines: DeadlineSet<Waiter>;
  #fastLane = new FastLane();
  #usedSlots = 0;

  constructor(options: ThrottleOptions) {
    this.#options = options;
    this.#deadlines = new DeadlineSet(options.clock, (waiters) => {
      for (const waiter of waiters) this.#endWait(waiter, 'expired');
    });
  }

  get usedSlots(): number {
    return this.#usedSlots;
  }

  get waitingCount(): number {
    return this.#backlog.size + this.#overtaking.size;
  }

  /** Takes a slot if one is free and nobody waits. */
  tryAcquire(): boolean {
    const isFree = this.waitingCount === 0 && this.#usedSlots < this.#options.slots;
    if (isFree) this.#usedSlots += 1;
    return isFree;
  }

  /** Waits for a slot. Never rejects. */
  acquire({ key, isDeclaredRetry = false, deadlineAt, signal }: ThrottledRequest): Promise<ThrottleResult> {
    if (signal?.aborted === true) return Promise.resolve('cancelled');
    if (this.waitingCount === 0) this.#fastLane = new FastLane();
    const now = this.#options.clock.now();
    this.#fastLane.noteLength(this.waitingCount + this.#options.countPassed(), {
      now,
      allowedWaitMs: plannedWaitShare * (deadlineAt - now),
    });

    return new Promise((resolve) => {
      const onAbort = (): void => this.#endWait(waiter, 'cancelled');
      // The deadline set assigns `index`.
      const waiter: Waiter = { key, deadlineAt, signal, queuedAt: now, resolve, onAbort, index: -1 };
      this.#backlog.add(waiter);
      this.#deadlines.add(waiter);
      signal?.addEventListener('abort', onAbort);
      if (this.#fastLane.isOpen(now) && !isDeclaredRetry) void this.#overtakeUnlessRetry(waiter);
      else this.#grantSlots();
    });
  }

  release(count = 1): void {
    this.#usedSlots -= count;
    if (this.waitingCount > 0) this.#grantSlots();
  }

  async #overtakeUnlessRetry(waiter: Waiter): Promise<void> {
    const { clock, failedKeys } = this.#options;
    const isRetry = waiter.key !== null && (await failedKeys.has(waiter.key));
    if (!isRetry && this.#backlog.has(waiter) && this.#fastLane.tryEnter(clock.now())) {
      this.#backlog.delete(waiter);
      this.#overtaking.add(waiter);
    }
    this.#grantSlots();
  }

  #grantSlots(): void {
    const { clock, slots, hasSpareCapacity } = this.#options;
    for (const waiter of this.#overtaking) {
      if (this.#usedSlots >= slots) return;
      this.#endWait(waiter, 'acquired');
    }

    for (const waiter of this.#backlog) {
      if (this.#usedSlots >= slots) return;
      const now = clock.now();
      if (this.#fastLane.isInUse(now) && !hasSpareCapacity()) return;
      this.#fastLane.noteBacklogMove(now);
      this.#endWait(waiter, 'acquired');
    }
  }

  #endWait(waiter: Waiter, result: ThrottleResult): void {
    this.#backlog.delete(waiter);
    this.#overtaking.delete(waiter);
    this.#deadlines.delete(waiter);
    // A running timer would keep a stopped gateway alive.
    if (this.waitingCount === 0) this.#deadlines.drain();
    waiter.signal?.removeEventListener('abort', waiter.onAbort);
    if (result === 'acquired') this.#usedSlots += 1;
    else this.#noteFailure(waiter, result);
    waiter.resolve(result);
  }

  #noteFailure({ key, queuedAt }: Waiter, result: ThrottleResult): void {
    const { clock, failedKeys } = this.#options;
    const now = clock.now();
    if (result === 'cancelled' && now - queuedAt < minWaitToGiveUpMs) return;
    this.#fastLane.noteFailure(now);
    if (key !== null) failedKeys.add(key);
  }
}
