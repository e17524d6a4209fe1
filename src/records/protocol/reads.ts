import { replaceBigInt } from '../../base/json.js';
import type { Id } from '../model/ids.js';
import { isDerived, type Space } from '../model/space.js';
import type { DerivedDefinition } from '../query/derived-definitions.js';
import { defineDerivedFields } from '../query/derived-reads.js';
import { everyRow, needsBudget, type RowFilter } from '../query/filter.js';
import type { RowSortKey } from '../query/order.js';
import type { Assurance } from '../query/read-mode.js';
import type { Read } from '../query/read.js';
import { buildGroupsRequest, type GroupsRequest } from './groups.js';

/*
 * The requests of the operation `read`: docs/protocol.md. A "list" is a page, a
 * count or an aggregation; a node can stop it early, and the gateway then continues it with another call.
 */

export const maxIdsPerCall = 500;

/**
 * A list whose filter or order can be expensive gets a "budget": the number of rows that the nodes may examine for it. With this
 * value, a list that is too expensive is refused within 100 ms.
 */
export const fullBudget = 12_000;

export interface RequestTarget {
  readonly space: string;
  /** The buckets of a sharded space to read: ranges such as "1-1500,1502", or true for all buckets of the shard. */
  readonly buckets?: string | true;
}

export interface RowsRequest extends RequestTarget {
  readonly ids: readonly Id[];
  /** Confirms that the gateway evaluates the row-level rules itself. Required for a space with rules. */
  readonly access?: true;
  readonly select?: readonly string[];
}

export interface NodeListRequest<CursorKey = readonly unknown[]> extends RequestTarget {
  readonly filter: RowFilter;
  /** The filter of the rows that row-level rules let the caller see. */
  readonly access?: RowFilter;
  readonly derived?: readonly DerivedDefinition[];
  /** The fields of each row. With digests, it is set only if one of them is derived. */
  readonly select?: readonly string[];
  /**
   * The key after which the list starts: a cursor, or `scanned_to` of the previous reply. Null starts at the first
   * row.
   */
  readonly after: CursorKey | null;
  /** The number of rows that the node may still examine. */
  readonly budget?: number;
  /** `moment` of an earlier reply: the list sees the rows as they were then. */
  readonly moment?: string;
  /** Asks the node to keep the moment for this many seconds, even if the list is complete. */
  readonly hold?: number;
}

export interface CountRequest extends NodeListRequest {
  readonly groups?: GroupsRequest;
}

/** A request for a page. `CursorKey` is the type of a position in its order. */
export interface ScanRequest<CursorKey = RowSortKey> extends NodeListRequest<CursorKey> {
  /** The name of the field to sort by. */
  readonly order: string;
  /** The fields that follow `order` in a composite index. */
  readonly then?: readonly string[];
  /** The fields that break ties of `order`. Never set together with `then`. */
  readonly then_by?: readonly { readonly field: string; readonly descending: boolean }[];
  readonly descending: boolean;
  readonly before: RowSortKey | null;
  readonly limit: number;
  /** The rows to skip, if the node can do that without reading them. */
  readonly offset?: number;
  /** Further spaces for which the reply reports the end of the change log, in `positions`. */
  readonly logs?: readonly string[];
  /** Only for the kind `merge`, which reads no rows: the sorted lists of keys that the node merges. */
  readonly merge?: readonly (readonly CursorKey[])[];
}

/** A request for a page whose `after` can also be the unparsed `scanned_to` of a reply. */
export type NodePageRequest = ScanRequest<readonly unknown[]>;

/** The reads of one call, how current the node must be, and what the reply must have besides its results. */
export interface BatchRequest<NodeRead = object> {
  readonly op: 'read';
  /** The hash of the gateway's declaration, by which the node serves the request. */
  readonly hash: string | undefined;
  readonly reads: readonly NodeRead[];
  readonly consistency: Assurance;
  /** A write that the result must include. */
  bookmark?: { readonly request_id: string; readonly applied_at: number };
  /** Asks for a hash of each row, by which a later write can verify that the row is unchanged. */
  digests?: true;
  /** Lets the node scan for this many seconds, instead of stopping each read after a few milliseconds. */
  timeout?: number;
  /** For this many seconds, further reads can use the mark of the reply. */
  hold?: number;
  /** The spaces for which the reply must tell where their change logs end. */
  logs?: readonly string[];
}

/**
 * Returns the keys that name the space in a request. If the space has row-level rules, `access: true` confirms to the node
 * that the gateway evaluates them itself.
 */
export const buildRequestTarget = ({
  name: space,
  hasRules,
}: Space): Pick<RowsRequest, 'space' | 'access'> => (hasRules ? { space, access: true } : { space });

/** Returns the keys that the derived fields of a read add to its request. */
export function buildDerivedKeys(read: Read): Pick<NodeListRequest, 'derived' | 'select'> {
  const { kind, viewpoint, fields = [] } = read;
  const derived = viewpoint === undefined ? [] : defineDerivedFields(read, viewpoint).list;
  if (derived.length === 0) return {};
  const selectsDerived = (kind === 'row' || kind === 'page') && fields.some(isDerived);
  return selectsDerived ? { derived, select: fields.map(({ name }) => name) } : { derived };
}

/** The read of a space whose rules are all `true` has no rule, but a node of protocol 2 wants the key. */
function buildAccessKey({ space, rule }: Read): { readonly access: RowFilter } | null {
  if (rule !== undefined) return { access: rule };
  return space.hasRules && !space.isRestricted ? { access: everyRow } : null;
}

export function buildPageRequest(read: Read<'page'>): NodePageRequest {
  const { space, filter, order, descending, after, before, limit, offset, dependencies: logs } = read;
  const thenBy = order.thenBy?.map(({ field, isReversed }) => ({
    field: field.name,
    descending: descending !== isReversed,
  }));
  // `thenBy` asks for another order than that of the index, which can be expensive with any filter.
  const canBeExpensive = thenBy !== undefined || needsBudget(space, filter);
  const hasLogs = logs !== undefined && logs.length > 0;
  return {
    space: space.name,
    order: order.field.name,
    // oxlint-disable-next-line unicorn/no-thenable -- a list, which `await` does not call
    ...(order.following && { then: order.following.map(({ name }) => name) }),
    ...(thenBy && { then_by: thenBy }),
    descending,
    filter,
    after,
    before,
    limit,
    ...(offset !== undefined && { offset }),
    ...buildAccessKey(read),
    ...(read.viewpoint && buildDerivedKeys(read)),
    ...(hasLogs && { logs }),
    ...(canBeExpensive && { budget: fullBudget }),
  };
}

export const buildCountRequest = (read: Read<'count' | 'groups'>): CountRequest => ({
  space: read.space.name,
  filter: read.filter,
  after: null,
  ...(read.viewpoint && buildDerivedKeys(read)),
  ...buildAccessKey(read),
  ...(needsBudget(read.space, read.filter) && { budget: fullBudget }),
  ...(read.kind === 'groups' && { groups: buildGroupsRequest(read.grouping) }),
});

/** Serializes a request for comparisons. `after` can contain bigints, which plain JSON.stringify refuses. */
export const serializeListRequest = (request: { readonly after?: unknown }): string =>
  JSON.stringify(request, request.after == null ? undefined : replaceBigInt);
