import { isDeepStrictEqual } from 'node:util';
import { Row } from '../../model/row.js';
import type { Space, SpaceField } from '../../model/space.js';
import type { Entry } from '../../protocol/changes.js';
import { encodeChangesCursor, type Positions } from '../../query/position.js';

type ChangeKind = 'ADDED' | 'UPDATED' | 'REMOVED';

/** The event of a subscription. It has only the rows that match the subscriber's filter. */
export class RowChange {
  readonly cursor: string;
  readonly kind: ChangeKind;
  readonly at: Date;
  readonly row: Row | null;
  readonly previous: Row | null;

  constructor(cursor: string, entry: Entry, kind: ChangeKind) {
    this.cursor = cursor;
    this.kind = kind;
    this.at = new Date(entry.at / 1000);
    this.row = kind === 'REMOVED' ? null : entry.row;
    this.previous = kind === 'ADDED' ? null : entry.previous;
  }

  get id(): number | string | undefined {
    return (this.row ?? this.previous)?.id;
  }
}

/** The part of a space that a subscriber sees. */
export interface Visible {
  readonly space: Space;
  readonly fields: readonly SpaceField[];
  readonly matches: (row: Row) => boolean;
}

/** Subscribers that get the same object share its execution: graphql/subscriptions.ts. */
const events = new WeakMap<Entry, Partial<Record<ChangeKind, RowChange>>>();

/** Null if nothing has changed that the subscriber sees. */
export function changeOf(entry: Entry, visible: Visible, positions?: Positions): RowChange | null {
  const kind = kindOf(entry, visible);
  if (kind === null) return null;
  const byKind = events.get(entry) ?? {};
  events.set(entry, byKind);
  const known = byKind[kind];
  if (known !== undefined && positions === undefined) return known;
  // Subscribers of a sharded space can differ in their positions on the other shards.
  const cursor = encodeChangesCursor(visible.space, positions ?? entry);
  return known?.cursor === cursor ? known : (byKind[kind] = new RowChange(cursor, entry, kind));
}

function kindOf({ previous, row }: Entry, { fields, matches }: Visible): ChangeKind | null {
  const [before, after] = [previous, row].map((each) => (each !== null && matches(each) ? each : null));
  if (before == null) return after == null ? null : 'ADDED';
  if (after == null) return 'REMOVED';
  return fields.some(
    (field) => !isDeepStrictEqual(Row.readOrDefault(before, field), Row.readOrDefault(after, field)),
  )
    ? 'UPDATED'
    : null;
}
