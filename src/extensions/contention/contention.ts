import { randomUUID } from 'node:crypto';
import type { FailedKeys } from '../../base/fast-lane.js';
import { noteWait } from '../../base/queues.js';
import { refuseAsOverloaded } from '../../replicaset/errors.js';
import type { ShiftKeeper } from '../../replicaset/shift-keeper.js';
import { Pipeline } from './pipeline.js';
import { Shifts, type Seat } from './shifts.js';
import { TurnQueue } from './turns.js';

/** The median of this many durations ignores two outliers, such as turns during a failover. */
const keptDurations = 5;
/** If no call has committed or seen another write for this long after a usual turn, the cluster is blamed, and not contention. */
const stallMs = 1_000;
/** As many as can wait for a leader by default. */
const maxWaitingCalls = 10_000;

/** What the serializable calls of a gateway know about each other. */
export class Contention {
  /** Tells the leader which calls wait for each other in `turns`. */
  readonly gatewayId = randomUUID();
  readonly turns = new TurnQueue();
  readonly pipeline = new Pipeline();
  readonly failedKeys: FailedKeys;
  readonly #shiftKeeper: ShiftKeeper;
  readonly #shiftsBySpace = new Map<string, Shifts>();
  readonly #durationsByOperation = new Map<string, readonly number[]>();
  #progressAt = -Infinity;
  #waitingCount = 0;

  constructor(failedKeys: FailedKeys, shiftKeeper: ShiftKeeper) {
    this.failedKeys = failedKeys;
    this.#shiftKeeper = shiftKeeper;
  }

  joinShift(space: string): Seat {
    const shifts = this.#shiftsBySpace.getOrInsertComputed(
      space,
      () => new Shifts(this.#shiftKeeper, { gateway: this.gatewayId, space }),
    );
    return shifts.join();
  }

  /** Settles like `wait`. Rejects with OverloadedError if too many calls wait. */
  async limitWaiting(wait: () => Promise<void>): Promise<void> {
    if (this.#waitingCount >= maxWaitingCalls) throw refuseAsOverloaded('turns');
    this.#waitingCount += 1;
    const noteEndOfWait = noteWait('turns');
    try {
      await wait();
    } finally {
      noteEndOfWait();
      this.#waitingCount -= 1;
    }
  }

  /** Notes that a call has committed, or has seen another write. */
  noteProgress(now: number): void {
    this.#progressAt = now;
  }

  isStalled(now: number): boolean {
    const usualDurations = Array.from(this.#durationsByOperation.keys(), (name) => this.estimateTurnMs(name));
    return now - this.#progressAt > stallMs + Math.max(0, ...usualDurations);
  }

  noteTurn(operation: string, durationMs: number): void {
    const earlier = this.#durationsByOperation.get(operation) ?? [];
    this.#durationsByOperation.set(operation, [...earlier, durationMs].slice(-keptDurations));
  }

  /** Returns how long a call of this operation usually needs once it has its turn, or 0 if that is unknown. */
  estimateTurnMs(operation: string): number {
    const sorted = this.#durationsByOperation.get(operation)?.toSorted((a, b) => a - b) ?? [];
    return sorted[Math.floor((sorted.length - 1) / 2)] ?? 0;
  }
}
