import { randomUUID } from 'node:crypto';
import type { OpenRunPlace } from '../../query/write.js';

/** A transaction that replays fewer steps than this leaves nothing open on the leader. */
const freeSteps = 32;
/** A run is opened when replays have cost this multiple of opening it. So a run that is always lost adds at most half to their cost. */
const openingFactor = 2;
/** Replays explain a timeout only if they have applied each step this often, on average. */
const minRepetitionsToBlame = 5;

export type OpenRunState = 'open' | 'closed' | 'unsupported';

/** Counts what the dry runs of one transaction replay, and decides when a dry run stays open instead: write/open_runs.lua. */
export class Replays {
  /** The run that the leader has kept open after its last call. */
  #openRun: { readonly id: string; readonly stepCount: number } | null = null;
  #canStayOpen = true;
  #stepsSinceOpenRun = 0;
  #totalSteps = 0;
  #totalMs = 0;

  get openRunId(): string | undefined {
    return this.#openRun?.id;
  }

  /** Returns the open run for reads after `stepCount` steps, which can be a new run. Null if the reads get a dry run of their own. */
  choosePlace(stepCount: number): OpenRunPlace | null {
    if (this.#openRun !== null) {
      const { id, stepCount: from } = this.#openRun;
      return from <= stepCount ? { id, from, to: stepCount } : null;
    }
    const isWorthOpening = this.#stepsSinceOpenRun >= freeSteps + openingFactor * stepCount;
    return this.#canStayOpen && isWorthOpening ? { id: randomUUID(), from: 0, to: stepCount } : null;
  }

  /** Notes what has become of an open run in a call. */
  noteOpenRun({ id, to }: OpenRunPlace, state: OpenRunState): void {
    this.#openRun = state === 'open' ? { id, stepCount: to } : null;
    this.#canStayOpen = state !== 'unsupported';
    this.#stepsSinceOpenRun = 0;
  }

  noteReplay(stepCount: number, durationMs: number): void {
    this.#stepsSinceOpenRun += stepCount;
    this.#totalSteps += stepCount;
    this.#totalMs += durationMs;
  }

  /** Returns the cause and the remedy if replays have taken much of the time of a transaction with so many steps, or else null. */
  explainTimeout(stepCount: number, elapsedMs: number): string | null {
    const areMany = this.#totalSteps >= freeSteps + minRepetitionsToBlame * stepCount;
    if (!areMany || this.#totalMs < elapsedMs / 3) return null;

    const reason = this.#canStayOpen
      ? 'Other transactions have kept the leader from caching those writes'
      : 'The leader caches those writes only on Tarantool 3, and only while each read examines few rows';
    return `It reads its own writes in a loop, so the leader has repeated all earlier writes for each read. ${reason}. Index the fields of its filters, read before you write, or use get`;
  }
}
