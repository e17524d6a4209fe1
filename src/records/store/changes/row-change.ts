import type { ChangeLogEntry } from '../../protocol/changes.js';
import { encodeChangesCursor, type ChangeLogPositions } from '../../query/position.js';
import type { MaskedRow } from '../masks.js';
import type { CallerView, ChangeKind, ChangeVariant } from './caller-view.js';

/** The event of a subscription: an entry of the change log as a subscriber sees it, after its filter and its row-level rules. */
export class RowChange {
  /** Lets a client resume the subscription after this event. */
  readonly cursor: string;
  readonly kind: ChangeKind;
  readonly at: Date;
  /** The row after the change. Null if the kind is REMOVED. */
  readonly row: MaskedRow | null;
  /** The row before the change. Null if the kind is ADDED, and for the variant GONE: a removal that reveals only the id. */
  readonly previous: MaskedRow | null;
  readonly #entry: ChangeLogEntry;

  constructor(
    cursor: string,
    entry: ChangeLogEntry,
    { variant, view }: { variant: ChangeVariant; view: CallerView },
  ) {
    this.cursor = cursor;
    this.kind = variant === 'GONE' ? 'REMOVED' : variant;
    // Times in the log are in microseconds.
    this.at = new Date(entry.at / 1000);
    this.row = this.kind === 'REMOVED' ? null : view.mask(entry.row);
    this.previous = variant === 'ADDED' || variant === 'GONE' ? null : view.maskPast(entry.previous);
    this.#entry = entry;
  }

  get id(): number | string | undefined {
    return (this.row ?? this.#entry.previous)?.id;
  }
}

/**
 * The events of each entry, by their variant (the kind, or GONE), their hidden fields and the stamp in their cursor. Subscribers that get
 * the same object share its GraphQL execution (graphql/subscriptions.ts).
 */
const eventCache = new WeakMap<ChangeLogEntry, Map<string, RowChange>>();

/**
 * Returns a subscriber's event for an entry, or null if the subscriber sees no change. A subscriber that follows several logs passes
 * its `positions` in all of them, for the cursor.
 */
export function toRowChange(
  entry: ChangeLogEntry,
  view: CallerView,
  { positions, secret }: { positions: ChangeLogPositions | undefined; secret: string | null },
): RowChange | null {
  const variant = view.classify(entry);
  if (variant === null) return null;

  const events = eventCache.getOrInsertComputed(entry, () => new Map<string, RowChange>());
  const key = variant + view.buildMaskKey(entry) + view.ruleStampKey;
  const cachedEvent = events.get(key);
  if (cachedEvent !== undefined && positions === undefined) return cachedEvent;

  // Subscribers can differ in their positions in the other logs, and share an event only if their cursors are equal.
  const cursor = encodeChangesCursor(view.space, positions ?? entry, { stamp: view.ruleStamp, secret });
  if (cachedEvent?.cursor === cursor) return cachedEvent;

  const event = new RowChange(cursor, entry, { variant, view });
  events.set(key, event);
  return event;
}
