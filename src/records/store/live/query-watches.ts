import type { Space } from '../../model/space.js';
import type { FollowedSpace, SpaceListener } from '../watches/followed-space.js';
import type { Watch } from '../watches/watch.js';
import type { Watcher } from '../watches/watcher.js';
import type { WatchedRead } from './watched-read.js';

interface Registration {
  readonly watches: readonly Watch[];
  readonly end: () => void;
}

/** What one live query has registered with the watcher: the spaces that it follows, and the watches of its reads. */
export class QueryWatches {
  /** Only grows, until `close`. */
  followedSpaces: readonly FollowedSpace[] = [];
  /** Resolves when the registered watches have got the changes that they had missed. */
  replay: Promise<void> = Promise.resolve();
  readonly #watcher: Watcher;
  readonly #listener: SpaceListener;
  readonly #registrations = new Map<WatchedRead, Registration>();

  constructor(watcher: Watcher, listener: SpaceListener) {
    this.#watcher = watcher;
    this.#listener = listener;
  }

  /** Starts to follow the spaces that are not followed yet, and returns these. */
  follow(spaces: readonly Space[]): readonly FollowedSpace[] {
    const isNew = (space: Space) => !this.followedSpaces.some((followed) => followed.space === space);
    const newSpaces = new Set(spaces.filter(isNew));
    const newlyFollowed = Array.from(newSpaces, (space) => this.#watcher.follow(space, this.#listener));
    if (newlyFollowed.length > 0) this.followedSpaces = [...this.followedSpaces, ...newlyFollowed];
    return newlyFollowed;
  }

  /** Like `follow`, for the spaces that some reads watch. */
  followSpacesOf(reads: readonly WatchedRead[]): readonly FollowedSpace[] {
    const changedReads = reads.filter((read) => this.#registrations.get(read)?.watches !== read.watches);
    if (changedReads.length === 0) return [];
    return this.follow(changedReads.flatMap(({ watches }) => watches.map(({ space }) => space)));
  }

  /** Registers exactly the present watches of these reads. New watches also get the changes since an offset of the journal. */
  register(reads: readonly WatchedRead[], sinceOffset: number): void {
    const added = new Map<WatchedRead, readonly Watch[]>();
    for (const read of reads) {
      const { watches } = read;
      const earlier = this.#registrations.get(read);
      if (earlier?.watches === watches) continue;
      // In this order, the tests that old and new watches have in common stay in the router.
      this.#registrations.set(read, { watches, end: this.#watcher.watch(watches, read) });
      earlier?.end();
      added.set(read, watches);
    }
    if (this.#registrations.size > reads.length) this.#unregisterAllBut(new Set(reads));

    const hasMissedChanges = added.size > 0 && this.#watcher.journal.end > sinceOffset;
    if (!hasMissedChanges) return;
    const replaying = this.#watcher.replay(sinceOffset, added);
    this.replay = this.replay.then(() => replaying);
  }

  close(): void {
    this.#unregisterAllBut(new Set());
    for (const followed of this.followedSpaces) this.#watcher.unfollow(followed, this.#listener);
    this.followedSpaces = [];
  }

  #unregisterAllBut(reads: ReadonlySet<WatchedRead>): void {
    for (const [read, { end }] of this.#registrations) {
      if (reads.has(read)) continue;
      this.#registrations.delete(read);
      end();
    }
  }
}
