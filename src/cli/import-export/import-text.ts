import type { ImportPreview, ImportProblem, ImportSummary } from '../../import-export/import/report.js';
import { quote } from '../../import-export/read/row-file.js';

/* What the command `import` prints. */

/** As compilers print it, so that editors find the line. A cell must not move the cursor of a terminal. */
export function renderProblem(path: string, { line, column, message }: ImportProblem): string {
  const text = `${path}${line === null ? '' : `:${line}`}: ${column === null ? '' : `${column}: `}${message}`;
  return text.replaceAll(/\p{Cc}/gu, ' ');
}

export const counted = (count: number, noun: string): string =>
  `${count.toLocaleString('en-US')} ${noun}${count === 1 ? '' : 's'}`;

export function renderSummary(summary: ImportSummary): string {
  const { outcome, rows, added, updated, unchanged = 0, skipped, problemCount } = summary;
  const found = counted(problemCount, 'problem');
  const effects = Object.entries({
    added,
    updated: updated - unchanged,
    ...(unchanged > 0 && { unchanged }),
    skipped,
  });
  const counts = effects.map(([name, count]) => `${count.toLocaleString('en-US')} ${name}`).join(', ');
  if (outcome === 'imported') return `Imported ${counted(added + updated, 'row')}: ${counts}`;
  if (outcome === 'refused') return `Nothing was written: ${found}`;
  return `Checked ${counted(rows, 'row')}, and wrote nothing: ${problemCount > 0 ? found : `an import would have ${counts}`}`;
}

/** A line for each column in which stored values change, with the first change as an example. */
export function renderChanges({ columns, rows }: ImportPreview): readonly string[] {
  return columns.flatMap(({ header, field, changeCount }, at) => {
    if (changeCount === undefined) return [];
    const count = `${quote(header)} changes in ${counted(changeCount, 'row')}`;
    const row = rows.find(({ changes }) => changes?.some((change) => change.field === field));
    const from = row?.changes?.find((change) => change.field === field)?.from;
    if (row === undefined || from === undefined) return count;
    return `${count}, such as line ${row.line}: ${renderValue(from)} to ${renderValue(row.values[at] ?? null)}`;
  });
}

const renderValue = (value: string | null): string => (value === null ? 'null' : quote(value));
