import {
  camelCaseToTitle,
  camelCaseToWords,
  type FieldDescription,
  type SpaceDescription,
} from '../../spaces.js';
import { getCellValue, hasInvalidStoredValue, type ApiRow, type CellValue } from '../graphql/records.js';
import { isHiddenValue } from './denials.js';
import { getInputKind } from './inputs.js';
import { truncateEnd } from './messages.js';

/*
 * Converts the values of fields to text and back. The label of a row is the text that names it, such as `John Doe`. An enum field has
 * two parallel lists: `values` with the GraphQL names (`in_progress`), and `valueTexts` with the declared strings (`in-progress`).
 */

/** A field of which only the kind of input must be known. */
type InputField = Pick<FieldDescription, 'input'> & Partial<FieldDescription>;

/** Parses the text of an input. Null if the text is not a value of the field's type. Other limits are checked by the gateway. */
export function parseInputText(text: string, field: InputField): CellValue {
  const { values: enumNames, valueTexts: enumTexts } = field;
  if (!enumNames) return getInputKind(field).parse(text);

  // An enum value can be typed as its declared text, or as its GraphQL name.
  const trimmedText = text.trim();
  const nameForText = enumNames.find((_, index) => enumTexts?.[index] === trimmedText);
  if (nameForText !== undefined) return nameForText;
  return enumNames.includes(trimmedText) ? trimmedText : null;
}

/** Returns the title of a column or input. A reference is named after its relation: `Department`, not `Department id`. */
export function formatFieldTitle({ name, relation, input, type }: FieldDescription): string {
  // The gateway appends an underscore to a field name that its API reserves.
  const nameWithoutTrailingUnderscore = name.replace(/_$/, '');
  let title = camelCaseToTitle(relation?.name ?? nameWithoutTrailingUnderscore);
  if (input === 'time') title += ' (UTC)';
  if (type === 'Base64') title += ' (Base64)';
  return title;
}

/** Returns the message for a string that `parseInputText` has rejected. */
export function explainInvalidText(field: InputField, text: string): string {
  if (field.valueTexts) return `Must be one of ${field.valueTexts.join(', ')}.`;
  return getInputKind(field).problem?.(text) ?? 'Must have a value.';
}

export const hasNumberInput = (field: InputField): boolean => getInputKind(field).control === 'number';

/** Formats a value for editing, as a string that `parseInputText` reads back. */
export function formatInputText(row: ApiRow, field: FieldDescription): string {
  const value = getCellValue(row, field);
  if (value === null) return '';
  if (field.input === 'json') return JSON.stringify(row[field.name], null, 2);
  // The input kind `id` means a generated integer id. Only such an id gets a label appended, because it can be parsed out again.
  if (field.input === 'id') return formatReferenceText(String(value), formatRelatedLabel(row, field));
  // A `datetime-local` input accepts no time zone.
  if (field.input === 'time') return String(value).replace('Z', '');
  return String(value);
}

/** Returns `1 · Research`, or only the id if the row has no label. */
export const formatReferenceText = (id: string, label: string | null): string =>
  label === null ? id : `${id} · ${truncateEnd(label)}`;

/** Joins the parts of a label with spaces. Null if all parts are empty. */
function joinLabel(parts: readonly CellValue[]): string | null {
  const presentParts = parts.filter((part) => part !== null && part !== '');
  return presentParts.length === 0 ? null : presentParts.join(' ');
}

/** Returns the label of the row that a field refers to. Null if the field refers to no row, or that row has no label. */
export function formatRelatedLabel(row: ApiRow, { relation }: FieldDescription): string | null {
  if (relation === null) return null;
  const relatedRow = row[relation.name];
  if (typeof relatedRow !== 'object' || relatedRow === null) return null;
  return joinLabel(relation.labelFields.map((name) => relatedRow[name] ?? null));
}

/** Converts the GraphQL name of an enum value to its declared text. Returns any other value unchanged. */
export function toDeclaredText(value: string, { values, valueTexts }: FieldDescription): string {
  if (!values || !valueTexts) return value;
  return valueTexts[values.indexOf(value)] ?? value;
}

/** Formats a value for display. A reference shows the label of its row, and a long string is truncated. */
export function formatValue(row: ApiRow, field: FieldDescription): string {
  if (isHiddenValue(row, field)) return 'hidden';

  const value = getCellValue(row, field);
  if (value === null) return hasInvalidStoredValue(row, field) ? 'invalid value' : '–';
  if (typeof value === 'boolean') return value ? 'Yes' : 'No';
  if (field.input === 'time') return formatTimestamp(String(value));

  const text = formatRelatedLabel(row, field) ?? toDeclaredText(String(value), field);
  return truncateEnd(text);
}

/** Turns `2026-01-31T12:00:00.000Z` into `2026-01-31 12:00:00`. A fraction other than zero is kept. */
const formatTimestamp = (isoTime: string): string => isoTime.replace('T', ' ').replace(/(\.0+)?Z$/, '');

/** Returns the label of a row, or null if none of its label fields has a value. */
export function formatRowLabel({ fields, labelFields }: SpaceDescription, row: ApiRow): string | null {
  const parts = labelFields.map((labelField) => {
    const field = fields.find(({ name }) => name === labelField);
    if (field === undefined || getCellValue(row, field) === null) return null;
    return formatValue(row, field);
  });
  return joinLabel(parts);
}

/** Returns a text such as `12 · Research`, or only the id of a row without a label. */
export function formatIdAndLabel(space: SpaceDescription, row: ApiRow): string {
  const label = formatRowLabel(space, row);
  return label === null ? row.id : `${row.id} · ${label}`;
}

/** Returns the label of a row, or else its type and id, such as `employee 5`. */
export const formatRowName = (space: SpaceDescription, row: ApiRow): string =>
  formatRowLabel(space, row) ?? `${camelCaseToWords(space.one)} ${row.id}`;
