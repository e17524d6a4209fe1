import type { FieldDescription } from '../../../spaces.js';
import { fieldTitle } from '../../state/values.js';
import { ValueInput } from './value-input.js';

interface Props {
  readonly field: FieldDescription;
  /** Of its name, if the form has the field more than once. */
  readonly prefix?: string;
  readonly value: string;
  /** Null if the field is required. */
  readonly placeholder: string | null;
  readonly problem: string | null;
  readonly onInput: (value: string) => void;
}

/** A labelled input with its error message. */
export function Field({ field, prefix = '', value, placeholder, problem, onInput }: Props) {
  const name = prefix + field.name;
  const problemId = `${name}-problem`;
  return (
    <div class="field">
      <label for={`field-${name}`}>{fieldTitle(field)}</label>
      <ValueInput
        id={`field-${name}`}
        name={name}
        field={field}
        value={value}
        title={field.description ?? undefined}
        placeholder={placeholder ?? undefined}
        required={placeholder === null}
        aria-invalid={problem !== null}
        aria-describedby={problem === null ? undefined : problemId}
        onInput={onInput}
      />
      {problem !== null && (
        <p class="field-problem" id={problemId} role="alert">
          {problem}
        </p>
      )}
    </div>
  );
}
