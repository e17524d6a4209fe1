import type { SpaceField } from '../../records/model/space.js';
import { keyOfValue } from '../../records/model/values.js';
import type { FileRow, Rows } from '../read/row-file.js';
import type { Transfer } from '../file-job.js';
import { batchTimeoutMs } from './batches.js';
import { differs, findStoredRows, knownValueOf, targetsOf, type Target } from './differences.js';
import type { ImportOptions } from './options.js';
import { findForbidden, type ForbiddenFields } from './permissions.js';
import type { Plan } from './plan.js';
import { findReformatted } from './reformatted.js';

interface Scope {
  readonly plan: Plan;
  readonly transfer: Transfer;
  readonly options: ImportOptions;
  readonly forbidden: ForbiddenFields;
}

/**
 * The rows as the import sends them. A value that the caller may not write is left out if it changes nothing, so that an export
 * goes back in. With `--reformatted keep`, a string that a spreadsheet has changed is the stored one again.
 * The import changes none of these stored values, so each attempt gets the same rows.
 */
export function withKeptValues(file: Rows, scope: Scope): Rows {
  const { plan, transfer, options, forbidden } = scope;
  const keepsStrings = options.reformatted === 'keep';
  if (!keepsStrings && forbidden.forValues.length + forbidden.forNulls.length === 0) return file;
  return {
    async *rows() {
      for await (const rows of file.rows()) {
        const isCompared =
          plan.by !== null && (keepsStrings || rows.some((row) => findForbidden(row, forbidden).length > 0));
        const targets = isCompared ? await findTargets(plan, rows, transfer) : [];
        yield rows.map((row, at) => keepValues(row, targets[at] ?? null, scope));
      }
    },
  };
}

async function findTargets(plan: Plan, rows: readonly FileRow[], transfer: Transfer) {
  const store = await transfer.nextBatch(batchTimeoutMs);
  return targetsOf(await findStoredRows(plan, rows, store), { transfer, store });
}

function keepValues(given: FileRow, target: Target | null, { plan, options, forbidden }: Scope): FileRow {
  let row = given;
  if (target !== null && options.reformatted === 'keep')
    for (const field of findReformatted(plan, given, target))
      row = { ...row, values: row.values.with(field.index, knownValueOf(target, field)) };
  // A field that no update changes, such as the key, also tells where the stored row is.
  const changesNothing = (field: SpaceField) =>
    target !== null && plan.canChange(field) ? !differs(row, target, field) : isFallback(plan, row, field);
  return leaveOut(row, findForbidden(row, forbidden).filter(changesNothing));
}

/** True if a new row gets the same value without this cell. */
function isFallback(plan: Plan, { values }: FileRow, field: SpaceField): boolean {
  const value = values[field.index];
  const fallback = plan.fallbackFor(field);
  return value == null || (fallback !== null && keyOfValue(value, field) === keyOfValue(fallback, field));
}

function leaveOut(row: FileRow, fields: readonly SpaceField[]): FileRow {
  if (fields.length === 0) return row;
  const values = [...row.values];
  for (const { index } of fields) values[index] = undefined;
  return { ...row, values };
}
