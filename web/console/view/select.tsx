import type { AriaAttributes } from 'preact';

/** The options of a `Select`, in display order. */
export type DropDownOptions = readonly (readonly [value: string, label: string])[];

interface Props extends AriaAttributes {
  readonly value: string;
  readonly options: DropDownOptions;
  readonly onInput: (value: string) => void;
  readonly onKeyDown?: (event: KeyboardEvent) => void;
  readonly onKeyPress?: (event: KeyboardEvent) => void;
  readonly onBlur?: () => void;
}

/**
 * A native drop-down. If `value` is not among the options, as can happen with an old URL or draft, it is displayed as the
 * current value but is not offered in the list.
 */
export function Select({ value, options, onInput, ...attributes }: Props) {
  const entries = options.map(([optionValue, label]) => ({ value: optionValue, label, isHidden: false }));
  const isValueOffered = entries.some((entry) => entry.value === value);
  if (!isValueOffered) entries.push({ value, label: value, isHidden: true });

  return (
    <select {...attributes} value={value} onInput={({ currentTarget }) => onInput(currentTarget.value)}>
      {entries.map((entry) => (
        <option key={entry.value} value={entry.value} hidden={entry.isHidden}>
          {entry.label}
        </option>
      ))}
    </select>
  );
}
