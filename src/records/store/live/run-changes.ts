import { createTimeoutSignal } from '../../../base/clock.js';
import { unknownLogEnd } from '../../query/position.js';
import { concatLists } from '../lists.js';
import type { FollowedSpace } from './followed-space.js';
import { isInGap, type LogGap } from './log-gaps.js';
import type { RecentChange, RecentChanges } from './recent-changes.js';
import type { Watch } from './watch.js';

/** How long a run waits for log entries. The gateway normally gets them within milliseconds of their commit. */
const logTimeoutMs = 1_000;

interface Recording {
  readonly recentChanges: RecentChanges;
  readonly startOffset: number;
}

/** The changes of the followed spaces that have arrived since one run of a live query began. */
export class RunChanges {
  readonly #recordings: readonly Recording[];

  /** Starts to record. `close` must be called. */
  constructor(followedSpaces: readonly FollowedSpace[]) {
    this.#recordings = followedSpaces.map(({ recentChanges }) => ({
      recentChanges,
      startOffset: recentChanges.startRecording(),
    }));
  }

  close(): void {
    for (const { recentChanges } of this.#recordings) recentChanges.stopRecording();
  }

  /** True if a change affects one of the watches, or if some changes are unknown. */
  mayAffect(watches: readonly Watch[]): boolean {
    if (!this.#isComplete()) return true;
    if (watches.length === 0) return false;
    return this.#list().some((change) => affectsAny(change, watches));
  }

  /** Resolves to true if all changes in the gaps are known, and no change affects the read that its gap belongs to. */
  async areGapsHarmless(gaps: readonly LogGap[]): Promise<boolean> {
    if (gaps.some(({ from }) => from === unknownLogEnd)) return false;

    const unreadGaps = gaps.filter(({ followedSpace, shard, to }) => !followedSpace.hasReached(shard, to));
    if (unreadGaps.length > 0) {
      const haveArrived = await waitForEntries(unreadGaps);
      if (!haveArrived) return false;
    }
    if (!this.#isComplete()) return false;

    const changes = this.#list();
    const hasAffectingChange = (gap: LogGap) =>
      changes.some((change) => isInGap(change, gap) && affectsAny(change, gap.watches));
    return !gaps.some(hasAffectingChange);
  }

  #isComplete(): boolean {
    return this.#recordings.every(({ recentChanges, startOffset }) => recentChanges.hasAllSince(startOffset));
  }

  #list(): readonly RecentChange[] {
    const changesBySpace = this.#recordings.map(({ recentChanges, startOffset }) =>
      recentChanges.listSince(startOffset),
    );
    return concatLists(changesBySpace);
  }
}

/** Resolves to true when the gateway has read all log entries of the gaps, or to false after the timeout. */
async function waitForEntries(gaps: readonly LogGap[]): Promise<boolean> {
  const done = new AbortController();
  const signal = createTimeoutSignal(logTimeoutMs, done.signal);
  try {
    for (const { followedSpace, shard, to } of gaps) await followedSpace.waitForEntry(shard, to, signal);
    return true;
  } catch {
    return false;
  } finally {
    // Clears the timer of the timeout.
    done.abort();
  }
}

const affectsAny = (change: RecentChange, watches: readonly Watch[]): boolean =>
  watches.some((watch) => watch.space === change.space && watch.isAffectedBy(change));
