import { BadInputError } from '../../base/errors.js';
import type { Space, SpaceField } from '../model/space.js';
import {
  selectTopGroups,
  parseGroupOrder,
  type GroupOrderBy,
  type GroupOrderStep,
} from '../query/group-order.js';
import {
  parseGroupKeys,
  listFieldsForTotal,
  type RowGroup,
  type RowGrouping,
  type NamedGroupKey,
  type TotalKind,
} from '../query/grouping.js';
import { utcOffsets } from '../values/periods.js';
import { findTimeZoneOffsets } from '../values/zone-offsets.js';

/* Parses the arguments of an aggregation, for the GraphQL field `groups` and for `db.groups` of custom code. */

export interface GroupsArgs {
  readonly by?: readonly string[] | null;
  readonly timeZone?: string | null;
  readonly orderBy?: GroupOrderBy | null;
  readonly first?: number | null;
  readonly offset?: number | null;
}

/** The most groups in one result: enough for five years by day. */
export const maxReturnedGroups = 2_000;

interface GroupsScope {
  readonly space: Space;
  /** All values by which the rows can be grouped: fields, and the periods of time fields. */
  readonly keys: readonly NamedGroupKey[];
  /** Returns the fields for which the result must have an aggregate of this kind. */
  readonly listSelectedFields: (kind: TotalKind) => readonly SpaceField[];
  /** True if the result shows no counts. */
  readonly omitsCounts?: boolean;
}

/** The validated arguments, and the aggregates to compute. */
export interface GroupsRequest {
  readonly grouping: RowGrouping;
  readonly order: readonly GroupOrderStep[];
  readonly offset: number;
  /** Null for all groups. */
  readonly first: number | null;
}

/** Validates the arguments. @throws BadInputError */
export function parseGroupsRequest(args: GroupsArgs, scope: GroupsScope): GroupsRequest {
  const { first = null } = args;
  if (first !== null && (first < 1 || first > maxReturnedGroups))
    throw new BadInputError('first', `must be from 1 to ${maxReturnedGroups}`);
  const offset = args.offset ?? 0;
  if (offset < 0) throw new BadInputError('offset', 'must be 0 or more');

  const by = parseGroupKeys(args.by ?? [], scope.keys);
  const order = parseGroupOrder(scope.space, args.orderBy, by);
  const zoneOffsets = findTimeZoneOffsets(args.timeZone?.trim() ?? 'UTC');
  if (zoneOffsets === null)
    throw new BadInputError(
      'timeZone',
      'must be a name such as "Europe/Berlin", or an offset such as "+05:30"',
    );

  const grouping: RowGrouping = {
    by,
    sum: listAggregatedFields(['sum', 'average'], order, scope),
    min: listAggregatedFields(['min'], order, scope),
    max: listAggregatedFields(['max'], order, scope),
    // The time zone matters only for periods.
    offsets: by.some(({ period }) => period !== null) ? zoneOffsets : utcOffsets,
    ignoresCounts: scope.omitsCounts === true && order.every(({ kind }) => kind !== 'count'),
  };
  return { grouping, order, offset, first };
}

/** Returns the requested range of groups, in the requested order. */
export function pickGroups(allGroups: readonly RowGroup[], request: GroupsRequest): readonly RowGroup[] {
  const { grouping, order, offset, first } = request;
  const limit = first === null ? allGroups.length : offset + first;
  return selectTopGroups(allGroups, { order, grouping, limit }).slice(offset);
}

/**
 * Returns the fields for which the request selects, or orders by, an aggregate of these kinds. The fields must be known in
 * advance, because a single scan computes all aggregates.
 */
function listAggregatedFields(
  kinds: readonly [TotalKind, ...TotalKind[]],
  order: readonly GroupOrderStep[],
  { space, listSelectedFields }: GroupsScope,
): readonly SpaceField[] {
  const selected = new Set(kinds.flatMap(listSelectedFields));
  const isOrderedBy = (field: SpaceField) =>
    order.some((step) => 'field' in step && kinds.includes(step.kind) && step.field === field);
  // Only `sum` and `average` are passed together, and they apply to the same fields. So the first kind is enough to list the fields.
  return listFieldsForTotal(space, kinds[0]).filter((field) => selected.has(field) || isOrderedBy(field));
}
