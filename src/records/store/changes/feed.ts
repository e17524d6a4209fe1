import { setMaxListeners } from 'node:events';
import { createGenerator, iteratorDone, type ClosableGenerator } from '../../../base/closable-generator.js';
import type { Space } from '../../model/space.js';
import {
  readChangeLogEnd,
  readLogSegment,
  searchLog,
  testTexts,
  type ChangeLogEntry,
  type ChangeLogLocation,
  type SegmentRequest,
} from '../../protocol/changes.js';
import {
  CursorExpiredError,
  DeclarationReplacedError,
  type ChangeLogPosition,
} from '../../query/position.js';
import type { TextTester } from '../collated-conditions.js';
import { ChangeLog } from './change-log.js';
import type { PrepareRow } from './row-matcher.js';
import { listRowVersions } from './row-versions.js';
import { createBatchingTextTester } from './text-tests.js';
import { SubscriberQueue } from './subscriber-queue.js';

/** The replica set whose change logs a feed reads. */
export interface LogSource extends Omit<ChangeLogLocation, 'space' | 'signal'> {
  /** Resolves to true if the gateway now serves another declaration of the spaces. Waits while that is being decided. */
  readonly isReplaced?: (() => Promise<boolean>) | undefined;
}

/** The timeout for the reads of a feed. It is long enough for an election, and for a gateway to notice a changed config.yaml. */
export const feedTimeoutMs = 10_000;

const entriesPerSearch = 100;

/** The state that the subscribers of one space share. */
interface Channel {
  /** Null until the leader has replied. */
  log: ChangeLog | null;
  /** The error that has stopped the reading of the log. Null until then. */
  failure: { readonly error: unknown } | null;
  readonly subscribers: Set<Subscriber>;
  /** Cancels the reads when the last subscriber leaves. */
  readonly abortController: AbortController;
  /** Asks the leader whether a string matches conditions under a collation. */
  readonly testText: TextTester;
}

export interface SubscriberHooks<Position> {
  readonly prepare?: PrepareRow | undefined;
  /** Gets the position at which a subscription without a cursor starts, before its first event. */
  readonly onStart?: ((position: Position) => void) | undefined;
}

/** Nothing is queued for a subscriber: it takes the entries after its position when its client is ready for them. */
interface Subscriber extends SubscriberHooks<ChangeLogPosition> {
  /** The last entry that the subscriber has handled. Null if the subscriber starts at the end of the log, which is not known yet. */
  position: ChangeLogPosition | null;
  /** Ends the subscriber's wait for new entries. */
  wake: () => void;
}

/** Delivers the entries of the change logs of one replica set to subscribers: each once, in commit order, through any change of the leader. */
export class ChangeFeed {
  readonly #source: LogSource;
  readonly #channels = new Map<Space, Channel>();
  readonly #subscriberQueue = new SubscriberQueue();
  /** The requests of `readLogEnd` that are not sent yet, which further callers can share. */
  readonly #unsentEndReads = new Map<Space, Promise<ChangeLogPosition>>();

  constructor(source: LogSource) {
    this.#source = source;
  }

  /**
   * Yields an event for each entry after a position, or from now on if `after` is null. `prepare` is awaited for the rows of an entry
   * before `toEvent`, which returns null to skip the entry. Throws CursorExpiredError rather than miss an entry, and the errors of `readLogSegment`.
   */
  subscribe<T>(
    space: Space,
    after: ChangeLogPosition | null,
    toEvent: (entry: ChangeLogEntry) => T | null,
    { prepare, onStart }: SubscriberHooks<ChangeLogPosition> = {},
  ): ClosableGenerator<T> {
    const channel = this.#channels.get(space) ?? this.#openChannel(space);
    const position = after ?? channel.log?.end ?? null;
    const subscriber: Subscriber = { position, prepare, onStart, wake: () => {} };
    if (after === null && position !== null) onStart?.(position);
    channel.subscribers.add(subscriber);

    const unsubscribe = (): void => {
      channel.subscribers.delete(subscriber);
      subscriber.wake();
      if (channel.subscribers.size === 0) this.#closeChannel(space, channel);
    };
    const handleError = (error: unknown) => {
      // After unsubscribing, the generator ends without an error.
      if (!channel.subscribers.has(subscriber)) return iteratorDone;
      unsubscribe();
      if (!(error instanceof DeclarationReplacedError)) throw error;
      // Adds the position at which the subscription resumes with the new declaration.
      throw new DeclarationReplacedError(subscriber.position ?? channel.log?.end);
    };

    const events = this.#generateEvents(subscriber, channel, toEvent);
    return createGenerator(() => events.next().catch(handleError), unsubscribe);
  }

  /** Reads the end of a log, never older than this call. The calls of one event-loop iteration share a request. Rejects like `readChangeLogEnd`. */
  readLogEnd(space: Space): Promise<ChangeLogPosition> {
    const { replicaSet, clock, isShard } = this.#source;
    // `buckets: true` stands for all buckets of the shard.
    const target = isShard ? { space, buckets: true as const } : { space };
    const readSoon = async (): Promise<ChangeLogPosition> => {
      await new Promise(setImmediate);
      this.#unsentEndReads.delete(space);
      const { position } = await readChangeLogEnd(replicaSet, target, {
        deadlineAt: clock.now() + feedTimeoutMs,
      });
      return position;
    };

    return this.#unsentEndReads.getOrInsertComputed(space, () => readSoon());
  }

  /**
   * Searches backwards from `from` for the last position that is older than `at`, a time in microseconds. Not for sharded spaces.
   * Rejects like `searchLog`, and with CursorExpiredError if the log does not go back that far.
   */
  async findPositionBefore(
    space: Space,
    { at, from }: { at: number; from: ChangeLogPosition },
  ): Promise<ChangeLogPosition> {
    const { replicaSet, clock } = this.#source;
    const search = { space, isShard: false, filter: { until: new Date(at / 1000) }, limit: entriesPerSearch };
    const options = { deadlineAt: clock.now() + feedTimeoutMs };

    let before = from.number;
    for (;;) {
      const result = await searchLog(replicaSet, { ...search, before }, options);
      // `until` is inclusive and has only milliseconds, so the exact times are compared here.
      const olderChange = result.changes.find((change) => change.at < at);
      if (olderChange !== undefined) return olderChange;
      if (result.start.at >= at) throw new CursorExpiredError();

      const hasSearchedAll = result.before === 0;
      if (hasSearchedAll) return result.start;
      before = result.before;
    }
  }

  async *#generateEvents<T>(
    subscriber: Subscriber,
    channel: Channel,
    toEvent: (entry: ChangeLogEntry) => T | null,
  ): ClosableGenerator<T> {
    const hasLeft = () => !channel.subscribers.has(subscriber);
    while (!hasLeft()) {
      const { log, failure } = channel;
      if (failure !== null) throw failure.error;

      // The promise is created before the read, so that a change during the read also wakes the subscriber.
      const { promise: wakeUp, resolve } = Promise.withResolvers<void>();
      subscriber.wake = resolve;
      let entries: readonly ChangeLogEntry[] = [];
      if (log !== null) {
        if (subscriber.position === null) subscriber.onStart?.(log.end);
        subscriber.position ??= log.end;
        entries = await log.readEntriesAfter(subscriber.position);
      }

      if (entries.length === 0) await wakeUp;
      else await this.#subscriberQueue.wait(entries.length, hasLeft);
      if (hasLeft()) return;

      const { prepare } = subscriber;
      if (prepare !== undefined) {
        const rows = entries.flatMap(listRowVersions);
        await Promise.all(rows.map((row) => prepare(row, channel.testText)));
      }

      for (const entry of entries) {
        if (hasLeft()) return;
        if (this.#isGap(entry)) throw new CursorExpiredError();
        subscriber.position = entry;
        const event = toEvent(entry);
        if (event !== null) yield event;
      }
    }
  }

  /**
   * True if the entry marks changes that the subscriber would miss. An entry without rows marks changes that this log has not
   * recorded. The exception is a link to the log of another shard, if subscribers follow that log too.
   */
  #isGap({ previous, row, link }: ChangeLogEntry): boolean {
    const isFollowedLink = link !== undefined && this.#source.isShard === true;
    return previous === null && row === null && !isFollowedLink;
  }

  #openChannel(space: Space): Channel {
    const abortController = new AbortController();
    const { signal } = abortController;
    const channel: Channel = {
      log: null,
      failure: null,
      subscribers: new Set(),
      abortController,
      testText: createBatchingTextTester((tests) => testTexts({ ...this.#source, space, signal }, tests)),
    };
    this.#channels.set(space, channel);
    void this.#followLog(space, channel);
    return channel;
  }

  /** Keeps the log of a channel current and wakes its subscribers, until a read fails or is canceled. */
  async #followLog(space: Space, channel: Channel): Promise<void> {
    const { signal } = channel.abortController;
    // Lifts the limit, because each read that waits for a leader listens to the signal.
    setMaxListeners(0, signal);
    const source = { ...this.#source, space, signal };

    const readSegment = async (request: SegmentRequest) => {
      const reading = readLogSegment(source, request);
      // The nodes get a new declaration of the spaces before the gateway does, so this reply or failure can already stem from the
      // new declaration. `isReplaced` is therefore asked only after the read has settled.
      await Promise.allSettled([reading]);
      const isReplaced = await source.isReplaced?.();
      if (isReplaced === true) throw new DeclarationReplacedError();
      return reading;
    };
    const wakeAll = () => channel.subscribers.forEach(({ wake }) => wake());

    try {
      // A request without a position reads at the end of the log.
      const newestSegment = await readLogSegment(source, {});
      channel.log = new ChangeLog(newestSegment, readSegment);
      wakeAll();
      await channel.log.follow(wakeAll);
    } catch (error) {
      channel.failure = { error };
      this.#forgetChannel(space, channel);
      wakeAll();
    }
  }

  #closeChannel(space: Space, channel: Channel): void {
    this.#forgetChannel(space, channel);
    channel.abortController.abort();
  }

  /** Makes the next subscriber of the space open a new channel. */
  #forgetChannel(space: Space, channel: Channel): void {
    if (this.#channels.get(space) === channel) this.#channels.delete(space);
  }
}
