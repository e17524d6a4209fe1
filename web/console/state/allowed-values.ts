import type { FieldDescription } from '../../spaces.js';
import { getCellValue, type ApiRow } from '../graphql/records.js';
import { isDenied } from './denials.js';
import { explainRefusal } from './rule-sentences.js';
import { formatValue, parseInputText } from './values.js';

/* Decides which values the constraints `immutable` and `transitions` leave to a field, so that the console offers no others. */

/**
 * Returns the values that an enum with transitions can get in all of these rows. A row that is null stands for a new row. The empty
 * string among the values stands for an empty input. Null if the field is not restricted.
 */
export function listAllowedValues(
  field: FieldDescription,
  rows: readonly (ApiRow | null)[],
): readonly string[] | null {
  const restrictions = rows.map((row) => listAllowedInRow(field, row)).filter((values) => values !== null);
  if (restrictions.length === 0) return null;

  const allValues = ['', ...(field.values ?? [])];
  return allValues.filter((value) => restrictions.every((allowed) => allowed.includes(value)));
}

function listAllowedInRow(field: FieldDescription, row: ApiRow | null): readonly string[] | null {
  const transitions = field.constraints?.find((constraint) => constraint.kind === 'transitions');
  if (transitions === undefined) return null;

  if (row === null) {
    if (field.default === null) return null;
    return ['', String(parseInputText(String(field.default), field))];
  }

  // Null can change to any value. A hidden value is read as null too, and only the gateway can judge its change.
  const storedValue = getCellValue(row, field);
  if (storedValue === null) return null;

  const nextValues = transitions.changes.find(({ from }) => from === storedValue)?.to ?? [];
  return [String(storedValue), ...nextValues];
}

/** Says what keeps the user from changing a field. */
export function explainRefusedChange({ updateRequirement }: FieldDescription): string {
  if (updateRequirement === undefined) return 'Cannot be changed.';
  return `You may not change this value.${explainRefusal(updateRequirement)}`;
}

/** Says why a constraint or a row-level rule forbids every change of a stored value. Null if neither does. */
export function explainFixedValue(field: FieldDescription, row: ApiRow): string | null {
  const isImmutable = field.constraints?.some(({ kind }) => kind === 'immutable') === true;
  if (isImmutable) return 'Cannot be changed.';

  const isRefused = isDenied(row, 'update') || isDenied(row, `write ${field.name}`);
  if (field.can.update && isRefused) return explainRefusedChange(field);

  const isFinal = listAllowedInRow(field, row)?.length === 1;
  return isFinal ? `"${formatValue(row, field)}" is final.` : null;
}

/** True if the user may change the field, and its stored value is not final. */
export const canChangeValue = (field: FieldDescription, row: ApiRow): boolean =>
  field.can.update && explainFixedValue(field, row) === null;
