import type { SpaceField } from '../../model/space.js';
import {
  intersectFilters,
  uniteFilters,
  createCompoundFilter,
  noRow,
  flattenAnd,
  mapFilter,
  type FieldConditions,
  type RowFilter,
  type RelationReplacer,
} from '../../query/filter.js';
import type { Read } from '../../query/read.js';
import { maxListLength } from '../../values/filter-operators.js';
import type { StoredValue } from '../../values/stored-value.js';

/*
 * Rewrites filters for joins in the gateway. A relation (`$related`) is a condition on related rows of another
 * space. If a node cannot evaluate a relation, the gateway replaces it by a condition on the values of the join
 * field.
 */

/** Replaces each relation of a filter. Simplifies the result to `everyRow` or `noRow` if the replacements decide it. */
export const substituteRelations = (filter: RowFilter, replace: RelationReplacer): RowFilter =>
  mapFilter(filter, { relation: replace, simplifies: true });

/**
 * Splits a filter into clauses that must all match: one for each `$or`, `$not` and relation. Other conditions are
 * omitted.
 */
export function splitIntoClauses(filter: RowFilter): readonly RowFilter[] {
  const clauses: RowFilter[] = [];
  for (const { $or, $not, $related = [] } of flattenAnd(filter)) {
    if ($or) clauses.push(createCompoundFilter({ $or }));
    if ($not) clauses.push(createCompoundFilter({ $not }));
    for (const related of $related) clauses.push(createCompoundFilter({ $related: [related] }));
  }
  return clauses;
}

export function splitIntoChunks<T>(items: readonly T[], size: number): (readonly T[])[] {
  const chunks: T[][] = [];
  for (let start = 0; start < items.length; start += size) chunks.push(items.slice(start, start + size));
  return chunks;
}

/** Builds a filter that matches if the field has one of the values, even if they are too many for one `in`. */
export function buildValuesFilter({ name, type }: SpaceField, values: readonly StoredValue[]): RowFilter {
  // Boolean fields do not have the operator `in`.
  const chunkSize = type === 'boolean' ? 1 : maxListLength;
  const alternatives = splitIntoChunks(values, chunkSize).map((chunk): RowFilter => {
    if (chunk.length > 1) return { [name]: { in: chunk } };
    // Unlike `in`, `eq` on a sharding key routes the read to one shard.
    return { [name]: { eq: chunk[0] ?? null } };
  });
  return uniteFilters(alternatives);
}

/**
 * Rewrites each `eq` condition that contradicts a cursor of the read. Replacing a relation can add such a condition to a
 * list that already has a cursor.
 *
 * If a sort field has `eq`, a node scans the index for that value, and assumes that the cursor has the same value. So a
 * contradicting condition is rewritten as `condition OR condition`. That matches the same rows, but a node makes no such
 * assumption about an `$or`.
 */
export function reconcileFiltersWithCursors(read: Read<'page'>): Read<'page'> {
  const cursors = [read.after, read.before].filter((cursor) => cursor !== null);
  if (cursors.length === 0) return read;

  const contradictsCursor = (fieldName: string, { eq }: FieldConditions): boolean => {
    if (eq === undefined) return false;
    return read.order.parts.some(
      (field, index) => field.name === fieldName && cursors.some((cursor) => cursor[index] !== eq),
    );
  };

  const rewrite = (filter: RowFilter): RowFilter => {
    const parts = Object.entries<FieldConditions>(filter).flatMap(([key, conditions]) => {
      if (key === '$and') return (filter.$and ?? []).map(rewrite);
      const part = { [key]: conditions };
      return contradictsCursor(key, conditions) ? createCompoundFilter({ $or: [part, part] }) : part;
    });
    return intersectFilters(parts);
  };

  const filter = rewrite(read.filter);
  // `noRow` is recognized by its identity, so it must not be copied.
  const rule = read.rule === undefined || read.rule === noRow ? read.rule : rewrite(read.rule);
  return { ...read, filter, rule };
}
