import { useState } from 'preact/hooks';
import { findKnownSpace } from '../../api/known-spaces.js';
import { getInputKind } from '../../state/inputs.js';
import { toDeclaredText, parseInputText } from '../../state/values.js';
import type { DropDownOptions } from '../select.js';
import { ChoiceInput } from './choice-input.js';
import { DateInput } from './date-input.js';
import { ReferencePicker } from './reference-picker.js';
import type { ChoiceLimits, ValueInputProps } from './value-input-props.js';

const booleanOptions: DropDownOptions = [
  ['true', 'Yes'],
  ['false', 'No'],
];

interface Props extends ValueInputProps, ChoiceLimits {
  /** True if the text is saved as soon as the focus leaves the input, as in a table cell. */
  readonly savesOnLeave?: boolean;
}

/** Renders the input that fits the type of a field: a reference picker, a select, a text area, a date or a text input. */
export function ValueInput({ savesOnLeave, ...props }: Props) {
  const { field, value, onInput, type = 'text', allowedValues, sharedValues, ...attributes } = props;
  const { control } = getInputKind(field);
  // Another program may have stored line breaks in any string, and an `input` would drop them.
  // Only the initial value counts, so that the element is not replaced while the user types.
  const [hadLineBreaks] = useState(value.includes('\n'));

  // The picker is a text input. A reference that needs another control, such as a date, keeps that control.
  const referencedSpace = findKnownSpace(field.relation?.many);
  if (referencedSpace !== undefined && control === 'text') {
    return (
      <ReferencePicker
        {...attributes}
        field={field}
        space={referencedSpace}
        sharedValues={sharedValues}
        savesOnLeave={savesOnLeave}
        value={value}
        onInput={onInput}
      />
    );
  }

  const isBoolean = control === 'choice';
  const isEnum = field.values !== null;
  if (isBoolean || isEnum) {
    const isAllowed = (enumValue: string) => allowedValues?.includes(enumValue) ?? true;
    const enumOptions = field.values
      ?.filter(isAllowed)
      .map((enumValue) => [enumValue, toDeclaredText(enumValue, field)] as const);
    // The text may be the label of an option. An invalid text is shown as it is.
    const optionValue = String(parseInputText(value, field) ?? value);
    return (
      <ChoiceInput
        {...attributes}
        value={optionValue}
        options={enumOptions ?? booleanOptions}
        canBeEmpty={isAllowed('')}
        onInput={onInput}
      />
    );
  }

  const reportText = ({ currentTarget }: { currentTarget: HTMLInputElement | HTMLTextAreaElement }) =>
    onInput(currentTarget.value);

  // In a filter (type `search`), even a multiline field gets a single-line input, because the user types only a part of the value.
  const isMultiline = field.isMultiline || control === 'lines' || hadLineBreaks;
  if (isMultiline && type === 'text') {
    return <textarea {...attributes} rows={5} value={value} onInput={reportText} />;
  }

  if (control === 'time' || control === 'day') {
    return <DateInput {...attributes} hasTime={control === 'time'} value={value} onInput={onInput} />;
  }

  const inputMode = control === 'number' ? 'decimal' : 'text';
  const inputProps = { ...attributes, value, inputMode, autocomplete: 'off', onInput: reportText } as const;
  return type === 'search' ? <input {...inputProps} type="search" /> : <input {...inputProps} type="text" />;
}
