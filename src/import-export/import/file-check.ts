import { hasDefault } from '../../records/model/space.js';
import { upsertKeysOf } from '../../records/query/upserts.js';
import { UnreadableFileError, type FileRow, type Problem } from '../read/row-file.js';
import { namesOf } from './options.js';
import { findForbidden, type ForbiddenFields } from './permissions.js';
import type { Plan } from './plan.js';

/* The problems that follow from the file alone. */

/** A missing column is one problem, not one in each row. @throws UnreadableFileError */
export function assertColumns({ space, file, by, required }: Plan): void {
  const { columns, headerLine: line } = file;
  const missing = (by?.filter((field) => field.preset === null && !hasDefault(field)) ?? required).filter(
    (field) => !columns.has(field),
  );
  if (line === null || missing.length === 0) return;
  const reason = by
    ? `an upsert finds rows by ${namesOf(by)}. Add it, or name another unique key with --by`
    : `every new row of ${space.name} needs it. Add it, or change stored rows with --upsert`;
  const key = upsertKeysOf(space).find((each) => each.every((field) => columns.has(field)));
  throw new UnreadableFileError(
    missing.map(({ graphqlName }) => ({
      line,
      column: graphqlName,
      message: `The column is missing: ${reason}`,
      ...(key && { upsertBy: namesOf(key) }),
    })),
  );
}

/** JSON Lines has no header, so only its end tells that no row has the id of an upsert. @throws UnreadableFileError */
export function assertIdKey({ space, file, by }: Plan): void {
  if (file.headerLine !== null || by !== space.key || file.columns.size === 0) return;
  const missing = by.find((field) => field.preset === null && !hasDefault(field) && !file.columns.has(field));
  if (missing === undefined) return;
  const message = `No line has this key: an upsert finds rows by ${namesOf(by)}. Add it, or name another unique key with --by`;
  throw new UnreadableFileError([{ line: null, column: missing.graphqlName, message }]);
}

/** @throws UnreadableFileError */
export function assertPermitted(plan: Plan, row: FileRow, forbidden: ForbiddenFields): void {
  const [field] = findForbidden(row, forbidden);
  if (field === undefined) return;
  const column = plan.columnOf(field);
  const message = `Your token does not allow writing this column: skip it with --ignore ${JSON.stringify(column)}`;
  throw new UnreadableFileError([
    { line: row.line, column, message, question: { option: 'ignore', choices: [column] } },
  ]);
}

/** Adds the row to the indexes of the plan. Call it once for each row, in their order. */
export function checkRow(plan: Plan, row: FileRow): readonly Problem[] {
  const problems = [...row.problems];
  const isNew = plan.isNew(row);
  const missing = plan.required.filter(
    ({ index }) => row.values[index] === null || (isNew && row.values[index] === undefined),
  );
  const unknown = isNew ? [] : (plan.by ?? []).filter((field) => plan.valueOf(row, field) === null);
  for (const field of [...missing, ...unknown]) {
    const reason = missing.includes(field) ? 'is required' : 'is required to find the row';
    const problem = plan.problemOf(row, [field], reason);
    // An invalid value is missing too.
    if (!problems.some(({ column }) => column === problem.column || column === null)) problems.push(problem);
  }
  for (const index of plan.indexes) {
    const parts = plan.knownPartsOf(row, index.key);
    const first = parts === null ? row.line : index.add(parts, row.line);
    if (first !== row.line)
      problems.push(plan.problemOf(row, index.key, `is also in line ${first}, and must be unique`));
  }
  for (const field of plan.deferredIn(row).filter((each) => !plan.canChange(each)))
    problems.push(
      plan.problemOf(row, [field], 'refers to a later row, but cannot be set later: move that row up'),
    );
  return problems;
}
