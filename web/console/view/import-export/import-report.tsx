import type {
  ImportPreview,
  ImportProblem,
  ImportProgress,
  PreviewRow,
} from '../../../../src/import-export/import/report.js';
import type { SpaceDescription } from '../../../spaces.js';
import { formatCount } from '../../state/format.js';
import { fieldTitle } from '../../state/values.js';

const phases = { read: 'Reading', check: 'Checking', write: 'Importing' };

export function Progress({ progress }: { readonly progress: ImportProgress | null }) {
  if (progress === null)
    return (
      <label class="progress">
        Sending <progress />
      </label>
    );
  const { phase, rows, total } = progress;
  return (
    <label class="progress">
      {phases[phase]}: {formatCount(rows)} {total !== null && `of ${formatCount(total)} `}rows
      {total === null ? <progress /> : <progress value={rows} max={total} />}
    </label>
  );
}

interface Lines {
  /** Those that the dialog has put in front of pasted rows. */
  readonly addedLines: number;
}

/** The advice of a problem can name a parameter of the request. The dialog has a control instead. */
function textOf({ message, question }: ImportProblem): string {
  if (question === undefined)
    return message.replace(/the parameter (upsert|by)(=\S+)?$/, 'the choice "Rows" above');
  return question.option === 'ignore'
    ? message.replace(/ with the parameter ignore=.*$/s, ' above')
    : message.replace(/^(.*): .*the parameter .*$/s, '$1: choose above');
}

export function Warnings({ warnings }: { readonly warnings: readonly string[] }) {
  return (
    <div role="note" aria-label="Warnings">
      {warnings.map((warning) => (
        <div key={warning} class="muted">
          {warning
            .replace(/(\. If [^.]*), [^.,]*the parameter .*$/s, '$1, choose above')
            .replace(/ for the parameter ignore=.*$/s, '')}
        </div>
      ))}
    </div>
  );
}

export function Problems({ problems, addedLines }: Lines & { readonly problems: readonly ImportProblem[] }) {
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
          {problems.map((problem, at) => (
            <tr key={at}>
              <td class="number">{(problem.line ?? addedLines) - addedLines || ''}</td>
              <td>{problem.column}</td>
              <td>{textOf(problem)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

interface PreviewProps extends Lines {
  readonly space: SpaceDescription;
  readonly preview: ImportPreview;
  readonly problems: readonly ImportProblem[];
}

export function Preview({ space, preview: { columns, rows }, problems, addedLines }: PreviewProps) {
  const titleOf = (name: string) => space.fields.filter((field) => field.name === name).map(fieldTitle);
  const isInvalid = (line: number, header: string) =>
    problems.some((each) => each.line === line && each.column === header);
  const hasStored = rows.some(({ changes }) => changes !== undefined);
  function effectOf({ line, changes }: PreviewRow): string {
    if (changes !== undefined) return changes.length > 0 ? 'update' : 'unchanged';
    return problems.some((each) => each.line === line) ? 'problem' : 'add';
  }
  return (
    <div class="file-table preview" role="region" aria-label="Preview" tabIndex={0}>
      <table>
        <caption class="caption">
          The first rows, as they are understood{hasStored && '; changes first'}
        </caption>
        <thead>
          <tr>
            <th class="number">Line</th>
            {hasStored && <th>Effect</th>}
            {columns.map(({ field, changeCount }) => (
              <th key={field}>
                {titleOf(field)}
                {changeCount !== undefined && ` (${formatCount(changeCount)} to change)`}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr key={row.line}>
              <td class="number muted">{row.line - addedLines}</td>
              {hasStored && <td class="muted">{effectOf(row)}</td>}
              {columns.map(({ field, header }, at) => {
                const [value, change] = [row.values[at], row.changes?.find((each) => each.field === field)];
                if (isInvalid(row.line, header))
                  return (
                    <td key={at} class="invalid">
                      {value ?? 'see the problem'}
                    </td>
                  );
                if (change === undefined) return <td key={at}>{value ?? '–'}</td>;
                return (
                  <td key={at} class="differs">
                    <del>{change.from === undefined ? 'unknown' : (change.from ?? '–')}</del> →{' '}
                    <ins>{value ?? '–'}</ins>
                  </td>
                );
              })}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
