import type { SpaceField } from '../../records/model/space.js';
import { toEqualityKey } from '../../records/model/values.js';
import type { FileJob } from '../file-job.js';
import type { FileRow, RowSequence } from '../read/row-file.js';
import { batchTimeoutMs } from './batches.js';
import { changesStoredValue, readVisibleValue, findUpdateTargets, type UpdateTarget } from './differences.js';
import type { ImportOptions } from './options.js';
import { findForbiddenFields, type ForbiddenFields } from './permissions.js';
import type { ImportPlan } from './plan.js';
import { findReformattedFields } from './reformatted.js';

interface ImportContext {
  readonly plan: ImportPlan;
  readonly job: FileJob;
  readonly options: ImportOptions;
  readonly forbidden: ForbiddenFields;
}

/**
 * Adjusts the rows of a file before they are checked and written:
 * - A value that the caller may not write is left out if it changes nothing, so that callers can import their own exports.
 * - With `--reformatted keep`, a string that a spreadsheet has changed, such as `1581` for `01581`, is replaced by the stored string.
 *
 * These adjustments depend only on stored values that the import does not change. So a resumed import gets the same rows.
 */
export function preserveStoredValues(file: RowSequence, context: ImportContext): RowSequence {
  const { plan, job, options, forbidden } = context;
  const hasForbiddenFields = forbidden.forValues.length > 0 || forbidden.forNulls.length > 0;
  if (options.reformatted !== 'keep' && !hasForbiddenFields) return file;

  return {
    async *rows() {
      for await (const rows of file.rows()) {
        const hasForbiddenValues = rows.some((row) => findForbiddenFields(row, forbidden).length > 0);
        const needsTargets =
          plan.upsertKey !== null && (options.reformatted === 'keep' || hasForbiddenValues);
        const store = needsTargets ? await job.beginBatch(batchTimeoutMs) : null;
        const targets = store === null ? [] : await findUpdateTargets(plan, rows, { job, store });
        yield rows.map((row, index) => {
          const target = targets[index] ?? null;
          const restoredRow = restoreReformattedStrings(row, target, context);
          return omitRedundantForbiddenValues(restoredRow, target, context);
        });
      }
    },
  };
}

function restoreReformattedStrings(
  row: FileRow,
  target: UpdateTarget | null,
  { plan, options }: ImportContext,
): FileRow {
  if (target === null || options.reformatted !== 'keep') return row;
  const reformattedFields = findReformattedFields(plan, row, target);
  if (reformattedFields.length === 0) return row;

  const values = [...row.values];
  for (const field of reformattedFields) values[field.index] = readVisibleValue(target, field);
  return { ...row, values };
}

function omitRedundantForbiddenValues(
  row: FileRow,
  target: UpdateTarget | null,
  { plan, forbidden }: ImportContext,
): FileRow {
  const redundantFields = findForbiddenFields(row, forbidden).filter((field) => {
    if (target !== null && plan.canChange(field)) return !changesStoredValue(row, target, field);
    // The row is new, or the field identifies the stored row, as a key does. Either way the value is needed. So it can be left out
    // only if the field's fallback (its default, or a value from the caller's token) is the same value.
    return equalsFallback(plan, row, field);
  });
  if (redundantFields.length === 0) return row;

  const values = [...row.values];
  for (const { index } of redundantFields) values[index] = undefined;
  return { ...row, values };
}

/** True if a new row gets the same value without this cell, from the field's default or from the caller's token. */
function equalsFallback(plan: ImportPlan, { values }: FileRow, field: SpaceField): boolean {
  const value = values[field.index];
  if (value == null) return field.initial === null;

  const fallback = plan.getFallback(field);
  return fallback !== null && toEqualityKey(value, field) === toEqualityKey(fallback, field);
}
