import { fits, Row } from '../../records/model/row.js';
import type { SpaceField } from '../../records/model/space.js';
import { keyOfValue, toNormal, toStored } from '../../records/model/values.js';
import type { MaskedRow } from '../../records/store/masks.js';
import type { Store } from '../../records/store/store.js';
import type { StoredValue } from '../../records/values/stored-value.js';
import type { FileRow } from '../read/row-file.js';
import type { Transfer } from '../file-job.js';
import type { Plan } from './plan.js';
import type { PreviewRow } from './report.js';
import { StoredRows } from './stored-rows.js';

/** The stored row that a row of a file updates. */
export interface Target {
  readonly stored: Row;
  /** The fields that the caller may not read in it. */
  readonly hidden: readonly SpaceField[];
}

/** Rejects like a read. */
export async function targetsOf(
  rows: readonly (MaskedRow | null)[],
  { transfer, store }: { readonly transfer: Transfer; readonly store: Store },
): Promise<readonly (Target | null)[]> {
  const { space } = transfer;
  const denied = space.fields.filter(
    ({ graphqlName }) => !transfer.allows(`${space.names.type}.${graphqlName}`),
  );
  const toTarget = async (row: MaskedRow): Promise<Target> => {
    const stored = await store.reveal(space, row);
    return {
      stored,
      hidden: space.fields.filter((field) => denied.includes(field) || Row.hides(stored, field)),
    };
  };
  return Promise.all(rows.map(async (row) => row && toTarget(row)));
}

/** The stored row that each row of a file updates, or null. Rejects like a read. */
export async function findStoredRows(
  plan: Plan,
  rows: readonly FileRow[],
  store: Store,
): Promise<readonly (MaskedRow | null)[]> {
  const { space, by } = plan;
  if (by === null) return [];
  return new StoredRows(store, space).find(
    by,
    rows.map((row) => plan.knownPartsOf(row, by)),
  );
}

/** Undefined if the value is hidden or invalid. */
export const knownValueOf = ({ stored, hidden }: Target, field: SpaceField): StoredValue | undefined =>
  hidden.includes(field) ? undefined : readStored(stored, field);

/** Undefined if the value is invalid. It can be hidden from the caller. */
export function readStored(stored: Row, field: SpaceField): StoredValue | undefined {
  const value = Row.read(stored, field);
  if (value === null) return field.default;
  return fits(value, field) ? toStored(Row.raw(stored, field)) : undefined;
}

/** A hidden value differs from any other: otherwise a dry run would confirm a guess. */
export function differs({ values }: FileRow, target: Target, field: SpaceField): boolean {
  const value = values[field.index];
  if (value === undefined || (value === null && !field.isNullable)) return false;
  const known = knownValueOf(target, field);
  if (value === known) return false;
  // A decimal keeps its zeros at the end, so 11.5 changes 11.50.
  if (field.type === 'decimal') return true;
  // The usual difference in spelling, without the cost of parsing both times.
  if (field.type === 'datetime' && String(value).replace('.000Z', 'Z') === known) return false;
  return value === null || known == null || keyOfValue(value, field) !== keyOfValue(known, field);
}

export const changedFields = (plan: Plan, row: FileRow, target: Target): readonly SpaceField[] =>
  plan.space.fields.filter((field) => plan.canChange(field) && differs(row, target, field));

const textOf = (value: StoredValue, field: SpaceField): string | null =>
  (field.type === 'decimal' ? value : toNormal(value, field))?.toString() ?? null;

export function previewOf(plan: Plan, row: FileRow, target: Target | null): PreviewRow {
  const fields = [...plan.file.columns.keys()];
  const values = fields.map((field) => textOf(row.values[field.index] ?? null, field));
  if (target === null) return { line: row.line, values };
  const changes = changedFields(plan, row, target).map((field) => {
    const known = knownValueOf(target, field);
    return known === undefined
      ? { field: field.graphqlName }
      : { field: field.graphqlName, from: textOf(known, field) };
  });
  return { line: row.line, values, changes };
}
