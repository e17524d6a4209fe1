import { ignoredColumn, type Column, type Columns } from './columns.js';
import type { Header } from './csv-header.js';
import { looseName, problemWithDuplicate, withoutCommas, type Headers, type Target } from './headers.js';
import { findIgnored, isPositionName, positionName } from './ignored-columns.js';
import { maxProblemsOfLine, UnreadableFileError, type Problem, type ReadOptions } from './row-file.js';

export interface CsvScope {
  readonly headers: Headers;
  readonly columns: Columns;
  readonly options: ReadOptions;
}

/** A column of a CSV file that has a header, or is ignored. */
export interface BoundColumn {
  readonly name: string;
  readonly target: Target;
  readonly read: Column;
}

interface NamedColumn {
  readonly index: number;
  readonly name: string;
  readonly target: Target | undefined;
}

/** Null for a column without a header, which must be empty. @throws UnreadableFileError */
export function bindColumns(
  header: Header,
  { headers, columns, options }: CsvScope,
): readonly (BoundColumn | null)[] {
  const names = header.cells.map((cell) => cell?.trim() ?? '');
  const ignored = findIgnored(options.ignore ?? [], { names, headerLine: header.line }, headers);
  for (const warning of ignored.warnings) columns.warnings.add(warning);
  const named = names
    .map((name, index) => ({ index, name, target: headers.find(name) }))
    .filter(({ name, index }) => name !== '' && !ignored.indexes.has(index));
  const problems = [...findUnknown(named, header.line, headers), ...findDuplicates(named, header.line)];
  if (problems.length > 0) throw new UnreadableFileError(problems.slice(0, maxProblemsOfLine));
  return names.map((name, index) => {
    if (ignored.indexes.has(index)) return { name, target: 'skipped', read: ignoredColumn };
    const target = headers.find(name);
    return target === undefined ? null : { name, target, read: columns.add(name, target) };
  });
}

/** The name by which `ignore` finds the column. */
function nameToIgnore({ name, index }: NamedColumn): string {
  const isUsable = !isPositionName(name) && (looseName(name) !== '' || !name.includes(','));
  return isUsable ? withoutCommas(name) : positionName(index);
}

function findUnknown(named: readonly NamedColumn[], line: number, headers: Headers): readonly Problem[] {
  const unknown = named.filter(({ target }) => target === undefined).slice(0, maxProblemsOfLine);
  const all = unknown.map(nameToIgnore);
  return unknown.map((column) =>
    headers.problemWithUnknown(column.name, line, { own: nameToIgnore(column), all }),
  );
}

function findDuplicates(named: readonly NamedColumn[], line: number): readonly Problem[] {
  const problems: Problem[] = [];
  const firstColumns = new Map<Target, NamedColumn>();
  for (const column of named) {
    const { name, target } = column;
    if (target === undefined || target === 'skipped') continue;
    const first = firstColumns.get(target);
    if (first === undefined) {
      firstColumns.set(target, column);
      continue;
    }
    const isDistinct = first.name !== name && !`${first.name}${name}`.includes(',');
    const choices = [first, column].map((each) => (isDistinct ? each.name : positionName(each.index)));
    problems.push({
      ...problemWithDuplicate(name, first.name, line),
      question: { option: 'ignore', choices },
    });
  }
  return problems;
}
