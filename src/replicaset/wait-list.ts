import type { Clock } from '../base/clock.js';
import { noteWait, type QueueName } from '../base/queues.js';
import { DeadlineSet } from '../tarantool/deadline-set.js';
import type { SwapRemoveMember } from '../tarantool/swap-remove-set.js';
import type { CancelSignal } from './replica-set.js';

export interface WaitLimits {
  /** The monotonic time at which the request stops waiting. */
  readonly deadlineAt: number;
  /** Aborted when the client has cancelled. */
  readonly signal: CancelSignal | null;
}

export type GiveUpReason = 'expired' | 'cancelled';

interface Entry<Waiter> extends SwapRemoveMember {
  readonly waiter: Waiter;
  readonly deadlineAt: number;
  readonly onAbort: () => void;
  readonly noteEnd: () => void;
}

/** Waiters in the order of their arrival. Each is removed at its deadline, or when its client cancels, and is then passed to `onGiveUp`. */
export class WaitList<Waiter extends WaitLimits> {
  readonly #name: QueueName;
  readonly #onGiveUp: (waiter: Waiter, reason: GiveUpReason) => void;
  readonly #entries = new Map<Waiter, Entry<Waiter>>();
  readonly #deadlines: DeadlineSet<Entry<Waiter>>;

  constructor(name: QueueName, clock: Clock, onGiveUp: (waiter: Waiter, reason: GiveUpReason) => void) {
    this.#name = name;
    this.#onGiveUp = onGiveUp;
    this.#deadlines = new DeadlineSet(clock, (entries) => {
      for (const { waiter } of entries) this.giveUp(waiter, 'expired');
    });
  }

  get size(): number {
    return this.#entries.size;
  }

  has(waiter: Waiter): boolean {
    return this.#entries.has(waiter);
  }

  [Symbol.iterator](): Iterator<Waiter> {
    return this.#entries.keys();
  }

  add(waiter: Waiter): void {
    const { deadlineAt, signal } = waiter;
    const onAbort = (): void => this.giveUp(waiter, 'cancelled');
    // The deadline set assigns `index`.
    const entry = { waiter, deadlineAt, onAbort, noteEnd: noteWait(this.#name), index: -1 };
    this.#entries.set(waiter, entry);
    this.#deadlines.add(entry);
    signal?.addEventListener('abort', onAbort);
  }

  delete(waiter: Waiter): void {
    const entry = this.#entries.get(waiter);
    if (entry === undefined) return;

    this.#entries.delete(waiter);
    this.#deadlines.delete(entry);
    // A running timer would keep a stopped gateway alive.
    if (this.size === 0) this.#deadlines.drain();
    waiter.signal?.removeEventListener('abort', entry.onAbort);
    entry.noteEnd();
  }

  giveUp(waiter: Waiter, reason: GiveUpReason): void {
    this.delete(waiter);
    this.#onGiveUp(waiter, reason);
  }
}
