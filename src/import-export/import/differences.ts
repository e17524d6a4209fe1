import { isDeepStrictEqual } from 'node:util';
import { fitsDeclaredType, Row } from '../../records/model/row.js';
import type { SpaceField } from '../../records/model/space.js';
import { toEqualityKey, normalizeFieldValue, toStored } from '../../records/model/values.js';
import type { MaskedRow } from '../../records/store/masks.js';
import type { Store } from '../../records/store/store.js';
import { getFieldType } from '../../records/values/field-types.js';
import { jsonScalar, parseStoredJson } from '../../records/values/json.js';
import type { StoredValue } from '../../records/values/stored-value.js';
import type { FileJob } from '../file-job.js';
import type { FileRow } from '../read/row-file.js';
import type { ImportPlan } from './plan.js';
import type { PreviewRow } from './report.js';
import { StoredRows } from './stored-rows.js';

/* Compares the rows of an imported file with the stored rows that they update, without disclosing values that the caller may not read. */

/** The stored row that a row of a file updates. */
export interface UpdateTarget {
  readonly stored: Row;
  /** The fields of the stored row that the caller may not read. */
  readonly hiddenFields: readonly SpaceField[];
}

const listDeniedFields = (job: FileJob): readonly SpaceField[] =>
  job.space.fields.filter(({ graphqlName }) => !job.allows(`${job.space.names.type}.${graphqlName}`));

/** Lists the fields of a revealed row that the caller may not read, for lack of a permission or by a rule. */
export const listHiddenFields = (
  job: FileJob,
  stored: Row,
  denied = listDeniedFields(job),
): readonly SpaceField[] =>
  job.space.fields.filter((field) => denied.includes(field) || Row.hides(stored, field));

/** Resolves to the stored row that each row of a file updates, or null for a new row. The list is empty if the import only adds. */
export async function findUpdateTargets(
  plan: ImportPlan,
  rows: readonly FileRow[],
  { job, store }: { readonly job: FileJob; readonly store: Store },
): Promise<readonly (UpdateTarget | null)[]> {
  const { space, upsertKey } = plan;
  if (upsertKey === null) return [];

  const lookups = rows.map((row) => plan.getCertainKeyParts(row, upsertKey));
  const storedRows = await new StoredRows(store, space).find(upsertKey, lookups);
  const deniedFields = listDeniedFields(job);

  async function toTarget(row: MaskedRow | null): Promise<UpdateTarget | null> {
    if (row === null) return null;
    const stored = await store.reveal(space, row);
    return { stored, hiddenFields: listHiddenFields(job, stored, deniedFields) };
  }

  return Promise.all(storedRows.map(toTarget));
}

/** Returns the stored value of a field. Returns undefined if it is hidden from the caller, or does not fit the field's type. */
export const readVisibleValue = (
  { stored, hiddenFields }: UpdateTarget,
  field: SpaceField,
): StoredValue | undefined => (hiddenFields.includes(field) ? undefined : readValidValue(stored, field));

/** Returns the stored value of a field, or undefined if it does not fit the field's type. Does not check the caller's permissions. */
export function readValidValue(stored: Row, field: SpaceField): StoredValue | undefined {
  const value = Row.read(stored, field);
  // A row that is older than the field has no value for it, and is read with the field's default.
  if (value === null) return field.default;
  return fitsDeclaredType(value, field) ? toStored(Row.raw(stored, field)) : undefined;
}

/**
 * True if the row changes the stored value of a field. A value that is hidden from the caller always counts as changed. Otherwise the
 * caller could guess that value, and learn from a dry run whether the guess is right.
 */
export function changesStoredValue({ values }: FileRow, target: UpdateTarget, field: SpaceField): boolean {
  const newValue = values[field.index];
  // Undefined is a value that the file does not give. Null is an empty cell, which clears only a nullable field.
  const keepsStoredValue = newValue === undefined || (newValue === null && !field.isNullable);
  if (keepsStoredValue) return false;

  const oldValue = readVisibleValue(target, field);
  if (newValue === oldValue) return false;
  // Without a scale, a stored decimal keeps its trailing zeros, so any other spelling is a change, even `11.5` for `11.50`.
  if (field.type === 'decimal' && field.scale === null) return true;
  // Two spellings of the same time mostly differ only by `.000`. This shortcut saves parsing them.
  if (field.type === 'datetime' && String(newValue).replace('.000Z', 'Z') === oldValue) return false;

  if (newValue === null || oldValue == null) return true;
  // The nodes do not keep the order of the keys in a map.
  if (getFieldType(field).scalar === jsonScalar)
    return !isDeepStrictEqual(parseStoredJson(String(newValue)), parseStoredJson(String(oldValue)));
  return toEqualityKey(newValue, field) !== toEqualityKey(oldValue, field);
}

/** Another program can store a string that is not trimmed or normalized. An equal string from a file then replaces its spelling. */
export function respellsStoredString({ values }: FileRow, target: UpdateTarget, field: SpaceField): boolean {
  const value = values[field.index];
  if (field.type !== 'string' || value == null) return false;
  const stored = readVisibleValue(target, field);
  return value !== stored && normalizeFieldValue(value, field) !== stored;
}

export const listFieldsChangedByRow = (
  plan: ImportPlan,
  row: FileRow,
  target: UpdateTarget,
): readonly SpaceField[] =>
  plan.space.fields.filter(
    (field) =>
      plan.canChange(field) &&
      (changesStoredValue(row, target, field) || respellsStoredString(row, target, field)),
  );

function formatForPreview(value: StoredValue, field: SpaceField): string | null {
  // Normalizing a decimal would drop its zeros at the end.
  const displayValue = field.type === 'decimal' ? value : normalizeFieldValue(value, field);
  return displayValue?.toString() ?? null;
}

/** Shows how a row was understood and, if it has a target, which stored values it replaces. */
export function buildPreviewRow(plan: ImportPlan, row: FileRow, target: UpdateTarget | null): PreviewRow {
  const fields = [...plan.file.columns.keys()];
  const values = fields.map((field) => formatForPreview(row.values[field.index] ?? null, field));
  if (target === null) return { line: row.line, values };

  const changes = listFieldsChangedByRow(plan, row, target).map((field) => {
    const oldValue = readVisibleValue(target, field);
    if (oldValue === undefined) return { field: field.graphqlName };
    return { field: field.graphqlName, from: formatForPreview(oldValue, field) };
  });
  return { line: row.line, values, changes };
}
