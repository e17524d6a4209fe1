import { askAboutLabel } from '../../read/cell-mistakes.js';
import { quoteExcerpt, type FileRow, type LabelTarget } from '../../read/row-file.js';
import { batchTimeoutMs } from '../batches.js';
import { StoredRows } from '../stored-rows.js';
import type { LabelContext } from './label-column.js';
import { StoredLabels } from './stored-labels.js';

/**
 * Where ids are strings, a label such as `Sales` looks like an id. So the first cell of each such column is looked up. If it is no id,
 * but the label of a stored row, the returned rows have a question. Rejects like `Store.read`.
 */
export async function askAboutLabelsAsIds(
  rows: readonly FileRow[],
  targets: readonly LabelTarget[],
  context: LabelContext,
): Promise<readonly FileRow[]> {
  const checkedRows = [...rows];
  for (const target of targets) {
    const { reference, field } = target;
    if (reference.type !== 'string' || field.type !== 'string') continue;

    const index = rows.findIndex(({ values }) => values[reference.index] != null);
    const row = checkedRows[index];
    const cell = row?.values[reference.index];
    if (row === undefined || typeof cell !== 'string' || !(await isOnlyLabel(cell, target, context)))
      continue;

    const column = context.file.columns.get(reference) ?? reference.graphqlName;
    const { reason, question } = askAboutLabel(reference, column, [target]);
    const layout = await context.file.describeLayout();
    const problem = { line: row.line, column, message: `${quoteExcerpt(cell)} ${reason}`, question, layout };
    checkedRows[index] = { ...row, problems: [...row.problems, problem] };
  }
  return checkedRows;
}

async function isOnlyLabel(cell: string, target: LabelTarget, { job }: LabelContext): Promise<boolean> {
  const { space } = target;
  const store = await job.beginBatch(batchTimeoutMs);
  const [rowById = null] = await new StoredRows(store, space).find(space.key, [[cell]]);
  if (rowById !== null) return false;

  const ids = await new StoredLabels(job, target).findNow(new Set([cell]));
  return ids.get(cell) !== null;
}
