import type { BucketSet } from '../../shards/bucket-set.js';
import type { Shard } from '../../shards/shards.js';
import { toCanonicalIdKey, type Id } from '../model/ids.js';
import type { Row } from '../model/row.js';
import type { Space, SpaceField } from '../model/space.js';
import type { StoredValue } from '../values/stored-value.js';
import type { Viewpoint } from './derived-definitions.js';
import type { FieldUse } from './field-use.js';
import { everyRow, hasConditions, matchesNothing, noRow, createIdFilter, type RowFilter } from './filter.js';
import type { RowGroup, RowGrouping } from './grouping.js';
import { getPrimaryKeyOrder, listOrdersByField, type RowSortKey, type Order } from './order.js';
import type { ChangeLogPosition, ChangeLogPositions } from './position.js';
import { leaderMode, type ReadMode } from './read-mode.js';

/*
 * A `Read` describes a query on one space as plain data: for a row, a page, a count or groups. The `Store` adds the caller's access rule
 * to a read, and the `Reader` sends it to the Tarantool nodes.
 */

/** The rows that a read is about, and the node that serves it. */
export interface ReadSelection {
  readonly space: Space;
  readonly filter: RowFilter;
  /**
   * The rows that the caller may read, set by the `Store` for a space with access rules. It is kept apart from
   * `filter`, so that cursors and the budget of examined rows do not depend on it.
   */
  readonly rule?: RowFilter | undefined;
  /** The rules with which derived fields are computed. Set by the `Store` if the read has such fields. */
  readonly viewpoint?: Viewpoint | undefined;
  readonly mode: ReadMode;
  /**
   * The fields that the caller needs of each row, including the primary key. The rows can lack all other values, even
   * those of the order. Without this list, rows have all stored fields. Equal lists should be the same array.
   */
  readonly fields?: readonly SpaceField[] | undefined;
  /** Set for a list under a parent row, so that the lists of many parents can share one request. */
  readonly parent?: ListParent | undefined;
  /** Counts the rows that nodes examine, set by the `Reader`. Further reads made on behalf of this read share the tally. */
  readonly tally?: ExaminedRowsTally | undefined;
  /**
   * True if the read is only worth trying while it is cheap: it fails with FILTER_TOO_EXPENSIVE instead of starting a long
   * scan. Set by a join in the gateway, which can then start from the other space.
   */
  readonly isTentative?: boolean;
  /** Makes this list see the same moment as the other lists that have this object. */
  readonly sharedMoment?: SharedMoment | undefined;
}

/** The rows as they were at one time, which a node keeps for further calls: records/moments/moments.lua. */
export interface NodeMoment {
  readonly token: string;
  readonly node: string;
}

/**
 * The moment of several lists, such as the pages of an export. The first list fills it, and must end before the next begins. The later
 * lists must need no other spaces or buckets, and reject with MomentLostError if the moment is gone.
 */
export interface SharedMoment {
  /** How long a node keeps the moment after each list. */
  readonly holdSeconds: number;
  /** For a space on the home shard. */
  home?: NodeMoment | undefined;
  /** For a sharded space: each part of its buckets has a moment of its own. */
  parts?: readonly {
    readonly shard: Shard;
    readonly buckets: BucketSet;
    readonly moment: NodeMoment | undefined;
  }[];
}

/** The parent row of a nested list, such as the department of `Department.employees`. */
export interface ListParent {
  /** The field by which the rows of the list refer to the parent. */
  readonly field: SpaceField;
  readonly id: StoredValue;
  /** The filter without the condition that `field` equals `id`. It is the same object for all parents of a GraphQL field. */
  readonly sharedFilter: RowFilter;
  /** The filter with that condition. A copy of the read that has another `filter` is no longer the list of this parent. */
  readonly filter: RowFilter;
}

/** An index that would make a read cheaper, as a node suggests it: read/advice.lua. */
export interface MissingIndex {
  readonly space: string;
  readonly fields: readonly string[];
  /** True if the order needs the index, false if the filter does. */
  readonly is_order: boolean;
}

/**
 * A counter of the rows that nodes examine for a read. `add` is called for each reply. If equal reads share a call, only
 * the tally of the first read counts its rows.
 */
export interface ExaminedRowsTally {
  add(space: Space, rows: number, explanation: ReadExplanation): void;
}

/** What a node says about an expensive read. */
export interface ReadExplanation {
  readonly missing_index?: MissingIndex | undefined;
  /** The query plan that the node has used, as one line without the operands of the filter. */
  readonly plan?: string | undefined;
}

/** The further parameters of each kind of read. A count has no parameters. */
interface ParametersByKind {
  /** The id takes the place of the filter. */
  row: { readonly id: Id };
  /** `after` and `before` are exclusive. */
  page: {
    readonly order: Order;
    readonly descending: boolean;
    readonly after: RowSortKey | null;
    readonly before: RowSortKey | null;
    readonly limit: number;
    /** The number of rows to skip, at least 1. Never combined with `after` or `before`. */
    readonly offset?: number;
    /** True if the `position` of the result is not used, and so can be null. */
    readonly omitsPosition?: boolean;
    /** The other spaces that the access rule depends on. The `position` of the result then covers their change logs too. */
    readonly dependencies?: readonly string[];
  };
  count: unknown;
  groups: { readonly grouping: RowGrouping };
}

export type ReadKind = keyof ParametersByKind;

/** The cost of each kind of read in custom code, without that of its filter. */
export const readCosts: Readonly<Record<ReadKind, number>> = { row: 1, page: 10, count: 100, groups: 100 };

/** A read of one of the given kinds, as a union that is discriminated by `kind`. It says nothing about shards or calls. */
export type Read<Kind extends ReadKind = ReadKind> = {
  [K in Kind]: ReadSelection & { readonly kind: K } & ParametersByKind[K];
}[Kind];

/** The result of each kind of read. */
export interface ReadResults<Found extends Row = Row> {
  /** Null if the row does not exist, or does not match the rule. */
  row: Found | null;
  page: {
    /** Fewer than the limit only if no more rows match. */
    readonly rows: readonly Found[];
    /** The node that returned the last rows, or one for each shard. Null if no node was asked. */
    readonly answeredBy: string | null;
    /**
     * The end of the change log when the first rows were read, or null if it is unknown. With shards it can be a
     * function, because finding the position can cost another read.
     */
    readonly position:
      ChangeLogPosition | ChangeLogPositions | null | (() => Promise<ChangeLogPositions | null>);
  };
  count: number;
  /** The groups, unsorted. */
  groups: readonly RowGroup[];
}

export interface RowReadable<Found extends Row = Row> {
  read<Kind extends ReadKind>(read: Read<Kind>): Promise<ReadResults<Found>[Kind]>;
}

/** A read within a transaction. */
export interface PlacedRead {
  readonly read: Read;
  /** The number of steps whose effects the read includes. */
  readonly stepCount: number;
}

/** A completed read from the leader, with its result: a count, or the digest of its rows or groups. */
export interface SeenRead extends PlacedRead {
  readonly result: number | string;
  /** Without this, any change of the result is a conflict. */
  readonly use?: FieldUse;
}

/** The values that a commit gives to some fields of a row, if the leader accepts that commit. */
export type PredictedValues = ReadonlyMap<SpaceField, StoredValue>;

export interface PredictedRow {
  /** The result of `toRowKey`. */
  readonly key: string;
  readonly values: PredictedValues;
  /** True if the leader will probably refuse these values. */
  readonly expectsRefusal?: boolean;
}

/** A read that a write depends on now has another result. Nothing was applied, and the idempotency key is still unused. */
export class ReadsChangedError extends Error {
  readonly read: Read;

  constructor(read: Read) {
    super(`Rows of ${read.space.name} have changed`);
    this.read = read;
  }
}

/** The reads of a task have changed, and it has asked for a turn: write/task_turns.lua. */
export class TaskReadsChangedError extends ReadsChangedError {
  /** `wasHeld` is true if the run has lost in spite of a turn, and `isGranted` if the next turn has begun. */
  readonly turn: { readonly wasHeld: boolean; readonly isGranted: boolean };

  constructor(read: Read, turn: TaskReadsChangedError['turn']) {
    super(read);
    this.turn = turn;
  }
}

/** Another gateway has its turn on a read, so the commit was not even tried. */
export class TurnTakenError extends ReadsChangedError {}

/** Collects the reads on which a write depends. */
export interface ReadLog {
  readonly reads: SeenRead[];
  /** The reads of the previous run, if the leader has refused its commit. */
  readonly refusedReads?: readonly SeenRead[];
  /** True if the run gets the values of the commits in flight, so that no other run waits for it. */
  readonly isPipelined?: boolean;
  /** True if other calls wait for the run, because it holds a turn. */
  readonly hasTurn?: () => boolean;
  /** Called before each read. If it returns a promise, the read waits for that promise. */
  readonly before: (read: Read) => Promise<unknown> | undefined;
  /** Called with the stored rows of each read of a serializable run. If it returns a promise, the run gets those rows instead. */
  readonly afterRows?: (space: Space, stored: readonly Row[]) => Promise<readonly Row[]> | undefined;
}

/** Creates a log whose reads wait for nothing. */
export const createReadLog = (): ReadLog => ({ reads: [], before: () => undefined });

/** Returns a string that identifies a row, under both names of a renamed space. */
export const toRowKey = (space: Space, id: Id): string =>
  `${space.renamedTo ?? space.name} ${toCanonicalIdKey(space, id)}`;

/**
 * Returns a string that is identical for reads with the same space and id or filter, whatever their order and their
 * caller.
 */
export function toReadRowsKey(read: Read): string {
  if (read.kind === 'row') return toRowKey(read.space, read.id);
  const spaceName = read.space.renamedTo ?? read.space.name;
  // The JSON of any other filter has a colon, which the key of an id escapes. But `{}` can be an id.
  return hasConditions(read.filter) ? `${spaceName} ${JSON.stringify(read.filter)}` : spaceName;
}

/** True if the filter or the rule plainly matches no row, so that no node needs to be asked. */
export const selectsNoRows = ({ filter, rule }: ReadSelection): boolean =>
  rule === noRow || matchesNothing(filter);

export const createRowRead = (
  space: Space,
  id: Id,
  mode: ReadMode,
  fields?: readonly SpaceField[],
): Read<'row'> => ({
  kind: 'row',
  space,
  filter: everyRow,
  mode,
  fields,
  id,
});

/** Creates the read of the first `limit` rows in primary key order. */
export const createFirstRowsRead = (
  { space, filter, rule, mode }: ReadSelection,
  limit: number,
): Read<'page'> => ({
  kind: 'page',
  space,
  filter,
  rule,
  mode,
  order: getPrimaryKeyOrder(space),
  descending: false,
  after: null,
  before: null,
  limit,
});

/** Creates the read, without rules, of the first rows that match a filter on `expires`. Its order lets the index of that field serve it. */
export function createExpiringRowsRead(
  space: Space,
  { filter, limit }: { readonly filter: RowFilter; readonly limit: number },
): Read<'page'> {
  const orders = space.expires === null ? [] : listOrdersByField(space, space.expires);
  const order = orders.find(({ fixed }) => fixed.length === 0) ?? getPrimaryKeyOrder(space);
  // Passed as `rule`, because the budget of examined rows applies only to what is in `filter`.
  const selection = { space, filter: everyRow, rule: filter, mode: leaderMode };
  return { ...createFirstRowsRead(selection, limit), order, omitsPosition: true };
}

/** Turns a read by id into the read of a page with one row. Every node can apply an access rule to a page, but not to a read by id. */
export function toPageRead(read: Read<'row'>): Read<'page'> {
  const { space, id, fields, viewpoint } = read;
  return { ...createFirstRowsRead({ ...read, filter: createIdFilter(space, id) }, 1), fields, viewpoint };
}
