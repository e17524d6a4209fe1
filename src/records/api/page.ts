import { BadInputError } from '../../base/errors.js';
import type { Space } from '../model/space.js';
import { findLabeledReference } from '../model/label.js';
import { listPermissionsToSelect, type Permissions } from '../model/permissions.js';
import { decodeCursor, fingerprintFilter, type CursorScope } from '../query/cursor.js';
import { withEqualCondition, type RowFilter } from '../query/filter.js';
import {
  chooseOrder,
  describeIndexFilter,
  dropTieBreakers,
  parseOrderVariants,
  type RowSortKey,
  type Order,
  type OrderBy,
} from '../query/order.js';
import { parseFilter } from '../query/parse-filter.js';
import type { ListParent } from '../query/read.js';
import type { Store } from '../store/store.js';

/* Parses the arguments of Relay-style pagination for the rows of a space. */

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

/** The rows of a list, and which part of them is wanted. */
interface PageWindow {
  readonly space: Space;
  readonly filter: RowFilter;
  readonly descending: boolean;
  /** The end of the list that the page is counted from. */
  readonly from: 'start' | 'end';
  readonly size: number;
  readonly offset: number;
}

/** The validated arguments of a list, as far as they depend on neither the caller nor the parent row. */
export interface ListArguments extends PageWindow {
  /** The ways to sort in the requested order, by an index or without one. The filter decides which of them is used. */
  readonly orderVariants: readonly Order[];
  readonly after: string | null;
  readonly before: string | null;
}

/** A page for one caller, and under one parent row. `after` and `before` refer to the order of the list. */
export interface ConnectionRequest extends PageWindow {
  /** The order and the filter for which the cursors of this list are valid. */
  readonly scope: CursorScope;
  readonly parent: ListParent | undefined;
  readonly after: RowSortKey | null;
  readonly before: RowSortKey | null;
}

/** A reference field, and the id of the parent row that the field must contain. */
type ParentReference = Pick<ListParent, 'field' | 'id'>;

interface PageOptions {
  /**
   * Supplies the caller's row-level rule. A composite index can serve an order only if its leading fields must equal a value,
   * and that condition can come from the rule as well as from the filter.
   */
  readonly store?: Pick<Store, 'ruleOf' | 'maskOrder' | 'isSelectOnly'>;
  /** Decide whether an index may break ties by a private field. If absent, it may. */
  readonly permissions?: Permissions;
  /** Restricts the list to the rows that refer to one row. */
  readonly refersTo?: ParentReference | null;
}

/** Validates the arguments of a list, and decodes its cursors. @throws BadInputError */
export const parsePageRequest = (
  space: Space,
  args: PageArgs,
  options: PageOptions & { readonly spaces?: readonly Space[] } = {},
): ConnectionRequest => createPageRequest(parseListArguments(space, args, options.spaces), options);

/** Validates all arguments but the cursors. A filter can reach `spaces` through relations. @throws BadInputError */
export function parseListArguments(space: Space, args: PageArgs, spaces?: readonly Space[]): ListArguments {
  const { first, last, orderBy } = args;
  if (first != null && last != null) throw new BadInputError('last', 'must not be given together with first');

  return {
    space,
    filter: parseFilter(space, args.filter, spaces),
    orderVariants: parseOrderVariants(space, orderBy),
    descending: orderBy?.direction === 'DESC',
    from: last == null ? 'start' : 'end',
    size: last == null ? parsePageSize(first ?? defaultPageSize, 'first') : parsePageSize(last, 'last'),
    offset: parseOffset(args),
    after: args.after ?? null,
    before: args.before ?? null,
  };
}

/** Applies the arguments of a list to a caller and a parent row. @throws BadInputError for a cursor of another list */
export function createPageRequest(list: ListArguments, options: PageOptions): ConnectionRequest {
  const { store, permissions, refersTo } = options;
  const { space, descending, from, size, offset } = list;
  const parent = refersTo == null ? undefined : createListParent(list.filter, refersTo);
  const filter = parent?.filter ?? list.filter;

  const bestOrder = chooseOrder(list.orderVariants, filter, store?.ruleOf(space));
  const isPrivate = permissions !== undefined && hasPrivateTieBreaker(bestOrder, permissions);
  const chosenOrder = isPrivate ? dropTieBreakers(space, bestOrder) : bestOrder;
  const order = store?.maskOrder(space, chosenOrder) ?? chosenOrder;
  if (store?.isSelectOnly) assertIndexed(order, list.orderVariants);

  const scope = new LazyCursorScope(order, list.filter, parent);
  const after = list.after === null ? null : decodeCursor(list.after, scope, 'after');
  const before = list.before === null ? null : decodeCursor(list.before, scope, 'before');
  return { space, scope, filter, parent, descending, from, size, offset, after, before };
}

/** True if the index of an order breaks ties by a field that the client may not select. Its cursors would reveal that field. */
const hasPrivateTieBreaker = ({ following }: Order, permissions: Permissions): boolean =>
  following !== null && !following.flatMap(listPermissionsToSelect).every((name) => permissions.has(name));

/**
 * Refuses an order without an index. For select-only mode, in which the nodes cannot sort rows.
 * @throws BadInputError
 */
function assertIndexed(order: Order, variants: readonly Order[]): void {
  const [field] = order.unindexed ?? [];
  if (field === undefined) return;

  const isFirst = field === order.field;
  if (field.derivation?.kind === 'rank' && findLabeledReference(field) === undefined)
    throw new BadInputError('orderBy', 'cannot have an enum with ordered: true in select-only mode');
  if (field.derivation !== undefined)
    throw new BadInputError(
      'orderBy',
      'cannot have a label in select-only mode: order by the id of the reference',
    );
  const indexFilter = isFirst ? describeIndexFilter(variants) : null;
  const advice = indexFilter === null ? 'choose another order' : `filter with ${indexFilter}`;
  throw new BadInputError(
    isFirst ? 'orderBy.field' : 'orderBy.thenBy',
    `needs an index in select-only mode: ${advice}`,
  );
}

export const createListParent = (sharedFilter: RowFilter, { field, id }: ParentReference): ListParent => ({
  field,
  id,
  sharedFilter,
  filter: withEqualCondition(sharedFilter, field, id),
});

/**
 * Identifies the list for which cursors are valid, by its order and a hash of its filter. The hash is computed on first use,
 * because most requests neither send nor select a cursor.
 */
class LazyCursorScope implements CursorScope {
  readonly order: Order;
  readonly #clientFilter: RowFilter;
  readonly #parent: ParentReference | undefined;
  #fingerprint: string | null = null;

  constructor(order: Order, clientFilter: RowFilter, parent: ParentReference | undefined) {
    this.order = order;
    this.#clientFilter = clientFilter;
    this.#parent = parent;
  }

  get filterFingerprint(): string {
    this.#fingerprint ??= fingerprintFilter(this.#buildCursorFilter());
    return this.#fingerprint;
  }

  #buildCursorFilter(): RowFilter {
    if (this.#parent === undefined) return this.#clientFilter;
    // All rows under one parent have the same value in the reference field. A client's condition on that field thus matches
    // all of these rows or no row, so cursors need not depend on it. The parent's id replaces any such condition here.
    return { ...this.#clientFilter, [this.#parent.field.name]: { eq: this.#parent.id } };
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
