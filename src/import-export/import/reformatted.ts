import { Row } from '../../records/model/row.js';
import type { SpaceField } from '../../records/model/space.js';
import type { RowFilter } from '../../records/query/filter.js';
import type { Store } from '../../records/store/store.js';
import { quote, type FileRow, type Problem } from '../read/row-file.js';
import { knownValueOf, type Target } from './differences.js';
import { reformattedChoices } from './options.js';
import type { Plan } from './plan.js';
import { isReformatted, isScientific } from './spreadsheet-forms.js';
import { StoredRows } from './stored-rows.js';

/* The questions of an upsert about strings that a spreadsheet has changed, such as `1581` for `01581`. */

/** JSON Lines has not been in a spreadsheet. */
const canBeReformatted = ({ file }: Plan, field: SpaceField): boolean =>
  file.headerLine !== null && field.type === 'string' && field.values === null;

/** The fields in which a row differs from its stored row only so. A hidden value is not compared. */
export function findReformatted(plan: Plan, { values }: FileRow, target: Target): readonly SpaceField[] {
  return plan.space.fields.filter((field) => {
    const given = values[field.index];
    if (typeof given !== 'string' || !canBeReformatted(plan, field) || !plan.canChange(field)) return false;
    const stored = knownValueOf(target, field);
    return typeof stored === 'string' && isReformatted(stored, given.trim());
  });
}

export function askAboutValues(
  plan: Plan,
  rows: readonly FileRow[],
  targets: readonly (Target | null)[],
): readonly Problem[] {
  const question = { option: 'reformatted', choices: reformattedChoices } as const;
  const advice = 'use --reformatted keep to keep such stored values, or --reformatted write to replace them';
  return rows.flatMap((row, at) => {
    const target = targets[at];
    if (target == null) return [];
    return findReformatted(plan, row, target).map((field) => {
      const stored = quote(String(knownValueOf(target, field)));
      return {
        ...plan.problemOf(row, [field], `is what a spreadsheet makes of the stored ${stored}: ${advice}`),
        question,
      };
    });
  });
}

/** More leading zeros are rare, and each is one more key to look up. */
const maxLostZeros = 8;

/**
 * Asks about rows whose key matches no stored row, because it has lost digits: the upsert would add them a second time.
 * Rejects like a read.
 */
export async function askAboutKeys(
  plan: Plan,
  unmatched: readonly FileRow[],
  store: Store,
): Promise<readonly Problem[]> {
  const question = { option: 'reformatted', choices: ['write'] } as const;
  const advice =
    'format the column as text and enter its values again, or add such rows with --reformatted write';
  const problems: Problem[] = [];
  for (const field of (plan.by ?? []).filter((each) => canBeReformatted(plan, each))) {
    const rounded = unmatched.find(({ values }) => isScientific(String(values[field.index])));
    const padded = rounded === undefined ? await findPadded(plan, unmatched, { field, store }) : undefined;
    const row = rounded ?? padded?.row;
    if (row === undefined) continue;
    const origin = padded === undefined ? 'a long number' : `the stored ${quote(padded.stored)}`;
    const reason = `matches no stored row, and is what a spreadsheet makes of ${origin}: ${advice}`;
    problems.push({ ...plan.problemOf(row, [field], reason), question });
  }
  return problems;
}

/** The first row whose key is stored with zeros in front of this field. */
async function findPadded(
  plan: Plan,
  rows: readonly FileRow[],
  { field, store }: { field: SpaceField; store: Store },
) {
  const others = (plan.by ?? []).filter((each) => each !== field);
  const groups = new Map<string, { readonly filter: RowFilter; readonly rows: Map<string, FileRow> }>();
  for (const row of rows) {
    const digits = row.values[field.index];
    if (typeof digits !== 'string' || !/^(0|[1-9]\d{0,14})$/.test(digits)) continue;
    if (others.some((each) => plan.valueOf(row, each) === null)) continue;
    const filter = Object.fromEntries(others.map((each) => [each.name, { eq: plan.valueOf(row, each) }]));
    const group = groups.get(JSON.stringify(filter)) ?? { filter, rows: new Map<string, FileRow>() };
    groups.set(JSON.stringify(filter), group);
    for (let zeros = 1; zeros <= maxLostZeros; zeros++) group.rows.set('0'.repeat(zeros) + digits, row);
  }
  const storedRows = new StoredRows(store, plan.space);
  const searches = Array.from(groups.values(), async (group) => {
    const found = await storedRows.withValues(field, [...group.rows.keys()], group.filter);
    return found.flatMap((each) => {
      const stored = String(Row.raw(each, field));
      const row = group.rows.get(stored);
      return row === undefined ? [] : { row, stored };
    });
  });
  const [first] = (await Promise.all(searches)).flat().toSorted((a, b) => a.row.line - b.row.line);
  return first;
}
