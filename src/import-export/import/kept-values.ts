import { createPresetRule, takesOnlyItsClaim } from '../../records/model/implied-rules.js';
import type { SpaceField } from '../../records/model/space.js';
import { toEqualityKey } from '../../records/model/values.js';
import { everyRow } from '../../records/query/filter.js';
import { listFieldRulePaths } from '../../records/query/write.js';
import type { FileJob } from '../file-job.js';
import type { FileRow, RowSequence } from '../read/row-file.js';
import { batchTimeoutMs } from './batches.js';
import {
  changesStoredValue,
  readVisibleValue,
  respellsStoredString,
  findUpdateTargets,
  type UpdateTarget,
} from './differences.js';
import type { ImportOptions } from './options.js';
import { findForbiddenFields, type ForbiddenFields } from './permissions.js';
import type { ImportPlan } from './plan.js';
import { withUnchangedValues } from './planned-changes.js';
import { findReformattedFields } from './reformatted.js';

interface ImportContext {
  readonly plan: ImportPlan;
  readonly job: FileJob;
  readonly options: ImportOptions;
  readonly forbidden: ForbiddenFields;
}

/**
 * Adjusts the rows of a file before they are checked and written. The first two adjustments let callers import their own exports.
 * - A value that the caller may not write is left out if it changes nothing.
 * - A value that a rule of its field could refuse is left out of the update if it changes nothing. It stays in the row, as one of its
 *   `keptFields`.
 * - With `--reformatted keep`, a value that a spreadsheet has changed, such as `1581` for `01581`, is replaced by the stored value.
 * - After a preview, a value that was shown as unchanged is replaced by the value that is stored now.
 *
 * A resumed import must send the same rows in the same parts. So `values`, which decide the order, the passes and the kinds of steps,
 * depend only on stored values that the import does not change. `keptFields` can differ, and decide none of that.
 */
export function preserveStoredValues(file: RowSequence, context: ImportContext): RowSequence {
  const { plan, job, options, forbidden } = context;
  const guardedFields = listFieldsWithRules(context);
  const hasForbiddenFields = forbidden.forValues.length > 0 || forbidden.forNulls.length > 0;
  const takesStoredValues = options.reformatted === 'keep' || options.previewed !== undefined;
  if (!takesStoredValues && !hasForbiddenFields && guardedFields.length === 0) return file;

  const needsTarget = (row: FileRow) =>
    takesStoredValues ||
    findForbiddenFields(row, forbidden).length > 0 ||
    guardedFields.some(({ index }) => row.values[index] !== undefined);

  return {
    async *rows() {
      for await (const rows of file.rows()) {
        const needsTargets = plan.upsertKey !== null && rows.some(needsTarget);
        const store = needsTargets ? await job.beginBatch(batchTimeoutMs) : null;
        const targets = store === null ? [] : await findUpdateTargets(plan, rows, { job, store });
        yield rows.map((row, index) => {
          const target = targets[index] ?? null;
          const previewedRow = keepUnchangedValues(row, target, context);
          const restoredRow = restoreReformattedValues(previewedRow, target, context);
          const permittedRow = omitRedundantForbiddenValues(restoredRow, target, context);
          if (target === null) return permittedRow;
          return withKeptFields(permittedRow, target, { plan, guardedFields });
        });
      }
    },
  };
}

/** Lists the fields whose own rules can refuse an update by this caller. */
function listFieldsWithRules({ plan: { space, upsertKey }, job }: ImportContext): readonly SpaceField[] {
  if (upsertKey === null) return [];
  const canRefuse = (path: string) =>
    job.context.store.toRuleFilter(space, space.rules.get(path) ?? true) !== everyRow;
  const isOwnOnly = (field: SpaceField) =>
    takesOnlyItsClaim(space, field) &&
    job.context.store.toRuleFilter(space, createPresetRule(field)) !== everyRow;
  return space.fields.filter(
    (field) => isOwnOnly(field) || listFieldRulePaths(field, 'update').some(canRefuse),
  );
}

/** A hidden value always counts as changed, so the outcome never tells whether a guess is right. */
function withKeptFields(
  row: FileRow,
  target: UpdateTarget,
  { plan, guardedFields }: { readonly plan: ImportPlan; readonly guardedFields: readonly SpaceField[] },
): FileRow {
  const isKept = (field: SpaceField) => {
    if (row.values[field.index] === undefined) return false;
    // An upsert never updates its key, even if a collation has matched another spelling.
    if (plan.lookupKey.includes(field)) return true;
    return !changesStoredValue(row, target, field) && !respellsStoredString(row, target, field);
  };
  const keptFields = guardedFields.filter(isKept);
  return keptFields.length === 0 ? row : { ...row, keptFields };
}

function keepUnchangedValues(
  row: FileRow,
  target: UpdateTarget | null,
  { plan, options }: ImportContext,
): FileRow {
  const { previewed } = options;
  return target === null || previewed === undefined
    ? row
    : withUnchangedValues(row, target, { plan, previewed });
}

function restoreReformattedValues(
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
