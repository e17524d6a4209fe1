import type { SpaceField } from '../../model/space.js';
import {
  allOf,
  anyOf,
  combined,
  everyRow,
  noRow,
  notOf,
  relationsIn,
  type Conditions,
  type Related,
  type RowFilter,
} from '../../query/filter.js';
import type { Read } from '../../query/read.js';
import { maxListLength } from '../../values/filter-operators.js';
import type { StoredValue } from '../../values/stored-value.js';

/* Turns a filter with relations into one that a node can test. */

/** `isNegated`: the relation is inside an odd number of `not`. */
export type Replace = (related: Related, place: { readonly isNegated: boolean }) => RowFilter;

/** Puts another filter in the place of each relation. Returns `everyRow` or `noRow` where these decide the result. */
export function substitute(
  filter: RowFilter,
  replace: Replace,
  { isNegated } = { isNegated: false },
): RowFilter {
  if (relationsIn(filter).length === 0) return filter;
  const { $and = [], $or, $not, $related = [], ...fields } = filter;
  const inner = (part: RowFilter) => substitute(part, replace, { isNegated });
  const parts = [
    fields,
    ...$and.map(inner),
    $or ? anyOf($or.map(inner)) : everyRow,
    $not ? notOf(substitute($not, replace, { isNegated: !isNegated })) : everyRow,
    ...$related.map((related) => replace(related, { isNegated })),
  ];
  if (parts.includes(noRow)) return noRow;
  return parts.every((part) => Object.keys(part).length === 0) ? everyRow : allOf(parts);
}

/** The combinations and relations of a filter that must all match, each as a filter. */
export function clausesOf({ $and = [], $or, $not, $related = [] }: RowFilter): readonly RowFilter[] {
  const own = [
    ...($or ? [{ $or }] : []),
    ...($not ? [{ $not }] : []),
    ...$related.map((one) => ({ $related: [one] })),
  ];
  return [...own.map((clause) => combined(clause)), ...$and.flatMap(clausesOf)];
}

export const slicesOf = <T>(items: readonly T[], size: number): (readonly T[])[] =>
  Array.from({ length: Math.ceil(items.length / size) }, (_, at) => items.slice(at * size, (at + 1) * size));

/** Matches if the field has one of any number of values. A single one is `eq`, which can tell the shard. */
export const oneOf = ({ name, type }: SpaceField, values: readonly StoredValue[]): RowFilter =>
  anyOf(
    slicesOf(values, type === 'boolean' ? 1 : maxListLength).map((list) => ({
      [name]: list.length > 1 ? { in: list } : { eq: list[0] ?? null },
    })),
  );

/**
 * A node that reads the index of a field with `eq` takes it for granted that the cursor has that value, too. Here the cursor can be
 * older than the condition, so such a condition goes into an `or`, by which a node only finds candidates.
 */
export function withForeignCursor(read: Read<'page'>): Read<'page'> {
  const keys = [read.after, read.before].filter((key) => key !== null);
  const isForeign = (name: string, eq: unknown): boolean =>
    eq !== undefined &&
    read.order.parts.some((field, at) => field.name === name && keys.some((key) => key[at] !== eq));
  const loosen = (filter: RowFilter): RowFilter =>
    allOf(
      Object.entries<Conditions>(filter).flatMap(([name, conditions]) => {
        if (name === '$and') return (filter.$and ?? []).map(loosen);
        const part = { [name]: conditions };
        return isForeign(name, conditions['eq']) ? combined({ $or: [part, part] }) : part;
      }),
    );
  return keys.length === 0
    ? read
    : {
        ...read,
        filter: loosen(read.filter),
        rule: read.rule === noRow ? noRow : read.rule && loosen(read.rule),
      };
}
