import { titleOf, wordsOf, type FieldDescription, type SpaceDescription } from '../../spaces.js';
import { fieldValueOf, isInvalid, type Row, type Value } from '../graphql/records.js';
import { inputOf } from './inputs.js';
import { beginningOf } from './messages.js';

/** Values of fields as text and back. All functions are pure. */

type Typed = Pick<FieldDescription, 'input'> & Partial<FieldDescription>;

/** Returns null if the text is no value of this type. An enum value can be its declared text. The gateway checks all other limits. */
export function parseValue(text: string, field: Typed): Value {
  const { values, valueTexts } = field;
  if (!values) return inputOf(field).parse(text);
  return (
    values[valueTexts?.indexOf(text.trim()) ?? -1] ?? values.find((each) => each === text.trim()) ?? null
  );
}

/** The label of a column or input. */
export const fieldTitle = ({ name, relation, input, type }: FieldDescription): string =>
  `${titleOf(relation?.name ?? name.replace(/_$/, ''))}${input === 'time' ? ' (UTC)' : ''}${type === 'Base64' ? ' (Base64)' : ''}`;

/** Why `parseValue` returned null. */
export const problemOf = (field: Typed, text: string): string =>
  field.valueTexts
    ? `Must be one of ${field.valueTexts.join(', ')}.`
    : (inputOf(field).problem?.(text) ?? 'Must have a value.');

export const isNumber = (field: Typed): boolean => inputOf(field).control === 'number';

/** The text of an input, which `parseValue` reads. References to generated ids are `1 · Research`. */
export function inputText(row: Row, field: FieldDescription): string {
  const value = fieldValueOf(row, field);
  if (value === null) return '';
  if (field.input === 'json') return JSON.stringify(row[field.name], null, 2);
  if (field.input === 'id') return referenceText(String(value), relatedLabel(row, field));
  return field.input === 'time' ? String(value).replace('Z', '') : String(value);
}

export const referenceText = (id: string, label: string | null): string =>
  label === null ? id : `${id} · ${beginningOf(label)}`;

/** The texts of the label of a row, with spaces; null if it has none. */
function joinLabel(texts: readonly Value[]): string | null {
  return texts.filter((text) => text !== null && text !== '').join(' ') || null;
}

/** The label of the row that a reference refers to; null if it has none. */
export function relatedLabel(row: Row, { relation }: FieldDescription): string | null {
  const related = relation === null ? null : row[relation.name];
  if (relation === null || typeof related !== 'object') return null;
  return joinLabel(relation.labelFields.map((name) => related?.[name] ?? null));
}

/** An enum value as it is declared: `in-progress` for `in_progress`. Any other value stays. */
export const declaredText = (value: string, { values, valueTexts }: FieldDescription): string =>
  valueTexts?.[values?.indexOf(value) ?? -1] ?? value;

/** The text for readers: of a long one, the beginning. */
export function formatValue(row: Row, field: FieldDescription): string {
  const { input, isReadable } = field;
  const value = fieldValueOf(row, field);
  if (!isReadable) return 'hidden';
  if (value === null) return isInvalid(row, field) ? 'invalid value' : '–';
  if (typeof value === 'boolean') return value ? 'Yes' : 'No';
  return input === 'time'
    ? String(value)
        .replace('T', ' ')
        .replace(/(\.0+)?Z$/, '')
    : beginningOf(relatedLabel(row, field) ?? declaredText(String(value), field));
}

/** `John Doe`; null if the row has no label. */
export const labelOf = ({ fields, labelFields }: SpaceDescription, row: Row): string | null =>
  joinLabel(
    labelFields.flatMap((name) =>
      fields
        .filter((field) => field.name === name && fieldValueOf(row, field) !== null)
        .map((field) => formatValue(row, field)),
    ),
  );

/** `John Doe`; `thing 5` without a label. */
export const nameOf = (space: SpaceDescription, row: Row): string =>
  labelOf(space, row) ?? `${wordsOf(space.one)} ${row.id}`;
