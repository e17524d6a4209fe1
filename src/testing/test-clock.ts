import { setTimeout as delay } from 'node:timers/promises';
import type { MovedTime } from './moved-time.js';
import { removeExpiredRowsScript, setClockScript } from './task-scripts.js';
import type { TestCluster } from './test-cluster.js';

/** A timer can fire up to a millisecond early, so this pause surely reaches the next millisecond. */
const nextMillisecondMs = 2;

/** Moves the time of a test, in this process and on the nodes. Call one method at a time. All reject with OperatorError. */
export class TestClock {
  readonly #time: MovedTime;
  readonly #cluster: TestCluster;

  constructor(time: MovedTime, cluster: TestCluster) {
    this.#time = time;
    this.#cluster = cluster;
  }

  /** Moves the clock, and removes the rows that have expired by then. */
  async advance(ms: number): Promise<void> {
    this.#time.advance(ms);
    // A change in the millisecond of the move would count as a change before the move.
    await delay(nextMillisecondMs);
    await this.restore();
    await this.#cluster.runOnLeaders(removeExpiredRowsScript);
  }

  async reset(): Promise<void> {
    if (this.#time.offsetMs > 0) await this.#setOffsetOfNodes(0);
    this.#time.reset();
  }

  /** Must follow the restart of a node, which forgets the offset of its clock. */
  async restore(): Promise<void> {
    if (this.#time.offsetMs > 0) await this.#setOffsetOfNodes(this.#time.offsetMs);
  }

  #setOffsetOfNodes(offsetMs: number): Promise<void> {
    const offsets = { tasks: offsetMs, stamps: offsetMs };
    return this.#cluster.runOnAllNodes(setClockScript, offsets);
  }
}
