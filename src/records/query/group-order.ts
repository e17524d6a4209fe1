import { BadInputError } from '../../base/errors.js';
import { findRank } from '../model/derived.js';
import { getOrderName, type Space, type SpaceField, listReadableFields } from '../model/space.js';
import { compareBytes } from '../values/collation.js';
import { compareExactly } from '../values/exact-number.js';
import { getStoredFieldType } from '../values/field-types.js';
import {
  totalKinds,
  type RowGroup,
  type RowGrouping,
  type NamedGroupKey,
  type TotalKind,
} from './grouping.js';
import { maxOrderFields } from './order.js';

/*
 * Sorts the groups of an aggregation: by their number of rows, by a key that they are grouped `by`, or by a total (the
 * sum, average, minimum or maximum of a field).
 */

/** The argument `orderBy` of groups. */
export type GroupOrderBy = { readonly [Kind in TotalKind | 'by']?: string | null } & {
  readonly count?: boolean | null;
  readonly direction: 'ASC' | 'DESC';
  readonly thenBy?: GroupOrderBy | null;
};

/** One sort criterion. `sign` is 1 for ascending and -1 for descending. `keyIndex` is an index into `RowGrouping.by`. */
export type GroupOrderStep = { readonly sign: number } & (
  | { readonly kind: 'count' }
  | { readonly kind: 'by'; readonly keyIndex: number }
  | { readonly kind: TotalKind; readonly field: SpaceField }
);

/**
 * Parses `orderBy` and its chain of `thenBy`. Appends the group keys in ascending order, so that no two groups tie.
 * @throws BadInputError
 */
export function parseGroupOrder(
  space: Space,
  given: GroupOrderBy | null | undefined,
  by: readonly NamedGroupKey[],
): readonly GroupOrderStep[] {
  const steps: GroupOrderStep[] = [];
  for (let step = given; step != null; step = step.thenBy) {
    if (steps.length === maxOrderFields)
      throw new BadInputError('orderBy', `must have ${maxOrderFields} values at most`);
    const path = `orderBy${'.thenBy'.repeat(steps.length)}`;
    steps.push(parseStep(step, { space, by, path }));
  }

  const tieBreakers = by.map((_, keyIndex): GroupOrderStep => ({ kind: 'by', keyIndex, sign: 1 }));
  return [...steps, ...tieBreakers];
}

const stepKinds = ['by', 'count', ...totalKinds] as const;

function parseStep(
  given: GroupOrderBy,
  { space, by, path }: { space: Space; by: readonly NamedGroupKey[]; path: string },
): GroupOrderStep {
  const sign = given.direction === 'DESC' ? -1 : 1;
  const givenKinds = stepKinds.filter((candidate) => given[candidate]);
  const [kind] = givenKinds;
  if (kind === undefined || givenKinds.length > 1)
    throw new BadInputError(path, 'must have exactly one of by, count: true, sum, average, min and max');
  if (kind === 'count') return { kind, sign };

  if (kind !== 'by') {
    const field = listReadableFields(space).find((candidate) => getOrderName(candidate) === given[kind]);
    if (field !== undefined) return { kind, field, sign };
  }

  // The kind is `by`. The enums of the GraphQL schema ensure that the field of a total is found above.
  const keyIndex = by.findIndex(({ name }) => name === given.by);
  if (keyIndex === -1) throw new BadInputError(`${path}.by`, 'must be one of the fields in the argument by');
  return { kind: 'by', keyIndex, sign };
}

type Compare<T = unknown> = (a: T, b: T) => number;

/**
 * Returns the comparator for the non-null values of a field. Types without an order of their own are compared as
 * strings.
 */
export function getValueComparator(field: SpaceField): Compare {
  const { compare, operators } = getStoredFieldType(field);
  return operators.includes('range') ? compare : (a, b) => compareBytes(String(a), String(b));
}

/** Values that an ordered enum does not list come first. */
function getKeyComparator(field: SpaceField): Compare {
  const compare = getValueComparator(field);
  if (field.isOrdered !== true) return compare;
  return (a, b) => (findRank(field, a) ?? 0) - (findRank(field, b) ?? 0) || compare(a, b);
}

/** Null sorts first, then stored values that do not fit their field, then all valid values. */
const ranks = { null: 0, invalid: 1, valid: 2 } as const;

function rankValue(value: unknown): number {
  if (value === null) return ranks.null;
  // Tarantool nodes send `{}` in place of a value that does not fit its field.
  return typeof value === 'object' ? ranks.invalid : ranks.valid;
}

/** Creates a comparator of groups by one of their values. `compare` only gets valid values. */
function compareGroupsBy(getValue: (group: RowGroup) => unknown, compare: Compare): Compare<RowGroup> {
  return (groupA, groupB) => {
    const a = getValue(groupA);
    const b = getValue(groupB);
    const rankDifference = rankValue(a) - rankValue(b);
    if (rankDifference !== 0) return rankDifference;
    if (a === b || rankValue(a) !== ranks.valid) return 0;
    return compare(a, b);
  };
}

/** Creates the ascending comparator for one sort criterion. */
function createStepComparator(step: GroupOrderStep, grouping: RowGrouping): Compare<RowGroup> {
  if (step.kind === 'count') return (a, b) => a.count - b.count;

  if (step.kind === 'by') {
    const key = grouping.by[step.keyIndex];
    // A key with a period has numbers such as 202601 in place of the field's values.
    const hasFieldValues = key !== undefined && key.period === null;
    const compareKeys = hasFieldValues ? getKeyComparator(key.field) : compareExactly;
    return compareGroupsBy((group) => group.by[step.keyIndex], compareKeys);
  }

  const { kind, field } = step;
  // Averages are computed for the same fields as sums, and in the same order.
  const totaledFields = kind === 'average' ? grouping.sum : grouping[kind];
  const totalIndex = totaledFields.indexOf(field);
  const compareTotals = kind === 'min' || kind === 'max' ? getValueComparator(field) : compareExactly;
  return compareGroupsBy((group) => group[kind][totalIndex], compareTotals);
}

/** Creates a comparator in which the first criterion that tells two groups apart decides. */
function createOrderComparator(order: readonly GroupOrderStep[], grouping: RowGrouping): Compare<RowGroup> {
  const steps = order.map((step) => ({ sign: step.sign, compare: createStepComparator(step, grouping) }));
  return (a, b) => {
    let difference = 0;
    for (const { sign, compare } of steps) {
      difference = sign * compare(a, b);
      if (difference) break;
    }
    return difference;
  };
}

/**
 * Returns the first `limit` groups in an order, without sorting all groups. Whenever the candidates reach twice the
 * limit, they are sorted, and only the first half is kept. The last kept group is the `cutoff`: one comparison with it rules out
 * most later groups.
 */
export function selectTopGroups(
  groups: readonly RowGroup[],
  { order, grouping, limit }: { order: readonly GroupOrderStep[]; grouping: RowGrouping; limit: number },
): readonly RowGroup[] {
  if (groups.length <= 1) return groups;

  const compare = createOrderComparator(order, grouping);
  let candidates: RowGroup[] = [];
  let cutoff: RowGroup | undefined;

  for (const group of groups) {
    if (cutoff !== undefined && compare(group, cutoff) >= 0) continue;

    candidates.push(group);
    if (candidates.length >= 2 * limit) {
      candidates = candidates.toSorted(compare).slice(0, limit);
      cutoff = candidates.at(-1);
    }
  }
  return candidates.toSorted(compare).slice(0, limit);
}
