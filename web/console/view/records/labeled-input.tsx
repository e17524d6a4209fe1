import type { FieldDescription } from '../../../spaces.js';
import { formatFieldTitle } from '../../state/values.js';
import type { ChoiceLimits, ValueInputProps } from './value-input-props.js';
import { ValueInput } from './value-input.js';

interface Props extends ChoiceLimits {
  readonly field: FieldDescription;
  /** A prefix that makes the name of the input unique if the form has the field more than once, such as `lines[2].`. */
  readonly prefix?: string;
  readonly value: string;
  /** Says what an empty input means, such as "optional". Null if the field is required. */
  readonly placeholder: string | null;
  /** The error message; null if the input has no error. */
  readonly problem: string | null;
  readonly onInput: ValueInputProps['onInput'];
}

/** The input for one field of a form, with its label, its description and its error message. */
export function LabeledInput({ field, prefix = '', value, placeholder, problem, onInput, ...limits }: Props) {
  const name = prefix + field.name;
  const problemId = `${name}-problem`;
  const descriptionId = `${name}-description`;
  const describingIds = [problem && problemId, field.description && descriptionId].filter(Boolean);
  return (
    <div class="field">
      <label for={`field-${name}`}>{formatFieldTitle(field)}</label>
      <ValueInput
        {...limits}
        id={`field-${name}`}
        name={name}
        field={field}
        value={value}
        placeholder={placeholder ?? undefined}
        required={placeholder === null}
        aria-invalid={problem !== null}
        aria-describedby={describingIds.join(' ') || undefined}
        onInput={onInput}
      />
      {problem !== null && (
        <p class="field-problem" id={problemId} role="alert">
          {problem}
        </p>
      )}
      {field.description !== null && (
        <p class="field-note" id={descriptionId}>
          {field.description}
        </p>
      )}
    </div>
  );
}
