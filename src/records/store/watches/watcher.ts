import { setImmediate } from 'node:timers/promises';
import type { Clock } from '../../../base/clock.js';
import type { Row } from '../../model/row.js';
import type { Space, SpaceField } from '../../model/space.js';
import { lostPosition, type ChangeLogPositions } from '../../query/position.js';
import { probeSubject } from '../batches/fair-queue.js';
import type { Reader } from '../reader.js';
import type { RuleClock } from '../rule-clock.js';
import { ExpiryPoll } from './expiries.js';
import { FollowedSpace, type AttachSources, type SpaceListener } from './followed-space.js';
import { Journal, type Arrival, type Change, type Hold } from './journal.js';
import { Probes } from './probes.js';
import { Router, type ImpactReceiver, type Prober } from './router.js';
import type { Watch } from './watch.js';

/*
 * Tells live queries and subscriptions which changes concern them, at a cost that does not grow with their number.
 *
 * 1. A `FollowedSpace` reads the change logs of one space, once for all listeners.
 * 2. Each change enters the `Journal`.
 * 3. The `Router` tests the change against the watches (watch.ts). For conditions on related rows it asks `Probes`.
 * 4. The receivers of the matching watches get an `Impact`. Then the change has been routed.
 *
 * For a rule, an expired row is missing. An `ExpiryPoll` finds such rows, and they are routed like removals.
 */

export interface WatcherEnvironment {
  readonly reader: Pick<Reader, 'read'>;
  readonly clock: Clock;
  /** Provides the change logs of a space, one for each shard. */
  readonly attachSources: AttachSources;
  /** The spaces with `expires` into which a rule leads. Absent if there are none. */
  readonly expiry?:
    { readonly spaces: readonly Space[]; readonly ruleClock: Pick<RuleClock, 'read'> } | undefined;
}

/** A probe that takes longer counts as failed. The limit is generous, because a failed probe causes further load. */
const probeTimeoutMs = 5_000;
/** While more changes than this wait for their probes, further changes get none. */
const maxUnroutedChanges = 5_000;

const overloadedProber: Prober = { find: async () => 'backlog' };

/** The changes that have arrived in one event-loop iteration. */
interface Batch {
  readonly changes: Change[];
  readonly hold: Hold;
}

export class Watcher {
  readonly journal = new Journal();
  readonly #environment: WatcherEnvironment;
  readonly #router = new Router();
  readonly #followedSpaces = new Map<Space, FollowedSpace>();
  readonly #expiryPolls = new Map<FollowedSpace, ExpiryPoll>();
  /** The batches that are not routed yet, the oldest first. */
  readonly #unrouted = new Set<Batch>();
  /** The batch that further changes join. */
  #openBatch: Batch | null = null;
  #allRouted: Promise<void> = Promise.resolve();

  constructor(environment: WatcherEnvironment) {
    this.#environment = environment;
  }

  /** The spaces that have a listener. */
  get followedSpaces(): readonly Space[] {
    return [...this.#followedSpaces.keys()];
  }

  /** Adds a listener for the changes of a space. The first listener starts the reading of its logs. */
  follow(space: Space, listener: SpaceListener): FollowedSpace {
    const followedSpace = this.#followedSpaces.getOrInsertComputed(
      space,
      () =>
        new FollowedSpace(space, {
          attachSources: this.#environment.attachSources,
          onChange: (arrival) => this.#addChange(arrival),
          onGap: () => this.journal.markIncomplete(),
        }),
    );
    followedSpace.listeners.add(listener);
    return followedSpace;
  }

  /** Removes a listener. The last listener of a space stops the reading of its logs. */
  unfollow(followedSpace: FollowedSpace, listener: SpaceListener): void {
    followedSpace.listeners.delete(listener);
    if (followedSpace.listeners.size > 0) return;
    this.#followedSpaces.delete(followedSpace.space);
    followedSpace.close();
    this.#expiryPolls.get(followedSpace)?.close();
    this.#expiryPolls.delete(followedSpace);
  }

  /** Returns the present time of the rules, or undefined if no rule depends on the time. */
  readRuleTime(): number | undefined {
    return this.#environment.expiry?.ruleClock.read();
  }

  /** Routes the rows of these spaces that expire after a time of the rules. Call it after `watch`: rows can have expired before that. */
  reportExpiriesAfter(time: number, followedSpaces: readonly FollowedSpace[]): void {
    const { expiry } = this.#environment;
    if (expiry === undefined) return;
    for (const followedSpace of followedSpaces) {
      const { space } = followedSpace;
      const { expires } = space;
      if (expires === null || !expiry.spaces.includes(space)) continue;
      const poll = this.#expiryPolls.getOrInsertComputed(followedSpace, () =>
        this.#createExpiryPoll(followedSpace, expires, expiry.ruleClock),
      );
      poll.reportSince(time);
    }
  }

  #createExpiryPoll(
    followedSpace: FollowedSpace,
    expires: SpaceField,
    ruleClock: Pick<RuleClock, 'read'>,
  ): ExpiryPoll {
    const { reader, clock } = this.#environment;
    return new ExpiryPoll({
      followedSpace,
      expires,
      ruleClock,
      readRows: async (read) => {
        const page = await reader.read(read, {
          subject: probeSubject,
          deadlineAt: clock.now() + probeTimeoutMs,
        });
        return page.rows;
      },
      route: (rows) => this.#routeExpiredRows(followedSpace.space, rows),
    });
  }

  async #routeExpiredRows(space: Space, rows: readonly Row[]): Promise<void> {
    const hold = this.journal.hold();
    const changes = rows.map((row): Change => ({
      space,
      shard: '',
      entry: { ...lostPosition, previous: row, row: null, bytes: 0 },
      positionBefore: lostPosition,
      offset: hold.offset,
      rows: [row],
      changedFields: null,
      isExpiry: true,
    }));
    await this.#router
      .route(changes, this.#createProbes(hold))
      .catch((error: unknown) => this.#failListeners(changes, error));
    this.journal.release(hold);
  }

  /** Passes further changes to a receiver. The spaces of all watches must be followed. Returns the function that ends this. */
  watch(watches: readonly Watch[], receiver: ImpactReceiver): () => void {
    const removers = watches.map((watch) => this.#router.add(watch, receiver));
    return () => {
      for (const remove of removers.splice(0)) remove();
    };
  }

  /** Passes the changes since an offset of the journal to receivers that did not watch yet. Never rejects. */
  async replay(
    offset: number,
    watchesByReceiver: ReadonlyMap<ImpactReceiver, readonly Watch[]>,
  ): Promise<void> {
    const changes = this.journal.listSince(offset);
    const changedSpaces = new Set(changes.map(({ space }) => space));
    const router = new Router();
    for (const [receiver, watches] of watchesByReceiver) {
      for (const watch of watches) if (changedSpaces.has(watch.space)) router.add(watch, receiver);
    }

    const hold = this.journal.hold(offset);
    await router
      .route(changes, this.#createProbes(hold))
      .catch((error: unknown) => this.#failListeners(changes, error));
    this.journal.release(hold);
  }

  /** Resolves when all changes that have arrived so far are routed. */
  waitUntilRouted(): Promise<void> {
    return this.#allRouted;
  }

  /**
   * Returns the positions in the logs of a space up to which all changes are routed, together with the changes of other spaces that have
   * arrived before them. Lacks the shards for which that is unknown.
   */
  findRoutedPositions(followedSpace: FollowedSpace): ChangeLogPositions {
    const { positions, space } = followedSpace;
    const [oldestBatch] = this.#unrouted;
    if (oldestBatch === undefined) return positions;

    const { offset } = oldestBatch.hold;
    if (!this.journal.hasAllSince(offset)) return new Map();
    for (const change of this.journal.listSince(offset).toReversed())
      if (change.space === space) positions.set(change.shard, change.positionBefore);
    return positions;
  }

  #addChange(arrival: Arrival): void {
    if (this.#openBatch === null) {
      this.#openBatch = { changes: [], hold: this.journal.hold() };
      const earlierRouted = this.#allRouted;
      const routing = this.#routeSoon(this.#openBatch);
      this.#allRouted = earlierRouted.then(() => routing);
    }
    this.#openBatch.changes.push(this.journal.add(arrival));
  }

  async #routeSoon(batch: Batch): Promise<void> {
    this.#unrouted.add(batch);
    await setImmediate();
    this.#openBatch = null;

    let unroutedChanges = 0;
    for (const { changes } of this.#unrouted) unroutedChanges += changes.length;
    const prober = unroutedChanges > maxUnroutedChanges ? overloadedProber : this.#createProbes(batch.hold);
    await this.#router
      .route(batch.changes, prober)
      .catch((error: unknown) => this.#failListeners(batch.changes, error));
    this.#unrouted.delete(batch);
    this.journal.release(batch.hold);
  }

  /** After a defect, it is unknown whom the changes concern. A listener that went on would keep an old result unnoticed. */
  #failListeners(changes: readonly Change[], error: unknown): void {
    for (const space of new Set(changes.map((change) => change.space))) {
      for (const listener of this.#followedSpaces.get(space)?.listeners ?? []) listener.fail(error);
    }
  }

  #createProbes({ offset }: Hold): Probes {
    const { reader, clock } = this.#environment;
    const findFollowedSpace = (space: Space) => this.#followedSpaces.get(space);
    const deadlineAt = clock.now() + probeTimeoutMs;
    return new Probes({ reader, journal: this.journal, findFollowedSpace }, { offset, deadlineAt });
  }
}
