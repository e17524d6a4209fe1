import { findField, type Space, type SpaceField } from '../model/space.js';
import { everyRow, listTestedFields, flattenFilter, type RowFilter } from '../query/filter.js';
import type { ReadSelection } from '../query/read.js';

type Fields = readonly SpaceField[];

/** Caches the extended field lists by filter, then by selected fields. Reads are batched only if their `fields` are the same array. */
const extendedLists = new WeakMap<RowFilter, WeakMap<Fields, Fields>>();

/** Returns a read whose rows also have the values that the gateway needs to evaluate `filter` on them. */
export function withTestedFields<T extends ReadSelection>(read: T, filter: RowFilter): T {
  if (filter === everyRow) return read;
  const selected = read.fields ?? read.space.fields;
  const fields = getExtendedList(read.space, selected, filter);
  return fields.length === selected.length ? read : { ...read, fields };
}

function getExtendedList(space: Space, selected: Fields, filter: RowFilter): Fields {
  const bySelected = extendedLists.get(filter) ?? new WeakMap<Fields, Fields>();
  const known = bySelected.get(selected);
  if (known !== undefined) return known;

  const missing = listNeededFields(space, filter).filter((field) => !selected.includes(field));
  const extended = [...selected, ...new Set(missing)];
  bySelected.set(selected, extended);
  extendedLists.set(filter, bySelected);
  return extended;
}

/** Lists the fields of `space` that a filter tests or joins by, at any depth. */
export function listNeededFields(space: Space, filter: RowFilter): Fields {
  const fields: SpaceField[] = [];
  for (const part of flattenFilter(filter)) {
    fields.push(...listTestedFields(space, part));
    for (const related of part.$related ?? [])
      fields.push(related.is_list ? space.key[0] : findField(related.by, space));
  }
  return fields;
}
