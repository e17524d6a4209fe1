import { runWithTimeout } from '../../../base/clock.js';
import type { Space } from '../../model/space.js';
import { unknownLogEnd } from '../../query/position.js';
import { logTimeoutMs, type FollowedSpace } from '../watches/followed-space.js';
import { maxHeldChanges, type Change, type Hold } from '../watches/journal.js';
import type { Impact } from '../watches/router.js';
import type { Watcher } from '../watches/watcher.js';
import type { LookupGroup } from './lookup.js';
import type { LiveRun } from './run.js';
import type { WatchedRead } from './watched-read.js';

/*
 * The results of a run are a snapshot if all of them hold at one moment: that of the run's first reply, on each shard.
 *
 *   kept results ────────────── first reply ────────────── later replies
 *                 no change may              no change may
 *                 concern these              concern these
 *
 * Both conditions are checked in the change logs. The stamps of the replies tell how far these must have arrived.
 */

interface ReceivedImpact {
  readonly watched: WatchedRead;
  readonly impact: Impact;
}

/** Records the changes during one run of a live query, and compares them with its reads. `close` must be called. */
export class SnapshotCheck {
  /** The impacts on the query's watches since the run began. */
  readonly impacts: ReceivedImpact[] = [];
  readonly #run: LiveRun;
  readonly #watcher: Watcher;
  readonly #hold: Hold;

  constructor(run: LiveRun, watcher: Watcher) {
    this.#run = run;
    this.#watcher = watcher;
    this.#hold = watcher.journal.hold();
  }

  /** The offset in the journal at which the run began. */
  get startOffset(): number {
    return this.#hold.offset;
  }

  /** False if changes during the run were missed, or too many. */
  get knowsAllChanges(): boolean {
    return this.impacts.length < maxHeldChanges && this.#watcher.journal.hasAllSince(this.startOffset);
  }

  /** The space of the newest change if the changes during the run were too many, otherwise null. */
  get floodingSpace(): Space | null {
    if (this.knowsAllChanges) return null;
    return this.#watcher.journal.listSince(this.startOffset).at(-1)?.space ?? null;
  }

  record(watched: WatchedRead, impact: Impact): void {
    if (this.impacts.length < maxHeldChanges) this.impacts.push({ watched, impact });
  }

  close(): void {
    this.#watcher.journal.release(this.#hold);
  }

  /**
   * Resolves to true when each change before the replies so far has been passed to the query's watches, so that it has marked the kept
   * lookups which it outdates. `followedSpaces` must be those of the run's stamps, in their order. Resolves to false in doubt.
   */
  async waitForEarlierChanges(
    keptGroups: readonly LookupGroup[],
    { followedSpaces, replay }: { followedSpaces: readonly FollowedSpace[]; replay: Promise<void> },
  ): Promise<boolean> {
    const { stamps } = this.#run;
    const shards = new Set(keptGroups.flatMap((group) => group.stamps.shards));
    const silentShards = [...shards].filter((shard) => !stamps.hasShard(shard));

    return this.#waitInTime(async () => {
      await Promise.all(silentShards.map((shard) => this.#stampShard(shard, followedSpaces)));
      return this.#waitForRouting(followedSpaces, replay);
    });
  }

  /**
   * Resolves to true if no change between the first reply and a later one concerns the later one. Resolves to false in doubt. The
   * watches must be those of the run's results, and `replay` must pass them the changes that they have missed.
   */
  async areRepliesAlike(followedSpaces: readonly FollowedSpace[], replay: Promise<void>): Promise<boolean> {
    const { stamps, usedGroups } = this.#run;
    if (stamps.areAllEqual) return true;

    const logs = followedSpaces.flatMap((followed) =>
      stamps.shards.filter((shard) => followed.hasLogOn(shard)).map((shard) => ({ followed, shard })),
    );

    const grownSpaces = new Set<FollowedSpace>();
    for (const { followed, shard } of logs) {
      const log = { space: followed.space, shard };
      const first = stamps.findEnd('first', log);
      if (first !== unknownLogEnd && first === stamps.findEnd('last', log)) continue;

      for (const [group, { watches }] of usedGroups) {
        if (!group.stamps.hasShard(shard) || !watches.some(({ space }) => space === log.space)) continue;
        if (first === unknownLogEnd) return false;
        if (group.stamps.findEnd('last', log) > first) grownSpaces.add(followed);
      }
    }
    if (grownSpaces.size === 0) return true;

    const isRouted = await this.#waitInTime(() => this.#waitForRouting([...grownSpaces], replay));
    return isRouted && !this.#hasTearingImpact();
  }

  /** True if a change after the first reply concerns a lookup whose reply can include it. */
  #hasTearingImpact(): boolean {
    const { stamps, usedGroups } = this.#run;
    const isAfterFirstReply = (change: Change) => !stamps.include(change);
    const changes = this.#watcher.journal.listSince(this.startOffset).filter(isAfterFirstReply);

    // A probe can report a change through another one that has arrived earlier (probes.ts). So all changes count that have arrived up
    // to the last one which a group can include.
    const lastOffsets = new Map<LookupGroup, number | undefined>();
    for (const group of usedGroups.keys())
      lastOffsets.set(group, changes.findLast((change) => group.stamps.canInclude(change))?.offset);

    return this.impacts.some(({ watched, impact }) => {
      if (!isAfterFirstReply(impact.change)) return false;
      const { lookups, isVisible } = watched.findEffect(impact);
      return isVisible && lookups.some(({ group }) => impact.change.offset <= (lastOffsets.get(group) ?? -1));
    });
  }

  /**
   * Stands in for the first reply of a shard that has only kept results. Its logs are not read at one moment, so the stamp begins
   * earlier, at the entries that have arrived.
   */
  async #stampShard(shard: string, followedSpaces: readonly FollowedSpace[]): Promise<void> {
    const first = followedSpaces.map((followed) => followed.findLastNumber(shard));
    const last = await Promise.all(followedSpaces.map((followed) => followed.readLastNumber(shard)));
    this.#run.stamps.add(shard, { first, last });
  }

  /** Resolves to true when all changes that the run's replies can include have been routed. */
  async #waitForRouting(followedSpaces: readonly FollowedSpace[], replay: Promise<void>): Promise<boolean> {
    const arrivals = await Promise.all(followedSpaces.map((each) => each.waitForStamps(this.#run.stamps)));
    if (arrivals.includes(false)) return false;
    await Promise.all([this.#watcher.waitUntilRouted(), replay]);
    return this.knowsAllChanges;
  }

  /** Resolves to false if the wait fails or takes too long. */
  #waitInTime(wait: () => Promise<boolean>): Promise<boolean> {
    return runWithTimeout(wait, logTimeoutMs, () => new Error('The change logs are late')).catch(() => false);
  }
}
