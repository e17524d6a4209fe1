import { joinWave } from '../../base/waves.js';
import type { ShiftAction, ShiftKeeper } from '../../replicaset/shift-keeper.js';

/*
 * A turn orders the calls of one gateway. If two gateways ran calls on a hot row at the same time, each commit of one would waste the runs of
 * the other. So the gateways work in shifts, as the threads of a cohort lock do: a quick call that has its turn runs only while its gateway has
 * the shift of that space. The leader gives out shifts in the order of the requests: write/shifts.lua.
 *
 * A gateway keeps its shift for as long as it has calls, and no other gateway asks. It then admits no further call, waits for the admitted
 * ones, and hands over. So a handover wastes no run, and a lone gateway waits for no shift while it is busy.
 */

/** For this long, a shift admits calls although another gateway waits. A handover costs two round trips. */
export const minShiftMs = 50;
/** A handover waits no longer for a call that has turned out to be slow. It must end within the lease of write/shifts.lua. */
export const maxHandoverMs = 250;

/** The part of one call in a shift. */
export interface Seat {
  /** Resolves when the call may run. Never rejects. */
  readonly admitted: Promise<void>;
  readonly isAdmitted: () => boolean;
  /** Must be called when the call has ended, or no longer waits. Idempotent. */
  readonly leave: () => void;
}

/** The calls that run in one shift. */
class Crew {
  readonly seats = new Set<Seat>();
  readonly #start = Promise.withResolvers<void>();
  #hasStarted = false;
  /** True if a call has joined since this was last reset. */
  hasNewCalls = false;
  #onEmpty: (() => void) | undefined;

  start(): void {
    this.#start.resolve();
    // A new call must not overtake those that have waited.
    setImmediate(() => (this.#hasStarted = true));
  }

  add(): Seat {
    const seat: Seat = {
      admitted: this.#start.promise,
      isAdmitted: () => this.#hasStarted,
      leave: () => {
        // The end of a turn begins the next one, whose call should still find this shift.
        if (this.seats.delete(seat) && this.seats.size === 0) joinWave(() => this.#reportIfEmpty());
      },
    };
    this.seats.add(seat);
    this.hasNewCalls = true;
    return seat;
  }

  /** Resolves when all calls have left, or after the time. */
  async waitUntilEmpty(timeoutMs: number): Promise<void> {
    if (this.seats.size === 0) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = setTimeout(resolve, timeoutMs);
    this.#onEmpty = resolve;
    await promise;
    clearTimeout(timer);
  }

  #reportIfEmpty(): void {
    if (this.seats.size === 0) this.#onEmpty?.();
  }
}

/** The shifts of this gateway in one space. */
export class Shifts {
  readonly #send: (action: ShiftAction) => ReturnType<ShiftKeeper>;
  /** The crew that new calls join. */
  #crew = new Crew();
  #isWorking = false;

  constructor(keeper: ShiftKeeper, names: { readonly gateway: string; readonly space: string }) {
    this.#send = (action) => keeper({ action, ...names });
  }

  join(): Seat {
    const seat = this.#crew.add();
    if (!this.#isWorking) void this.#workWhileCallsWait();
    return seat;
  }

  /** Never rejects. */
  async #workWhileCallsWait(): Promise<void> {
    this.#isWorking = true;
    while (this.#crew.seats.size > 0) {
      await this.#workOneShift();
      if (this.#crew.seats.size === 0) await this.#send('end');
    }
    this.#isWorking = false;
  }

  async #workOneShift(): Promise<void> {
    const crew = this.#crew;
    let { mayKeep } = await this.#send('take');
    crew.start();

    if (!mayKeep) await crew.waitUntilEmpty(minShiftMs);
    while (mayKeep && crew.hasNewCalls) {
      crew.hasNewCalls = false;
      ({ mayKeep } = await this.#send('keep'));
    }

    this.#crew = new Crew();
    await crew.waitUntilEmpty(maxHandoverMs);
  }
}
