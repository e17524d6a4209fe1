/*
 * Ends an overload when its cause ends. A queue that serves in order stays slow for everybody until it has worked off its backlog, which
 * takes far longer than the surge did. So new requests may overtake a long backlog, which then gets only the spare capacity.
 *
 * | state | new requests | entered when |
 * | --- | --- | --- |
 * | unneeded | queue up | at first; the owner replaces the lane when its queue is empty |
 * | open | overtake | a request has run out of time in the queue, or the backlog shrinks so fast that it has time to spare |
 * | closed | queue up, for `closedMs` at most | the backlog has lacked its share for `maxStarvedMs`, and does not shrink |
 *
 * A starved backlog shows that there is no spare capacity, as with many clients that each wait for their response. Overtaking would then only
 * make the oldest requests fail.
 */

/** The share of the backlog is a tenth of the requests that are served. Clients that wait for their responses leave it far less. */
const overtakersPerMove = 9;
/** Far longer than the bursts of a usual load. */
const maxStarvedMs = 1_000;
/** A slow queue serves so few requests in that time that up to this many can exceed their share by chance. */
const maxChanceExcess = 16;
/** Without spare capacity, overtaking thus prolongs the other waits by about a third. */
const closedMs = 4_000;
/** Long enough to tell a shrinking backlog from chance. */
const samplingMs = 1_000;
/** A smaller fall below the shortest length so far can be chance. */
const minShrinkShare = 0.03;
/** A pause of the garbage collector can spoil one sample, but not two. */
const maxMsWithoutShrinking = 2.5 * samplingMs;

/** The idempotency keys of the requests that have given up in a queue. Their retries are a part of the backlog, and must not overtake. */
export interface FailedKeys {
  add(key: string): void;
  /** Never rejects. */
  has(key: string): Promise<boolean>;
}

/** Decides which requests overtake the backlog of one queue. */
export class FastLane {
  #opensAt = Infinity;
  /** The number of requests that have overtaken beyond their share, and when it was last 0. */
  #excess = 0;
  #balancedAt = -Infinity;
  #lastEnteredAt = -Infinity;
  /** The shortest queue since the lane has opened, and when the queue has shrunk to that length. */
  #shortest = { length: Infinity, at: -Infinity };
  #lastSample: { readonly length: number; readonly at: number } | null = null;

  isOpen(now: number): boolean {
    return now >= this.#opensAt;
  }

  /** True while requests overtake. The backlog should then start only so much work that these requests stay fast. */
  isInUse(now: number): boolean {
    return this.isOpen(now) && now - this.#lastEnteredAt < samplingMs;
  }

  /** Returns true if a new request overtakes the backlog. Closes the lane if the backlog starves. */
  tryEnter(now: number): boolean {
    if (!this.isOpen(now)) return false;
    if (this.#isBacklogStarved(now)) {
      this.#excess = 0;
      this.#opensAt = now + closedMs;
      return false;
    }
    this.#excess += 1;
    this.#lastEnteredAt = now;
    return true;
  }

  /** Notes that a request has reached the head of the queue without overtaking. */
  noteBacklogMove(now: number): void {
    this.#excess = Math.max(0, this.#excess - overtakersPerMove);
    if (this.#excess === 0) this.#balancedAt = now;
  }

  /**
   * Notes the length of the queue. It shrinks by the spare capacity, which is what the backlog gets while new requests overtake. So if
   * it will be empty within `allowedWaitMs`, overtaking makes no request fail.
   */
  noteLength(length: number, { now, allowedWaitMs }: { now: number; allowedWaitMs: number }): void {
    const last = this.#lastSample;
    if (last !== null && now - last.at < samplingMs) return;
    this.#lastSample = { length, at: now };
    if (!this.isOpen(now)) this.#shortest = { length: Infinity, at: -Infinity };
    if (last === null || length >= last.length) return;

    const shrinkPerMs = (last.length - length) / (now - last.at);
    if (length / shrinkPerMs < allowedWaitMs) this.#opensAt = Math.min(this.#opensAt, now);
    const lengthToBeat = (1 - minShrinkShare) * Math.min(this.#shortest.length, last.length);
    if (length < lengthToBeat) this.#shortest = { length, at: now };
  }

  /** Notes that a request has run out of time. The backlog then cannot be served in order either, so the failure counts for its share. */
  noteFailure(now: number): void {
    if (this.#opensAt === Infinity) this.#opensAt = now;
    this.noteBacklogMove(now);
  }

  /** A backlog can shrink without its share: its head can be in a later queue, and its retries can pass for new requests. */
  #isBacklogStarved(now: number): boolean {
    const lacksShare = now - this.#balancedAt > maxStarvedMs && this.#excess > maxChanceExcess;
    const isShrinking = now - this.#shortest.at < maxMsWithoutShrinking;
    return lacksShare && !isShrinking;
  }
}
