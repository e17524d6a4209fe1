import { Row } from '../../model/row.js';
import type { Space, SpaceField } from '../../model/space.js';
import type { RowFilter } from '../../query/filter.js';
import { toValueCode } from './value-codes.js';
import { listEqualValues } from './watch-keys.js';

type RowsByCode = ReadonlyMap<string | null, readonly Row[]>;

/** The indexes of the results of probes. Each lives as long as its rows. */
const indexes = new WeakMap<readonly Row[], Map<SpaceField, RowsByCode>>();

/**
 * Returns at least the rows that match a filter. If the filter names the values of a field, looks them up in an index of the rows. So each
 * of 500 users finds its own membership among the 500 of a channel at once.
 */
export function findCandidateRows(rows: readonly Row[], space: Space, filter: RowFilter): readonly Row[] {
  for (const field of space.fields) {
    const values = listEqualValues(field, filter[field.name] ?? {});
    if (values.length === 0 || values.length >= rows.length) continue;
    const codes = new Set(values.map((value) => toValueCode(field, value)));
    if (codes.has(null)) continue;

    // A row without a code can equal any value.
    const rowsByCode = getIndex(rows, field);
    return [...codes, null].flatMap((code) => rowsByCode.get(code) ?? []);
  }
  return rows;
}

function getIndex(rows: readonly Row[], field: SpaceField): RowsByCode {
  const indexesByField = indexes.getOrInsertComputed(rows, () => new Map<SpaceField, RowsByCode>());
  return indexesByField.getOrInsertComputed(field, () =>
    Map.groupBy(rows, (row) => toValueCode(field, Row.readOrDefault(row, field))),
  );
}
