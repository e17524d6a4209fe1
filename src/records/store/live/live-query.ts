import { setMaxListeners } from 'node:events';
import { computeBackoffMs } from '../../../client/backoff.js';
import type { ObservedLiveRun, WideWatchReason } from '../../../observability/operation-observer.js';
import type { Space } from '../../model/space.js';
import type { Read } from '../../query/read.js';
import type { StoreOperation } from '../operation.js';
import type { Reader } from '../reader.js';
import { isTemporaryOutage, liveRetryDelayMs, type SpaceListener } from '../watches/followed-space.js';
import type { Impact } from '../watches/router.js';
import { listLikelySpaces } from './likely-spaces.js';
import type { LiveScope } from './live-scope.js';
import type { Lookup, LookupGroup } from './lookup.js';
import { QueryWatches } from './query-watches.js';
import { LiveRun, type WatchedReads } from './run.js';
import { SnapshotCheck } from './snapshot-check.js';
import { WatchedRead } from './watched-read.js';

/*
 * How a live query works.
 *
 * A run (run.ts) is one execution of the query. Its reads have watches, which describe the rows that they depend on. The watcher
 * (watches/watcher.ts) reports each change that matches a watch, as an impact. That marks some lookups as outdated: the next run sends
 * these again, and reuses the results of the others.
 *
 * | state | the query | an impact | next state |
 * | --- | --- | --- | --- |
 * | `idle` | waits for an impact or a new subscriber | schedules a run if it can alter the result | `scheduled` |
 * | `scheduled` | waits for its change logs, its timer, and then its round (pacer.ts) | marks lookups | `running` |
 * | `running` | executes | marks lookups, and is tested again against the new result | `idle` after publishing; otherwise `scheduled` |
 * | `closed` | has ended by `close` or by an error, from any state | is ignored | none |
 *
 * A run is repeated, with all its reads and without publishing its result, in three cases:
 * - The cluster was unavailable.
 * - The run has read a space whose log the query did not follow yet, and can have missed a change there.
 * - The run is torn: its reads may have seen different states of the data (snapshot-check.ts). After `tornLimits`, the result is
 *   published anyway.
 *
 * If a rule leads into a space with `expires`, each run has its own time of the rules (query/expiry.ts). A row that expires later is an
 * impact too. The reads with such a rule differ from those of the previous run, and so reuse no result.
 *
 * A result with a failure is published, and the idle query then runs again after a delay: the cause can end without any change of the
 * rows, and the run can have stopped before the reads that would watch these rows.
 */

/** The read of a value that no change log has, such as the progress of a task. */
export interface ExternalRead<T> {
  readonly read: () => Promise<T>;
  /** Calls `onChange` when the value is outdated. Returns a function that ends the watch. */
  readonly watch: (value: T, onChange: () => void) => () => void;
}

export type ExternalReader = <T>(external: ExternalRead<T>) => Promise<T>;

export interface LiveRequest<T> extends Pick<StoreOperation, 'observer'> {
  /** The spaces that the query is known to read. Its runs can reveal more. */
  readonly spaces: readonly Space[];
  /** Identifies the caller. The runs of different callers alternate. */
  readonly subject: string;
  /** The timeout of each run. */
  readonly timeoutMs: number;
  /** Until this time, the query waits for a leader that lacks the gateway's declaration of the spaces, as happens just after a release. */
  readonly waitsForNodesUntil?: number;
  /** Called before a run sends its first read. */
  readonly onRunStart: () => void;
  /** Executes the query once, with all reads going through `reader`. */
  readonly execute: (
    reader: Pick<Reader, 'read'>,
    deadlineAt: number,
    readExternal: ExternalReader,
  ) => Promise<T>;
  /** Receives each result, also an unchanged one. */
  readonly onResult: (result: T, isSnapshot: boolean) => PublishedResult;
  /** Called when an error has ended the query. */
  readonly onError: (error: unknown) => void;
}

export interface PublishedResult {
  readonly characters: number;
  /** False if the result equals the previous one. */
  readonly isChanged: boolean;
  /** True if the result has an error that another run over the same rows may not have, such as an error or a timeout of custom code. */
  readonly hasTransientError: boolean;
}

/** The least time between the starts of two runs: 50 results a second are more than a screen shows. */
const minIntervalMs = 20;
/** A failed query runs again within this time, which leaves its run a second to recover within 5 s. */
const maxRetryDelayMs = 4_000;
/** The delay after the first transient error. It doubles with each further one. */
const firstRetryDelayMs = 500;
/** Torn runs are repeated until they have reached both limits. */
const tornLimits = { runs: 3, ms: 1_000 };
/** This many sent lookups, or characters of a result, cost as much as a small query, which has the weight 1. */
const weightUnit = { lookups: 5, characters: 4_000 };
/** Up to this many spaces, the replies of a first run tell where all their logs end. Each space costs the node a few microseconds. */
const maxStampedSpaces = 50;

/** Runs a query, and again whenever its result can differ. Runs never overlap, so no result is older than the previous one. */
export class LiveQuery<T> implements SpaceListener {
  readonly #scope: LiveScope;
  readonly #request: LiveRequest<T>;
  readonly #watches: QueryWatches;
  #state: 'closed' | 'idle' | 'running' | 'scheduled' = 'idle';

  /** The reads of the last run. */
  #reads: WatchedReads = new Map();
  /** Each ends the watch of an external read of the last run. */
  readonly #externalStops: (() => void)[] = [];
  /** Null unless the query is running. */
  #check: SnapshotCheck | null = null;
  /** True if the next run must reuse no result. */
  #mustReadAll = true;
  /** True if a new subscriber waits for a run. */
  #isRefreshRequested = false;
  /** The space whose change has scheduled the run. Null if anything else has. */
  #cause: Space | null = null;

  #hasResult = false;
  #runStartedAt = -Infinity;
  /** The number and the total duration of the torn runs since the last result. */
  readonly #torn = { runs: 0, ms: 0 };
  /** When the first run began that has failed in the current outage of the cluster. Null without an outage. */
  #outageStartedAt: number | null = null;
  /** The number of consecutive results with a transient error. */
  #failedResults = 0;
  #resultCharacters = 0;
  /** True if the last run has needed a long scan or many replies. */
  #hasLongReads = false;
  #timer: NodeJS.Timeout | undefined;
  /** Takes the scheduled run out of its pacer. */
  #leavePacer = (): void => {};
  /** Takes the reads of a run out of their queues when the query closes. */
  readonly #closing = new AbortController();

  constructor(scope: LiveScope, request: LiveRequest<T>) {
    this.#scope = scope;
    this.#request = request;
    this.#watches = new QueryWatches(scope.watcher, this);
    this.#watches.follow(request.spaces);
    // Lifts the limit, because each read that waits for a leader listens to the signal.
    setMaxListeners(0, this.#closing.signal);
  }

  get waitsForNodes(): boolean {
    const { waitsForNodesUntil = -Infinity } = this.#request;
    return this.#scope.clock.now() < waitsForNodesUntil;
  }

  /** Asks for a run that begins after this call. */
  refresh(): void {
    this.#isRefreshRequested = true;
    this.#readAllSoon();
  }

  invalidate(space: Space): void {
    if (this.#hasResult) this.#reportWideWatch(space, 'gap');
    this.#readAllSoon();
  }

  fail(error: unknown): void {
    this.close();
    this.#request.onError(error);
  }

  close(): void {
    if (this.#state === 'running') this.#closing.abort();
    this.#state = 'closed';
    clearTimeout(this.#timer);
    this.#leavePacer();
    this.#watches.close();
    this.#stopExternalWatches();
  }

  async #readExternal<Value>(run: LiveRun, { read, watch }: ExternalRead<Value>): Promise<Value> {
    try {
      const value = await read();
      if (this.#state !== 'closed') this.#externalStops.push(watch(value, () => this.#readAllSoon()));
      return value;
    } catch (error) {
      run.errors.push(error);
      throw error;
    }
  }

  #stopExternalWatches(): void {
    for (const stop of this.#externalStops.splice(0)) stop();
  }

  #readAllSoon(): void {
    this.#mustReadAll = true;
    this.#wake(null);
  }

  /** Schedules a run if the query is idle. */
  #wake(cause: Space | null): void {
    if (this.#state !== 'idle') return;
    this.#cause = cause;
    const earliestStartAt = this.#runStartedAt + minIntervalMs;
    this.#scheduleRun(earliestStartAt - this.#scope.clock.now());
  }

  readonly #receive = (watched: WatchedRead, impact: Impact): void => {
    if (impact.change.isExpiry === true) {
      if (watched.findEffect(impact).lookups.length > 0) this.#readAllSoon();
      return;
    }
    this.#check?.record(watched, impact);
    this.#applyImpact(watched, impact);
  };

  #applyImpact(watched: WatchedRead, impact: Impact): void {
    const { change, wideReason } = impact;
    const { lookups, isVisible } = watched.findEffect(impact);
    const outdatedLookups = lookups.filter((lookup) => !lookup.includes(change));
    if (wideReason !== null && outdatedLookups.some(({ isOutdated }) => !isOutdated))
      this.#reportWideWatch(change.space, wideReason);

    for (const lookup of outdatedLookups) lookup.isOutdated = true;
    if (isVisible && outdatedLookups.length > 0) this.#wake(change.space);
  }

  #reportWideWatch({ name }: Space, reason: WideWatchReason): void {
    this.#request.observer?.reportWideWatch?.(name, reason);
  }

  #scheduleRun(delayMs: number): void {
    this.#state = 'scheduled';
    clearTimeout(this.#timer);
    if (delayMs > 0) this.#timer = setTimeout(() => this.#enqueueRun(), delayMs);
    else this.#enqueueRun();
  }

  #enqueueRun(): void {
    if (this.#state === 'closed') return;
    const unready = this.#watches.followedSpaces.find(({ isReady }) => !isReady);
    if (unready !== undefined) return void unready.ready.then(() => this.#enqueueRun());

    const { pacers } = this.#scope;
    const pacer = this.#hasLongReads ? pacers.long : pacers.short;
    // Each caller has two queues, so that a first result does not wait behind all updates of the caller's other queries.
    const queueKind = this.#isRefreshRequested ? 'first' : 'update';
    this.#leavePacer = pacer.add({
      owner: `${queueKind} ${this.#request.subject}`,
      weight: this.#estimateWeight(),
      run: () => this.#run().catch((error: unknown) => this.fail(error)),
    });
  }

  /** The pacer limits the total weight of the runs that start together. */
  #estimateWeight(): number {
    let sentLookups = 0;
    for (const { lookups } of this.#reads.values()) {
      for (const lookup of lookups.values()) if (!this.#canReuse(lookup)) sentLookups += 1;
    }
    return Math.max(1, sentLookups / weightUnit.lookups, this.#resultCharacters / weightUnit.characters);
  }

  #canReuse(lookup: Lookup): boolean {
    return !this.#mustReadAll && lookup.isReusable;
  }

  async #run(): Promise<void> {
    if (this.#state !== 'scheduled') return;
    const { reader, spaces, clock, watcher } = this.#scope;
    const { observer, subject, timeoutMs } = this.#request;
    const startedAt = clock.now();
    this.#state = 'running';
    this.#runStartedAt = startedAt;
    this.#isRefreshRequested = false;
    this.#stopExternalWatches();
    this.#request.onRunStart();

    const deadlineAt = startedAt + timeoutMs;
    const stampedNames = this.#listStampedSpaces().map(({ name }) => name);
    const createWatchedRead = (sample: Read) => new WatchedRead(sample, { spaces, onImpact: this.#receive });
    const { signal } = this.#closing;
    const runScope = { reader, stampedNames, deadlineAt, signal, observer, subject, createWatchedRead };
    const run = new LiveRun(runScope, this.#reads);
    const check = new SnapshotCheck(run, watcher);
    const cause = this.#cause?.name ?? null;
    this.#check = check;
    try {
      await this.#offerResults(run, check);
      const readExternal: ExternalReader = (external) => this.#readExternal(run, external);
      const ruleTime = watcher.readRuleTime();
      const result = await this.#request.execute(run, deadlineAt, readExternal);
      const outcome = await this.#completeRun(result, run, check);
      if (ruleTime !== undefined) watcher.reportExpiriesAfter(ruleTime, this.#watches.followedSpaces);
      if (outcome !== null)
        observer?.reportLiveRun?.({ outcome, cause, durationMs: clock.now() - startedAt });
    } finally {
      check.close();
      if (this.#check === check) this.#check = null;
    }
  }

  /** The first run reveals spaces that the query does not follow yet. Stamps of their logs tell whether it has missed a change there. */
  #listStampedSpaces(): readonly Space[] {
    if (this.#reads.size > 0) return this.#watches.followedSpaces.map(({ space }) => space);
    const { spaces, watcher } = this.#scope;
    if (spaces.length <= maxStampedSpaces) return spaces;

    const candidates = new Set([
      ...listLikelySpaces(this.#request.spaces, spaces),
      ...watcher.followedSpaces,
    ]);
    return [...candidates].slice(0, maxStampedSpaces);
  }

  /**
   * Sends the outdated lookups of the previous run at once, so that a node usually answers them without a commit in between. Offers the
   * results of the others only once it is known that they still hold: they can have rows that the caller has lost.
   */
  async #offerResults(run: LiveRun, check: SnapshotCheck): Promise<void> {
    const replies: Promise<unknown>[] = [];
    const keptGroups = new Set<LookupGroup>();
    for (const watched of this.#reads.values()) {
      for (const lookup of watched.lookups.values()) {
        if (this.#canReuse(lookup)) keptGroups.add(lookup.group);
        else replies.push(run.resend(watched, lookup));
      }
    }
    this.#mustReadAll = false;
    if (keptGroups.size === 0) return;

    await Promise.all(replies);
    const areChangesKnown = await check.waitForEarlierChanges([...keptGroups], this.#watches);
    if (areChangesKnown) run.reuseResults();
  }

  /** Publishes the result of a run, or schedules its repetition. Resolves to null if the query was closed meanwhile. */
  async #completeRun(
    result: T,
    run: LiveRun,
    check: SnapshotCheck,
  ): Promise<ObservedLiveRun['outcome'] | null> {
    if (!this.#isRunning()) return null;
    this.#reads = run.finish();
    this.#hasLongReads = run.isLong;
    const reads = [...this.#reads.values()];
    const newSpaces = this.#watches.followSpacesOf(reads);

    const isOutage = (error: unknown) =>
      isTemporaryOutage(error, { toleratesOutdatedNode: this.#hasResult || this.waitsForNodes });
    if (run.errors.some(isOutage)) return this.#repeatRun(this.#noteOutage());
    this.#outageStartedAt = null;

    if (newSpaces.length > 0) {
      const startsInTime = await Promise.all(newSpaces.map((each) => each.hasStartedBefore(run.stamps)));
      if (!this.#isRunning()) return null;
      if (startsInTime.includes(false) || !newSpaces.every(({ isReady }) => isReady))
        return this.#repeatRun(0);
    }

    this.#watches.register(reads, check.startOffset);
    const isSnapshot = await check.areRepliesAlike(this.#watches.followedSpaces, this.#watches.replay);
    if (!this.#isRunning()) return null;
    if (!isSnapshot) {
      this.#torn.runs += 1;
      this.#torn.ms += this.#scope.clock.now() - this.#runStartedAt;
      const hasTriedEnough = this.#torn.runs >= tornLimits.runs && this.#torn.ms >= tornLimits.ms;
      if (!hasTriedEnough) return this.#repeatRun(0);
    }

    const { characters, isChanged, hasTransientError } = this.#request.onResult(result, isSnapshot);
    this.#resultCharacters = characters;
    this.#failedResults = hasTransientError ? this.#failedResults + 1 : 0;
    this.#becomeIdle({ run, check, isSnapshot });
    return isChanged ? 'changed' : 'unchanged';
  }

  /** A method, because the state must be read again after each `await`. */
  #isRunning(): boolean {
    return this.#state === 'running';
  }

  #repeatRun(delayMs: number): 'repeated' {
    this.#mustReadAll = true;
    this.#scheduleRun(delayMs);
    return 'repeated';
  }

  /** Returns the delay of the retry, which grows as an outage goes on: a quarter of its duration so far, within limits. */
  #noteOutage(): number {
    this.#outageStartedAt ??= this.#runStartedAt;
    const outageMs = this.#runStartedAt - this.#outageStartedAt;
    return Math.min(Math.max(liveRetryDelayMs, outageMs / 4), maxRetryDelayMs);
  }

  /** Ends a published run, and schedules the next run if one is needed already. */
  #becomeIdle({ run, check, isSnapshot }: { run: LiveRun; check: SnapshotCheck; isSnapshot: boolean }): void {
    this.#state = 'idle';
    this.#check = null;
    this.#hasResult = true;
    this.#torn.runs = 0;
    this.#torn.ms = 0;

    // When these impacts arrived, the query still had the lookups of the previous run.
    for (const { watched, impact } of check.impacts) this.#applyImpact(watched, impact);
    const { floodingSpace } = check;
    if (floodingSpace !== null) this.#reportWideWatch(floodingSpace, 'backlog');
    if (this.#mustReadAll || !isSnapshot || !check.knowsAllChanges) return this.#readAllSoon();

    if (this.#state === 'idle') this.#retryIfFailed(run);
  }

  #retryIfFailed(run: LiveRun): void {
    const hasFailedRead = run.errors.length > 0;
    if (hasFailedRead) {
      // The read can have failed of an overload, which an early retry would add to.
      this.#timer = setTimeout(() => this.#readAllSoon(), maxRetryDelayMs);
    } else if (this.#failedResults > 0) {
      const delayMs = computeBackoffMs(this.#failedResults - 1, {
        firstMs: firstRetryDelayMs,
        maxMs: maxRetryDelayMs,
      });
      // The results of the reads are still watched, so the next run can reuse them.
      this.#timer = setTimeout(() => this.#wake(null), delayMs);
    }
  }
}
