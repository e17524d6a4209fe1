import { isDeepStrictEqual } from 'node:util';
import { listOperands } from '../model/derived.js';
import { readOutputValue, readRowId, type Row } from '../model/row.js';
import type { SpaceField } from '../model/space.js';
import { toEqualityKey, toStored } from '../model/values.js';
import { chooseProjection } from '../query/projection.js';
import { createRowRead } from '../query/read.js';
import type { MaskedRow } from '../store/masks.js';
import { getFieldType } from '../values/field-types.js';
import { computeFromValues, type FieldRead } from './removed-rows.js';

/*
 * Custom code can withhold a value from the row that it returns, as in `{ ...post, authorId: null }`. A node computes derived fields
 * from the stored row, so `authorName` would reveal that value. Such a derived field is null instead, and such `ancestors` are empty.
 */

const customRows = new WeakSet<Row>();

export const markAsCustomRow = (row: MaskedRow): void => void customRows.add(row);

/** True if custom code has returned the row. */
export const isCustomRow = (row: Row): boolean => customRows.has(row);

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

/** Reads a field and its sources from the stored version of a row. */
function readStoredRow(row: MaskedRow, { space, field, store, mode }: FieldRead): Promise<MaskedRow | null> {
  const projection = chooseProjection(space, [field, ...listSourceFields(field)]);
  return store.read(createRowRead(space, readRowId(space, row), mode, projection));
}

async function haveSameSources(
  row: MaskedRow,
  stored: MaskedRow,
  { space, field, store }: FieldRead,
): Promise<boolean> {
  const sources = listSourceFields(field);
  const versions = await store.revealAll(space, [row, stored], sources);
  const [returnedValues, storedValues] = versions.map((version) =>
    sources.map((source) => readComparableValue(version, source)),
  );
  return isDeepStrictEqual(returnedValues, storedValues);
}

/** Resolves to true if the code has returned a field as it is stored. Rejects like `Store.read`. */
export async function isReturnedAsStored(row: MaskedRow, read: FieldRead): Promise<boolean> {
  const stored = await readStoredRow(row, read);
  return stored !== null && haveSameSources(row, stored, read);
}

/** Resolves to a derived value, or to null if the stored row has other source values. Rejects like `Store.read`. */
export async function readDerivedOfCustomRow(row: MaskedRow, read: FieldRead): Promise<unknown> {
  const stored = await readStoredRow(row, read);
  if (stored === null) return computeFromValues(row, read);
  const isUnchanged = await haveSameSources(row, stored, read);
  return isUnchanged ? readOutputValue(stored, read.field) : null;
}
