import { isDeepStrictEqual } from 'node:util';
import { Row } from '../../model/row.js';
import type { Space, SpaceField } from '../../model/space.js';
import type { Entry } from '../../protocol/changes.js';
import { encodeChangesCursor, type Positions } from '../../query/position.js';

export type ChangeKind = 'ADDED' | 'UPDATED' | 'REMOVED';
/** `GONE` is REMOVED with only the id: a row that a rule hides now looks like one that was removed. */
type Variant = ChangeKind | 'GONE';

/** The event of a subscription. It has only the rows that match the subscriber's filter. */
export class RowChange {
  readonly cursor: string;
  readonly kind: ChangeKind;
  readonly at: Date;
  readonly row: Row | null;
  readonly previous: Row | null;
  readonly #either: Row | null;

  constructor(cursor: string, entry: Entry, variant: Variant) {
    this.cursor = cursor;
    this.kind = variant === 'GONE' ? 'REMOVED' : variant;
    this.at = new Date(entry.at / 1000);
    this.row = this.kind === 'REMOVED' ? null : entry.row;
    this.previous = variant === 'ADDED' || variant === 'GONE' ? null : entry.previous;
    this.#either = this.row ?? entry.previous;
  }

  get id(): number | string | undefined {
    return this.#either?.id;
  }
}

/** The part of a space that a subscriber sees. */
export interface Visible {
  readonly space: Space;
  readonly fields: readonly SpaceField[];
  readonly matches: (row: Row) => boolean;
  /** Only with rules: the fields that they hide in a row, or null if they hide the row. */
  readonly hiddenIn?: (row: Row) => readonly SpaceField[] | null;
  /** True if a rule can hide rows. */
  readonly hidesRows?: boolean;
}

/** Subscribers that get the same object share its execution: graphql/subscriptions.ts. */
const events = new WeakMap<Entry, Partial<Record<Variant, RowChange>>>();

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

export function kindOf(
  { previous, row }: Entry,
  { fields, matches, hiddenIn, hidesRows }: Visible,
): Variant | null {
  const exists = (each: Row | null): each is Row => each !== null && hiddenIn?.(each) !== null;
  const [before, after] = [previous, row].map((each) => (exists(each) && matches(each) ? each : null));
  if (before == null) return after == null ? null : 'ADDED';
  if (after == null) return hidesRows === true && !exists(row) ? 'GONE' : 'REMOVED';
  const shown = (each: Row, field: SpaceField) =>
    hiddenIn?.(each)?.includes(field) ? null : Row.readOrDefault(each, field);
  return fields.some((field) => !isDeepStrictEqual(shown(before, field), shown(after, field)))
    ? 'UPDATED'
    : null;
}
