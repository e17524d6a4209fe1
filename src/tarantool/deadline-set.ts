import type { Clock } from '../base/clock.js';
import { SwapRemoveSet, type Indexed } from './swap-remove-set.js';

/** The longest delay of a Node timer; a longer one would fire immediately. */
const maxDelayMs = 2 ** 31 - 1;

/**
 * A set of members with deadlines and one timer for all: most calls are answered long before their deadline, and setting and
 * clearing a timer for each would cost too much. A timer whose member is gone is not cleared.
 *
 * When the timer fires, all members are checked. Timers are at least a millisecond apart, which limits this work.
 */
export class DeadlineSet<T extends Indexed & { readonly deadlineAt: number }> {
  readonly #members = new SwapRemoveSet<T>();
  readonly #clock: Clock;
  readonly #onExpired: (expired: readonly T[]) => void;
  #cancelTimer = (): void => {};
  #timerAt = Infinity;

  /** `onExpired` gets the members that were removed at their deadline; never an empty list. */
  constructor(clock: Clock, onExpired: (expired: readonly T[]) => void) {
    this.#clock = clock;
    this.#onExpired = onExpired;
  }

  add(member: T): void {
    this.#members.add(member);
    if (member.deadlineAt < this.#timerAt) this.#arm(member.deadlineAt);
  }

  /** Returns false if it is not a member. */
  delete(member: T): boolean {
    return this.#members.delete(member);
  }

  /** Removes and returns all members, and clears the timer. */
  drain(): readonly T[] {
    const members = this.#members.all();
    for (const member of members) this.#members.delete(member);
    this.#disarm();
    return members;
  }

  #arm(at: number): void {
    this.#disarm();
    this.#timerAt = at;
    const delayMs = Math.min(Math.max(Math.ceil(at - this.#clock.now()), 1), maxDelayMs);
    this.#cancelTimer = timeoutAfterIo(delayMs, () => this.#expire());
  }

  #disarm(): void {
    this.#cancelTimer();
    this.#timerAt = Infinity;
  }

  #expire(): void {
    this.#timerAt = Infinity;
    const now = this.#clock.now();
    const expired: T[] = [];
    let earliest = Infinity;
    for (const member of this.#members.all()) {
      if (member.deadlineAt <= now) expired.push(member);
      else earliest = Math.min(earliest, member.deadlineAt);
    }
    for (const member of expired) this.#members.delete(member);
    // Before the callback, which can drain the set.
    if (earliest < Infinity) this.#arm(earliest);
    if (expired.length > 0) this.#onExpired(expired);
  }
}

/**
 * Calls back after `delayMs` and one more read of the sockets: if this process was busy for a while, its timers fire before it
 * reads data that has arrived in time. Returns a function that cancels it.
 */
export function timeoutAfterIo(delayMs: number, callback: () => void): () => void {
  let afterIo: NodeJS.Immediate | undefined;
  const timer = setTimeout(() => {
    afterIo = setImmediate(callback);
  }, delayMs);
  return () => {
    clearTimeout(timer);
    clearImmediate(afterIo);
  };
}
