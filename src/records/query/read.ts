import { keyOfId, type Id } from '../model/ids.js';
import type { Row } from '../model/row.js';
import type { Space } from '../model/space.js';
import { everyRow, matchesNothing, noRow, withId, type RowFilter } from './filter.js';
import type { Group, Grouping } from './grouping.js';
import { keyOrderOf, type Key, type Order } from './order.js';
import type { Position, Positions } from './position.js';
import type { ReadMode } from './read-mode.js';

/** The rows that a read is about, and the node that serves it. */
export interface Selection {
  readonly space: Space;
  readonly filter: RowFilter;
  /** The `Store` sets it for a space with rules. It is no part of the filter: cursors and budgets do not depend on it. */
  readonly rule?: RowFilter | undefined;
  readonly mode: ReadMode;
  /** The `Reader` sets it. Reads that are made for this one share it. */
  readonly tally?: Tally | undefined;
}

/** As a node advises it: read/advice.lua. */
export interface MissingIndex {
  readonly space: string;
  readonly fields: readonly string[];
  readonly is_order: boolean;
}

/** Gets the examined rows of each reply. Of equal reads that share a call, only the first does. */
export interface Tally {
  add(space: Space, rows: number, missingIndex: MissingIndex | undefined): void;
}

/** What each kind of read wants of these rows. */
interface Wanted {
  /** The id takes the place of the filter. */
  row: { readonly id: Id };
  /** `after` and `before` are exclusive. */
  page: {
    readonly order: Order;
    readonly descending: boolean;
    readonly after: Key | null;
    readonly before: Key | null;
    readonly limit: number;
    /** The rows to skip, from 1. Never with `after` or `before`. */
    readonly offset?: number;
    /** The spaces whose rows decide what the rules show. The position then has their logs, too. */
    readonly dependencies?: readonly string[];
  };
  count: unknown;
  groups: { readonly grouping: Grouping };
}

export type ReadKind = keyof Wanted;

/** A question about the rows of one space. It is a value, and says nothing about shards or calls. */
export type Read<Kind extends ReadKind = ReadKind> = {
  [K in Kind]: Selection & { readonly kind: K } & Wanted[K];
}[Kind];

export interface Results<Found extends Row = Row> {
  /** Null if the row does not exist, or does not match the rule. */
  row: Found | null;
  page: {
    /** Fewer than the limit only if no more rows match. */
    readonly rows: readonly Found[];
    /** The node that returned the last rows, or one for each shard. Null if no node was asked. */
    readonly answeredBy: string | null;
    /** The end of the change log when the first rows were read. Null if it is not known. With shards, it can cost a read. */
    readonly position: Position | Positions | null | (() => Promise<Positions | null>);
  };
  count: number;
  /** In no order. */
  groups: readonly Group[];
}

export interface Readable<Found extends Row = Row> {
  read<Kind extends ReadKind>(read: Read<Kind>): Promise<Results<Found>[Kind]>;
}

/** The kinds that a transaction can repeat. */
export type RepeatableKind = Exclude<ReadKind, 'groups'>;

/** A read of the leader with its result: a count, or the joined digests of its rows. */
export interface SeenRead {
  readonly read: Read<RepeatableKind>;
  readonly result: number | string;
}

/** A node has found another result for a read of a write. Nothing was applied, and the key is still unused. */
export class ReadsChangedError extends Error {
  readonly read: Read;

  constructor(read: Read) {
    super(`Rows of ${read.space.name} have changed`);
    this.read = read;
  }
}

/** Collects the reads on which a write depends. */
export interface ReadLog {
  readonly reads: SeenRead[];
  /** The read waits for the result. */
  readonly before: (read: Read) => Promise<unknown> | undefined;
}

/** The same for reads of the same rows, whatever their order and their caller. */
export const keyOfRead = (read: Read): string =>
  `${read.space.name} ${read.kind === 'row' ? keyOfId(read.space, read.id) : JSON.stringify(read.filter)}`;

/** True if no node needs to be asked. */
export const isEmpty = ({ filter, rule }: Selection): boolean => rule === noRow || matchesNothing(filter);

export const rowById = (space: Space, id: Id, mode: ReadMode): Read<'row'> => ({
  kind: 'row',
  space,
  filter: everyRow,
  mode,
  id,
});

/** The first rows by id. */
export const firstRows = ({ space, filter, rule, mode }: Selection, limit: number): Read<'page'> => ({
  kind: 'page',
  space,
  filter,
  rule,
  mode,
  order: keyOrderOf(space),
  descending: false,
  after: null,
  before: null,
  limit,
});

/** The same question as a page: nodes apply a rule only to lists. */
export const asPage = (read: Read<'row'>): Read<'page'> =>
  firstRows({ ...read, filter: withId(read.space, read.id) }, 1);
