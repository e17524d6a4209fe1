import type { Space } from '../../model/space.js';
import { stampedMode } from '../../query/read-mode.js';
import type { Operation } from '../operation.js';
import type { Reader } from '../reader.js';
import { isPause, retryDelayMs, type FollowedSpace, type Listener } from './followed-space.js';
import type { LiveScope } from './live-scope.js';
import { maxChanges } from './recent-changes.js';
import { Run, type Questions } from './run.js';
import type { Change, Watch } from './watch.js';

export interface LiveRequest<T> extends Pick<Operation, 'observer'> {
  /** Those that it is known to read. Its runs can show more. */
  readonly spaces: readonly Space[];
  readonly subject: string;
  readonly timeoutMs: number;
  /** Until this time, a leader that lacks the declaration causes a pause: after a release, it can need a moment. */
  readonly waitsForNodesUntil?: number;
  readonly execute: (reader: Pick<Reader, 'read'>, deadlineAt: number) => Promise<T>;
  /** Gets each result, also an unchanged one. Returns its size in characters. */
  readonly onResult: (result: T, isSnapshot: boolean) => number;
  /** The query has ended. */
  readonly onError: (error: unknown) => void;
}

/** Between the beginnings of two runs: 50 results a second are more than a screen shows. */
const minIntervalMs = 20;
/** A result with a failed read can differ without a change. */
const afterErrorMs = 5_000;
/** A query whose runs are no snapshot so often, and for so long, sends its result anyway. */
const maxTorn = { runs: 3, ms: 1_000 };
/** For the `Pacer`: so many reads or characters take as long as a small result. */
const perWeight = { reads: 5, characters: 4_000 };

/** Runs a query, and again whenever its result can differ. Each run begins after the previous one, so none is older. */
export class LiveQuery<T> implements Listener {
  readonly #scope: LiveScope;
  readonly #request: LiveRequest<T>;
  #followed: readonly FollowedSpace[] = [];
  #mode = stampedMode([]);
  #questions: Questions = new Map();
  #watches: readonly Watch[] = [];
  /** The functions that take each watch out of its index. */
  readonly #filed = new Map<Watch, () => void>();
  /** What the index has found during the current run. Only its result tells whether they matter. */
  readonly #found: (readonly [Watch, Change])[] = [];
  #state: 'closed' | 'idle' | 'running' | 'waiting' = 'idle';
  /** True if a new subscriber waits for a run. */
  #isWanted = false;
  #hasResult = false;
  #startedAt = -Infinity;
  readonly #torn = { runs: 0, ms: 0 };
  #pausedAt: number | null = null;
  #weight = 1;
  #isLong = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(scope: LiveScope, request: LiveRequest<T>) {
    [this.#scope, this.#request] = [scope, request];
    this.#follow(request.spaces);
  }

  get waitsForNodes(): boolean {
    const { waitsForNodesUntil = -Infinity } = this.#request;
    return this.#scope.environment.clock.now() < waitsForNodesUntil;
  }

  /** Asks for a run that begins after this call. */
  refresh(): void {
    this.#isWanted = true;
    this.invalidate();
  }

  /** A run in progress finds out by itself. */
  invalidate(): void {
    if (this.#state === 'idle')
      this.#schedule(this.#startedAt + minIntervalMs - this.#scope.environment.clock.now());
  }

  consider(watch: Watch, change: Change): void {
    if (this.#state === 'idle' && watch.isAffectedBy(change)) this.invalidate();
    else if (this.#state === 'running' && this.#found.length < maxChanges) this.#found.push([watch, change]);
  }

  fail(error: unknown): void {
    this.close();
    this.#request.onError(error);
  }

  close(): void {
    this.#state = 'closed';
    clearTimeout(this.#timer);
    for (const remove of this.#filed.values()) remove();
    for (const followed of this.#followed) this.#scope.leave(followed, this);
    this.#filed.clear();
    this.#followed = [];
  }

  /** Returns true if one of them is new. */
  #follow(spaces: readonly Space[]): boolean {
    const added = new Set(spaces.filter((space) => this.#logOf(space) === undefined));
    if (added.size === 0) return false;
    this.#followed = [...this.#followed, ...Array.from(added, (space) => this.#scope.follow(space, this))];
    this.#mode = stampedMode(this.#followed.map(({ space }) => space.name));
    return true;
  }

  #logOf(space: Space): FollowedSpace | undefined {
    return this.#followed.find((followed) => followed.space === space);
  }

  #schedule(afterMs: number): void {
    const enqueue = (): void => {
      // First results take turns with all refreshes of a subject.
      const owner = this.#isWanted ? `+${this.#request.subject}` : `=${this.#request.subject}`;
      const run = () => this.#run().catch((error: unknown) => this.fail(error));
      this.#scope.pacers[this.#isLong ? 'long' : 'short'].add({ owner, weight: this.#weight, run });
    };
    this.#state = 'waiting';
    clearTimeout(this.#timer);
    if (afterMs > 0) this.#timer = setTimeout(enqueue, afterMs);
    else enqueue();
  }

  async #run(): Promise<void> {
    if (this.#state !== 'waiting') return;
    const { reader, spaces, clock } = this.#scope.environment;
    // A log that begins invalidates its listeners.
    this.#state = this.#followed.every(({ hasBegun }) => hasBegun) ? 'running' : 'idle';
    if (this.#state === 'idle') return;
    this.#startedAt = clock.now();
    this.#isWanted = false;
    const deadlineAt = this.#startedAt + this.#request.timeoutMs;
    const run = new Run(
      {
        reader,
        spaces,
        followed: this.#followed,
        mode: this.#mode,
        deadlineAt,
        observer: this.#request.observer,
      },
      this.#questions,
    );
    try {
      const result = await this.#request.execute(run, deadlineAt);
      const questions = run.finish();
      const isSnapshot = await run.isSnapshot();
      if (this.#state === 'running') this.#conclude(run, questions, { result, isSnapshot });
    } finally {
      run.close();
      this.#found.length = 0;
    }
  }

  /** Returns true if the questions lead to a space whose changes were not followed. */
  #keep(questions: Questions): boolean {
    if (questions === this.#questions) return false;
    this.#questions = questions;
    this.#watches = [...questions.values()].flatMap(({ watches }) => watches);
    return this.#follow(this.#watches.map(({ space }) => space));
  }

  #conclude(
    run: Run,
    questions: Questions,
    { result, isSnapshot }: { result: T; isSnapshot: boolean },
  ): void {
    const isIncomplete = this.#keep(questions);
    this.#isLong = run.isLong;
    if (run.errors.some((error) => isPause(error, this.#hasResult || this.waitsForNodes)))
      return this.#pause();
    this.#pausedAt = null;
    if (isIncomplete || !(isSnapshot || this.#hasTriedEnough())) return this.#schedule(0);
    const characters = this.#request.onResult(result, isSnapshot);
    this.#weight = Math.max(1, questions.size / perWeight.reads, characters / perWeight.characters);
    this.#state = 'idle';
    this.#hasResult = true;
    this.#torn.runs = this.#torn.ms = 0;
    const isOutdated =
      run.hasMissed(this.#file(this.#watches)) ||
      this.#found.length === maxChanges ||
      this.#found.some(([watch, change]) => watch.isAffectedBy(change));
    if (this.#isWanted || !isSnapshot || isOutdated) this.invalidate();
    else if (run.errors.length > 0) this.#timer = setTimeout(() => this.invalidate(), afterErrorMs);
  }

  /** Tries less often as the pause goes on, and prolongs it by a quarter at most. */
  #pause(): void {
    const pausedMs = this.#startedAt - (this.#pausedAt ??= this.#startedAt);
    this.#schedule(Math.min(Math.max(retryDelayMs, pausedMs / 4), afterErrorMs));
  }

  #hasTriedEnough(): boolean {
    this.#torn.runs += 1;
    this.#torn.ms += this.#scope.environment.clock.now() - this.#startedAt;
    return this.#torn.runs >= maxTorn.runs && this.#torn.ms >= maxTorn.ms;
  }

  /** Returns those that the index has not had at their place. Only a watch with a cursor has another place after a run. */
  #file(watches: readonly Watch[]): readonly Watch[] {
    if (
      watches.length === this.#filed.size &&
      watches.every((watch) => !watch.hasCursor && this.#filed.has(watch))
    )
      return [];
    const kept = new Set(watches.filter(({ hasCursor }) => !hasCursor));
    for (const [watch, remove] of this.#filed) if (!kept.has(watch) && this.#filed.delete(watch)) remove();
    const added = watches.filter((watch) => !this.#filed.has(watch));
    for (const watch of added) {
      const remove = this.#logOf(watch.space)?.watches.add(watch, { watch, listener: this });
      if (remove !== undefined) this.#filed.set(watch, remove);
    }
    return added;
  }
}
