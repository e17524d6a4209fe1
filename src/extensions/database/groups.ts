import { GraphQLFloat } from 'graphql';
import { parseGroupsRequest, pickGroups } from '../../records/api/group-requests.js';
import { chooseAverageScalar } from '../../records/api/group-types.js';
import { InvalidStoredValueError } from '../../records/model/errors.js';
import { toFormerField, toPresentName } from '../../records/model/former-names.js';
import { getOrderName, type Space, type SpaceField } from '../../records/model/space.js';
import type { GroupOrderBy } from '../../records/query/group-order.js';
import {
  listFieldsForTotal,
  listGroupKeys,
  nameGroupKey,
  totalKinds,
  type NamedGroupKey,
  type RowGroup,
  type RowGrouping,
  type TotalKind,
} from '../../records/query/grouping.js';
import type { Input } from '../../records/query/inputs.js';
import { leaderMode } from '../../records/query/read-mode.js';
import { formatPeriod, type TimeZoneOffsets } from '../../records/values/periods.js';
import type { CustomCallContext } from '../call.js';
import { toPlainGroupValue } from '../values.js';
import { assertKnownKeys, parsePassedFilter, pickByGraphqlName } from './inputs.js';
import { createAbsentFieldGuard } from './absent-fields.js';
import { addFormerProperties } from './plain-rows.js';

/* `db.groups`: converts its options to the arguments of the GraphQL field `groups`, and the groups to plain objects. */

interface SortValue extends Readonly<Partial<Record<TotalKind | 'by', string>>> {
  readonly count?: boolean;
  readonly descending?: boolean;
}

export interface GroupsOptions extends Readonly<Partial<Record<TotalKind | 'by', readonly string[]>>> {
  readonly filter?: Input;
  readonly timeZone?: string;
  readonly orderBy?: Omit<SortValue, 'descending'>;
  readonly descending?: boolean;
  readonly thenBy?: readonly SortValue[];
  readonly first?: number;
  readonly offset?: number;
}

const sortValueNames = ['by', 'count', ...totalKinds];
const optionNames = [
  'isolation',
  'filter',
  'by',
  'timeZone',
  ...totalKinds,
  'orderBy',
  'descending',
  'thenBy',
  'first',
  'offset',
];

/** Resolves to the groups. Rejects with TypeError or BadInputError for invalid options, and like `Store.read`. */
export async function readGroups(
  space: Space,
  options: GroupsOptions,
  { spaces, store }: Pick<CustomCallContext, 'spaces' | 'store'>,
): Promise<Input[]> {
  assertKnownKeys(options, optionNames, 'option of groups');
  const { timeZone = null, first = null, offset = null } = options;
  if (!Number.isInteger(first ?? 0) || !Number.isInteger(offset ?? 0))
    throw new TypeError('first and offset must be integers');

  const filter = parsePassedFilter(space, options.filter ?? {}, spaces);
  const keys = pickKeys(space, options.by ?? []);
  const listSelectedFields = (kind: TotalKind) => pickFields(space, kind, options[kind] ?? []);
  const orderBy = toGroupOrderBy(space, listSortValues(options));
  const args = { by: keys.map(({ name }) => name), timeZone, orderBy, first, offset };
  const request = parseGroupsRequest(args, { space, keys, listSelectedFields });
  const { grouping } = request;
  const groups = await store.read({ kind: 'groups', space, filter, mode: leaderMode, grouping });

  // Every group has `sum`, even if it is empty.
  const kinds = totalKinds.filter((kind) => kind === 'sum' || options[kind] != null);
  const totals = kinds.map((kind) => ({ kind, grouping, fields: listSelectedFields(kind) }));
  const guard = createAbsentFieldGuard(space);
  const addOtherNames = (values: Input) => guard(addFormerProperties(space, values));
  return pickGroups(groups, request).map((group) => {
    const plain: Record<string, unknown> = {
      by: addOtherNames(toPlainKeys(group, keys, grouping.offsets)),
      count: group.count,
    };
    for (const total of totals) plain[total.kind] = addOtherNames(toPlainTotals(group, total));
    return plain;
  });
}

/** Looks up the values to group by. A period of a renamed field keeps the name by which the code has asked for it. */
function pickKeys(space: Space, names: readonly string[]): readonly NamedGroupKey[] {
  const keys = listGroupKeys(space);
  const formerPeriods = keys.flatMap(({ name, field, period }) => {
    if (period === null || field.renamedFrom === null) return [];
    const { graphqlName } = nameGroupKey({ field: toFormerField(field), period });
    return { name, field, period, graphqlName };
  });
  const presentNames = names.map((name) => toPresentName(space, name));
  return pickByGraphqlName(presentNames, [...keys, ...formerPeriods], 'field to group by');
}

function pickFields(space: Space, kind: TotalKind, names: readonly string[]): readonly SpaceField[] {
  const presentNames = names.map((name) => toPresentName(space, name));
  const noun = kind === 'min' || kind === 'max' ? 'field with an order' : 'number';
  return pickByGraphqlName(presentNames, listFieldsForTotal(space, kind), noun);
}

function listSortValues({
  by = [],
  orderBy,
  descending = false,
  thenBy = [],
}: GroupsOptions): readonly SortValue[] {
  if (orderBy == null) {
    if (thenBy.length > 0) throw new TypeError('thenBy of groups needs orderBy');
    return descending ? by.map((name) => ({ by: name, descending })) : [];
  }
  assertKnownKeys(orderBy, sortValueNames, 'option of orderBy');
  return [{ ...orderBy, descending }, ...thenBy];
}

/** Converts sort values to GraphQL's `orderBy`, which has enum values for names, and nests each further value as `thenBy`. */
function toGroupOrderBy(space: Space, [value, ...laterValues]: readonly SortValue[]): GroupOrderBy | null {
  if (value === undefined) return null;
  assertKnownKeys(value, [...sortValueNames, 'descending'], 'option of thenBy');

  const enumValues: Partial<Record<TotalKind | 'by', string>> = {};
  const [key] = value.by === undefined ? [] : pickKeys(space, [value.by]);
  if (key !== undefined) enumValues.by = key.name;
  for (const kind of totalKinds) {
    const [field] = value[kind] === undefined ? [] : pickFields(space, kind, [value[kind]]);
    if (field !== undefined) enumValues[kind] = getOrderName(field);
  }
  return {
    ...enumValues,
    count: value.count ?? null,
    direction: value.descending ? 'DESC' : 'ASC',
    thenBy: toGroupOrderBy(space, laterValues),
  };
}

const toPlainKeys = (group: RowGroup, keys: readonly NamedGroupKey[], offsets: TimeZoneOffsets): Input =>
  Object.fromEntries(keys.map((key, index) => [key.graphqlName, toPlainKey(key, group.by[index], offsets)]));

function toPlainKey({ field, period }: NamedGroupKey, value: unknown, offsets: TimeZoneOffsets): unknown {
  if (period === null) return toPlainGroupValue(field, value);
  if (value == null) return null;
  // A node sends `{}` for a stored value that does not fit its field.
  if (typeof value === 'object') throw new InvalidStoredValueError(field);
  return formatPeriod(Number(value), period, offsets);
}

interface RequestedTotals {
  readonly kind: TotalKind;
  readonly fields: readonly SpaceField[];
  readonly grouping: RowGrouping;
}

function toPlainTotals(group: RowGroup, { kind, fields, grouping }: RequestedTotals): Input {
  // Averages are computed for the same fields as sums.
  const computedFields = kind === 'average' ? grouping.sum : grouping[kind];
  const entries = fields.map((field) => {
    const value = group[kind][computedFields.indexOf(field)] ?? null;
    return [field.graphqlName, toPlainTotal(kind, field, value)];
  });
  return Object.fromEntries(entries);
}

function toPlainTotal(kind: TotalKind, field: SpaceField, value: unknown): unknown {
  if (value === null || kind === 'sum') return value;
  if (kind === 'average') return chooseAverageScalar(field) === GraphQLFloat ? Number(value) : value;
  return toPlainGroupValue(field, value);
}
