import type { Entry } from '../../protocol/changes.js';
import { encodeChangesCursor, type Positions } from '../../query/position.js';
import type { MaskedRow } from '../masks.js';
import type { CallerView, ChangeKind, Variant } from './caller-view.js';

/** The event of a subscription. It has only the rows that match the subscriber's filter. */
export class RowChange {
  readonly cursor: string;
  readonly kind: ChangeKind;
  readonly at: Date;
  readonly row: MaskedRow | null;
  readonly previous: MaskedRow | null;
  readonly #entry: Entry;

  constructor(cursor: string, entry: Entry, { variant, view }: { variant: Variant; view: CallerView }) {
    this.cursor = cursor;
    this.kind = variant === 'GONE' ? 'REMOVED' : variant;
    this.at = new Date(entry.at / 1000);
    this.row = this.kind === 'REMOVED' ? null : view.mask(entry.row);
    this.previous = variant === 'ADDED' || variant === 'GONE' ? null : view.mask(entry.previous);
    this.#entry = entry;
  }

  get id(): number | string | undefined {
    return (this.row ?? this.#entry.previous)?.id;
  }
}

/** By variant and mask. Subscribers that get the same object share its execution: graphql/subscriptions.ts. */
const events = new WeakMap<Entry, Map<string, RowChange>>();

/** Null if nothing has changed that the subscriber sees. */
export function changeOf(entry: Entry, view: CallerView, positions?: Positions): RowChange | null {
  const variant = view.classify(entry);
  if (variant === null) return null;
  const shared = events.get(entry) ?? new Map<string, RowChange>();
  events.set(entry, shared);
  const key = variant + view.maskKey(entry);
  const known = shared.get(key);
  if (known !== undefined && positions === undefined) return known;
  // Subscribers of a sharded space can differ in their positions on the other shards.
  const cursor = encodeChangesCursor(view.space, positions ?? entry);
  if (known?.cursor === cursor) return known;
  const change = new RowChange(cursor, entry, { variant, view });
  shared.set(key, change);
  return change;
}
