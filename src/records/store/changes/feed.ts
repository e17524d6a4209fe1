import { setMaxListeners } from 'node:events';
import { createGenerator, end, type ClosableGenerator } from '../../../base/closable-generator.js';
import type { Space } from '../../model/space.js';
import {
  getEnd,
  getSegment,
  searchLog,
  testTexts,
  type Entry,
  type Log,
  type SegmentRequest,
} from '../../protocol/changes.js';
import { CursorExpiredError, DeclarationReplacedError, type Position } from '../../query/position.js';
import type { TestText } from '../collated-conditions.js';
import { ChangeLog } from './change-log.js';
import type { PrepareRow } from './row-matcher.js';
import { textTesterOf } from './text-tests.js';
import { Turns } from './turns.js';

export interface LogSource extends Omit<Log, 'space' | 'signal'> {
  /** Resolves to true if the gateway serves another declaration now. Waits while that is being decided. */
  readonly isReplaced?: (() => Promise<boolean>) | undefined;
}

/** Longer than an election, and than a gateway needs to notice a saved config.yaml. */
export const waitLimitMs = 10_000;

/** A space while it has subscribers. */
interface Followed {
  /** Null until the leader has replied. */
  log: ChangeLog | null;
  /** Why the log cannot be followed. */
  failure: { readonly error: unknown } | null;
  readonly subscribers: Set<Subscriber>;
  readonly stopped: AbortController;
  readonly testText: TestText;
}

/** Nothing is queued for a subscriber: it takes the entries after its position when its client is ready for them. */
interface Subscriber {
  /** Null for the end of the log, until that is known. */
  position: Position | null;
  readonly prepare: PrepareRow | undefined;
  wake: () => void;
}

/** The changes of the declared spaces: each once, in commit order, through any change of the leader. */
export class ChangeFeed {
  readonly #source: LogSource;
  readonly #followed = new Map<Space, Followed>();
  readonly #turns = new Turns();
  /** Reads that are about to be sent. */
  readonly #ends = new Map<Space, Promise<Position>>();

  constructor(source: LogSource) {
    this.#source = source;
  }

  /**
   * Yields the events for the entries after a position, or from now on. `eventOf` returns null to skip an entry. Throws
   * CursorExpiredError rather than miss an entry, and the errors of `getSegment`.
   */
  subscribe<T>(
    space: Space,
    after: Position | null,
    eventOf: (entry: Entry) => T | null,
    prepare?: PrepareRow,
  ): ClosableGenerator<T> {
    const followed = this.#followed.get(space) ?? this.#start(space);
    const subscriber: Subscriber = { position: after ?? followed.log?.end ?? null, prepare, wake: () => {} };
    followed.subscribers.add(subscriber);
    const close = (): void => {
      followed.subscribers.delete(subscriber);
      subscriber.wake();
      if (followed.subscribers.size === 0) this.#stop(space, followed);
    };
    const events = this.#eventsOf(subscriber, followed, eventOf);
    const fail = (error: unknown) => {
      if (!followed.subscribers.has(subscriber)) return end;
      close();
      if (!(error instanceof DeclarationReplacedError)) throw error;
      throw new DeclarationReplacedError(subscriber.position ?? followed.log?.end);
    };
    return createGenerator(() => events.next().catch(fail), close);
  }

  /** The end of the log, not older than this call. Rejects like `getEnd`. */
  endOf(space: Space): Promise<Position> {
    const { replicaSet, clock, isShard } = this.#source;
    const target = { space, ...(isShard && { buckets: true as const }) };
    const read = async (): Promise<Position> => {
      await new Promise(setImmediate);
      this.#ends.delete(space);
      return (await getEnd(replicaSet, target, { deadlineAt: clock.now() + waitLimitMs })).position;
    };
    const reading = this.#ends.get(space) ?? read();
    this.#ends.set(space, reading);
    return reading;
  }

  /**
   * The last position up to `from` that is older than a time in microseconds. Not for sharded spaces. Rejects like `searchLog`, and
   * with CursorExpiredError if the log begins later.
   */
  async findPositionBefore(space: Space, { at, from }: { at: number; from: Position }): Promise<Position> {
    const { replicaSet, clock } = this.#source;
    const search = { space, isShard: false, filter: { until: new Date(at / 1000) }, limit: 100 };
    const options = { deadlineAt: clock.now() + waitLimitMs };
    for (let before = from.number; ;) {
      const result = await searchLog(replicaSet, { ...search, before }, options);
      const found = result.changes.find((change) => change.at < at);
      if (found !== undefined) return found;
      if (result.start.at >= at) throw new CursorExpiredError();
      if (result.before === 0) return result.start;
      before = result.before;
    }
  }

  async *#eventsOf<T>(
    subscriber: Subscriber,
    followed: Followed,
    eventOf: (entry: Entry) => T | null,
  ): ClosableGenerator<T> {
    while (followed.subscribers.has(subscriber)) {
      const { log, failure } = followed;
      if (failure !== null) throw failure.error;
      // Before the read, so that no change is missed in between.
      const woken = new Promise<void>((resolve) => (subscriber.wake = resolve));
      const entries = log === null ? [] : await log.entriesAfter((subscriber.position ??= log.end));
      await (entries.length === 0 ? woken : this.#turns.take(entries.length));
      const { prepare } = subscriber;
      if (prepare !== undefined) {
        const rows = entries.flatMap(({ previous, row }) => [previous ?? [], row ?? []].flat());
        await Promise.all(rows.map((row) => prepare(row, followed.testText)));
      }
      for (const entry of entries) {
        if (!followed.subscribers.has(subscriber)) return;
        const isLink = entry.link !== undefined && this.#source.isShard === true;
        if (entry.previous === null && entry.row === null && !isLink) throw new CursorExpiredError();
        subscriber.position = entry;
        const event = eventOf(entry);
        if (event !== null) yield event;
      }
    }
  }

  #start(space: Space): Followed {
    const stopped = new AbortController();
    const followed: Followed = {
      log: null,
      failure: null,
      subscribers: new Set(),
      stopped,
      testText: textTesterOf((tests) => testTexts({ ...this.#source, space, signal: stopped.signal }, tests)),
    };
    this.#followed.set(space, followed);
    void this.#follow(space, followed);
    return followed;
  }

  async #follow(space: Space, followed: Followed): Promise<void> {
    const { signal } = followed.stopped;
    // Each read that waits for a leader listens to it.
    setMaxListeners(0, signal);
    const source = { ...this.#source, space, signal };
    // Checked after each reply: the nodes get a new declaration first, and can have written rows for it.
    const readIfServed = async (request: SegmentRequest) => {
      const reading = getSegment(source, request);
      await Promise.allSettled([reading]);
      if ((await source.isReplaced?.()) === true) throw new DeclarationReplacedError();
      return reading;
    };
    const wakeAll = () => followed.subscribers.forEach(({ wake }) => wake());
    try {
      followed.log = new ChangeLog(await getSegment(source, {}), readIfServed);
      wakeAll();
      await followed.log.follow(wakeAll);
    } catch (error) {
      followed.failure = { error };
      this.#forget(space, followed);
      wakeAll();
    }
  }

  #stop(space: Space, followed: Followed): void {
    this.#forget(space, followed);
    followed.stopped.abort();
  }

  /** The next subscriber opens the log again. */
  #forget(space: Space, followed: Followed): void {
    if (this.#followed.get(space) === followed) this.#followed.delete(space);
  }
}
