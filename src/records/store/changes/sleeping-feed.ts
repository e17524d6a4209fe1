import { createGenerator, iteratorDone, type ClosableGenerator } from '../../../base/closable-generator.js';
import type { ChangeLogEntry } from '../../protocol/changes.js';
import {
  DeclarationReplacedError,
  type ChangeLogPosition,
  type ChangeLogPositions,
} from '../../query/position.js';
import { chooseLater, type Alarm, type Sleeper } from '../watches/alarm.js';

/** A position in the only log of a space, or one for each shard. */
type Position = ChangeLogPosition | ChangeLogPositions;

/** Converts an entry to its event. Returns null to skip the entry. `positions` is given for a sharded space. */
export type ToEvent<T> = (entry: ChangeLogEntry, positions?: ChangeLogPositions) => T | null;

export interface FeedSubscription<T> {
  /** Subscribes to the space's feed after a position, or from now on. */
  readonly subscribe: <Event>(after: Position | null, toEvent: ToEvent<Event>) => ClosableGenerator<Event>;
  readonly after: Position | null;
  readonly toEvent: ToEvent<T>;
  /** Called when a sleeping subscriber has changes to skip. The function returns the position after them. */
  readonly onProgress: (getPosition: () => Position) => void;
  readonly createAlarm: () => Alarm;
}

/** Takes the place of an event where the subscriber can fall asleep. */
class Bedtime {
  readonly position: Position;

  constructor(position: Position) {
    this.position = position;
  }
}

/**
 * Yields the events of a subscription whose filter and rules test only the changed row. After an entry that it has skipped, the
 * subscriber sleeps until its alarm rings (watches/alarm.ts). Throws like `subscribe`.
 */
export function followWithSleep<T>(subscription: FeedSubscription<T>): ClosableGenerator<T> {
  const { subscribe, toEvent, onProgress } = subscription;
  /** The entries that had arrived when the alarm was set. It does not ring for them. */
  let unwatchedPositions: ChangeLogPositions = new Map();
  let isClosed = false;

  const toEventOrBedtime: ToEvent<T | Bedtime> = (entry, positions) => {
    const event = toEvent(entry, positions);
    if (event !== null) return event;

    if (alarm.hasRung) {
      alarm.reset();
      unwatchedPositions = alarm.arrivedPositions;
    }
    const canSleep = alarm.isSet && hasReached(positions ?? entry, unwatchedPositions);
    if (!canSleep) return null;
    return new Bedtime(positions === undefined ? entry : new Map(positions));
  };
  let events = subscribe(subscription.after, toEventOrBedtime);
  const alarm = subscription.createAlarm();

  async function sleep(start: Position): Promise<void> {
    let position = start;
    const getPosition = (): Position => {
      alarm.skipChanges();
      return position;
    };
    const sleeper: Sleeper = {
      skipTo(_space, routedPositions) {
        position = skipTo(position, routedPositions);
      },
      onProgress: () => onProgress(getPosition),
    };

    void events.return(undefined);
    sleeper.onProgress();
    try {
      // The alarm can have rung since the entry was skipped.
      if (alarm.isSet) await alarm.sleep(sleeper);
    } catch (error) {
      // Adds the position at which the subscription resumes with the new declaration of the spaces.
      throw error instanceof DeclarationReplacedError ? new DeclarationReplacedError(position) : error;
    }
    if (!isClosed) events = subscribe(position, toEventOrBedtime);
  }

  function close(): void {
    isClosed = true;
    alarm.close();
    void events.return(undefined);
  }

  async function next(): Promise<IteratorResult<T, undefined>> {
    try {
      for (;;) {
        const { done, value } = await events.next();
        if (done === true || isClosed) return iteratorDone;
        if (!(value instanceof Bedtime)) return { done: false, value };
        await sleep(value.position);
      }
    } catch (error) {
      close();
      throw error;
    }
  }

  return createGenerator(next, close);
}

/** True if a subscriber has handled the entries up to `others`. A shard that it does not follow has none of its rows. */
function hasReached(position: Position, others: ChangeLogPositions): boolean {
  return [...others].every(([shard, other]) => {
    const own = 'number' in position ? position : position.get(shard);
    return own === undefined || own.number >= other.number;
  });
}

function skipTo(position: Position, others: ChangeLogPositions): Position {
  if ('number' in position) return [...others.values()].reduce(chooseLater, position);
  return new Map(Array.from(position, ([shard, own]) => [shard, chooseLater(own, others.get(shard))]));
}
