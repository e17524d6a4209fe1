import type { GraphQLResolveInfo } from 'graphql';
import { BadInputError } from '../../base/errors.js';
import { NotAvailableError } from '../../replicaset/errors.js';
import { FilterTooExpensiveError } from '../model/errors.js';
import type { Space, SpaceField } from '../model/space.js';
import { decodeCursor, encodeCursor, fingerprintOf, type CursorScope } from '../query/cursor.js';
import { withEqual, type RowFilter } from '../query/filter.js';
import type { Grouping } from '../query/grouping.js';
import { formatKey, keyOf, parseOrder, type Key, type Order, type OrderBy } from '../query/order.js';
import { parseFilter } from '../query/parse-filter.js';
import { encodeChangesCursor } from '../query/position.js';
import type { ReadMode } from '../query/read-mode.js';
import type { Read, Readable, Results } from '../query/read.js';
import type { MaskedRow } from '../store/masks.js';
import type { Store } from '../store/store.js';
import type { StoredValue } from '../values/stored-value.js';
import { selectsPage } from './selections.js';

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
export interface PageRequest {
  readonly space: Space;
  readonly scope: CursorScope;
  readonly filter: RowFilter;
  readonly descending: boolean;
  /** The end of the list that the page is counted from. */
  readonly from: 'start' | 'end';
  readonly size: number;
  readonly offset: number;
  readonly after: Key | null;
  readonly before: Key | null;
}

interface PageOptions {
  /** Those that filters can lead to. */
  readonly spaces?: readonly Space[];
  /** The rule of the caller can complete the filter that an order needs. */
  readonly store?: Pick<Store, 'ruleOf'>;
  /** Restricts the list to the rows that refer to one row. */
  readonly refersTo?: Reference | null;
}

/** @throws BadInputError */
export function parsePageRequest(space: Space, args: PageArgs, options: PageOptions = {}): PageRequest {
  const { spaces, store, refersTo = null } = options;
  const { first, last, after, before, orderBy } = args;
  if (first != null && last != null) throw new BadInputError('last', 'must not be given together with first');
  const given = parseFilter(space, args.filter, spaces);
  const filter = refersTo === null ? given : withEqual(given, refersTo.field, refersTo.id);
  const order = parseOrder(space, orderBy, filter, store?.ruleOf(space));
  // Conditions on the reference match all rows of a relation or none, so cursors do not depend on them.
  const listed = refersTo === null ? given : { ...given, [refersTo.field.name]: { eq: refersTo.id } };
  const scope = new LazyScope(order, listed);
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

interface Reference {
  readonly field: SpaceField;
  readonly id: StoredValue;
}

/** Computes the fingerprint on first use: most requests neither send nor select a cursor. */
class LazyScope implements CursorScope {
  readonly order: Order;
  readonly #filter: RowFilter;
  #fingerprint: string | null = null;

  constructor(order: Order, filter: RowFilter) {
    this.order = order;
    this.#filter = filter;
  }

  get filterFingerprint(): string {
    this.#fingerprint ??= fingerprintOf(this.#filter);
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
  const other = (['after', 'last', 'before'] as const).find((name) => args[name] != null);
  if (other !== undefined) throw new BadInputError('offset', `must not be given together with ${other}`);
  return args.offset;
}

const unread: Results<MaskedRow>['page'] = { rows: [], answeredBy: null, position: null };

/** Reads a page, unless `info` selects nothing of it, and one more row to learn whether another follows. Rejects like the store. */
export async function readPage(
  request: PageRequest,
  store: Readable<MaskedRow>,
  mode: ReadMode,
  info?: GraphQLResolveInfo,
): Promise<Page> {
  const { space, filter, scope, from, size, offset } = request;
  const isForwards = from === 'start';
  const read: Read<'page'> = {
    kind: 'page',
    space,
    filter,
    mode,
    order: scope.order,
    descending: request.descending === isForwards,
    after: isForwards ? request.after : request.before,
    before: isForwards ? request.before : request.after,
    limit: size + 1,
    ...(offset > 0 && { offset }),
  };
  return new Page({
    request,
    store,
    read,
    result: info === undefined || selectsPage(info) ? await store.read(read) : unread,
  });
}

interface PageParts {
  readonly request: PageRequest;
  readonly store: Readable<MaskedRow>;
  readonly read: Read<'page'>;
  readonly result: Results<MaskedRow>['page'];
}

/** A GraphQL connection. Fields that can cost another read are functions, which run only if they are selected. */
export class Page {
  readonly nodes: readonly MaskedRow[];
  readonly answeredBy: string | null;
  readonly #parts: PageParts;

  constructor(parts: PageParts) {
    const [{ size, from }, { rows, answeredBy }] = [parts.request, parts.result];
    const nodes = rows.length > size ? rows.slice(0, size) : rows;
    this.nodes = from === 'start' ? nodes : nodes.toReversed();
    this.answeredBy = answeredBy;
    this.#parts = parts;
  }

  edges(): readonly { readonly node: MaskedRow; readonly cursor: string }[] {
    return this.nodes.map((node) => ({ node, cursor: this.#cursorOf(node) }));
  }

  get pageInfo() {
    const [head, tail] = [this.nodes[0], this.nodes.at(-1)];
    const { request, result } = this.#parts;
    const hasMore = async (): Promise<boolean> => result.rows.length > request.size;
    const hasEarlier = () => this.#hasEarlierRows();
    return {
      startCursor: head === undefined ? null : this.#cursorOf(head),
      endCursor: tail === undefined ? null : this.#cursorOf(tail),
      hasNextPage: request.from === 'start' ? hasMore : hasEarlier,
      hasPreviousPage: request.from === 'start' ? hasEarlier : hasMore,
    };
  }

  changesCursor(): string | null | Promise<string | null> {
    const [{ space }, { position }] = [this.#parts.request, this.#parts.result];
    if (typeof position !== 'function') return position && encodeChangesCursor(space, position);
    return position().then((positions) => positions && encodeChangesCursor(space, positions));
  }

  totalCount(): Promise<number> {
    const { space, filter, mode } = this.#parts.read;
    return this.#parts.store.read({ kind: 'count', space, filter, mode });
  }

  /** Of all rows that match the filter. */
  readGroups(grouping: Grouping): Promise<Results['groups']> {
    const { space, filter, mode } = this.#parts.read;
    return this.#parts.store.read({ kind: 'groups', space, filter, mode, grouping });
  }

  #cursorOf(row: MaskedRow): string {
    const { scope } = this.#parts.request;
    return encodeCursor(formatKey(keyOf(row, scope.order)), scope);
  }

  // Against the direction of the read. Needs another one, because the row of the cursor may have been removed. For an empty page, the scan starts at the opposite cursor.
  async #hasEarlierRows(): Promise<boolean> {
    const { store, read, result } = this.#parts;
    if (read.offset !== undefined) return result.rows.length > 0 || (await this.totalCount()) > 0;
    if (read.after === null) return false;
    const [edge] = result.rows;
    const after = edge === undefined ? read.before : keyOf(edge, read.order);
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
      // A hash index cannot be read backwards, or the next match is too far away. There was a row when the cursor was made.
      if (error instanceof NotAvailableError || error instanceof FilterTooExpensiveError) return true;
      throw error;
    }
  }
}
