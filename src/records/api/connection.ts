import { NotAvailableError } from '../../replicaset/errors.js';
import { FilterTooExpensiveError } from '../model/errors.js';
import { encodeCursor } from '../query/cursor.js';
import type { RowGrouping } from '../query/grouping.js';
import { formatSortKey, readSortKey } from '../query/order.js';
import { withOrderFields } from '../query/projection.js';
import type { ReadMode } from '../query/read-mode.js';
import type { Read, RowReadable, ReadResults } from '../query/read.js';
import type { MaskedRow } from '../store/masks.js';
import type { Store } from '../store/store.js';
import type { ConnectionRequest } from './page.js';
import { wholeConnection, type ConnectionSelection } from './selections.js';
import { nameRowInError } from './sent-values.js';

/* Reads one page of a list, and serves the fields of its Relay connection. */

/** Stands in for the result if the operation selects nothing that needs rows, for example only `totalCount`. */
const skippedPage: ReadResults<MaskedRow>['page'] = { rows: [], answeredBy: null, position: null };

type ConnectionStore = RowReadable<MaskedRow> & Pick<Store, 'issueCursor'>;

interface ConnectionOptions {
  readonly store: ConnectionStore;
  readonly mode: ReadMode;
  readonly selection: ConnectionSelection;
}

/**
 * Reads a page of whole rows, for custom code, which has no GraphQL selection that could narrow the read. Rejects with the
 * errors of `store.read`.
 */
export const readConnection = async (
  request: ConnectionRequest,
  store: ConnectionStore,
  mode: ReadMode,
): Promise<RowConnection> => resolveConnection(request, { store, mode, selection: wholeConnection });

/**
 * Reads a page for the resolver of a list field: only the parts that the operation selects. Returns a promise only if rows
 * are needed. Throws and rejects like `store.read`.
 */
export function resolveConnection(
  request: ConnectionRequest,
  options: ConnectionOptions,
): RowConnection | Promise<RowConnection> {
  const { store, selection } = options;
  const pageRead = buildPageRead(request, options);
  const read = selection.needsCursors ? withOrderFields(pageRead) : pageRead;
  if (!selection.needsRows) return new RowConnection({ request, store, read, result: skippedPage });
  return store.read(read).then((result) => new RowConnection({ request, store, read, result }));
}

function buildPageRead(request: ConnectionRequest, { mode, selection }: ConnectionOptions): Read<'page'> {
  const { space, filter, parent, scope, from, size, offset } = request;
  // A page from the end is read in reverse, and RowConnection restores the order.
  const isForwards = from === 'start';
  const read: Read<'page'> = {
    kind: 'page',
    space,
    filter,
    parent,
    mode,
    fields: selection.projection,
    order: scope.order,
    descending: isForwards ? request.descending : !request.descending,
    after: isForwards ? request.after : request.before,
    before: isForwards ? request.before : request.after,
    // One more row shows whether another page follows.
    limit: selection.needsPageInfo ? size + 1 : size,
    omitsPosition: !selection.needsPosition,
  };
  return offset > 0 ? { ...read, offset } : read;
}

interface ConnectionParts {
  readonly request: ConnectionRequest;
  readonly store: ConnectionStore;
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

  /** True if rows follow this page in the direction in which it was read. */
  get hasMore(): boolean {
    return this.#parts.result.rows.length > this.#parts.request.size;
  }

  get pageInfo() {
    const firstRow = this.nodes[0];
    const lastRow = this.nodes.at(-1);
    const { request } = this.#parts;
    const hasMore = async (): Promise<boolean> => this.hasMore;
    const hasEarlier = () => this.#hasEarlierRows();
    return {
      startCursor: firstRow === undefined ? null : this.#encodeRowCursor(firstRow),
      endCursor: lastRow === undefined ? null : this.#encodeRowCursor(lastRow),
      hasNextPage: request.from === 'start' ? hasMore : hasEarlier,
      hasPreviousPage: request.from === 'start' ? hasEarlier : hasMore,
    };
  }

  /**
   * Returns the cursor from which a subscription gets all changes since this page was read. The cursor encodes where the
   * change log ended at that time. Null if that position is unknown.
   */
  async changesCursor(): Promise<string | null> {
    const { request, result, store } = this.#parts;
    // If several logs are involved, as with shards, `position` is a function, because finding their ends can cost another read.
    const position = typeof result.position === 'function' ? await result.position() : result.position;
    return position && store.issueCursor(request.space, position);
  }

  totalCount(): Promise<number> {
    const { space, filter, parent, mode } = this.#parts.read;
    return this.#parts.store.read({ kind: 'count', space, filter, parent, mode });
  }

  /** Aggregates all rows that match the filter, on all pages. */
  readGroups(grouping: RowGrouping): Promise<ReadResults['groups']> {
    const { space, filter, parent, mode } = this.#parts.read;
    return this.#parts.store.read({ kind: 'groups', space, filter, parent, mode, grouping });
  }

  #encodeRowCursor(row: MaskedRow): string {
    const { scope, space } = this.#parts.request;
    try {
      return encodeCursor(formatSortKey(readSortKey(row, scope.order)), scope);
    } catch (error) {
      throw nameRowInError(error, space, row);
    }
  }

  /**
   * True if rows precede this page in the direction in which it was read. A cursor in the request does not prove that such
   * rows exist, because the cursor's row may have been removed. The answer therefore takes another read.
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
      // These errors mean that the index is a hash index, which cannot be read backwards, or that the next match is too far away.
      // True is the best guess, because an earlier row existed when the cursor was made.
      if (error instanceof NotAvailableError || error instanceof FilterTooExpensiveError) return true;
      throw error;
    }
  }
}
