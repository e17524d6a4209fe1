import type { Space } from '../../model/space.js';
import { getStampedMode } from '../../query/read-mode.js';
import type { StoreOperation } from '../operation.js';
import type { Reader } from '../reader.js';
import {
  isTemporaryOutage,
  liveRetryDelayMs,
  type FollowedSpace,
  type SpaceListener,
} from './followed-space.js';
import type { LiveScope } from './live-scope.js';
import { maxChangesPerRun } from './recent-changes.js';
import { LiveRun, type WatchedReads } from './run.js';
import type { Watch, WatchedChange } from './watch.js';

/*
 * How a live query works.
 *
 * A run (run.ts) is one execution of the query. Each read of a run has watches (watch.ts), which describe the rows that the read
 * depends on. A `FollowedSpace` reads the change log of one space for all queries, and reports each change that can affect a watch.
 *
 * | state | the query | a reported change | next state |
 * | --- | --- | --- | --- |
 * | `idle` | waits for a change, a new subscriber, or a change log that is not ready | schedules a run if it affects the result | `scheduled` |
 * | `scheduled` | waits for its timer, and then for its turn (pacer.ts) | is ignored, because the run will see it | `running`; `idle` if a log is not ready |
 * | `running` | executes | is kept, and tested against the new result | `idle` after publishing; otherwise `scheduled` |
 * | `closed` | has ended by `close` or by an error, from any state | is ignored | none |
 *
 * A run is repeated without publishing its result in three cases:
 * - The cluster was unavailable.
 * - The run has read a space whose log the query did not follow yet.
 * - The run is torn: its reads may have seen different states of the data. After `tornLimits`, the result is published anyway.
 *
 * After publishing, the query schedules the next run at once if the result is torn or outdated, or if a new subscriber waits.
 */

export interface LiveRequest<T> extends Pick<StoreOperation, 'observer'> {
  /** The spaces that the query is known to read. Its runs can reveal more. */
  readonly spaces: readonly Space[];
  /** Identifies the caller. The runs of different callers take turns. */
  readonly subject: string;
  /** The timeout of each run. */
  readonly timeoutMs: number;
  /** Until this time, the query waits for a leader that lacks the gateway's declaration of the spaces, as happens just after a release. */
  readonly waitsForNodesUntil?: number;
  /** Executes the query once, with all reads going through `reader`. */
  readonly execute: (reader: Pick<Reader, 'read'>, deadlineAt: number) => Promise<T>;
  /** Receives each result, also an unchanged one. Returns the size of the result in characters. */
  readonly onResult: (result: T, isSnapshot: boolean) => number;
  /** Called when an error has ended the query. */
  readonly onError: (error: unknown) => void;
}

interface RunOutcome<T> {
  readonly result: T;
  readonly reads: WatchedReads;
  /** True if all reads have seen one state of the data. */
  readonly isSnapshot: boolean;
}

/** The least time between the starts of two runs: 50 results a second are more than a screen shows. */
const minIntervalMs = 20;
/** A query with a failed read runs again within this time, because its result can differ without any change of the rows. */
const maxRetryDelayMs = 5_000;
/** Torn runs are repeated until they have reached both limits. */
const tornLimits = { runs: 3, ms: 1_000 };
/** This many reads, or characters of a result, cost as much as a small query, which has the weight 1. */
const weightUnit = { reads: 5, characters: 4_000 };

/** Runs a query, and again whenever its result can differ. Runs never overlap, so no result is older than the previous one. */
export class LiveQuery<T> implements SpaceListener {
  readonly #scope: LiveScope;
  readonly #request: LiveRequest<T>;
  #state: 'closed' | 'idle' | 'running' | 'scheduled' = 'idle';

  #followedSpaces: readonly FollowedSpace[] = [];
  /** Makes the nodes report with each reply where the logs of the followed spaces end. */
  #readMode = getStampedMode([]);
  /** The reads of the last run. */
  #reads: WatchedReads = new Map();
  /** The watches of `#reads`. */
  #watches: readonly Watch[] = [];
  /** The watches that are in an index, each with the function that removes it from there. */
  readonly #indexedWatches = new Map<Watch, () => void>();
  /** The changes that an index has reported during the current run. Whether they matter depends on the result of the run. */
  readonly #deferredChanges: { readonly watch: Watch; readonly change: WatchedChange }[] = [];

  /** True if a new subscriber waits for a run. */
  #isRefreshRequested = false;
  #hasResult = false;
  #runStartedAt = -Infinity;
  /** The number and the total duration of the torn runs since the last result. */
  readonly #torn = { runs: 0, ms: 0 };
  /** When the first run began that has failed in the current outage of the cluster. Null without an outage. */
  #outageStartedAt: number | null = null;
  /** The estimated cost of a run. The pacer limits the total weight that starts together. */
  #weight = 1;
  /** True if the last run has needed a long scan or many replies. */
  #hasLongReads = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(scope: LiveScope, request: LiveRequest<T>) {
    this.#scope = scope;
    this.#request = request;
    this.#followSpaces(request.spaces);
  }

  get waitsForNodes(): boolean {
    const { waitsForNodesUntil = -Infinity } = this.#request;
    return this.#scope.environment.clock.now() < waitsForNodesUntil;
  }

  /** Asks for a run that begins after this call. */
  refresh(): void {
    this.#isRefreshRequested = true;
    this.invalidate();
  }

  /** Schedules a run if the query is idle. */
  invalidate(): void {
    if (this.#state !== 'idle') return;
    const earliestStartAt = this.#runStartedAt + minIntervalMs;
    this.#scheduleRun(earliestStartAt - this.#scope.environment.clock.now());
  }

  considerChange(watch: Watch, change: WatchedChange): void {
    if (this.#state === 'idle' && watch.isAffectedBy(change)) {
      this.invalidate();
    } else if (this.#state === 'running' && this.#deferredChanges.length < maxChangesPerRun) {
      this.#deferredChanges.push({ watch, change });
    }
  }

  fail(error: unknown): void {
    this.close();
    this.#request.onError(error);
  }

  close(): void {
    this.#state = 'closed';
    clearTimeout(this.#timer);
    for (const removeFromIndex of this.#indexedWatches.values()) removeFromIndex();
    for (const followedSpace of this.#followedSpaces) this.#scope.unfollow(followedSpace, this);
    this.#indexedWatches.clear();
    this.#followedSpaces = [];
  }

  /** Starts to follow the spaces that are not followed yet. */
  #followSpaces(spaces: readonly Space[]): void {
    const newSpaces = new Set(spaces.filter((space) => this.#findFollowedSpace(space) === undefined));
    if (newSpaces.size === 0) return;

    const newlyFollowed = Array.from(newSpaces, (space) => this.#scope.follow(space, this));
    this.#followedSpaces = [...this.#followedSpaces, ...newlyFollowed];
    this.#readMode = getStampedMode(this.#followedSpaces.map(({ space }) => space.name));
  }

  #findFollowedSpace(space: Space): FollowedSpace | undefined {
    return this.#followedSpaces.find((followedSpace) => followedSpace.space === space);
  }

  #scheduleRun(delayMs: number): void {
    this.#state = 'scheduled';
    clearTimeout(this.#timer);
    if (delayMs > 0) this.#timer = setTimeout(() => this.#enqueueRun(), delayMs);
    else this.#enqueueRun();
  }

  #enqueueRun(): void {
    const { pacers } = this.#scope;
    const pacer = this.#hasLongReads ? pacers.long : pacers.short;
    // Each caller has two queues, so that a first result does not wait behind all updates of the caller's other queries.
    const queueKind = this.#isRefreshRequested ? 'first' : 'update';
    pacer.add({
      owner: `${queueKind} ${this.#request.subject}`,
      weight: this.#weight,
      run: () => this.#run().catch((error: unknown) => this.fail(error)),
    });
  }

  async #run(): Promise<void> {
    if (this.#state !== 'scheduled') return;
    if (!this.#followedSpaces.every(({ isReady }) => isReady)) {
      // A followed space calls `invalidate` when it becomes ready.
      this.#state = 'idle';
      return;
    }

    const { reader, spaces, clock } = this.#scope.environment;
    this.#state = 'running';
    this.#runStartedAt = clock.now();
    this.#isRefreshRequested = false;
    const deadlineAt = this.#runStartedAt + this.#request.timeoutMs;
    const runScope = {
      reader,
      spaces,
      followedSpaces: this.#followedSpaces,
      mode: this.#readMode,
      deadlineAt,
      observer: this.#request.observer,
      subject: this.#request.subject,
    };

    const run = new LiveRun(runScope, this.#reads);
    try {
      run.prefetch();
      const result = await this.#request.execute(run, deadlineAt);
      const reads = run.finish();
      const isSnapshot = await run.isSnapshot();
      // The query can have been closed meanwhile.
      if (this.#state === 'running') this.#publishOrRetry(run, { result, reads, isSnapshot });
    } finally {
      run.close();
      this.#deferredChanges.length = 0;
    }
  }

  #publishOrRetry(run: LiveRun, outcome: RunOutcome<T>): void {
    const spaceCountBefore = this.#followedSpaces.length;
    this.#adoptReads(outcome.reads);
    this.#hasLongReads = run.isLong;

    const isOutage = (error: unknown) =>
      isTemporaryOutage(error, { toleratesOutdatedNode: this.#hasResult || this.waitsForNodes });
    if (run.errors.some(isOutage)) return this.#scheduleRetryDuringOutage();
    this.#outageStartedAt = null;

    // The run can have missed changes of a space that was not followed when it began.
    const hasReadNewSpace = this.#followedSpaces.length > spaceCountBefore;
    if (hasReadNewSpace) return this.#scheduleRun(0);

    if (!outcome.isSnapshot) {
      this.#torn.runs += 1;
      this.#torn.ms += this.#scope.environment.clock.now() - this.#runStartedAt;
      const hasTriedEnough = this.#torn.runs >= tornLimits.runs && this.#torn.ms >= tornLimits.ms;
      if (!hasTriedEnough) return this.#scheduleRun(0);
    }

    this.#publish(outcome);
    this.#watchForChanges(run, outcome);
  }

  /** Keeps the reads for the next run, and follows all spaces that they depend on. */
  #adoptReads(reads: WatchedReads): void {
    if (reads === this.#reads) return;
    this.#reads = reads;
    this.#watches = [...reads.values()].flatMap(({ watches }) => watches);
    this.#followSpaces(this.#watches.map(({ space }) => space));
  }

  /** Retries less often as an outage goes on: after a quarter of its duration so far, within limits. */
  #scheduleRetryDuringOutage(): void {
    this.#outageStartedAt ??= this.#runStartedAt;
    const outageMs = this.#runStartedAt - this.#outageStartedAt;
    const delayMs = Math.max(liveRetryDelayMs, outageMs / 4);
    this.#scheduleRun(Math.min(delayMs, maxRetryDelayMs));
  }

  #publish({ result, reads, isSnapshot }: RunOutcome<T>): void {
    const characters = this.#request.onResult(result, isSnapshot);
    this.#weight = Math.max(1, reads.size / weightUnit.reads, characters / weightUnit.characters);
    this.#state = 'idle';
    this.#hasResult = true;
    this.#torn.runs = 0;
    this.#torn.ms = 0;
  }

  /** Indexes the watches of a published run, and schedules the next run if one is needed already. */
  #watchForChanges(run: LiveRun, { isSnapshot }: RunOutcome<T>): void {
    // The added watches were in no index during the run, so they were not told of changes. The run has recorded all changes
    // since its start, and tests the added watches against them.
    const addedWatches = this.#reindexWatches();
    const isOutdated = run.changes.mayAffect(addedWatches) || this.#isAffectedByDeferredChanges();

    if (this.#isRefreshRequested || !isSnapshot || isOutdated) this.invalidate();
    else if (run.errors.length > 0) this.#timer = setTimeout(() => this.invalidate(), maxRetryDelayMs);
  }

  #isAffectedByDeferredChanges(): boolean {
    const hasOverflowed = this.#deferredChanges.length === maxChangesPerRun;
    return hasOverflowed || this.#deferredChanges.some(({ watch, change }) => watch.isAffectedBy(change));
  }

  /**
   * Makes the indexes hold exactly the current watches, and returns the watches that it has added. The watch of a page with a cursor
   * is always removed and added again, because its key in the index depends on the result.
   */
  #reindexWatches(): readonly Watch[] {
    const watches = this.#watches;
    const canStay = (watch: Watch) => !watch.hasCursor && this.#indexedWatches.has(watch);
    if (watches.length === this.#indexedWatches.size && watches.every(canStay)) return [];

    const stayingWatches = new Set(watches.filter(canStay));
    for (const [watch, removeFromIndex] of this.#indexedWatches) {
      if (stayingWatches.has(watch)) continue;
      this.#indexedWatches.delete(watch);
      removeFromIndex();
    }

    const addedWatches = watches.filter((watch) => !stayingWatches.has(watch));
    for (const watch of addedWatches) {
      const followedSpace = this.#findFollowedSpace(watch.space);
      if (followedSpace === undefined) continue;
      const removeFromIndex = followedSpace.watchIndex.add(watch, { watch, listener: this });
      this.#indexedWatches.set(watch, removeFromIndex);
    }
    return addedWatches;
  }
}
