import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { knownSpace } from '../../api/known-spaces.js';
import { inputOf } from '../../state/inputs.js';
import { declaredText, parseValue } from '../../state/values.js';
import type { Options } from '../select.js';
import { ChoiceInput } from './choice-input.js';
import { ReferencePicker } from './reference-picker.js';
import type { ValueInputProps } from './value-input-props.js';

const yesOrNo: Options = [
  ['true', 'Yes'],
  ['false', 'No'],
];

/** The input for values of a field. */
export function ValueInput({ field, value, onInput, type = 'text', ...attributes }: ValueInputProps) {
  const { control } = inputOf(field);
  // Texts of other programs can have line breaks, which an `input` would drop.
  const [hadLines] = useState(value.includes('\n'));
  const target = knownSpace(field.relation?.many);
  if (target !== undefined && control === 'text')
    return <ReferencePicker {...attributes} field={field} space={target} value={value} onInput={onInput} />;
  const input = ({ currentTarget }: { currentTarget: HTMLInputElement | HTMLTextAreaElement }) =>
    onInput(currentTarget.value);
  if (control === 'choice' || field.values !== null) {
    const options = field.values?.map((each) => [each, declaredText(each, field)] as const) ?? yesOrNo;
    const chosen = String(parseValue(value, field) ?? value);
    return <ChoiceInput {...attributes} value={chosen} options={options} onInput={onInput} />;
  }
  // Filters look for a part of a line.
  if ((field.isMultiline || control === 'lines' || hadLines) && type === 'text')
    return <textarea {...attributes} rows={5} value={value} onInput={input} />;
  if (control === 'time' || control === 'day')
    return <TimeInput {...attributes} hasTime={control === 'time'} value={value} onInput={onInput} />;
  const inputMode = control === 'number' ? 'decimal' : 'text';
  const shared = { ...attributes, value, inputMode, autocomplete: 'off', onInput: input } as const;
  return type === 'search' ? <input {...shared} type="search" /> : <input {...shared} type="text" />;
}

/** The text of a date that lacks a part. The browser reports it as '', like no date. */
const incomplete = 'incomplete';

function TimeInput({
  value,
  onInput,
  hasTime,
  ...attributes
}: Omit<ValueInputProps, 'field' | 'type'> & { hasTime: boolean }) {
  const element = useRef<HTMLInputElement>(null);
  // The input would be empty with more digits. The text keeps them until it is edited.
  const shown = value.replace(/(\.\d{3})\d+$/, '$1');
  const typed = () =>
    element.current?.validity.badInput === true ? incomplete : (element.current?.value ?? '');
  /** As the browser writes it, which omits zero seconds. */
  const known = useRef('');
  useLayoutEffect(() => {
    if (element.current !== null && shown !== typed())
      element.current.value = shown === incomplete ? '' : shown;
    known.current = shown === incomplete ? shown : typed();
  }, [shown]);
  const report = () => typed() !== known.current && onInput(typed());
  // Browsers send no `input` event for a new date until it is complete.
  return (
    <input
      {...attributes}
      ref={element}
      type={hasTime ? 'datetime-local' : 'date'}
      step={1}
      onInput={report}
      onKeyUp={report}
      onBlur={report}
    />
  );
}
