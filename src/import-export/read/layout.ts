import { skipTarget } from './column-mapping.js';
import type { FileReadContext } from './columns.js';
import type { ColumnMatch } from './csv-columns.js';
import type { CsvHeader } from './csv-header.js';
import { formatTarget, type ColumnTarget } from './headers.js';
import type { JsonRecords } from './json-records.js';
import type { FileLayout, FileProblem } from './row-file.js';
import type { GridStart } from './table-shape.js';
import { openJsonTable } from './table.js';

/* Describes the columns of a file, so that a client can offer a form for the option `columns`. */

const sampleCount = 3;
const maxSampleLength = 50;
/** Bounds the description, because a line can have millions of cells. */
const maxColumns = 500;

type Cells = readonly (string | null | undefined)[];

function describeColumn(
  index: number,
  { header, target, rows }: { header: string; target: ColumnTarget | undefined; rows: readonly Cells[] },
): FileLayout['columns'][number] {
  const filledCells = rows.flatMap((cells) => cells[index] || []);
  const samples = filledCells.slice(0, sampleCount).map((cell) => cell.slice(0, maxSampleLength));
  if (target === undefined) return { header, samples, target: null };
  return { header, samples, target: target === 'skipped' ? skipTarget : formatTarget(target) };
}

export function describeGridLayout(
  header: CsvHeader,
  { starts, match, context }: { starts: readonly GridStart[]; match: ColumnMatch; context: FileReadContext },
): FileLayout {
  const records = starts.find(({ delimiter }) => delimiter === header.delimiter)?.records ?? [];
  const rows = records
    .filter(({ line }) => (header.isMissing ? line >= header.line : line > header.line))
    .map(({ cells }) => cells);
  const columns = match.columns
    .slice(0, maxColumns)
    .map(({ index, target }) =>
      describeColumn(index, { header: header.cells[index]?.trim() ?? '', target, rows }),
    );
  return { names: header.isMissing ? 'none' : 'header', columns, targets: context.headers.listTargetNames() };
}

/** Describes the keys of the first objects. `findTarget` returns the target of a key. */
export async function describeJsonLayout(
  json: JsonRecords,
  findTarget: (key: string) => ColumnTarget | undefined,
  { headers, options }: FileReadContext,
): Promise<FileLayout> {
  const table = openJsonTable(json, options, new Set());
  let rows: readonly Cells[] = [];
  for await (const records of table.records()) {
    rows = records.map(({ cells }) => cells);
    break;
  }

  const keys = (table.headers ?? []).slice(0, maxColumns);
  const columns = keys.map((header, index) =>
    describeColumn(index, { header, target: findTarget(header), rows }),
  );
  return { names: 'keys', columns, targets: headers.listTargetNames() };
}

const layoutOptions: readonly unknown[] = ['columns', 'header', 'ignore'];

/** True if another mapping of the columns can settle the problem. */
export const concernsLayout = ({ question }: FileProblem): boolean =>
  layoutOptions.includes(question?.option);

/** Returns the problems, with the layout on the first problem that concerns it. */
export function attachLayout(problems: readonly FileProblem[], layout: FileLayout): readonly FileProblem[] {
  const first = problems.find(concernsLayout);
  return problems.map((problem) => (problem === first ? { ...problem, layout } : problem));
}
