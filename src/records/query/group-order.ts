import { BadInputError } from '../../base/errors.js';
import { orderNameOf, type Space, type SpaceField } from '../model/space.js';
import { compareBytes } from '../values/collation.js';
import { compareExactly } from '../values/exact-number.js';
import { storedTypeOf } from '../values/field-types.js';
import { totalKinds, type Group, type Grouping, type NamedKey, type TotalKind } from './grouping.js';
import { maxOrderFields } from './order.js';

/** The argument `orderBy` of groups. */
export type GroupOrderBy = { readonly [Kind in TotalKind | 'by']?: string | null } & {
  readonly count?: boolean | null;
  readonly direction: 'ASC' | 'DESC';
  readonly thenBy?: GroupOrderBy | null;
};

export type GroupOrderStep = { readonly sign: number } & (
  | { readonly kind: 'count' }
  | { readonly kind: 'by'; readonly place: number }
  | { readonly kind: TotalKind; readonly field: SpaceField }
);

/** Ends with the keys, ascending, so that no two groups are equal. @throws BadInputError */
export function parseGroupOrder(
  space: Space,
  given: GroupOrderBy | null | undefined,
  by: readonly NamedKey[],
): readonly GroupOrderStep[] {
  const steps: GroupOrderStep[] = [];
  for (let step = given; step != null; step = step.thenBy) {
    if (steps.length === maxOrderFields)
      throw new BadInputError('orderBy', `must have ${maxOrderFields} values at most`);
    steps.push(parseStep(step, { space, by, path: `orderBy${'.thenBy'.repeat(steps.length)}` }));
  }
  return [...steps, ...by.map((_, place) => ({ kind: 'by', place, sign: 1 }) as const)];
}

function parseStep(
  given: GroupOrderBy,
  { space, by, path }: { space: Space; by: readonly NamedKey[]; path: string },
): GroupOrderStep {
  const sign = given.direction === 'DESC' ? -1 : 1;
  const [kind, ...others] = (['by', 'count', ...totalKinds] as const).filter((each) => given[each]);
  if (kind === undefined || others.length > 0)
    throw new BadInputError(path, 'must have exactly one of by, count: true, sum, average, min and max');
  if (kind === 'count') return { kind, sign };
  const field = space.fields.find((each) => orderNameOf(each) === given[kind]);
  if (kind !== 'by' && field !== undefined) return { kind, field, sign };
  const place = by.findIndex(({ name }) => name === given.by);
  if (place === -1) throw new BadInputError(`${path}.by`, 'must be one of the fields in the argument by');
  return { kind: 'by', place, sign };
}

type Compare<T = unknown> = (a: T, b: T) => number;

/** The order of a list, for values that are not null. */
export function comparisonOf(field: SpaceField): Compare {
  const { compare, operators } = storedTypeOf(field);
  return operators.includes('range') ? compare : (a, b) => compareBytes(String(a), String(b));
}

/** Null is the smallest value; one that does not fit its field is the next. */
const rankOf = (value: unknown): number => (value === null ? 0 : typeof value === 'object' ? 1 : 2);

function byValue(valueOf: (group: Group) => unknown, compare: Compare): Compare<Group> {
  return (one, other) => {
    const [a, b] = [valueOf(one), valueOf(other)];
    return rankOf(a) - rankOf(b) || (a === b || rankOf(a) < 2 ? 0 : compare(a, b));
  };
}

function comparisonOfStep(step: GroupOrderStep, grouping: Grouping): Compare<Group> {
  if (step.kind === 'count') return (a, b) => a.count - b.count;
  if (step.kind === 'by') {
    const key = grouping.by[step.place];
    return byValue(
      ({ by }) => by[step.place],
      key?.period === null ? comparisonOf(key.field) : compareExactly,
    );
  }
  const { kind, field } = step;
  const place = grouping[kind === 'average' ? 'sum' : kind].indexOf(field);
  return byValue(
    (group) => group[kind][place],
    kind === 'min' || kind === 'max' ? comparisonOf(field) : compareExactly,
  );
}

/** The first `limit` groups in an order. Most groups of a top list are compared only with its last. */
export function firstGroups(
  groups: readonly Group[],
  { order, grouping, limit }: { order: readonly GroupOrderStep[]; grouping: Grouping; limit: number },
): readonly Group[] {
  const steps = order.map((step) => ({ sign: step.sign, compare: comparisonOfStep(step, grouping) }));
  const compare: Compare<Group> = (a, b) =>
    steps.reduce((found, step) => found || step.sign * step.compare(a, b), 0);
  let [kept, last]: [Group[], Group | undefined] = [[], undefined];
  for (const group of groups) {
    if (last !== undefined && compare(group, last) >= 0) continue;
    if (kept.push(group) < 2 * limit) continue;
    kept = kept.toSorted(compare).slice(0, limit);
    last = kept.at(-1);
  }
  return kept.toSorted(compare).slice(0, limit);
}
