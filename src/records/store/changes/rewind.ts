import { isDeepStrictEqual } from 'node:util';
import { keyOfId } from '../../model/ids.js';
import { idOf, Row } from '../../model/row.js';
import { findSpace, type Space, type SpaceField } from '../../model/space.js';
import type { Entry } from '../../protocol/changes.js';
import {
  allOf,
  anyOf,
  combined,
  endsOf,
  noRow,
  notOf,
  relationsIn,
  replaceRelations,
  testedFieldsOf,
  withId,
  type RowFilter,
} from '../../query/filter.js';
import { linkOf, testRow, type TestScope } from '../row-tests.js';
import { lenientMatcherOf } from './row-matcher.js';

/* What changes of related rows mean for the filter of a rule. */

/** A change in the log of a related space. */
export type RelatedChange = Pick<Entry, 'previous' | 'row'> & { readonly space: Space };

/** True unless the change has no effect on the filter: it keeps the tested fields, or fails a plain condition before and after. */
export function canAffect(
  space: Space,
  filter: RowFilter,
  change: RelatedChange,
  spaces: readonly Space[],
): boolean {
  const rows = [change.previous, change.row];
  return relationsIn(filter).some((related) => {
    const other = findSpace(related.space, spaces);
    if (canAffect(other, related.filter, change, spaces)) return true;
    if (other.name !== change.space.name) return false;
    const tested = [endsOf(space, related, other)[1], ...fieldsIn(other, related.filter, spaces)];
    const [before, after] = rows.map((row) => row && tested.map((field) => Row.readOrDefault(row, field)));
    const { $and: _and, $or: _or, $not: _not, $related: _related, ...plain } = related.filter;
    const matches = lenientMatcherOf(other, plain);
    return !isDeepStrictEqual(before, after) && rows.some((row) => row !== null && matches(row));
  });
}

/**
 * The names of the spaces that the filters reach only by references that the nodes enforce. No row refers to one of their rows
 * before it is added or after it is removed, so neither changes what the filters show.
 */
export function parentsIn(
  space: Space,
  filters: readonly RowFilter[],
  spaces: readonly Space[],
): ReadonlySet<string> {
  const isParent = new Map<string, boolean>();
  const visit = (near: Space, filter: RowFilter): void => {
    for (const related of relationsIn(filter)) {
      const far = findSpace(related.space, spaces);
      const isEnforced = !related.is_list && !near.isExisting && !far.isExisting;
      isParent.set(far.name, isEnforced && isParent.get(far.name) !== false);
      visit(far, related.filter);
    }
  };
  for (const filter of filters) visit(space, filter);
  return new Set([...isParent].flatMap(([name, is]) => (is ? name : [])));
}

/** The fields of `space` that a filter depends on. */
export function fieldsIn(space: Space, filter: RowFilter, spaces: readonly Space[]): readonly SpaceField[] {
  const { $and = [], $or = [], $not = [], $related = [] } = filter;
  return [
    ...testedFieldsOf(space, filter),
    ...[$and, $or, $not].flat().flatMap((part) => fieldsIn(space, part, spaces)),
    ...$related.map((related) => endsOf(space, related, findSpace(related.space, spaces))[0]),
  ];
}

interface Scope extends TestScope {
  /** In their order. No more than a filter can list. */
  readonly changes: readonly RelatedChange[];
}

/** The filter that matches now what `filter` matched before the changes. */
export async function rewind(space: Space, filter: RowFilter, scope: Scope): Promise<RowFilter> {
  const rewound = new Map<unknown, RowFilter>();
  for (const related of relationsIn(filter)) {
    const other = findSpace(related.space, scope.spaces);
    const [near, far] = endsOf(space, related, other);
    const inner = await rewind(other, related.filter, scope);
    const first = firstChangesOf(other, scope);
    const unchanged = notOf(anyOf(first.map(({ id }) => withId(other, id))));
    const matched = await Promise.all(
      first.map(async ({ previous }) =>
        previous && (await testRow(other, inner, previous, scope)) ? [previous] : [],
      ),
    );
    const others = combined({ $related: [{ ...related, filter: allOf([inner, unchanged]) }] });
    rewound.set(related, anyOf([others, linkedTo(matched.flat(), near, far)]));
  }
  return replaceRelations(filter, (related) => rewound.get(related) ?? noRow);
}

/** Matches the rows that the relations of `filter` connect with a changed row. Indexes find them. */
export function linkedRows(space: Space, filter: RowFilter, scope: Scope): RowFilter {
  const links = relationsIn(filter).flatMap((related) => {
    const other = findSpace(related.space, scope.spaces);
    const changes = scope.changes.filter((change) => change.space.name === other.name);
    const [near, far] = endsOf(space, related, other);
    const inner = linkedRows(other, related.filter, scope);
    return [
      linkedTo(
        changes.flatMap(({ previous }) => previous ?? []),
        near,
        far,
      ),
      linkedTo(
        changes.flatMap(({ row }) => row ?? []),
        near,
        far,
      ),
      inner === noRow ? noRow : combined({ $related: [{ ...related, filter: inner }] }),
    ];
  });
  return anyOf(links);
}

function linkedTo(rows: readonly Row[], near: SpaceField, far: SpaceField): RowFilter {
  const values = [...new Set(rows.flatMap((row) => linkOf(row, far) ?? []))];
  return values.length === 0 ? noRow : { [near.name]: { in: values } };
}

/** Each changed row of a space, as it was before all changes. */
function firstChangesOf(space: Space, { changes }: Scope) {
  const all = changes.flatMap(({ space: { name }, previous, row }) => {
    const either = previous ?? row;
    return name === space.name && either !== null ? { id: idOf(space, either), previous } : [];
  });
  return [...new Map(all.toReversed().map((change) => [keyOfId(space, change.id), change])).values()];
}
