import type { AriaAttributes } from 'preact';

export type Options = readonly (readonly [value: string, label: string])[];

interface Props extends AriaAttributes {
  readonly value: string;
  readonly options: Options;
  readonly onInput: (value: string) => void;
  readonly onKeyDown?: (event: KeyboardEvent) => void;
  readonly onKeyPress?: (event: KeyboardEvent) => void;
  readonly onBlur?: () => void;
}

/** Also shows a value that is no option, such as one of an old address or draft, but does not offer it. */
export function Select({ value, options, onInput, ...attributes }: Props) {
  const all = options.some(([each]) => each === value) ? options : [...options, [value, value]];
  return (
    <select {...attributes} value={value} onInput={({ currentTarget }) => onInput(currentTarget.value)}>
      {all.map(([each, label], at) => (
        <option key={each} value={each} hidden={at === options.length}>
          {label}
        </option>
      ))}
    </select>
  );
}
