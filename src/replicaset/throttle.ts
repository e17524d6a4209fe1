import type { Clock } from '../base/clock.js';
import { type FailedKeys, FastLane } from '../base/fast-lane.js';
import type { QueueName } from '../base/queues.js';
import { WaitList, type GiveUpReason, type WaitLimits } from './wait-list.js';

/** The rest of a waiter's time is a reserve: an overtaken backlog is served in smaller batches, and so shrinks more slowly than before. */
const plannedWaitShare = 0.6;
/** A client that leaves after this wait has probably timed out, and retries. */
const minWaitToGiveUpMs = 1_000;

interface ThrottleOptions {
  readonly name: QueueName;
  readonly clock: Clock;
  readonly slots: number;
  readonly failedKeys: FailedKeys;
  /** While requests overtake the backlog, the backlog gets a slot only if this returns true. */
  readonly hasSpareCapacity: () => boolean;
  /** Returns the number of requests that have passed this queue and are unfinished. A backlog that only moves on has not shrunk. */
  readonly countPassed: () => number;
}

export interface ThrottledRequest extends WaitLimits {
  /** The idempotency key, by which a retry is recognized. */
  readonly key: string | null;
  /** True if the client has said that the request is a retry. */
  readonly isDeclaredRetry?: boolean;
}

type ThrottleResult = 'acquired' | GiveUpReason;

interface Waiter extends ThrottledRequest {
  readonly queuedAt: number;
  readonly resolve: (result: ThrottleResult) => void;
}

/** A semaphore whose waiters have deadlines. They get their slots in order, except after an overload: base/fast-lane.ts. */
export class Throttle {
  readonly #options: ThrottleOptions;
  readonly #waiters: WaitList<Waiter>;
  /** The waiters that go first. The others are the backlog. */
  readonly #overtaking = new Set<Waiter>();
  #fastLane = new FastLane();
  #usedSlots = 0;

  constructor(options: ThrottleOptions) {
    this.#options = options;
    this.#waiters = new WaitList(options.name, options.clock, (waiter, reason) => this.#fail(waiter, reason));
  }

  get usedSlots(): number {
    return this.#usedSlots;
  }

  get waitingCount(): number {
    return this.#waiters.size;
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
      const waiter: Waiter = { key, deadlineAt, signal, queuedAt: now, resolve };
      this.#waiters.add(waiter);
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
    if (!isRetry && this.#waiters.has(waiter) && this.#fastLane.tryEnter(clock.now()))
      this.#overtaking.add(waiter);
    this.#grantSlots();
  }

  #grantSlots(): void {
    const { clock, slots, hasSpareCapacity } = this.#options;
    for (const waiter of this.#overtaking) {
      if (this.#usedSlots >= slots) return;
      this.#grantSlot(waiter);
    }

    for (const waiter of this.#waiters) {
      if (this.#usedSlots >= slots) return;
      const now = clock.now();
      if (this.#fastLane.isInUse(now) && !hasSpareCapacity()) return;
      this.#fastLane.noteBacklogMove(now);
      this.#grantSlot(waiter);
    }
  }

  #grantSlot(waiter: Waiter): void {
    this.#waiters.delete(waiter);
    this.#overtaking.delete(waiter);
    this.#usedSlots += 1;
    waiter.resolve('acquired');
  }

  #fail(waiter: Waiter, reason: GiveUpReason): void {
    const { clock, failedKeys } = this.#options;
    const { key, queuedAt } = waiter;
    this.#overtaking.delete(waiter);
    waiter.resolve(reason);

    const now = clock.now();
    if (reason === 'cancelled' && now - queuedAt < minWaitToGiveUpMs) return;
    this.#fastLane.noteFailure(now);
    if (key !== null) failedKeys.add(key);
  }
}
