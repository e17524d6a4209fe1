import type { FieldDescription } from '../../../spaces.js';

/** The props of every input that edits the value of a field. Most are passed on as HTML attributes. */
export interface ValueInputProps {
  readonly id?: string;
  readonly name: string;
  readonly field: FieldDescription;
  /** The text in the input, which need not be a valid value of the field. */
  readonly value: string;
  readonly onInput: (value: string) => void;
  /** `search` in a filter; `text`, the default, in a form or a table cell. */
  readonly type?: 'search' | 'text';
  readonly title?: string | undefined;
  readonly placeholder?: string | undefined;
  readonly required?: boolean;
  readonly 'aria-label'?: string;
  readonly 'aria-invalid': boolean;
  readonly 'aria-describedby'?: string | undefined;
}
