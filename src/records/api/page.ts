import type { GraphQLResolveInfo } from 'graphql';
import { BadInputError } from '../../base/errors.js';
import { NotAvailableError } from '../../replicaset/errors.js';
import { FilterTooExpensiveError } from '../model/errors.js';
import type { Space, SpaceField } from '../model/space.js';
import { decodeCursor, encodeCursor, fingerprintFilter, type CursorScope } from '../query/cursor.js';
import { withEqualCondition, type RowFilter } from '../query/filter.js';
import type { RowGrouping } from '../query/grouping.js';
import {
  formatSortKey,
  readSortKey,
  parseOrder,
  type RowSortKey,
  type Order,
  type OrderBy,
} from '../query/order.js';
import { parseFilter } from '../query/parse-filter.js';
import { encodeChangesCursor } from '../query/position.js';
import type { ReadMode } from '../query/read-mode.js';
import type { Read, RowReadable, ReadResults } from '../query/read.js';
import type { MaskedRow } from '../store/masks.js';
import type { Store } from '../store/store.js';
import type { StoredValue } from '../values/stored-value.js';
import { selectsPage } from './selections.js';

/* Relay-style pagination for the rows of a space (a Tarantool table): parses the arguments, and reads one page. */

export const defaultPageSize = 20;
// 200 rows are about 20 kB of JSON, and take a node less than a millisecond.
export const maxPageSize = 200;

/** The arguments of a list. */
export interface PageArgs {
  readonly first?: number | null;
  readonly after?: string | null;
  readonly last?: number | null;
  readonly before?: string | null;
  readonly offset?: number | null;
  readonly filter?: object | null;
  readonly orderBy?: OrderBy | null;
}

/** The validated arguments of a list. `after` and `before` refer to the order of the list. */
export interface ConnectionRequest {
  readonly space: Space;
  /** The order and the filter for which the cursors of this list are valid. */
  readonly scope: CursorScope;
  readonly filter: RowFilter;
  readonly descending: boolean;
  /** The end of the list that the page is counted from. */
  readonly from: 'start' | 'end';
  readonly size: number;
  readonly offset: number;
  readonly after: RowSortKey | null;
  readonly before: RowSortKey | null;
}

interface PageOptions {
  /** The spaces that a filter can reach through relations. */
  readonly spaces?: readonly Space[];
  /**
   * Supplies the caller's row-level rule. Some orders need an equality condition, which the rule can provide in place of
   * the filter.
   */
  readonly store?: Pick<Store, 'ruleOf'>;
  /** Restricts the list to the rows that refer to one row. */
  readonly refersTo?: ParentReference | null;
}

/** Validates the arguments of a list, and decodes its cursors. @throws BadInputError */
export function parsePageRequest(space: Space, args: PageArgs, options: PageOptions = {}): ConnectionRequest {
  const { spaces, store, refersTo = null } = options;
  const { first, last, after, before, orderBy } = args;
  if (first != null && last != null) throw new BadInputError('last', 'must not be given together with first');

  const clientFilter = parseFilter(space, args.filter, spaces);
  let filter = clientFilter;
  let cursorFilter = clientFilter;
  if (refersTo !== null) {
    filter = withEqualCondition(clientFilter, refersTo.field, refersTo.id);
    // The client's conditions on the reference match either all rows of a relation or no row, so cursors ignore them.
    cursorFilter = { ...clientFilter, [refersTo.field.name]: { eq: refersTo.id } };
  }

  const order = parseOrder(space, orderBy, filter, store?.ruleOf(space));
  const scope = new LazyCursorScope(order, cursorFilter);
  return {
    space,
    scope,
    filter,
    descending: orderBy?.direction === 'DESC',
    from: last == null ? 'start' : 'end',
    size: last == null ? parsePageSize(first ?? defaultPageSize, 'first') : parsePageSize(last, 'last'),
    offset: parseOffset(args),
    after: after == null ? null : decodeCursor(after, scope, 'after'),
    before: before == null ? null : decodeCursor(before, scope, 'before'),
  };
}

/** A reference field, and the id of the parent row that the field must contain. */
interface ParentReference {
  readonly field: SpaceField;
  readonly id: StoredValue;
}

/** Computes the fingerprint on first use: most requests neither send nor select a cursor. */
class LazyCursorScope implements CursorScope {
  readonly order: Order;
  readonly #filter: RowFilter;
  #fingerprint: string | null = null;

  constructor(order: Order, filter: RowFilter) {
    this.order = order;
    this.#filter = filter;
  }

  get filterFingerprint(): string {
    this.#fingerprint ??= fingerprintFilter(this.#filter);
    return this.#fingerprint;
  }
}

function parsePageSize(size: number, field: 'first' | 'last'): number {
  if (size < 1 || size > maxPageSize) throw new BadInputError(field, `must be from 1 to ${maxPageSize}`);
  return size;
}

function parseOffset(args: PageArgs): number {
  if (args.offset == null || args.offset === 0) return 0;
  if (args.offset < 0) throw new BadInputError('offset', 'must be 0 or more');
  const conflicting = (['after', 'last', 'before'] as const).find((name) => args[name] != null);
  if (conflicting !== undefined)
    throw new BadInputError('offset', `must not be given together with ${conflicting}`);
  return args.offset;
}

const skippedPage: ReadResults<MaskedRow>['page'] = { rows: [], answeredBy: null, position: null };

/**
 * Reads a page, plus one row that shows whether another page follows. Skips the read if `info` selects only counts and
 * aggregates. Rejects with the errors of `store.read`.
 */
export async function readConnection(
  request: ConnectionRequest,
  store: RowReadable<MaskedRow>,
  mode: ReadMode,
  info?: GraphQLResolveInfo,
): Promise<RowConnection> {
  const { space, filter, scope, from, size, offset } = request;
  // A page from the end is read in reverse, and RowConnection restores the order.
  const isForwards = from === 'start';
  const read: Read<'page'> = {
    kind: 'page',
    space,
    filter,
    mode,
    order: scope.order,
    descending: isForwards ? request.descending : !request.descending,
    after: isForwards ? request.after : request.before,
    before: isForwards ? request.before : request.after,
    limit: size + 1,
    ...(offset > 0 && { offset }),
  };

  const needsRows = info === undefined || selectsPage(info);
  const result = needsRows ? await store.read(read) : skippedPage;
  return new RowConnection({ request, store, read, result });
}

interface ConnectionParts {
  readonly request: ConnectionRequest;
  readonly store: RowReadable<MaskedRow>;
  readonly read: Read<'page'>;
  readonly result: ReadResults<MaskedRow>['page'];
}

/** A GraphQL connection. Fields that can cost another read are functions, which run only if they are selected. */
export class RowConnection {
  readonly nodes: readonly MaskedRow[];
  readonly answeredBy: string | null;
  readonly #parts: ConnectionParts;

  constructor(parts: ConnectionParts) {
    const { size, from } = parts.request;
    const { rows, answeredBy } = parts.result;
    const nodes = rows.length > size ? rows.slice(0, size) : rows;
    this.nodes = from === 'start' ? nodes : nodes.toReversed();
    this.answeredBy = answeredBy;
    this.#parts = parts;
  }

  edges(): readonly { readonly node: MaskedRow; readonly cursor: string }[] {
    return this.nodes.map((node) => ({ node, cursor: this.#encodeRowCursor(node) }));
  }

  get pageInfo() {
    const firstRow = this.nodes[0];
    const lastRow = this.nodes.at(-1);
    const { request, result } = this.#parts;
    const hasMore = async (): Promise<boolean> => result.rows.length > request.size;
    const hasEarlier = () => this.#hasEarlierRows();
    return {
      startCursor: firstRow === undefined ? null : this.#encodeRowCursor(firstRow),
      endCursor: lastRow === undefined ? null : this.#encodeRowCursor(lastRow),
      hasNextPage: request.from === 'start' ? hasMore : hasEarlier,
      hasPreviousPage: request.from === 'start' ? hasEarlier : hasMore,
    };
  }

  /**
   * Returns the cursor from which a subscription gets all changes after this page, or null if the log position is
   * unknown.
   */
  changesCursor(): string | null | Promise<string | null> {
    const { space } = this.#parts.request;
    const { position } = this.#parts.result;
    if (typeof position !== 'function') return position && encodeChangesCursor(space, position);
    // With shards, finding the log positions can cost another read.
    return position().then((positions) => positions && encodeChangesCursor(space, positions));
  }

  totalCount(): Promise<number> {
    const { space, filter, mode } = this.#parts.read;
    return this.#parts.store.read({ kind: 'count', space, filter, mode });
  }

  /** Aggregates all rows that match the filter, on all pages. */
  readGroups(grouping: RowGrouping): Promise<ReadResults['groups']> {
    const { space, filter, mode } = this.#parts.read;
    return this.#parts.store.read({ kind: 'groups', space, filter, mode, grouping });
  }

  #encodeRowCursor(row: MaskedRow): string {
    const { scope } = this.#parts.request;
    const sortKey = readSortKey(row, scope.order);
    return encodeCursor(formatSortKey(sortKey), scope);
  }

  /**
   * True if rows precede this page in the direction in which it was read. Having a cursor does not prove that, because
   * the cursor's row may have been removed, so this takes another read.
   */
  async #hasEarlierRows(): Promise<boolean> {
    const { store, read, result } = this.#parts;
    // An offset has skipped rows, unless the whole list is empty. For an empty page, only a count can tell.
    if (read.offset !== undefined) return result.rows.length > 0 || (await this.totalCount()) > 0;
    if (read.after === null) return false;

    // Looks for one row in the opposite direction. If the page is empty, the scan starts at the far end of its range.
    const [firstReadRow] = result.rows;
    const after = firstReadRow === undefined ? read.before : readSortKey(firstReadRow, read.order);
    try {
      const { rows } = await store.read({
        ...read,
        descending: !read.descending,
        after,
        before: null,
        limit: 1,
      });
      return rows.length > 0;
    } catch (error) {
      // A hash index cannot be read backwards, or the next match is too far away.
      // True is the best guess, because an earlier row existed when the cursor was made.
      if (error instanceof NotAvailableError || error instanceof FilterTooExpensiveError) return true;
      throw error;
    }
  }
}
