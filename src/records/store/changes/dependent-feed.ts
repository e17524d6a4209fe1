import { createGenerator, type ClosableGenerator } from '../../../base/closable-generator.js';
import { NotSetUpError } from '../../../replicaset/errors.js';
import { toPresentSpaceName } from '../../model/former-names.js';
import { findSpace, type Space } from '../../model/space.js';
import type { ChangeLogEntry } from '../../protocol/changes.js';
import {
  CursorExpiredError,
  DeclarationReplacedError,
  ownLogName,
  ruleTimeName,
  toRuleTime,
  toRuleTimePosition,
  type ChangeLogPosition,
  type ChangeLogPositions,
} from '../../query/position.js';
import type { RowTestScope } from '../row-tests.js';
import { chooseLater, type Alarm } from '../watches/alarm.js';
import { BufferedLog } from './buffered-log.js';
import type { ChangeFeed } from './feed.js';
import type { PrepareRow } from './row-matcher.js';
import { VisibilityCheck, type SubscribedRows } from './visibility-check.js';

/*
 * Delivers the changes of a space whose row-level rules depend on related spaces: "a task is visible if its project is public".
 * The rules are evaluated against the related rows as they are now. That is correct only while no related change alters what the
 * subscriber sees, so a `VisibilityCheck` verifies this before each batch, or ends the subscription with CURSOR_EXPIRED.
 * The cursor has a position in the change log of each of these spaces, so that the check also covers the time without a connection.
 * If a related row can expire, the cursor also has the time of the rules.
 * Between changes that can concern it, the subscriber sleeps (watches/alarm.ts).
 */

interface DependentSubscription<T> extends SubscribedRows {
  /** The names of the related spaces. */
  readonly dependencies: readonly string[];
  /** The client's cursor. Null starts at the current end of the logs. */
  readonly after: ChangeLogPosition | ChangeLogPositions | null;
  /** Evaluates the filter and the rules on a row, before its entry becomes an event. */
  readonly prepare: PrepareRow;
  /** Converts an entry to its event. Returns null to skip the entry. */
  readonly toEvent: (entry: ChangeLogEntry, positions: ChangeLogPositions) => T | null;
  /** Called at the start, after each batch and during a sleep: skipped and related changes move the positions without an event. */
  readonly onProgress: (getPositions: () => ChangeLogPositions) => void;
  readonly createAlarm: () => Alarm;
}

const maxBatchEntries = 500;

/**
 * Yields an event for each change after the cursor, like `ChangeFeed.subscribe`.
 * @throws NotSetUpError if one of the spaces is sharded
 */
export function followWithRelatedRules<T>(
  feed: ChangeFeed,
  subscription: DependentSubscription<T>,
  scope: RowTestScope,
): ClosableGenerator<T> {
  const { space, dependencies } = subscription;
  const relatedSpaces = dependencies.map((name) => findSpace(name, scope.spaces));
  const shardedSpace = [space, ...relatedSpaces].find(({ shardingKey }) => shardingKey !== null);
  // The check needs one order of all changes, which the logs of several shards do not have.
  if (shardedSpace !== undefined) {
    const clientMessage = `The changes of ${space.name} cannot be followed, because its rules have a relation, and ${shardedSpace.name} is sharded: read the list again instead`;
    const message = `${clientMessage}, or copy the field that the relation tests into ${space.name}`;
    throw new NotSetUpError({ message, client_message: clientMessage });
  }

  const subscriber = new DependentSubscriber(feed, subscription, scope);
  const events = subscriber.generateEvents();
  return createGenerator(
    () => events.next(),
    () => subscriber.close(),
  );
}

/**
 * Returns the positions in the client's cursor, or an empty map if there is no cursor.
 * @throws CursorExpiredError if the cursor lacks a log or the time, because it was made under other rules
 */
function parseStartPositions(
  { after, dependencies, timeline }: DependentSubscription<unknown>,
  spaces: readonly Space[],
): Map<string, ChangeLogPosition> {
  const positions = new Map<string, ChangeLogPosition>();
  if (after === null) return positions;
  const isSinglePosition = 'number' in after;
  if (isSinglePosition) throw new CursorExpiredError();

  // A related space can have been renamed since the cursor was made.
  for (const [name, position] of after) positions.set(toPresentSpaceName(name, spaces), position);

  const hasAllLogs = [ownLogName, ...dependencies].every((name) => positions.has(name));
  const lacksTime = timeline !== null && !positions.has(ruleTimeName);
  if (!hasAllLogs || lacksTime) throw new CursorExpiredError();
  return positions;
}

class DependentSubscriber<T> {
  readonly #feed: ChangeFeed;
  readonly #subscription: DependentSubscription<T>;
  readonly #subscribedLog: BufferedLog;
  readonly #relatedLogs: readonly BufferedLog[];
  readonly #visibility: VisibilityCheck;
  readonly #alarm: Alarm;
  /** The positions at which the client would resume: by the name of each related space, and under `ownLogName` for the subscribed space. */
  readonly #cursor: Map<string, ChangeLogPosition>;
  /** Ends the wait for a new entry in any log. */
  #wake = (): void => {};
  #isClosed = false;

  constructor(feed: ChangeFeed, subscription: DependentSubscription<T>, scope: RowTestScope) {
    this.#feed = feed;
    this.#subscription = subscription;
    this.#cursor = parseStartPositions(subscription, scope.spaces);

    const { space, dependencies, prepare, timeline } = subscription;
    const timePosition = this.#cursor.get(ruleTimeName);
    if (timePosition !== undefined) timeline?.resumeAt(toRuleTime(timePosition));
    this.#storeRuleTime();

    const onArrival = () => this.#wake();
    this.#subscribedLog = new BufferedLog(feed, space, { onArrival, prepare });
    this.#relatedLogs = dependencies.map(
      (name) => new BufferedLog(feed, findSpace(name, scope.spaces), { onArrival }),
    );
    this.#visibility = new VisibilityCheck(subscription, {
      feed,
      scope,
      subscribedLog: this.#subscribedLog,
      relatedLogs: this.#relatedLogs,
    });
    this.#alarm = subscription.createAlarm();
  }

  get #allLogs(): readonly BufferedLog[] {
    return [this.#subscribedLog, ...this.#relatedLogs];
  }

  async *generateEvents(): ClosableGenerator<T> {
    try {
      if (this.#subscription.after === null) await this.#openLogsAtEnd();
      else await this.#openLogsAtCursor();

      void this.#alarm.ready.then(() => this.#wake());

      // True if the last batch has reached the end of the subscribed log.
      let isAtEnd = false;
      while (!this.#isClosed) {
        this.#reportProgress();
        if (isAtEnd && this.#canSleep) await this.#sleep();
        else if (!this.#hasWork) await this.#waitForArrival();

        this.#alarm.reset();
        isAtEnd = await this.#subscribedLog.readToEnd(maxBatchEntries);
        // The check can read further entries into the buffer. They wait for the next batch.
        const batchSize = this.#subscribedLog.entries.length;
        await this.#visibility.checkRelatedChanges();
        this.#watchExpiries();
        const batch = this.#subscribedLog.take(batchSize);
        this.#advanceRelatedPositions();

        for (const entry of batch) {
          this.#cursor.set(ownLogName, entry);
          this.#advanceRelatedPositions();
          const event = this.#isClosed ? null : this.#subscription.toEvent(entry, this.#cursor);
          if (event !== null) yield event;
        }
      }
    } catch (error) {
      if (this.#isClosed) return;
      // Adds the positions at which the subscription resumes with the new declaration of the spaces.
      if (error instanceof DeclarationReplacedError) throw new DeclarationReplacedError(this.#cursor);
      throw error;
    } finally {
      this.close();
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const log of this.#allLogs) log.close();
    this.#alarm.close();
    this.#wake();
  }

  #watchExpiries(): void {
    const { timeline } = this.#subscription;
    if (timeline !== null) this.#alarm.watchExpiriesAfter(timeline.latest.time);
  }

  #storeRuleTime(): void {
    const { timeline } = this.#subscription;
    if (timeline !== null) this.#cursor.set(ruleTimeName, toRuleTimePosition(timeline.verified.time));
  }

  get #hasWork(): boolean {
    return this.#alarm.hasRung || this.#allLogs.some((log) => log.hasPending);
  }

  get #canSleep(): boolean {
    const hasUnsentEntries = this.#subscribedLog.entries.length > 0;
    return this.#alarm.isSet && !hasUnsentEntries && !this.#needsRemovedParents;
  }

  get #needsRemovedParents(): boolean {
    const lastSentNumber = this.#cursor.get(ownLogName)?.number ?? 0;
    return this.#visibility.needsRemovedParentsAfter(lastSentNumber);
  }

  /** Stops reading the logs until the alarm rings, and then opens them behind the changes that do not concern the subscriber. */
  async #sleep(): Promise<void> {
    for (const log of this.#allLogs) log.pause();
    await this.#alarm.sleep({
      skipTo: (space, positions) => this.#skipTo(space, positions),
      onProgress: () => this.#reportProgress(),
    });

    for (const log of this.#relatedLogs) await this.#openLog(log, log.space.name);
    await this.#openLog(this.#subscribedLog, ownLogName);
  }

  #skipTo(space: Space, routedPositions: ChangeLogPositions): void {
    const [routedPosition] = routedPositions.values();
    // A space whose rule refers to the space itself has two positions.
    const cursorKeys = space === this.#subscription.space ? [ownLogName, space.name] : [space.name];
    for (const key of cursorKeys) {
      const position = this.#cursor.get(key);
      if (position !== undefined) this.#cursor.set(key, chooseLater(position, routedPosition));
    }
  }

  #reportProgress(): void {
    this.#subscription.onProgress(() => {
      this.#alarm.skipChanges();
      return this.#cursor;
    });
  }

  #waitForArrival(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#wake = resolve;
    return promise;
  }

  async #openLogsAtEnd(): Promise<void> {
    // The related logs are opened first, so that the check misses no related change after the start of the subscribed log.
    for (const log of this.#relatedLogs) await this.#openLog(log, log.space.name);
    await this.#openLog(this.#subscribedLog, ownLogName);
  }

  async #openLogsAtCursor(): Promise<void> {
    await this.#openLog(this.#subscribedLog, ownLogName);
    await this.#subscribedLog.readToEnd(1);
    const firstChangeAt = this.#subscribedLog.entries[0]?.at ?? Infinity;

    // A client could edit its cursor to skip related changes, and so evade the visibility check. So each related log is moved
    // back, if necessary, to a position that is older than the first change that the client will get.
    for (const log of this.#relatedLogs) {
      const { space } = log;
      const position = this.#cursor.get(space.name);
      if (position !== undefined && position.at >= firstChangeAt) {
        const earlierPosition = await this.#feed.findPositionBefore(space, {
          at: firstChangeAt,
          from: position,
        });
        this.#cursor.set(space.name, earlierPosition);
      }
      await this.#openLog(log, space.name);
    }
  }

  /** Opens a log at its position in the cursor, or else at its end. Stores the start position in the cursor. */
  async #openLog(log: BufferedLog, cursorKey: string): Promise<void> {
    const start = await log.open(this.#cursor.get(cursorKey));
    this.#cursor.set(cursorKey, start);
  }

  /**
   * Moves the cursor past the related changes that were checked. The cursor stays before the removal of a parent (a project) until
   * all changes of its children (the tasks) are sent: a client that resumes needs the removed row to evaluate the rules on them.
   */
  #advanceRelatedPositions(): void {
    if (this.#needsRemovedParents) return;

    this.#visibility.forgetRemovedParents();
    for (const log of this.#relatedLogs) this.#cursor.set(log.space.name, log.position);
    this.#subscription.timeline?.markVerified();
    this.#storeRuleTime();
  }
}
