import { isDeepStrictEqual } from 'node:util';
import { listOperands } from '../model/derived.js';
import { readOutputValue, readRowId, type Row } from '../model/row.js';
import type { Space, SpaceField } from '../model/space.js';
import { toEqualityKey, toStored } from '../model/values.js';
import { chooseProjection } from '../query/projection.js';
import type { ReadMode } from '../query/read-mode.js';
import { createRowRead } from '../query/read.js';
import type { MaskedRow } from '../store/masks.js';
import type { Store } from '../store/store.js';
import { getFieldType } from '../values/field-types.js';

/*
 * Custom code can withhold a value from the row that it returns, as in `{ ...post, authorId: null }`. A node computes derived fields
 * from the stored row, so `authorName` would reveal that value. Such a derived field is null instead.
 */

const customRows = new WeakSet<Row>();

export const markAsCustomRow = (row: MaskedRow): void => void customRows.add(row);

/** True if custom code has returned the row. */
export const isCustomRow = (row: Row): row is MaskedRow => customRows.has(row);

/** Lists the stored fields of its own row from which a field is computed. */
function listSourceFields(field: SpaceField): readonly SpaceField[] {
  const { derivation } = field;
  if (derivation === undefined) return [field];
  if (derivation.kind !== 'related') return listOperands(derivation).flatMap(listSourceFields);
  return derivation.relation.isList ? [] : [derivation.relation.field];
}

function readComparableValue(row: Row, field: SpaceField): unknown {
  const value = readOutputValue(row, field);
  if (value === null || getFieldType(field).input === 'json') return value;
  return toEqualityKey(toStored(value), field);
}

interface DerivedRead {
  readonly space: Space;
  readonly field: SpaceField;
  readonly store: Store;
  readonly mode: ReadMode;
}

/** Resolves to a derived value, or to null if the stored row is gone, hidden, or has other source values. Rejects like `Store.read`. */
export async function readDerivedOfCustomRow(
  row: MaskedRow,
  { space, field, store, mode }: DerivedRead,
): Promise<unknown> {
  const sources = listSourceFields(field);
  const projection = chooseProjection(space, [field, ...sources]);
  const stored = await store.read(createRowRead(space, readRowId(space, row), mode, projection));
  if (stored === null) return null;

  const versions = await store.revealAll(space, [row, stored], sources);
  const [returnedValues, storedValues] = versions.map((version) =>
    sources.map((source) => readComparableValue(version, source)),
  );
  return isDeepStrictEqual(returnedValues, storedValues) ? readOutputValue(stored, field) : null;
}
