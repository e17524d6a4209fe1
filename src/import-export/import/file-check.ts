import { canBeGenerated, hasDefault, type SpaceField } from '../../records/model/space.js';
import { listUpsertKeys } from '../../records/query/upserts.js';
import { UnreadableFileError, type FileRow, type FileProblem } from '../read/row-file.js';
import { formatKeyNames } from './options.js';
import { findForbiddenFields, type ForbiddenFields } from './permissions.js';
import type { ImportPlan } from './plan.js';

/* The checks of an import that need only the file, and no stored row. In JSON Lines, which has no header, `file.headerLine` is null. */

/** True if the field has neither a default nor a preset. */
const lacksFallback = (field: SpaceField): boolean => field.preset === null && !hasDefault(field);

/**
 * `--upsert` applies to all files of a folder. A file without ids is then read like one whose ids are empty: its rows are added, and
 * the import asks about rows that are stored already.
 */
function onlyAddsRows({ space, file, isUpsertById, isInFolder }: ImportPlan): boolean {
  return (
    isInFolder &&
    isUpsertById &&
    space.key.every((field) => canBeGenerated(space, field) && !file.columns.has(field))
  );
}

/**
 * Checks that a CSV header has the needed columns: for an upsert the fields of its key, and otherwise all required fields. Without this
 * check, a missing column would be reported again for each row.
 * @throws UnreadableFileError
 */
export function assertCsvHasNeededColumns(plan: ImportPlan): void {
  const { space, file, requiredFields } = plan;
  const upsertKey = onlyAddsRows(plan) ? null : plan.upsertKey;
  const { columns, headerLine } = file;
  if (headerLine === null) return;

  const neededFields = upsertKey === null ? requiredFields : upsertKey.filter(lacksFallback);
  const missingFields = neededFields.filter((field) => !columns.has(field));
  if (missingFields.length === 0) return;

  const reason = upsertKey
    ? `an upsert finds rows by ${formatKeyNames(upsertKey)}. Add it, or name another unique key with --by`
    : `every new row of ${space.name} needs it. Add it, or change stored rows with --upsert`;
  const message = `The column is missing: ${reason}`;
  const keyInFile = listUpsertKeys(space).find((key) => key.every((field) => columns.has(field)));
  const suggestion = keyInFile === undefined ? {} : { upsertBy: formatKeyNames(keyInFile) };
  throw new UnreadableFileError(
    missingFields.map(({ graphqlName }) => ({
      line: headerLine,
      column: graphqlName,
      message,
      ...suggestion,
    })),
  );
}

/** @throws UnreadableFileError if the row sets a field that the caller may not write */
export function assertPermitted(plan: ImportPlan, row: FileRow, forbidden: ForbiddenFields): void {
  const [field] = findForbiddenFields(row, forbidden);
  if (field === undefined) return;

  const column = plan.getColumnName(field);
  const message = `Your token does not allow writing this column: skip it with --ignore ${JSON.stringify(column)}`;
  throw new UnreadableFileError([
    { line: row.line, column, message, question: { option: 'ignore', choices: [column] } },
  ]);
}

/**
 * Returns the problems of a row. Also adds its unique keys to the indexes of the plan, by which duplicates in later rows are found.
 * Call it once for each row, in the order of the file.
 */
export function checkAndIndexRow(plan: ImportPlan, row: FileRow): readonly FileProblem[] {
  const problems = [...row.problems];
  reportMissingValues(problems, plan, row);

  const indexes = [...plan.uniqueIndexes];
  for (const [key, index] of plan.conditionalIndexes) {
    if (plan.certainlyMatches(row, key)) indexes.push(index);
  }
  for (const index of indexes) {
    const keyParts = plan.getCertainKeyParts(row, index.key);
    if (keyParts === null) continue;

    const firstLine = index.add(keyParts, row.line);
    if (firstLine !== row.line)
      problems.push(plan.createProblem(row, index.key, `is also in line ${firstLine}, and must be unique`));
  }
  for (const index of plan.rangeIndexes) {
    if (!plan.certainlyMatches(row, index.key)) continue;
    const earlierLine = index.add(plan.listValuesOrFallbacks(row), row.line);
    if (earlierLine !== null)
      problems.push(
        plan.createProblem(
          row,
          [index.range.start],
          `starts a range that overlaps that of line ${earlierLine}`,
        ),
      );
  }

  // A reference that closes a cycle is "deferred": an update sets it at the end of the import. So its field must be changeable.
  for (const field of plan.listDeferredReferences(row)) {
    if (plan.canChange(field)) continue;
    problems.push(plan.createProblem(row, [field], 'closes a cycle of rows, but cannot be set later'));
  }
  return problems;
}

function reportMissingValues(problems: FileProblem[], plan: ImportPlan, row: FileRow): void {
  const isAlwaysAdded = plan.isAlwaysAdded(row);
  if (isAlwaysAdded && plan.requiredFields.every(({ index }) => row.values[index] != null)) return;

  // An update may omit a required field (undefined), but not empty it (null).
  const missingFields = plan.requiredFields.filter(
    ({ index }) => row.values[index] === null || (isAlwaysAdded && row.values[index] === undefined),
  );
  const lookupFields = isAlwaysAdded ? [] : (plan.upsertKey ?? []);
  const missingLookupFields = lookupFields.filter((field) => plan.getValueOrFallback(row, field) === null);

  for (const field of [...missingFields, ...missingLookupFields]) {
    const reason = missingFields.includes(field) ? 'is required' : 'is required to find the row';
    const problem = plan.createProblem(row, [field], reason);
    // An invalid cell or line leaves the value missing too, and needs no second message.
    const isReported = problems.some(({ column }) => column === problem.column || column === null);
    if (!isReported) problems.push(problem);
  }
}
