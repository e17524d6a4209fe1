import { toNameStem, listHeaderStems } from '../folder/derived-names.js';
import { formatPositionName, isPositionName, skipTarget } from './column-mapping.js';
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
import { findColumnIndexes, findIgnoredColumns, type FileColumns } from './ignored-columns.js';
import { maxProblemsPerLine, quoteExcerpt, type FileProblem } from './row-file.js';

/** A column of a file, or a key of JSON, with the field that it fills and the functions that read its cells. */
export interface BoundColumn {
  readonly name: string;
  readonly target: ColumnTarget;
  readonly read: ColumnReader;
  /** Reads a number of a sheet, or the text of a JSON value. Their numbers always have a decimal point. */
  readonly readNumber: ColumnReader;
}

export interface MatchedColumn {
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

/** Matches each header, or each key of JSON, with a field: by the option `columns`, or else by its name. */
export function matchNames(file: FileColumns, context: FileReadContext): ColumnMatch {
  const { headers, options } = context;
  const ignoredIndexes = findIgnoredColumns(options.ignore ?? [], file, context);
  const mapped = findMappedColumns(file, context);
  const findTarget = createTargetFinder(context);

  const columns = file.names.map((name, index): MatchedColumn => {
    const ownTarget = findTarget(name, index);
    const targetName = mapped.targetNames.get(index);
    const isMapped = targetName !== undefined;
    const isIgnored = ignoredIndexes.has(index) || targetName === skipTarget;
    if (isIgnored) return { index, name, target: 'skipped', isMapped, isIgnored };

    const target = isMapped ? headers.findMappedTarget(targetName) : ownTarget;
    if (target === undefined) return { index, name, target, isMapped, isIgnored };
    return { index, name: name || formatPositionName(index), target, isMapped, isIgnored };
  });
  return { columns, problems: mapped.problems };
}

/** Returns a function to call for each column in turn. The position counts only if a header is missing, or equals an earlier header. */
function createTargetFinder({ headers, warnings }: FileReadContext) {
  const counts = new Map<string, number>();
  return (name: string, index: number): ColumnTarget | undefined => {
    if (name === '') return headers.findDerived(String(index + 1));

    const count = (counts.get(name) ?? 0) + 1;
    counts.set(name, count);
    // The last match counts, so the stems are listed by rising priority.
    const stems = listHeaderStems(name);
    const numbered = stems.flatMap((stem) => headers.findDerived(`${stem}_${count}`) ?? []);
    if (count === 1 || numbered.length === 0)
      return headers.find(name) ?? headers.findDerived(toNameStem(name));

    warnings.add(
      `Several columns have the header ${quoteExcerpt(name)}, so their order decides on their fields`,
    );
    return numbered.at(-1);
  };
}

/** Like `matchNames`, for a CSV file or a sheet. There, unknown and duplicate columns are problems of the whole file. */
export function matchColumns(header: CsvHeader, context: FileReadContext): ColumnMatch {
  const match = matchNames({ names: listColumnNames(header, context), headerLine: header.line }, context);
  const { columns } = match;
  const problems = [
    ...match.problems,
    // Columns that a list leaves out are reported with the list.
    ...(context.mapping.isList ? [] : describeUnknownColumns(columns, header.line, context.headers)),
    ...(match.problems.length > 0 ? [] : describeDuplicateColumns(columns, header.line)),
  ];
  return { columns, problems: problems.slice(0, maxProblemsPerLine) };
}

/** Returns the trimmed headers. Without a header, a list in `columns` and numbered fields can add columns that the first rows leave out. */
function listColumnNames(
  { cells, isMissing }: CsvHeader,
  { mapping, headers }: FileReadContext,
): readonly string[] {
  if (!isMissing) return cells.map((cell) => cell?.trim() ?? '');

  let width = Math.max(cells.length, mapping.isList ? mapping.columns.length : 0);
  while (mapping.columns.length === 0 && headers.findDerived(String(width + 1)) !== undefined) width += 1;
  return Array.from({ length: width }, () => '');
}

/** Finds the columns that the option `columns` means. `targetNames` has the name of each target by the index of its column. */
function findMappedColumns(file: FileColumns, { headers, mapping, warnings }: FileReadContext) {
  const targetNames = new Map<number, string>();
  const messages: string[] = [];

  for (const { source, target } of mapping.columns) {
    const indexes = findColumnIndexes(source, file, headers);
    for (const index of indexes) targetNames.set(index, target);

    if (target === skipTarget) {
      if (indexes.length === 0 && !isPositionName(source))
        warnings.add(`The file has no column ${quoteExcerpt(source)} to ignore`);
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

/** Creates the readers of a column. Returns null for a column without a target. */
export function bindColumn(
  { name, target, isMapped, isIgnored }: Omit<MatchedColumn, 'index'>,
  { columns }: FileReadContext,
): BoundColumn | null {
  if (target === undefined) return null;
  if (isIgnored) return { name, target, read: ignoreCell, readNumber: ignoreCell };

  const read = columns.add(name, target, { isMapped });
  return { name, target, read, readNumber: columns.add(name, target, { isMapped, decimal: 'point' }) };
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
