import { useState } from 'preact/hooks';
import type {
  ImportPreview,
  ImportProblem,
  ImportProgress,
  ImportSummary,
  PreviewRow,
} from '../../../../src/import-export/import/report.js';
import type { SpaceDescription } from '../../../spaces.js';
import { formatCount } from '../../state/format.js';
import { formatFieldTitle } from '../../state/values.js';
import { rewordImportViolation } from '../../state/import-violations.js';
import { rewordAdvice } from './dialog-wording.js';
import { useLabeledPreview } from './use-labeled-preview.js';

const phaseLabels = { read: 'Reading', check: 'Checking', write: 'Importing' };

/** Shows how far an import is. `progress` is null while the file is still being uploaded. */
export function ImportProgressBar({ progress }: { readonly progress: ImportProgress | null }) {
  if (progress === null) {
    return (
      <label class="progress">
        Sending <progress />
      </label>
    );
  }

  const { phase, rows, total } = progress;
  return (
    <label class="progress">
      {phaseLabels[phase]}: {formatCount(rows)} {total !== null && `of ${formatCount(total)} `}rows
      {total === null ? <progress /> : <progress value={rows} max={total} />}
    </label>
  );
}

interface ProblemTableProps {
  readonly space: SpaceDescription;
  readonly problems: readonly ImportProblem[];
  /** The number of header lines that the dialog has put before pasted rows. Displayed line numbers do not count them. */
  readonly addedLines: number;
}

interface FindingsProps extends ProblemTableProps {
  /** The problems with a sum in place of many equal ones. */
  readonly summedProblems: readonly ImportProblem[];
  /** The result of the import or of its dry run. Null until the gateway has finished. */
  readonly summary: ImportSummary | null;
}

/** Shows what the gateway has found in the uploaded rows: warnings, problems, and a preview of the first rows. */
export function ImportFindings({ space, summary, problems, summedProblems, addedLines }: FindingsProps) {
  const [listsEachLine, setListsEachLine] = useState(false);
  const hasSums = summedProblems.some((problem) => !problems.includes(problem));
  const preview = summary?.preview;
  return (
    <>
      {summary?.warnings !== undefined && <Warnings warnings={summary.warnings} />}
      {problems.length > 0 && (
        <ProblemTable
          space={space}
          problems={listsEachLine ? problems : summedProblems}
          addedLines={addedLines}
        />
      )}
      {hasSums && (
        <label class="option">
          <input type="checkbox" checked={listsEachLine} onChange={() => setListsEachLine(!listsEachLine)} />{' '}
          {(summary?.problemCount ?? 0) > problems.length
            ? `List the first ${problems.length} one by one`
            : 'List them one by one'}
        </label>
      )}
      {preview !== undefined && preview.rows.length > 0 && (
        <PreviewTable space={space} preview={preview} problems={problems} addedLines={addedLines} />
      )}
    </>
  );
}

function Warnings({ warnings }: { readonly warnings: readonly string[] }) {
  return (
    <div role="note" aria-label="Warnings">
      {warnings.map((warning) => (
        <div key={warning} class="muted">
          {rewordAdvice(warning)}
        </div>
      ))}
    </div>
  );
}

/** Returns the line number in the user's text. Empty for a problem of the whole file (null) or of the added header. */
function formatLineNumber(line: number | null, addedLines: number): string {
  if (line === null || line === addedLines) return '';
  return String(line - addedLines);
}

function ProblemTable({ space, problems, addedLines }: ProblemTableProps) {
  return (
    <div class="file-table problems" role="region" aria-label="Problems" tabIndex={0}>
      <table>
        <thead>
          <tr>
            <th class="number">Line</th>
            <th>Column</th>
            <th>Problem</th>
          </tr>
        </thead>
        <tbody>
          {problems.map((problem, index) => (
            <tr key={index}>
              <td class="number">{formatLineNumber(problem.line, addedLines)}</td>
              <td>{problem.column}</td>
              <td>{rewordImportViolation(rewordAdvice(problem.message), space)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

interface PreviewTableProps extends ProblemTableProps {
  readonly preview: ImportPreview;
}

function PreviewTable({ space, preview, problems, addedLines }: PreviewTableProps) {
  const { columns, rows } = useLabeledPreview(space, preview);
  // A row has `changes` only if it matches a stored row.
  const matchesStoredRows = rows.some(({ changes }) => changes !== undefined);
  const hasProblemAt = (line: number, header: string) =>
    problems.some((problem) => problem.line === line && problem.column === header);
  // The gateway asks a question only at the first cell that it concerns.
  const hasQuestionAbout = (header: string) =>
    problems.some(({ column, question }) => column === header && question !== undefined);

  return (
    <div class="file-table preview" role="region" aria-label="Preview" tabIndex={0}>
      <table>
        <caption class="caption">Preview of the first rows{matchesStoredRows && '; changes first'}</caption>
        <thead>
          <tr>
            <th class="number">Line</th>
            {matchesStoredRows && <th>Effect</th>}
            {columns.map(({ field, changeCount }) => (
              <th key={field}>
                {findColumnTitle(space, field)}
                {changeCount !== undefined && ` (${formatCount(changeCount)} to change)`}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr key={row.line}>
              <td class="number muted">{row.line - addedLines}</td>
              {matchesStoredRows && <td class="muted">{describeEffect(row, problems)}</td>}
              {columns.map(({ field, header }, index) => (
                <PreviewCell
                  key={index}
                  value={row.values[index] ?? null}
                  change={row.changes?.find((change) => change.field === field)}
                  hasProblem={hasProblemAt(row.line, header)}
                  hasOpenQuestion={hasQuestionAbout(header)}
                />
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function findColumnTitle(space: SpaceDescription, fieldName: string): string | null {
  const field = space.fields.find(({ name }) => name === fieldName);
  return field === undefined ? null : formatFieldTitle(field);
}

function describeEffect({ line, changes }: PreviewRow, problems: readonly ImportProblem[]): string {
  if (changes !== undefined) return changes.length > 0 ? 'update' : 'unchanged';
  return problems.some((problem) => problem.line === line) ? 'problem' : 'add';
}

interface PreviewCellProps {
  /** The imported value. Null if the cell is empty, hidden or invalid. */
  readonly value: string | null;
  /** Present if the value replaces a stored value. `from` is missing if the stored value is hidden or invalid. */
  readonly change: { readonly from?: string | null } | undefined;
  readonly hasProblem: boolean;
  /** True if the user has yet to say how the cells of this column are read. */
  readonly hasOpenQuestion: boolean;
}

function PreviewCell({ value, change, hasProblem, hasOpenQuestion }: PreviewCellProps) {
  if (hasProblem) return <td class="invalid">{value ?? 'see the problem'}</td>;
  if (value === null && hasOpenQuestion) return <td class="muted">awaits your choice</td>;
  if (change === undefined) return <td>{value ?? '–'}</td>;

  const storedValue = change.from === undefined ? 'unknown' : change.from;
  return (
    <td class="differs">
      <del>{storedValue ?? '–'}</del> → <ins>{value ?? '–'}</ins>
    </td>
  );
}
