import { titleOf, wordsOf, type FieldDescription, type SpaceDescription } from '../../spaces.js';
import { fieldValueOf, isInvalid, type Row, type Value, valueOf } from '../graphql/records.js';
import { inputOf } from './inputs.js';
import { beginningOf } from './messages.js';

/** Values of fields as text and back. All functions are pure. */

type Typed = Pick<FieldDescription, 'input'>;

/** Returns null if the text is no value of this type. The gateway checks all other limits. */
export const parseValue = (text: string, field: Typed): Value => inputOf(field).parse(text);

/** The label of a column or input. */
export const fieldTitle = ({ name, relation, input, type }: FieldDescription): string =>
  `${titleOf(relation?.name ?? name.replace(/_$/, ''))}${input === 'time' ? ' (UTC)' : ''}${type === 'Base64' ? ' (Base64)' : ''}`;

/** Why `parseValue` returned null. */
export const problemOf = (field: Typed, text: string): string =>
  inputOf(field).problem?.(text) ?? 'Must have a value.';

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

/** The label of the row that a reference refers to; null if it has none. */
function relatedLabel(row: Row, { relation }: FieldDescription): string | null {
  const related = relation === null ? null : row[relation.name];
  const label = typeof related === 'object' ? related?.[relation?.label ?? ''] : null;
  return label == null ? null : String(label);
}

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
    : beginningOf(relatedLabel(row, field) ?? String(value));
}

/** `John Doe`; `thing 5` if the space has no texts. */
export const nameOf = ({ label, one }: SpaceDescription, row: Row): string =>
  beginningOf(String((label === null ? null : valueOf(row, label)) ?? `${wordsOf(one)} ${row.id}`));
