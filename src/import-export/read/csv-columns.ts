import { skipTarget } from './column-mapping.js';
import { ignoreCell, type ColumnReader, type FileReadContext } from './columns.js';
import type { CsvHeader } from './csv-header.js';
import {
  normalizeHeader,
  describeDuplicateHeader,
  getFilledField,
  removeCommas,
  type HeaderMatcher,
  type ColumnTarget,
} from './headers.js';
import {
  findColumnIndexes,
  findIgnoredColumns,
  isPositionName,
  formatPositionName,
  type FileColumns,
} from './ignored-columns.js';
import { maxProblemsPerLine, quoteExcerpt, type FileProblem } from './row-file.js';

/** A column of a CSV file or a sheet, with the field that it fills and the functions that read its cells. */
export interface BoundColumn {
  readonly name: string;
  readonly target: ColumnTarget;
  readonly read: ColumnReader;
  /** Reads a number of a sheet, which always has a decimal point. */
  readonly readNumber: ColumnReader;
}

interface MatchedColumn {
  readonly index: number;
  /** The header. A mapped column without a header has its position, and any other such column has the empty string. */
  readonly name: string;
  /** Undefined if the name matches no field. */
  readonly target: ColumnTarget | undefined;
  /** True if the option `columns` has chosen the target. */
  readonly isMapped: boolean;
  /** True if the user has left the column out. */
  readonly isIgnored: boolean;
}

export interface ColumnMatch {
  readonly columns: readonly MatchedColumn[];
  /** The reasons why the file cannot be read with these columns. */
  readonly problems: readonly FileProblem[];
}

/** Matches each column with a field: by the option `columns`, or else by its header. @throws UnreadableFileError for a typo in `ignore` */
export function matchColumns(header: CsvHeader, context: FileReadContext): ColumnMatch {
  const { headers, columns: registry, options } = context;
  const file = { names: listColumnNames(header, context), headerLine: header.line };
  const ignored = findIgnoredColumns(options.ignore ?? [], file, headers);
  for (const warning of ignored.warnings) registry.warnings.add(warning);
  const mapped = findMappedColumns(file, context);

  const columns = file.names.map((name, index): MatchedColumn => {
    const targetName = mapped.targetNames.get(index);
    const isMapped = targetName !== undefined;
    const isIgnored = ignored.indexes.has(index) || targetName === skipTarget;
    if (isIgnored) return { index, name, target: 'skipped', isMapped, isIgnored };
    if (!isMapped) return { index, name, target: headers.find(name), isMapped, isIgnored };

    const target = headers.findMappedTarget(targetName);
    return { index, name: name || formatPositionName(index), target, isMapped, isIgnored };
  });

  const problems = [
    ...mapped.problems,
    // Columns that a list leaves out are reported with the list.
    ...(context.mapping.isList ? [] : describeUnknownColumns(columns, header.line, headers)),
    ...describeDuplicateColumns(columns, header.line),
  ];
  return { columns, problems: problems.slice(0, maxProblemsPerLine) };
}

/** Returns the trimmed headers. A list in the option `columns` can add columns that the first rows leave out. */
function listColumnNames({ cells, isMissing }: CsvHeader, { mapping }: FileReadContext): readonly string[] {
  const width = isMissing && mapping.isList ? Math.max(cells.length, mapping.columns.length) : cells.length;
  return Array.from({ length: width }, (_, index) => cells[index]?.trim() ?? '');
}

/**
 * Finds the columns that the option `columns` means. `targetNames` has the name of each target by the index of its column.
 * @throws UnreadableFileError for a typo in the name of a column to skip
 */
export function findMappedColumns(file: FileColumns, { headers, mapping, columns }: FileReadContext) {
  const targetNames = new Map<number, string>();
  const messages: string[] = [];

  for (const { source, target } of mapping.columns) {
    const indexes = findColumnIndexes(source, file, headers);
    for (const index of indexes) targetNames.set(index, target);

    if (target === skipTarget) {
      if (indexes.length > 0 || isPositionName(source)) continue;
      const { warnings } = findIgnoredColumns([source], file, headers);
      for (const warning of warnings) columns.warnings.add(warning);
    } else if (indexes.length === 0) {
      messages.push(
        `The file has no column ${quoteExcerpt(source)} for ${quoteExcerpt(target)}: correct --columns`,
      );
    } else if (headers.findMappedTarget(target) === undefined) {
      messages.push(headers.describeUnknownTarget(target));
    }
  }

  const namedWidth = file.names.findLastIndex((name) => name !== '') + 1;
  if (mapping.isList && mapping.columns.length < namedWidth)
    messages.push(
      `The file has ${namedWidth} columns, but the list has ${mapping.columns.length}: name each column in --columns, with ${skipTarget} to skip one`,
    );

  const question = headers.askForColumns();
  const problems = messages.map((message) => ({ line: file.headerLine, column: null, message, question }));
  return { targetNames, problems };
}

/** Creates the readers of the columns. The result has null for a column without a name, whose cells must be empty. */
export function bindColumns(
  { columns }: ColumnMatch,
  { columns: registry }: FileReadContext,
): readonly (BoundColumn | null)[] {
  return columns.map(({ name, target, isMapped, isIgnored }) => {
    if (target === undefined) return null;
    if (isIgnored) return { name, target, read: ignoreCell, readNumber: ignoreCell };

    const read = registry.add(name, target, { isMapped });
    return { name, target, read, readNumber: registry.add(name, target, { isMapped, decimal: 'point' }) };
  });
}

/** Returns the value of `--ignore` that skips the column: its name, or its position, such as `#3`, if the name would not find it. */
function chooseNameToIgnore({ name, index }: MatchedColumn): string {
  // Commas separate the names in the option, so a name is suggested without its commas. The option then finds the column by comparing
  // only letters and digits, which fails for a name that has neither.
  const isLostWithoutCommas = name.includes(',') && normalizeHeader(name) === '';
  return isPositionName(name) || isLostWithoutCommas ? formatPositionName(index) : removeCommas(name);
}

function describeUnknownColumns(
  columns: readonly MatchedColumn[],
  line: number,
  headers: HeaderMatcher,
): readonly FileProblem[] {
  const unknownColumns = columns
    .filter(({ name, target, isMapped }) => target === undefined && name !== '' && !isMapped)
    .slice(0, maxProblemsPerLine);
  const allNamesToIgnore = unknownColumns.map(chooseNameToIgnore);
  return unknownColumns.map((column) =>
    headers.describeUnknownHeader(column.name, line, {
      nameToIgnore: chooseNameToIgnore(column),
      allNamesToIgnore,
    }),
  );
}

/** Returns a problem for each column that fills the same field as an earlier column. It asks which of the two to ignore. */
function describeDuplicateColumns(columns: readonly MatchedColumn[], line: number): readonly FileProblem[] {
  const problems: FileProblem[] = [];
  const firstColumns = new Map<ColumnTarget, MatchedColumn>();
  for (const column of columns) {
    const { name, target } = column;
    if (target === undefined || target === 'skipped') continue;

    const filled = getFilledField(target) ?? target;
    const first = firstColumns.get(filled);
    if (first === undefined) {
      firstColumns.set(filled, column);
      continue;
    }

    // `--ignore` cannot tell equal names apart, and takes commas as separators.
    const needsPositions = first.name === name || first.name.includes(',') || name.includes(',');
    const choices = needsPositions
      ? [formatPositionName(first.index), formatPositionName(column.index)]
      : [first.name, name];
    problems.push({
      ...describeDuplicateHeader(name, first.name, line),
      question: { option: 'ignore', choices },
    });
  }
  return problems;
}
