import { formatCount, formatQuantity } from '../../base/quantities.js';
import type { ImportPreview, ImportProblem, ImportSummary } from '../../import-export/import/report.js';
import { quoteExcerpt } from '../../import-export/read/row-file.js';

/* The output of the command `import`. */

/** A line can have the name of a file or a cell, which must not move the cursor of the terminal. */
export const toPrintableLine = (line: string): string => line.replaceAll(/\p{Cc}/gu, ' ');

/** Returns `file:line: column: message`, as compilers print it, so that editors find the line. */
export function renderProblem(path: string, { line, column, message }: ImportProblem): string {
  const location = line === null ? path : `${path}:${line}`;
  const description = column === null ? message : `${column}: ${message}`;
  return toPrintableLine(`${location}: ${description}`);
}

/** Returns the last line of an import or of a dry run. */
export function renderImportSummary(summary: ImportSummary): string {
  const { outcome, rows, added, updated, problemCount } = summary;
  const problems = formatQuantity(problemCount, 'problem');
  const effects = renderEffects(summary);
  if (outcome === 'imported') return `Imported ${formatQuantity(added + updated, 'row')}: ${effects}`;
  if (outcome === 'refused') return `Nothing was written: ${problems}`;

  const dryRunResult = problemCount > 0 ? problems : `an import would have ${effects}`;
  return `Checked ${formatQuantity(rows, 'row')}, and wrote nothing: ${dryRunResult}`;
}

/** Returns the last line of the import of a folder. A question counts once, even if several files have it. */
export function renderFolderSummary(
  summaries: readonly ImportSummary[],
  { questionCount, isResumed }: { readonly questionCount: number; readonly isResumed: boolean },
): string {
  const sum = (count: (summary: ImportSummary) => number | undefined) =>
    summaries.reduce((total, summary) => total + (count(summary) ?? 0), 0);
  const total: ImportSummary = {
    outcome: summaries[0]?.outcome ?? 'imported',
    rows: sum(({ rows }) => rows),
    added: sum(({ added }) => added),
    updated: sum(({ updated }) => updated),
    unchanged: sum(({ unchanged }) => unchanged),
    skipped: sum(({ skipped }) => skipped),
    problemCount: sum(({ problemCount }) => problemCount),
  };
  if (total.outcome !== 'refused')
    return `${formatQuantity(summaries.length, 'file')}: ${renderImportSummary(total)}`;

  const obstacles =
    questionCount > 0
      ? `${formatQuantity(questionCount, 'question')} to answer`
      : formatQuantity(total.problemCount, 'problem');
  return `Nothing ${isResumed ? 'more ' : ''}was written: ${obstacles}`;
}

/** The summary's `updated` includes the `unchanged` rows; the output lists them apart. */
function renderEffects({ added, updated, unchanged = 0, skipped }: ImportSummary): string {
  const effects = [`${formatCount(added)} added`, `${formatCount(updated - unchanged)} updated`];
  if (unchanged > 0) effects.push(`${formatCount(unchanged)} unchanged`);
  effects.push(`${formatCount(skipped)} skipped`);
  return effects.join(', ');
}

/** Returns a line for each column in which the import changes stored values, with an example if the preview has one. */
export function renderChangedColumns(preview: ImportPreview): readonly string[] {
  const lines: string[] = [];
  for (const [columnIndex, { header, changeCount }] of preview.columns.entries()) {
    if (changeCount === undefined) continue;

    const statement = `${quoteExcerpt(header)} changes in ${formatQuantity(changeCount, 'row')}`;
    const example = renderFirstChange(preview, columnIndex);
    lines.push(example === null ? statement : `${statement}, such as ${example}`);
  }
  return lines;
}

/** Returns null if the rows of the preview show no change in this column. */
function renderFirstChange({ columns, rows }: ImportPreview, columnIndex: number): string | null {
  const field = columns[columnIndex]?.field;
  for (const row of rows) {
    const change = row.changes?.find((candidate) => candidate.field === field);
    if (change === undefined) continue;
    // The former value is missing if it is hidden or invalid.
    if (change.from === undefined) return null;

    const newValue = row.values[columnIndex] ?? null;
    return `line ${row.line}: ${renderValue(change.from)} to ${renderValue(newValue)}`;
  }
  return null;
}

const renderValue = (value: string | null): string => (value === null ? 'null' : quoteExcerpt(value));
