import { Row } from '../../records/model/row.js';
import type { SpaceField } from '../../records/model/space.js';
import type { Store } from '../../records/store/store.js';
import { fieldTypes } from '../../records/values/field-types.js';
import { quoteExcerpt, type FileRow, type FileProblem } from '../read/row-file.js';
import { readVisibleValue, type UpdateTarget } from './differences.js';
import { reformattedChoices } from './options.js';
import type { ImportPlan } from './plan.js';
import { isReformatted, isRoundedBySpreadsheet, isScientific } from './spreadsheet-forms.js';
import { StoredRows } from './stored-rows.js';

/*
 * Opening and saving a file in a spreadsheet "reformats" strings that look like numbers or dates: `01581` becomes `1581`. It also
 * rounds long numbers. These functions notice that in an upsert. To "ask" is to return a problem that the user settles with the option `reformatted`.
 */

/** True for a string field that is not an enum, in a CSV file. Spreadsheets do not save JSON Lines. */
function canBeReformatted({ file }: ImportPlan, field: SpaceField): boolean {
  const isCsv = file.headerLine !== null;
  return isCsv && field.type === 'string' && field.values === null;
}

/** True for a field of numbers, in a CSV file. */
const canBeRounded = ({ file }: ImportPlan, field: SpaceField): boolean =>
  file.headerLine !== null && fieldTypes[field.type].numberKind !== undefined;

/** Returns the fields in which a row has a reformatted version of the stored value. Values hidden from the caller are not compared. */
export function findReformattedFields(
  plan: ImportPlan,
  { values }: FileRow,
  target: UpdateTarget,
): readonly SpaceField[] {
  return plan.space.fields.filter((field) => {
    const givenValue = values[field.index];
    const isNumber = canBeRounded(plan, field);
    if (givenValue == null || !(isNumber || canBeReformatted(plan, field))) return false;
    if (!plan.canChange(field)) return false;

    const storedValue = readVisibleValue(target, field);
    if (storedValue == null || storedValue === givenValue) return false;
    if (isNumber) return isRoundedBySpreadsheet(String(storedValue), String(givenValue));
    return isReformatted(String(storedValue), String(givenValue).trim());
  });
}

/** Asks about each reformatted value that would replace its original. `targets` has the stored row for each row, or null. */
export function askAboutReformattedValues(
  plan: ImportPlan,
  rows: readonly FileRow[],
  targets: readonly (UpdateTarget | null)[],
): readonly FileProblem[] {
  const question = { option: 'reformatted', choices: reformattedChoices } as const;
  const advice = 'use --reformatted keep to keep such stored values, or --reformatted write to replace them';

  return rows.flatMap((row, index) => {
    const target = targets[index];
    if (target == null) return [];

    return findReformattedFields(plan, row, target).map((field) => {
      const storedValue = String(readVisibleValue(target, field));
      const reason = `is what a spreadsheet makes of the stored ${quoteExcerpt(storedValue)}: ${advice}`;
      return { ...plan.createProblem(row, [field], reason), question };
    });
  });
}

/**
 * Asks about rows that match no stored row because their key has lost its last digits or its leading zeros. The upsert would add
 * these rows a second time. Only the first such row is reported for each field of the key.
 */
export async function askAboutReformattedKeys(
  plan: ImportPlan,
  unmatchedRows: readonly FileRow[],
  store: Store,
): Promise<readonly FileProblem[]> {
  const question = { option: 'reformatted', choices: ['write'] } as const;
  const advice =
    'format the column as text and enter its values again, or add such rows with --reformatted write';

  function createQuestion(row: FileRow, field: SpaceField, original: string): FileProblem {
    const reason = `matches no stored row, and is what a spreadsheet makes of ${original}: ${advice}`;
    return { ...plan.createProblem(row, [field], reason), question };
  }

  const problems: FileProblem[] = [];
  for (const field of plan.upsertKey ?? []) {
    if (!canBeReformatted(plan, field)) continue;

    // A spreadsheet rounds a long number to a form such as `4.00638E+12`.
    const roundedRow = unmatchedRows.find(({ values }) => isScientific(String(values[field.index])));
    if (roundedRow !== undefined) {
      problems.push(createQuestion(roundedRow, field, 'a long number'));
      continue;
    }

    const match = await findRowWithLostZeros(plan, unmatchedRows, { field, store });
    if (match !== undefined)
      problems.push(createQuestion(match.row, field, `the stored ${quoteExcerpt(match.storedValue)}`));
  }
  return problems;
}

/** The maximum number of leading zeros to try. More zeros are rare, and each further zero is one more value to look up. */
const maxLostZeros = 8;
/** Matches an integer as a spreadsheet writes it: up to 15 digits, without leading zeros. */
const spreadsheetInteger = /^(0|[1-9]\d{0,14})$/;

/** Returns `01581`, `001581` and so on for `1581`. */
const listPaddedForms = (digits: string): readonly string[] =>
  Array.from({ length: maxLostZeros }, (_, index) => '0'.repeat(index + 1) + digits);

/** Finds the first row that would match a stored row if its value in `field` had leading zeros. */
async function findRowWithLostZeros(
  plan: ImportPlan,
  rows: readonly FileRow[],
  { field, store }: { field: SpaceField; store: Store },
): Promise<{ readonly row: FileRow; readonly storedValue: string } | undefined> {
  const storedRows = new StoredRows(store, plan.space);
  const otherKeyFields = (plan.upsertKey ?? []).filter((other) => other !== field);
  const getDigits = ({ values }: FileRow) => String(values[field.index]);
  const getOtherParts = (row: FileRow) => otherKeyFields.map((other) => plan.getValueOrFallback(row, other));

  /** One lookup serves all rows that agree in the other fields of the key. */
  async function findMatches(group: readonly FileRow[]) {
    const parts = group.slice(0, 1).flatMap(getOtherParts);
    const filter = Object.fromEntries(
      otherKeyFields.map(({ name }, index) => [name, { eq: parts[index] ?? null }]),
    );
    const rowsByDigits = new Map(group.map((row) => [getDigits(row), row]));
    const foundRows = await storedRows.findByValues(
      field,
      [...rowsByDigits.keys()].flatMap(listPaddedForms),
      filter,
    );
    return foundRows.flatMap((storedRow) => {
      const storedValue = String(Row.raw(storedRow, field));
      const row = rowsByDigits.get(String(Number(storedValue)));
      return row === undefined ? [] : [{ row, storedValue }];
    });
  }

  const candidates = rows.filter(
    (row) => spreadsheetInteger.test(getDigits(row)) && !getOtherParts(row).includes(null),
  );
  const groups = Map.groupBy(candidates, (row) => JSON.stringify(getOtherParts(row)));
  const matches = await Promise.all(groups.values().map(findMatches));
  return matches.flat().toSorted((a, b) => a.row.line - b.row.line)[0];
}
