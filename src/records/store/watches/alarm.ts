import type { Space } from '../../model/space.js';
import type { RowFilter } from '../../query/filter.js';
import type { ChangeLogPosition, ChangeLogPositions } from '../../query/position.js';
import type { StoreOperation } from '../operation.js';
import type { FollowedSpace, SpaceListener } from './followed-space.js';
import type { Impact, ImpactReceiver } from './router.js';
import { createWatches } from './watch.js';
import type { Watcher } from './watcher.js';

/*
 * A subscriber reads the change logs by itself, which costs time for each change. With an alarm, it can sleep instead: it stops reading
 * until the watcher finds a change that can concern it, and then goes on just before that change. It must first have handled all changes
 * up to its last call of `reset`.
 */

export interface AlarmOptions extends Pick<StoreOperation, 'observer'> {
  readonly watcher: Watcher;
  readonly spaces: readonly Space[];
  readonly space: Space;
  /** Matches the rows that the subscriber can see, and has the relations of all its rules. */
  readonly filter: RowFilter;
}

export interface Sleeper {
  /** Gets the positions, by shard, up to which no change in the logs of a space concerns the subscriber. */
  readonly skipTo: (space: Space, positions: ChangeLogPositions) => void;
  /** Called now and then while there are changes to skip. */
  readonly onProgress: () => void;
}

interface Sleep extends Sleeper {
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

/** Returns the later of two positions in one log. */
export const chooseLater = (
  position: ChangeLogPosition,
  other: ChangeLogPosition | undefined,
): ChangeLogPosition => (other !== undefined && other.number > position.number ? other : position);

export class Alarm implements SpaceListener, ImpactReceiver {
  readonly waitsForNodes = false;
  /** Resolves when the alarm can be set. It never does if the logs cannot be read. */
  readonly ready: Promise<unknown>;
  readonly #options: AlarmOptions;
  readonly #followedSpaces: readonly FollowedSpace[];
  readonly #unwatch: () => void;
  #state: 'closed' | 'rung' | 'set' = 'rung';
  #sleep: Sleep | null = null;

  /** Starts to watch. `close` must be called. */
  constructor(options: AlarmOptions) {
    const { watcher, spaces, space, filter } = options;
    const watches = createWatches(
      { space, filter, keyField: null, orderFields: [], span: null, excluded: [] },
      spaces,
    );
    const watchedSpaces = new Set(watches.map((watch) => watch.space));
    this.#options = options;
    this.#followedSpaces = Array.from(watchedSpaces, (watched) => watcher.follow(watched, this));
    this.#unwatch = watcher.watch(watches, this);
    this.ready = Promise.all(this.#followedSpaces.map(({ ready }) => ready));
  }

  /** True if no change that can concern the subscriber has been found since the last `reset`. */
  get isSet(): boolean {
    return this.#state === 'set';
  }

  /** True if `reset` would set the alarm anew. */
  get hasRung(): boolean {
    return this.#state === 'rung' && this.#followedSpaces.every(({ isReady }) => isReady);
  }

  /** The last entries of the subscribed space that have arrived at the watcher, by shard. */
  get arrivedPositions(): ChangeLogPositions {
    return this.#followedSpaces[0]?.positions ?? new Map();
  }

  /** Forgets the changes that have arrived so far. */
  reset(): void {
    if (this.hasRung) this.#state = 'set';
  }

  /** Lets the alarm also ring for the related rows that expire after a time of the rules. */
  watchExpiriesAfter(time: number): void {
    if (this.#state !== 'closed') this.#options.watcher.reportExpiriesAfter(time, this.#followedSpaces);
  }

  /** Resolves when the alarm rings or is closed. Rejects if a log cannot be read. The alarm must be set. */
  sleep(sleeper: Sleeper): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#sleep = { ...sleeper, resolve, reject };
    });
  }

  close(): void {
    if (this.#state === 'closed') return;
    this.#ring();
    this.#state = 'closed';
    this.#unwatch();
    for (const followed of this.#followedSpaces) this.#options.watcher.unfollow(followed, this);
  }

  receive({ change, wideReason }: Impact): void {
    if (wideReason !== null && this.isSet)
      this.#options.observer?.reportWideWatch?.(change.space.name, wideReason);
    this.skipChanges();
    this.#ring();
  }

  /** The subscriber's own reads keep the changes of moved rows in order, decide whether it can go on, and notice a release. */
  noteInterruption(): void {
    this.skipChanges();
    this.#ring();
  }

  noteProgress(): void {
    this.#sleep?.onProgress();
  }

  /** Moves a sleeping subscriber past the changes that have not rung the alarm. */
  skipChanges(): void {
    const sleep = this.#sleep;
    if (sleep === null) return;
    for (const followed of this.#followedSpaces)
      sleep.skipTo(followed.space, this.#options.watcher.findRoutedPositions(followed));
  }

  /** The subscriber finds out by itself whether it has missed changes. */
  invalidate(): void {
    this.#ring();
  }

  /** A subscriber that is awake gets the error from its own reads, and never sleeps again. */
  fail(error: unknown): void {
    this.skipChanges();
    this.#sleep?.reject(error);
    this.close();
  }

  #ring(): void {
    if (this.#state === 'set') this.#state = 'rung';
    this.#sleep?.resolve();
    this.#sleep = null;
  }
}
